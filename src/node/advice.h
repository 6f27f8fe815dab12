#pragma once

// Advice: what a node that has no cluster yet waits for. Later troubles are in health_text.h.

#include <optional>
#include <span>
#include <string>

#include "cluster/node.h"

namespace torc::cluster {

class Advice {
 public:
  // A line for the log, once, when the same has been amiss for some seconds. `seeds`: the nodes of
  // the config file.
  std::optional<std::string> Look(const Node& node, std::span<const NodeAddress> seeds, MonoUs now);

 private:
  MonoUs look_at_{INT64_MIN};
  std::string amiss_;
  bool is_said_ = false;
};

}  // namespace torc::cluster
