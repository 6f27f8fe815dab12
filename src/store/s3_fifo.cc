#include "store/s3_fifo.h"

namespace torc {

[[gnu::noinline]] void S3Fifo::Reset(bool active) {
  active_ = active;
  rings_.clear();
  prints_ = std::vector<uint8_t>(active ? kPrintsMin : 0);
}

uint32_t S3Fifo::Arrive(PoolId pool, DbIndex db, PartitionId partition, uint64_t hash,
                        size_t key_count) {
  if (served_ != this) return Clock(false, 0);
  // As many bytes as keys, about: what is remembered is worth as much as what is there.
  if (key_count > prints_.size() * 2) prints_.assign(key_count, 0);
  const bool returned = prints_[PlaceOf(hash)] == PrintOf(hash);
  const bool on_trial = !returned && db.value() <= UINT16_MAX;
  const uint32_t clock = Clock(!on_trial, 0);
  if (returned) NoteKept(db, partition, hash);
  if (!on_trial) return clock;
  if (pool >= rings_.size()) rings_.resize(pool + size_t{1});
  std::deque<Arrival>& ring = rings_[pool];
  ring.push_back({hash, clock >> kClockShift, static_cast<uint16_t>(db.value()),
                  static_cast<uint16_t>(partition.value())});
  // While nothing is evicted, keys that expire or are deleted would pile up here.
  for (int i = 0; i < 2 && ring.size() > key_count + kPrintsMin; ++i) ring.pop_front();
  return clock;
}

uint64_t S3Fifo::Age(uint32_t clock, PoolId pool) const {
  constexpr uint64_t kUnusedTimes = 4;
  const uint32_t age = AgeOf(clock >> kClockShift);
  if (Established(clock)) return uint64_t{age} + 1;
  if (Uses(clock) == 0) return (uint64_t{age} + 1) * kUnusedTimes;
  const uint32_t oldest = TrialSize(pool) == 0 ? 0 : AgeOf(rings_[pool].front().stamp);
  return age > oldest + 1 ? uint64_t{age} + 1 : 0;
}

S3Fifo::Arrival S3Fifo::TakeOldest(PoolId pool) {
  const Arrival oldest = rings_[pool].front();
  rings_[pool].pop_front();
  return oldest;
}

void S3Fifo::NoteKept(DbIndex db, PartitionId partition, uint64_t hash) {
  constexpr size_t kKeptMax = 4096;
  if (lists_kept_ && kept_.size() < kKeptMax && db.value() <= UINT16_MAX)
    kept_.push_back({hash, 0, static_cast<uint16_t>(db.value()), partition.value()});
}

}  // namespace torc
