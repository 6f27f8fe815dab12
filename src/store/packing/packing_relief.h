#pragma once

// PackingRelief: packing as Eviction's first resort, in a shard's keys and its copies.

#include <cstddef>
#include <cstdint>

#include "store/keyspace.h"
#include "store/memory_budget.h"
#include "torc/env.h"

namespace torc {

class PackingRelief {
 public:
  using Instead = KeyspacePacking::Instead;

  // All must outlive it.
  PackingRelief(Keyspace* keyspace, const MemoryBudget* budget, Clock* clock)
      : keyspace_(keyspace), budget_(budget), clock_(clock) {}

  // Call it when memory comes to be above the limit, and when it is below again.
  void NoteExceeded(bool is_exceeded) {
    exceeded_with_bytes_ = is_exceeded ? keyspace_->usage().data_bytes() : SIZE_MAX / 2;
  }
  // Whether writes are faster than packing: the keys have grown by much since memory was exceeded.
  bool IsOutrun() const {
    return keyspace_->usage().data_bytes() > exceeded_with_bytes_ + budget_->limit_bytes() / 32;
  }
  // Packs a little. When outrun it leaves the work to eviction, if that is what it stands in for.
  PackingProgress PackSome(Instead instead);
  // The same until the shard has no more than `staying_bytes`, or the slice is over. False if it was of no use.
  bool PackUntil(Instead instead, int64_t staying_bytes, int64_t slice_ns);

 private:
  Keyspace* keyspace_;
  const MemoryBudget* budget_;
  Clock* clock_;
  size_t exceeded_with_bytes_ = SIZE_MAX / 2;
};

}  // namespace torc
