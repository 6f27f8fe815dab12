#pragma once

// How a node that does not vote on the topology keeps up with it. Gossip reports that some node has
// a newer epoch; the follower asks that node for its topology, one request at a time, and adopts it
// if it is newer. Without a new epoch there is no traffic. Only committed states are sent, so a
// follower is stale at worst, never wrong.

#include <optional>

#include "cluster/ids.h"
#include "cluster/topology/topology_state.h"

namespace torc::cluster {

class TopologyFollower {
 public:
  explicit TopologyFollower(int64_t retry_us = 300'000) : retry_us_(retry_us) {}

  const TopologyState& state() const { return state_; }

  // Whether another node has a newer topology.
  bool IsBehind() const { return newest_ > state_.epoch(); }
  // Gossip says that `holder` has `epoch`.
  void Heard(NodeId holder, Epoch epoch);
  // Returns the node to ask now for its topology; nothing while up to date or awaiting a reply. The
  // holder may have lost it or be gone, and gossip does not repeat old updates, so every other call
  // returns node 0, which means any live member.
  std::optional<NodeId> WhomToAsk(MonoUs now);
  // Adopts a received topology. Returns false if it is not newer, or is of another cluster.
  bool Take(TopologyState answer);

 private:
  int64_t retry_us_;
  TopologyState state_;
  Epoch newest_;
  NodeId holder_;
  MonoUs ask_at_{INT64_MIN};
  bool asks_anyone_ = false;  // the next request goes to any live member
};

}  // namespace torc::cluster
