#include "store/packing/packing_relief.h"

#include <algorithm>

namespace torc {

PackingProgress PackingRelief::PackSome(Instead instead) {
  if (keyspace_->options().limits.packing != PackingKind::kAuto ||
      (instead == Instead::kEviction && IsOutrun()))
    return PackingProgress::kRests;
  const PackingProgress own = keyspace_->packing().FreeSome(instead);
  Keyspace* const twin = keyspace_->partitions().twin();
  if (own == PackingProgress::kFreed || twin == nullptr) return own;
  return std::max(own, twin->packing().FreeSome(instead));
}

bool PackingRelief::PackUntil(Instead instead, int64_t staying_bytes, int64_t slice_ns) {
  PackingProgress progress = PackSome(instead);
  if (progress != PackingProgress::kFreed)
    return progress == PackingProgress::kWorked && instead == Instead::kRefusal;
  const int64_t begin_ns = clock_->MonoNs();
  while (progress == PackingProgress::kFreed && budget_->staying_bytes() > staying_bytes &&
         clock_->MonoNs() - begin_ns < slice_ns)
    progress = PackSome(instead);
  return true;
}

}  // namespace torc
