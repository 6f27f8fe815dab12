#pragma once

// CopyBalancer: chooses the nodes that hold a copy of each partition. The ring proposes nodes and
// load caps limit them. Copies move between nodes in whole segments, or in pieces cut at aligned
// positions.
//
//   Fill       gives each vacant place to the first node clockwise that fits and is below a cap.
//              The cap rises from just under the share to the maximum load, so that the last
//              places find room.
//   Rebalance  moves copies to nodes that are far below their share (they have just joined) and
//              away from nodes above their maximum load, one piece at a time. Donors may give
//              until they are 15 % below their share, so a joining node takes a few large pieces
//              from few donors instead of a little from every node. If zones rule out every direct
//              move from a donor to a receiver, positions move along a chain of nodes.
//
// Each move is data to transfer, so there are as few as the caps allow. The result is
// deterministic.

#include <optional>
#include <vector>

#include "cluster/placement/placement_draft.h"
#include "cluster/placement/ring.h"

namespace torc::cluster {

class CopyBalancer {
 public:
  // `places` gives each position of the draft its point on the ring. Pieces are cut at multiples of
  // `quantum` where possible. `ring`, `places` and `draft` must outlive the balancer.
  CopyBalancer(const Ring& ring, const std::vector<Ring::Position>& places, int quantum,
               PlacementDraft* draft);

  // Fills every vacant place. The draft must have enough nodes and zones.
  void Fill();
  void Rebalance();

 private:
  // `count` positions starting at `first`, all of which `from` owns and `to` may take.
  struct Piece {
    int from = 0;
    int to = 0;
    int first = 0;
    int count = 0;
  };
  // An edge in the graph of possible moves: a segment, and whether the donor holds its data.
  struct Edge {
    int first = 0;
    int count = 0;  // 0: no edge
    bool moves_data = true;
  };
  // What a search for the best piece has found so far; a lower score is better.
  struct Best {
    std::optional<Piece> piece;
    double score = 0;
  };
  using Nodes = std::vector<int>;
  // kFreeOnly allows only moves that transfer no data: of places first assigned in this plan.
  enum class Moves { kAny, kFreeOnly };

  void FillPlace(int position);
  void FillSegment(int first);
  int LoadMax(int node) const;
  int KeepsMin(double share) const;
  int CapAtTurn(int node, int turn) const;
  void Feed(int node);
  void Relieve(int node);
  bool MovePiece(const Nodes& donors, const Nodes& receivers, int want, Moves moves);
  void Consider(const Piece& segment, int want, Best* best) const;
  Piece Cut(const Piece& segment, int want) const;
  int SegmentsAdded(const Piece& piece, const Piece& segment) const;
  bool MoveAlongChain(const Nodes& donors, const Nodes& receivers, int want, Moves moves);
  std::vector<Edge> FindEdges() const;
  Nodes FindChain(const std::vector<Edge>& edges, const Nodes& donors, const Nodes& receivers,
                  Moves moves) const;
  size_t EdgeIndex(int from, int to) const {
    return static_cast<size_t>(from) * static_cast<size_t>(draft_.node_count()) +
           static_cast<size_t>(to);
  }
  bool ApplyChain(const std::vector<Edge>& edges, const Nodes& chain, int offset);
  std::vector<int> SegmentStarts() const;
  void SetKeeps(int wanted);
  void Apply(const Piece& piece);

  const Ring& ring_;
  const std::vector<Ring::Position>& places_;
  int quantum_;
  PlacementDraft& draft_;
  std::vector<int> keeps_;  // by node: the load below which it does not donate
};

}  // namespace torc::cluster
