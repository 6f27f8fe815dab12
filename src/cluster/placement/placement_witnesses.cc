#include "cluster/placement/placement_witnesses.h"

#include <algorithm>
#include <map>

#include "base/check.h"

namespace torc::cluster {
namespace {

// Passes over all partitions. Each evens out the imbalance that the previous one left.
constexpr int kRounds = 3;

class WitnessPlan {
 public:
  WitnessPlan(std::span<const PlacementNode> nodes, const PlacementTable& table) : table_(table) {
    for (const PlacementNode& node : nodes) {
      zones_[node.id] = node.zone;
      if (node.weight > 0)
        seats_.push_back({.id = node.id, .zone = node.zone, .weight = node.weight});
    }
  }

  size_t seat_count() const { return seats_.size(); }
  // Starts on one partition: sets `fits` on the seats (candidate nodes) that have the best rank.
  void Begin(PartitionId partition) {
    int best = kNever;
    for (Seat& seat : seats_) seat.rank = 0;
    for (const NodeId owner : table_.owners(partition)) {
      const auto zone = zones_.find(owner);
      for (Seat& seat : seats_) {
        if (zone != zones_.end() && zone->second == seat.zone) seat.rank = std::max(seat.rank, 1);
        if (owner == seat.id) seat.rank = kNever;
      }
    }
    for (const Seat& seat : seats_) best = std::min(best, seat.rank);
    for (Seat& seat : seats_) seat.fits = seat.rank == best;
  }
  // Keeps the previous witness, unless it does not fit or another seat is clearly less loaded.
  NodeId Choose(std::optional<NodeId> before) {
    Seat* present = nullptr;
    Seat* idlest = nullptr;
    for (Seat& seat : seats_) {
      if (!seat.fits) continue;
      if (seat.id == before) present = &seat;
      if (idlest == nullptr || LoadWithOneMore(seat) < LoadWithOneMore(*idlest)) idlest = &seat;
    }
    TORC_CHECK(idlest != nullptr, "some node fits best");
    const bool stays = present != nullptr && Load(*present) <= LoadWithOneMore(*idlest);
    Seat* const chosen = stays ? present : idlest;
    if (!stays) ++chosen->taken;
    if (!stays && present != nullptr) --present->taken;
    return chosen->id;
  }
  void Take(NodeId node) {
    for (Seat& seat : seats_) seat.taken += seat.id == node && seat.fits ? 1 : 0;
  }

 private:
  static constexpr int kNever = 2;
  struct Seat {
    NodeId id;
    ZoneId zone;
    uint32_t weight = 1;
    int taken = 0;
    int rank = 0;  // 0: its zone has no copy; 1: its zone has one; kNever: the node has one
    bool fits = false;
  };

  static double Load(const Seat& seat) { return static_cast<double>(seat.taken) / seat.weight; }
  static double LoadWithOneMore(const Seat& seat) {
    return static_cast<double>(seat.taken + 1) / seat.weight;
  }

  const PlacementTable& table_;
  std::map<NodeId, ZoneId> zones_;
  std::vector<Seat> seats_;  // in the order of `nodes`
};

}  // namespace

std::vector<NodeId> PlanWitnesses(std::span<const PlacementNode> nodes, const PlacementTable& table,
                                  const PlacementTable* previous) {
  WitnessPlan plan(nodes, table);
  if (plan.seat_count() <= static_cast<size_t>(table.copies())) return {};
  std::vector<std::optional<NodeId>> present(static_cast<size_t>(table.partition_count()));
  const auto at = [](size_t i) { return PartitionId(static_cast<uint16_t>(i)); };
  for (size_t i = 0; i < present.size() && previous != nullptr; ++i) {
    present[i] = previous->witness(at(i));
    if (!present[i].has_value()) continue;
    plan.Begin(at(i));
    plan.Take(*present[i]);
  }
  for (int round = 0; round < kRounds; ++round) {
    for (size_t i = 0; i < present.size(); ++i) {
      plan.Begin(at(i));
      present[i] = plan.Choose(present[i]);
    }
  }
  std::vector<NodeId> witnesses;
  witnesses.reserve(present.size());
  for (const std::optional<NodeId>& witness : present) witnesses.push_back(*witness);
  return witnesses;
}

}  // namespace torc::cluster
