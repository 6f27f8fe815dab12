#pragma once

// Advice: log lines on what a node without a cluster is waiting for, and on settings that conflict
// with the cluster's. Troubles at run time are in health_text.h.

#include <optional>
#include <string>
#include <vector>

#include "cluster/node.h"

namespace torc::cluster {

class Advice {
 public:
  struct Seed {
    NodeAddress address;
    std::optional<NodeId> node;  // the node that responds at that address
  };
  // What the node's configuration says.
  struct Configured {
    std::vector<Seed> seeds;
    bool founds = false;  // the seeds come from cluster-nodes
    uint32_t copies = 0;
    std::vector<std::string> leader_zones{};
  };

  bool IsDue(MonoUs now) const { return now >= look_at_; }
  // Returns a log line, once, when the same problem has lasted for some seconds.
  std::optional<std::string> Look(const Node& node, const Configured& configured, MonoUs now);
  // Returns a log line when a node that had left its cluster is a member again. Call it for each
  // new topology.
  std::optional<std::string> NoteMembership(const Node& node, bool began_in_cluster);

 private:
  MonoUs look_at_{INT64_MIN};
  std::string amiss_;
  bool is_said_ = false;
  bool was_outside_ = false;
};

}  // namespace torc::cluster
