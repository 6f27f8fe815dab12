#include "node/memory/memory_account.h"

#include <utility>

#include "node/driver_bug.h"

namespace torc::cluster {

int64_t MemoryAccount::Overhead(int64_t rest_bytes, bool moves, MonoUs now) {
  constexpr int64_t kPeriodUs = 1'500'000;
  constexpr int64_t kMovingPeriodUs = 30'000'000;
  if (now >= period_began_ + (moves ? kMovingPeriodUs : kPeriodUs)) {
    period_began_ = now;
    least_rest_ = {INT64_MAX, least_rest_[0]};
    had_moves_ = {false, had_moves_[0]};
  }
  had_moves_[0] |= moves && !IsPlanted(DriverBug::kSnapshotTakenForBurst);
  least_rest_[0] = std::min(least_rest_[0], rest_bytes);
  return std::min(least_rest_[0], least_rest_[1]);
}

// The reserve is what two consecutive periods have needed, so a single burst evicts no key.
int64_t MemoryAccount::Reserve(int64_t burst_bytes, MonoUs now) {
  constexpr int64_t kPeriodUs = 500'000;
  if (now >= bursts_began_ + kPeriodUs) {
    bursts_began_ = now;
    reserve_bytes_ = std::max(std::min(most_burst_[0], most_burst_[1]), reserve_bytes_ * 15 / 16);
    most_burst_ = {0, most_burst_[0]};
  }
  most_burst_[0] = std::max(most_burst_[0], burst_bytes);
  return reserve_bytes_;
}

// A burst that has lasted now counts as overhead; this keeps it from counting twice.
void MemoryAccount::Settle(int64_t growth_bytes) {
  if (growth_bytes <= 0) return;
  for (int64_t* bytes : {&reserve_bytes_, &most_burst_[0], &most_burst_[1]}) {
    *bytes = std::max<int64_t>(*bytes - growth_bytes, 0);
  }
}

MemoryAccount::Verdict MemoryAccount::Look(const Figures& figures, MonoUs now) {
  constexpr int64_t kPatienceUs = 1'000'000;
  constexpr int64_t kStallUs = 100'000;
  constexpr int64_t kBytesPerWrittenMax = 8;
  const int64_t limit = figures.limit_bytes;
  int64_t rest =
      std::max<int64_t>(figures.used_bytes - figures.data_bytes - figures.transit_bytes, 0);
  // A request larger than maxmemory is refused once it has arrived, so nothing is evicted for it.
  const int64_t usual = std::min({rest, least_rest_[0], least_rest_[1]});
  if (rest > limit) rest = usual;
  const int64_t overhead = Overhead(rest, figures.moves, now);
  rest = std::min(rest, overhead + kBytesPerWrittenMax * figures.written_bytes);
  const int64_t data = figures.data_bytes - std::min(figures.stale_bytes, figures.data_bytes);
  // A moving partition is briefly in memory twice, which is no reason to evict keys.
  const int64_t counted = data + std::max(overhead, rest - (figures.moves ? limit / 6 : 0));
  // A shard frees a partition before it publishes its size. So the minimum of a move's long period
  // may be far too low, and all overhead would count as a burst.
  const int64_t above = had_moves_[0] || had_moves_[1] ? 0 : rest - overhead;
  const int64_t burst = figures.moves ? 0 : above + figures.backlog_bytes;
  Settle(overhead - std::exchange(last_overhead_bytes_, overhead));
  const int64_t reserve = Reserve(std::min(burst, limit / 6), now) * 3 / 2;
  const int64_t mark = std::min(limit / 100 * kKeysPercent, limit - reserve);

  const int64_t all = counted + figures.transit_bytes;
  ceiling_bytes_ = std::max(limit, std::min(ceiling_bytes_, all + 4 * StepBytes(limit)));
  // Writes in flight still arrive after the writers stop.
  const bool is_over = all > ceiling_bytes_ - reserve / 6;
  // Waiting frees neither the writers' own buffers nor the shortest log tails. So keys make room for
  // both, to well below the level at which writers wait.
  // Nor does it free a longer log that is kept for a copy which is catching up.
  has_waited_long_ = is_over && (has_waited_long_ || waited_us_ >= kPatienceUs / 4);
  const int64_t tails_max = has_waited_long_ ? limit / 6 : LogBytesMin(limit);
  const int64_t tails = is_over ? std::min(figures.transit_bytes, tails_max) : 0;
  int64_t room = std::min(mark - data - overhead, limit - counted - reserve / 3 - tails);
  const int64_t shrunk = std::exchange(last_data_bytes_, data) - data;
  const bool has_shrunk = shrunk > 0;
  if (has_shrunk) unseen_bytes_ = std::max<int64_t>(unseen_bytes_ - shrunk, 0);
  lacked_bytes_ = -room;
  // While this node was stalled it has asked nobody for room.
  const int64_t passed_us = std::min(now - std::exchange(looked_at_, now), kStallUs);
  // Evictions need a leader, and copies that commit them. Those take longer than eviction itself.
  const bool is_mending = figures.lacks_leaders || (figures.moves && has_waited_long_);
  waited_us_ += is_mending ? passed_us / 10 : passed_us;
  if (!is_over || has_shrunk || !figures.is_current) waited_us_ = 0;
  is_stuck_ = is_stuck_ ? room < 0 : waited_us_ >= kPatienceUs;

  // Evictions may be among the entries that are not applied yet.
  if (!figures.is_current) room = std::max<int64_t>(room, 0);
  return {.room_bytes = room < limit / 4 ? std::optional(room) : std::nullopt,
          .holds_writers = is_over && !is_stuck_,
          .is_stuck = is_stuck_};
}

int64_t MemoryAccount::Demand(int64_t wanted_bytes, MonoUs now) {
  // Then the demand may have been lost, or have gone to a former leader.
  constexpr int64_t kRepeatUs = 250'000;
  if (now >= demanded_at_ + kRepeatUs || IsPlanted(DriverBug::kUnseenEvictionAskedAgain))
    unseen_bytes_ = 0;
  const int64_t bytes = std::min(wanted_bytes, std::max<int64_t>(lacked_bytes_ - unseen_bytes_, 0));
  unseen_bytes_ += bytes;
  if (bytes > 0) demanded_at_ = now;
  return bytes;
}

}  // namespace torc::cluster
