#pragma once

// Layout: which nodes own which slots, as the cluster's topology has it. Nodes may have different
// ones for a while: then they compare too much, or too little, until they agree again.

#include <algorithm>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/key_slot.h"

namespace torc::available {

struct Layout {
  NodeId self;
  // By partition, in any order.
  std::vector<std::vector<NodeId>> owners{{}};
  // All that the cluster knows, this one included.
  std::vector<NodeId> nodes{};
  // Of these, who is known to be out of reach.
  std::vector<NodeId> failed{};
  // How many owners a slot has while none moves.
  size_t copies = 1;
  // All of them can be reached. Else deletions are not forgotten: whoever is away may have what was
  // deleted.
  bool is_whole = false;

  const std::vector<NodeId>& OwnersOf(Slot slot) const {
    return owners[PartitionOf(slot, static_cast<int>(owners.size())).value()];
  }
  bool Owns(NodeId node, Slot slot) const {
    return std::ranges::find(OwnersOf(slot), node) != OwnersOf(slot).end();
  }
  // Both own it.
  bool Share(NodeId peer, Slot slot) const { return Owns(self, slot) && Owns(peer, slot); }
  // All owners of anything but this node, in their order.
  std::vector<NodeId> Peers() const {
    std::vector<NodeId> peers;
    for (const std::vector<NodeId>& of_partition : owners) {
      for (const NodeId node : of_partition) {
        const auto at = std::ranges::lower_bound(peers, node);
        if (node != self && (at == peers.end() || *at != node)) peers.insert(at, node);
      }
    }
    return peers;
  }
};

}  // namespace torc::available
