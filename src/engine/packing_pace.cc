#include "engine/packing_pace.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/hash.h"
#include "store/packing/dictionary_shelf.h"
#include "store/packing/packing_sweep.h"

namespace torc {
namespace {

// The keyspace, and its twin if it has one.
class BothKeyspaces {
 public:
  explicit BothKeyspaces(Keyspace* own) : both_{own, own->partitions().twin()} {}
  void Reverse() {
    if (both_[1] != nullptr) std::swap(both_[0], both_[1]);
  }
  auto begin() const { return both_.begin(); }
  auto end() const { return both_.begin() + (both_[1] == nullptr ? 1 : 2); }

 private:
  std::array<Keyspace*, 2> both_;
};

// One of several shards has an excess whenever it has used up its lease.
bool IsAboveLimit(const MemoryBudget& budget) {
  return budget.ExcessBytes() > 0 && budget.used_bytes() > budget.limit_bytes();
}

// Differs when keys have changed pools, or a pool whether it compresses.
uint64_t MarkOfPools(const PoolTable* table) {
  if (table == nullptr) return 0;
  auto mark = reinterpret_cast<uint64_t>(table->layout().get());
  for (const PoolRule& rule : table->rules()) mark = HashBytes(rule.compresses ? "y" : "n", mark);
  return mark;
}

}  // namespace

void PackingPace::TellShelf() {
  const KeyspaceOptions& options = keyspace_->options();
  const bool is_auto = options.limits.packing == PackingKind::kAuto;
  options.dictionaries->Tick({.now = keyspace_->now(),
                              .limit_bytes = is_auto ? budget_->limit_bytes() : 0,
                              .pools_mark = MarkOfPools(options.pools.get()),
                              .is_room_scarce = is_auto && IsRoomScarce()});
}

bool PackingPace::IsRoomScarce() const {
  return budget_->limited() && budget_->used_bytes() > budget_->limit_bytes() / 4 * 3;
}

size_t PackingPace::DataBytes() const {
  size_t bytes = 0;
  for (const Keyspace* each : BothKeyspaces(keyspace_)) bytes += each->usage().data_bytes();
  return bytes;
}

size_t PackingPace::SavedBytes() const {
  size_t bytes = 0;
  for (const Keyspace* each : BothKeyspaces(keyspace_))
    bytes += each->usage().packed().saved_bytes();
  return bytes;
}

// By what the keys would take unpacked: otherwise packing would stop as soon as it had gained a little.
bool PackingPace::IsMemoryWanted(size_t shard_count) const {
  const ValueLimits& limits = keyspace_->options().limits;
  if (limits.packing != PackingKind::kAuto) return false;
  const size_t plain_bytes = budget_->used_bytes() + SavedBytes() * shard_count;
  const auto is_half_full = [&](const KeyspacePools::Pool& pool) {
    return (pool.own.bytes + pool.own.saved_bytes) * static_cast<int64_t>(shard_count) >
           pool.ceiling_bytes / 2;
  };
  return (budget_->limited() && plain_bytes > budget_->limit_bytes() / 2) ||
         limits.packing_is_forced || std::ranges::any_of(keyspace_->pools().all(), is_half_full);
}

PackingUrge PackingPace::Urge() const {
  const bool is_forced = is_wanted_ && keyspace_->options().limits.packing_is_forced;
  return {.packs_plain = is_wanted_,
          .is_pressed = is_pressed_,
          .is_thorough = is_quiet_ && !is_forced,
          .takes_hot = is_forced};
}

// A pause between two bursts is no time to pack values anew: most of them will be evicted or replaced.
bool PackingPace::IsQuiet(int64_t passed_ns) {
  constexpr int64_t kQuietNsPerEvent = 1'000'000;
  constexpr int64_t kQuietNsMin = 1'000'000'000;
  uint64_t count = 0;
  for (const Keyspace* each : BothKeyspaces(keyspace_))
    count += each->stats().hits + each->stats().misses + each->stats().changes;
  const bool was_busy = count - std::exchange(last_event_count_, count) >
                        static_cast<uint64_t>(passed_ns / kQuietNsPerEvent);
  quiet_ns_ = was_busy ? 0 : quiet_ns_ + passed_ns;
  return quiet_ns_ >= kQuietNsMin;
}

// No key is evicted because others are read.
size_t PackingPace::RoomForHotBytes(size_t free_bytes, size_t shard_count) const {
  if (keyspace_->options().limits.packs_at_once()) return 0;
  if (!budget_->limited()) return SIZE_MAX;
  // A node evicts from 97 % on.
  const bool is_node = keyspace_->partitions().twin() != nullptr;
  const size_t kept_bytes = budget_->limit_bytes() / (is_node ? 24 : 128);
  return (free_bytes - std::min(free_bytes, kept_bytes)) / 4 / shard_count;
}

int64_t PackingPace::PercentOfTime() const {
  if (is_pressed_) return 75;
  if (!is_running_) return 0;
  if (is_quiet_) return 50;
  return IsRoomScarce() ? 25 : 10;
}

// Packed values lie scattered in the pages that plain ones have left. In a cache that is full, new keys
// fill the gaps.
void PackingPace::GiveBackPages() {
  const size_t saved_bytes = SavedBytes();
  given_back_bytes_ = std::min(given_back_bytes_, saved_bytes);
  if (is_running_ || is_pressed_ ||
      saved_bytes - given_back_bytes_ <= keyspace_->usage().data_bytes() / 64)
    return;
  given_back_bytes_ = saved_bytes;
  defrag_->AskForWalk();
}

void PackingPace::EveryTick(size_t shard_count) {
  constexpr int64_t kNsPerTickMax = 1'000'000'000;
  TellShelf();
  const int64_t now_ns = clock_->MonoNs();
  const int64_t passed_ns =
      std::clamp<int64_t>(now_ns - std::exchange(last_tick_ns_, now_ns), 100, kNsPerTickMax);
  const size_t limit_bytes = budget_->limit_bytes();
  const size_t free_bytes = limit_bytes - std::min(limit_bytes, budget_->used_bytes());
  is_quiet_ = IsQuiet(passed_ns);
  is_wanted_ = IsMemoryWanted(shard_count);
  is_pressed_ = is_wanted_ && (free_bytes < limit_bytes / 8 || keyspace_->pools().is_pressed() ||
                               keyspace_->options().limits.packing_is_forced);
  is_running_ = false;
  for (Keyspace* each : BothKeyspaces(keyspace_)) {
    KeyspacePacking& packing = each->packing();
    if (!is_wanted_ && each->usage().packed().key_count == 0 && !packing.has_sweep()) continue;
    packing.hot_values().set_room(
        {.bytes = RoomForHotBytes(free_bytes, shard_count), .is_scarce = IsRoomScarce()});
    packing.sweep()->Tick(Urge());
    is_running_ |= packing.sweep()->is_in_lap();
  }
  allowance_ns_ = passed_ns * PercentOfTime() / 100;
  if (!is_running_ && !is_pressed_) sliced_bytes_ = SIZE_MAX;
  if (is_wanted_) GiveBackPages();
}

bool PackingPace::StepSlice() {
  constexpr int64_t kPackingSliceNs = 200'000;
  constexpr int kStepsMax = 2000;  // a simulated clock stands still
  const bool is_behind =
      keyspace_->options().limits.packing == PackingKind::kAuto && IsAboveLimit(*budget_);
  // A replica and a node's copies are written whether or not there is room. Above the limit their slice
  // therefore lasts until it has freed what the turn has added. A client's write makes its own room.
  const bool follows =
      keyspace_->expiry().is_suspended() || keyspace_->partitions().twin() != nullptr;
  const size_t bytes_max = std::exchange(sliced_bytes_, DataBytes());
  if (allowance_ns_ <= 0 && !is_behind) return false;
  const PackingUrge urge =
      is_behind ? PackingUrge{.packs_plain = true, .is_pressed = true} : Urge();
  BothKeyspaces both(keyspace_);
  if ((copies_come_first_ = !copies_come_first_)) both.Reverse();
  const int64_t begin_ns = clock_->MonoNs();
  int64_t spent_ns = 0;
  int steps = 0;
  const auto goes_on = [&] {
    return (spent_ns < kPackingSliceNs && steps < kStepsMax) ||
           (is_behind && follows && DataBytes() > bytes_max && IsAboveLimit(*budget_));
  };
  is_running_ = false;
  for (Keyspace* each : both) {
    PackingSweep& sweep = *each->packing().sweep();
    for (; goes_on() && sweep.Step(urge) != PackingProgress::kRests; ++steps)
      spent_ns = clock_->MonoNs() - begin_ns;
    is_running_ |= sweep.is_in_lap();
  }
  sliced_bytes_ = DataBytes();
  longest_slice_ns_ = std::max(longest_slice_ns_, spent_ns);
  allowance_ns_ -= spent_ns;
  return steps > 0 && (allowance_ns_ > 0 || is_behind);
}

}  // namespace torc
