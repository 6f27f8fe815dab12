#pragma once

// UnreachedNodes: the nodes to which a forwarder has been unable to open a link for a while.

#include <cstdint>
#include <map>
#include <string>

#include "base/ids.h"

namespace torc {

class UnreachedNodes {
 public:
  // Longer than a failover takes, so that a node that has died does not count.
  static constexpr int64_t kFailingNsMin = 1000 * kNsPerMs;
  // Longer than one attempt may take.
  static constexpr int64_t kKeptNs = 3000 * kNsPerMs;

  // An attempt that began at `began_ns` has failed.
  void NoteFailure(const std::string& node, int64_t began_ns, int64_t now_ns) {
    std::erase_if(failures_,
                  [=](const auto& one) { return now_ns - one.second.last_ns > kKeptNs; });
    failures_.try_emplace(node, Failures{began_ns}).first->second.last_ns = now_ns;
  }
  // A link that began at `began_ns` is open. One from before the failures proves nothing.
  void NoteOpen(const std::string& node, int64_t began_ns) {
    const auto found = failures_.find(node);
    if (found != failures_.end() && began_ns > found->second.first_ns) failures_.erase(found);
  }
  bool Has(const std::string& node, int64_t now_ns) const {
    const auto found = failures_.find(node);
    return found != failures_.end() && now_ns - found->second.last_ns <= kKeptNs &&
           found->second.last_ns - found->second.first_ns >= kFailingNsMin;
  }
  bool empty() const { return failures_.empty(); }

 private:
  struct Failures {
    int64_t first_ns = 0;
    int64_t last_ns = 0;
  };

  std::map<std::string, Failures> failures_;  // by the node's name
};

}  // namespace torc
