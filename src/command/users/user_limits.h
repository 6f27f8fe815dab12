#pragma once
// What an ACL user may take of one process, and how much it has taken (conf/manual/POOLS.md).

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>

namespace torc {

// 0 means no limit.
struct UserLimits {
  int64_t requests_per_s = 0;
  int64_t bytes_per_s = 0;  // received and sent together
  int64_t connections = 0;
  bool refuses = false;  // beyond a rate; else requests wait

  bool any() const { return (requests_per_s | bytes_per_s | connections) != 0; }
  static bool IsRule(std::string_view rule);
  // For a rule for which IsRule. False if its value is wrong.
  bool Apply(std::string_view rule);
  // Separated by blanks; empty if it has none.
  std::string Rules() const;
};

// Each rate is kept as the time at which all that was taken is paid for (the generic cell rate algorithm).
// That may lie up to a second ahead, which allows bursts. Thread-safe; times are monotonic.
class UserMeter {
 public:
  // How many requests may begin now.
  int64_t Allowance(const UserLimits& limits, int64_t now_ns) const;
  // When one may, unless others come first.
  int64_t NextRequestNs(const UserLimits& limits) const;
  void Charge(const UserLimits& limits, int64_t requests, int64_t bytes, int64_t now_ns);

  std::atomic<int64_t> connections = 0;  // counted only while there are limits
  std::atomic<int64_t> waits = 0;
  std::atomic<int64_t> refusals = 0;

 private:
  std::atomic<int64_t> requests_paid_ns_ = 0;
  std::atomic<int64_t> bytes_paid_ns_ = 0;
};

inline constexpr std::string_view kUserHasTooManyConnections =
    "LIMIT This user has as many connections as its max-connections allows";
inline constexpr std::string_view kUserIsTooFast =
    "LIMIT This user is above its max-requests or max-bytes. The command did not run";

}  // namespace torc
