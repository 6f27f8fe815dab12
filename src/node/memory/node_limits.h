#pragma once

// NodeLimits: what the nodes that have copies allow their leader's keys to take. The lowest limit holds.

#include <algorithm>
#include <cstdint>
#include <vector>

#include "cluster/ids.h"

namespace torc::cluster {

class NodeLimits {
 public:
  // Replaces that node's limit.
  void Set(NodeId node, int64_t bytes, MonoUs until) {
    std::erase_if(limits_, [=](const Limit& limit) { return limit.node == node; });
    limits_.push_back({node, bytes, until});
  }
  void RaiseAll(int64_t bytes) {
    for (Limit& limit : limits_) limit.bytes += bytes;
  }
  void DropLapsed(MonoUs now) {
    std::erase_if(limits_, [=](const Limit& limit) { return now >= limit.until; });
  }
  // Never negative. INT64_MAX: there is no limit.
  int64_t LowestBytes() const {
    int64_t bytes = INT64_MAX;
    for (const Limit& limit : limits_) bytes = std::min(bytes, limit.bytes);
    return std::max<int64_t>(bytes, 0);
  }

 private:
  struct Limit {
    NodeId node;
    int64_t bytes = 0;
    MonoUs until;
  };
  std::vector<Limit> limits_;
};

}  // namespace torc::cluster
