#pragma once

// What the leader of the topology group does on its own: it declares nodes dead that have been
// unreachable for long enough, or whose address another node has taken; removes drained and dead
// nodes once they own nothing; and keeps the voters spread over zones. Pure decisions: the results
// are commands for the log and a target membership for the group.

#include <map>
#include <set>
#include <vector>

#include "cluster/raft/membership_plan.h"
#include "cluster/topology/topology_state.h"

namespace torc::cluster {

struct KeeperOptions {
  int64_t replace_after_us = 30'000'000;  // a node unreachable this long has its copies rebuilt
  size_t dead_at_once_max = 1;            // per decision, and never a majority of all nodes
  bool evicts = false;                    // keys may be evicted to make room for new copies
};

class TopologyKeeper {
 public:
  explicit TopologyKeeper(const KeeperOptions& options) : options_(options) {}
  void set_options(const KeeperOptions& options) { options_ = options; }

  // Returns the commands to append to the topology log now. `unreachable`: the nodes that count as
  // failed at present. `owners`: the nodes that hold a copy of anything, or should.
  std::vector<TopologyCommand> Decide(const TopologyState& topology,
                                      const std::set<NodeId>& unreachable,
                                      const std::set<NodeId>& owners, MonoUs now);

 private:
  KeeperOptions options_;
  std::map<NodeId, MonoUs> unreachable_since_;
};

// Whether replacing that unreachable node would make copies that keep no partition up: with two
// copies, fewer than three voters would remain. A cluster that evicts waits for a third instead.
bool IsReplacementFutile(const TopologyState& topology, const TopologyNode& node);

// The target voters of the topology group, in the form that NextStep takes.
std::vector<WantedOwner> WantedTopologyVoters(const TopologyState& topology,
                                              const Membership& present);

}  // namespace torc::cluster
