#pragma once

// ScaleAdvisor: how many nodes the cluster should have, for an autoscaler to follow. Each node works
// that out for itself, from the loads that all report.
//
// The cluster needs enough nodes to stay within its CPU and memory limits after losing one. It asks
// for more when it has needed them for a while. It asks for one fewer when, for a longer while, it
// has been settled and would have stayed within 3/4 of the limits with fewer. The gap between the two
// keeps it from oscillating.

#include <cstddef>
#include <cstdint>
#include <span>

#include "cluster/health/node_report.h"

namespace torc::cluster {

struct ScaleOptions {
  int64_t cpu_percent = 75;
  int64_t memory_percent = 80;
  // Per node, as ReportedLoad counts them; 0: evictions ask for no node.
  int64_t evictions_per_s = 100;
  int64_t up_after_s = 30;
  int64_t down_after_s = 300;
};

class ScaleAdvisor {
 public:
  // kPresent: it has had no reason yet to change the number.
  enum class Reason : uint8_t { kPresent, kCopies, kCpu, kMemory, kEvictions };
  struct Target {
    size_t node_count = 0;
    Reason reason = Reason::kPresent;
  };
  // kChanging: nodes join or drain, or partitions move. kDegraded: a node or a copy is missing, or
  // some node reports no load.
  enum class Phase : uint8_t { kSettled, kChanging, kDegraded };
  struct Seen {
    std::span<const ReportedLoad> loads{};  // as far as they are reported
    size_t node_count = 0;                  // members that are neither draining nor given up
    size_t copies = 1;
    Phase phase = Phase::kSettled;
  };

  // Call it about once a second.
  void Look(const Seen& seen, const ScaleOptions& options, MonoUs now);
  const Target& target() const { return target_; }

  // The nodes that the load needs if it may use `share` of the limits in `options`.
  static Target Need(const Seen& seen, const ScaleOptions& options, double share);

 private:
  void LookUp(const Seen& seen, const ScaleOptions& options, int64_t passed_us);
  void LookDown(const Seen& seen, const ScaleOptions& options, int64_t passed_us);

  Target target_;
  size_t node_count_ = 0;  // at the last look
  MonoUs looked_at_{INT64_MIN / 2};
  // For how long more, or fewer, nodes have been needed; and the least need during the former.
  int64_t short_us_ = 0;
  int64_t spare_us_ = 0;
  Target least_need_;
};

}  // namespace torc::cluster
