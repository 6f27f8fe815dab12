#pragma once

// KeyAges: for how long, at least, each key of a shard has had its present value. A small table by key
// hash remembers the latest changes; a key that it has forgotten seems younger than it is, never older.
// Ages are kept only for a while after they were asked for, so writes pay nothing where nobody asks.

#include <algorithm>
#include <cstdint>
#include <vector>

#include "base/ids.h"
#include "store/database.h"

namespace torc::cluster {

class KeyAges {
 public:
  bool is_kept() const { return !slots_.empty(); }
  void DropIfUnused(MonoUs now) {
    if (is_kept() && now >= kept_until_) *this = {};
  }
  void Keep(size_t partition_count, MonoUs now) {
    kept_until_ = now + kKeptUs;
    if (is_kept()) return;
    slots_.assign(kSlots, {0, now, now});
    partitions_.assign(partition_count, now);
  }

  // Call these once the change is committed.
  void NoteKey(uint64_t hash, MonoUs now) {
    if (!is_kept()) return;
    Slot& slot = slots_[hash % kSlots];
    slot = {hash, now, slot.hash == hash ? slot.others_at : slot.changed_at};
  }
  void NotePartition(PartitionId partition, MonoUs now) {
    if (is_kept()) partitions_[partition.value()] = now;
  }

  // No change of the key was noted after this. The ages must be kept.
  MonoUs ChangedBy(const KeyRef& key) const {
    const Slot& slot = slots_[key.hash % kSlots];
    return std::max(slot.hash == key.hash ? slot.changed_at : slot.others_at,
                    partitions_[key.partition.value()]);
  }

 private:
  static constexpr size_t kSlots = 2048;
  static constexpr int64_t kKeptUs = 10'000'000;
  struct Slot {
    uint64_t hash;  // of the last key to change
    MonoUs changed_at;
    MonoUs others_at;
  };

  std::vector<Slot> slots_;
  std::vector<MonoUs> partitions_;
  MonoUs kept_until_;
};

}  // namespace torc::cluster
