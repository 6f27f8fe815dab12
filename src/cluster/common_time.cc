#include "cluster/common_time.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace torc::cluster {
namespace {

// Clocks that differ by less than this count as agreeing.
constexpr int64_t kAgreeMs = 500;
// Two readings of a clock that has not moved differ by this much.
constexpr int64_t kRoundingMs = 1;
constexpr int64_t kWaitUs = 5'000'000;
constexpr int64_t kLastsUs = 10'000'000;

std::optional<int64_t> MiddleOf(std::vector<int64_t> clocks_ms) {
  if (clocks_ms.empty()) return std::nullopt;
  std::sort(clocks_ms.begin(), clocks_ms.end());
  return clocks_ms[(clocks_ms.size() - 1) / 2];
}

// Returns the median clock if more than half of the members' clocks agree with it, or if all clocks
// are measured and their number is odd. Otherwise nothing.
std::optional<int64_t> MostOf(const std::vector<int64_t>& clocks_ms, size_t members) {
  const int64_t middle = *MiddleOf(clocks_ms);
  const auto agree = std::count_if(clocks_ms.begin(), clocks_ms.end(), [=](int64_t clock) {
    return std::abs(clock - middle) < kAgreeMs;
  });
  const bool is_all = clocks_ms.size() >= members && clocks_ms.size() % 2 == 1;
  if (static_cast<size_t>(agree) * 2 > std::max(members, clocks_ms.size()) || is_all) return middle;
  return std::nullopt;
}

}  // namespace

void CommonTime::Hear(UnixMs time, MonoUs asked_at, MonoUs now) {
  if (known_ || asked_at > now || asked_at < now - kAgreeMs * 1000 / 2) return;
  known_ = true;
  clock_ms_ = time.value() - (asked_at.value() + now.value()) / 2000;
}

bool CommonTime::Look(const std::vector<int64_t>& clocks_ms, size_t members, MonoUs now) {
  if (!began_.has_value()) began_ = now;
  std::vector<int64_t> others(clocks_ms.begin() + 1, clocks_ms.end());
  std::optional<int64_t> most = MostOf(clocks_ms, members);
  if (!known_) {
    // A machine that has just been started may be the one whose clock is wrong.
    const int64_t waited_us = now - *began_;
    if (!most.has_value() && waited_us >= kWaitUs) most = MiddleOf(std::move(others));
    if (!most.has_value() && waited_us >= kLastsUs) most = clocks_ms.front();
    known_ = most.has_value();
    clock_ms_ = most.value_or(0);
    return known_;
  }
  if (!most.has_value() || std::abs(*most - clock_ms_) < kAgreeMs) {
    differs_at_.reset();
    const int64_t difference = most.value_or(clock_ms_) - clock_ms_;
    is_slewing_ = std::abs(difference) > (is_slewing_ ? 0 : kRoundingMs);
    if (is_slewing_) clock_ms_ += std::clamp<int64_t>(difference, -1, 1);
    return false;
  }
  if (!differs_at_.has_value()) differs_at_ = now;
  if (now - *differs_at_ < kLastsUs) return false;
  differs_at_.reset();
  clock_ms_ = *most;
  return true;
}

}  // namespace torc::cluster
