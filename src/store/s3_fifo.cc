#include "store/s3_fifo.h"

namespace torc {

uint32_t S3Fifo::Arrive(PoolId pool, DbIndex db, PartitionId partition, uint64_t hash,
                        size_t key_count) {
  // As many bytes as keys, about: what is remembered is worth as much as what is there.
  if (key_count > prints_.size() * 2) prints_.assign(key_count, 0);
  const bool returned = prints_[PlaceOf(hash)] == PrintOf(hash);
  const bool on_trial = !returned && db.value() <= UINT16_MAX;
  const uint32_t clock = Clock(!on_trial, 0);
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
  const uint32_t age = AgeOf(clock >> kClockShift);
  if (Established(clock)) return uint64_t{age} + 1;
  const uint32_t oldest = TrialSize(pool) == 0 ? 0 : AgeOf(rings_[pool].front().stamp);
  return age > oldest + 1 ? uint64_t{age} + 1 : 0;
}

S3Fifo::Arrival S3Fifo::TakeOldest(PoolId pool) {
  const Arrival oldest = rings_[pool].front();
  rings_[pool].pop_front();
  return oldest;
}

}  // namespace torc
