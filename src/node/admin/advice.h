#pragma once

// Advice: what a node that has no cluster yet waits for. Later troubles are in health_text.h.

#include <optional>
#include <string>
#include <vector>

#include "cluster/node.h"

namespace torc::cluster {

class Advice {
 public:
  struct Seed {
    NodeAddress address;
    std::optional<NodeId> node;  // that answers there
  };
  // What the node's configuration says.
  struct Configured {
    std::vector<Seed> seeds;
    bool founds = false;  // they are those of cluster-nodes
    bool has_joins = false;
    uint32_t copies = 0;
  };

  bool IsDue(MonoUs now) const { return now >= look_at_; }
  // A line for the log, once, when the same has been amiss for some seconds.
  std::optional<std::string> Look(const Node& node, const Configured& configured, MonoUs now);
  // A line for the log when a node that had left its cluster is a member again. For each topology.
  std::optional<std::string> NoteMembership(const Node& node, bool began_in_cluster);

 private:
  MonoUs look_at_{INT64_MIN};
  std::string amiss_;
  bool is_said_ = false;
  bool was_outside_ = false;
};

}  // namespace torc::cluster
