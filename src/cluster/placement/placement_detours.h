#pragma once

// DetourRemover: undoes unnecessary moves of a plan. The balancer of placement_copies.h moves one
// piece at a time, so where zones and caps are tight a copy may change nodes only to make room for
// another one.
//
// Think of a draft as a flow of copies to nodes that costs one for each copy on a node that did not
// hold it. A cycle of exchanges (a gives a position to b, b another one to c, … back to a) leaves
// all loads unchanged; it may also begin at a node that can spare a copy and end at one that has
// room. A cycle that returns more copies to their previous holders than it takes from them makes
// the draft cheaper, and when none is left, no draft within the same load bounds is cheaper (cycle
// cancelling for minimum-cost flows, Klein 1967). So the plan then moves the least that caps and
// zones allow.
//
// Finding a cycle takes a search over node pairs, O(nodes^3) at worst. Each cycle saves at least
// one copy, so there are at most as many cycles as detours.

#include <vector>

#include "cluster/placement/placement_draft.h"

namespace torc::cluster {

class DetourRemover {
 public:
  // The allowed range of a node's load. A load may start outside it, but then gets no worse.
  struct Bounds {
    int least = 0;
    int most = 0;
  };
  DetourRemover(std::vector<Bounds> bounds, PlacementDraft* draft);

  // Returns the number of copy moves saved.
  int Run();

 private:
  // The best run of positions that one node can give another. `cost` is the change in the draft's
  // cost per position.
  struct Edge {
    int cost = 2;  // above all real costs: no edge
    int first = 0;
    int count = 0;
  };

  int NodeCount() const { return draft_.node_count(); }
  size_t Index(int from, int to) const {
    return static_cast<size_t>(from) * static_cast<size_t>(NodeCount()) + static_cast<size_t>(to);
  }
  void FindEdges();
  void AddEdges(int first, int count);
  std::vector<int> FindCircle() const;
  template <typename Visit>
  void EdgesInto(int to, Visit visit) const;
  int Perform(const std::vector<int>& circle);
  bool PerformOnce(const std::vector<int>& circle, int offset);

  std::vector<Bounds> bounds_;
  PlacementDraft& draft_;
  std::vector<Edge> edges_;
};

}  // namespace torc::cluster
