#pragma once

// What the nodes of a whole cluster have agreed on, seen from outside: for the checks of a
// simulation, and for its operators. Nodes know nothing of it.

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/placement/placement_codec.h"
#include "sim/sim_node.h"

namespace torc::cluster::sim {

using SimNodes = std::vector<std::unique_ptr<SimNode>>;

class WholeTruth {
 public:
  // `nodes` are all of them, also those that do not run yet; it and `world` outlive this.
  WholeTruth(World* world, const SimNodes* nodes) : world_(world), nodes_(nodes) {}

  // The newest topology that any running node knows; null before bootstrap.
  const TopologyState* Topology() const;
  // Who should have copies of the group by it; nobody before bootstrap.
  std::vector<WantedOwner> Wanted(uint32_t group) const;
  // What a healed cluster still has not brought about; empty if nothing. `members`: the nodes that
  // run and should belong to it.
  std::string Unsettled(const std::vector<uint32_t>& members) const;
  // For people: what each node thinks of each.
  std::string DescribeGossip() const;

  // An operator asks any node that runs to have this one drained, if it is a member.
  void AskToDrain(uint32_t node);

 private:
  const SimNode& node(uint32_t index) const { return *(*nodes_)[index]; }
  const SimNode* PrimaryOf(uint32_t group) const;
  const PlacementTable& Decoded(std::string_view placement) const;
  std::string UnsettledGroup(uint32_t group) const;
  std::string UnsettledNode(uint32_t node, const std::vector<uint32_t>& members) const;

  World* world_;
  const SimNodes* nodes_;
  // The placement that was decoded last: it is asked for once for each group.
  mutable std::string table_bytes_;
  mutable std::optional<PlacementTable> table_;
};

}  // namespace torc::cluster::sim
