#include "store/table_sizing.h"

namespace torc {

void TableSizing::Reserve(Keyspace* keyspace, DbIndex db, PartitionId partition, size_t key_count) {
  if (keyspace->tier() == nullptr && keyspace->partitions().KeyCount(db, partition) == 0)
    plans_.push_back({keyspace, db, partition, key_count});
}

void TableSizing::ReserveTimes(Keyspace* keyspace, double factor) {
  if (keyspace->tier() != nullptr) return;
  for (uint32_t number = 0; number < keyspace->partitions().database_count(); ++number) {
    for (int i = 0; i < keyspace->options().partition_count; ++i) {
      const DbIndex db(number);
      const PartitionId partition(static_cast<uint16_t>(i));
      const PartitionTable* const table = keyspace->TableOf(db, partition);
      if (table == nullptr) break;
      const auto key_count = static_cast<size_t>(static_cast<double>(table->size()) * factor);
      if (table->size_bytes() > 0) plans_.push_back({keyspace, db, partition, key_count});
    }
  }
}

void TableSizing::Trim(Keyspace* keyspace) {
  ReserveTimes(keyspace, 0);
}

void TableSizing::Step() {
  constexpr int kSegmentsInStep = 128;
  for (int i = 0; i < kSegmentsInStep && has_work(); ++i) {
    Plan& plan = plans_.back();
    EntryTable& table = plan.keyspace->partitions().TableToSize(plan.db, plan.partition);
    plan.next_hash = plan.key_count == 0 ? table.TrimAt(plan.next_hash)
                                         : table.ReserveAt(plan.next_hash, plan.key_count);
    if (plan.next_hash == 0) plans_.pop_back();
  }
}

}  // namespace torc
