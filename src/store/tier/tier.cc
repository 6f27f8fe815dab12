#include "store/tier/tier.h"

#include <bit>
#include <cstdlib>
#include <memory>

#include "base/log.h"

namespace torc {

void DropColdTable::operator()(ColdTable* table) const {
  Tier& tier = *table->tier;
  tier.AddRowBytes(table, -static_cast<int64_t>(table->row_bytes));
  tier.AddColdBytes(table, -static_cast<int64_t>(table->cold_bytes));
  if (table->filter.size() > 0) {
    tier.store().EraseRange(ColdTablePrefix(table->id), ColdTablePrefix(table->id + 1));
  }
  // Freeing the filter takes a millisecond for two million keys.
  constexpr size_t kFreedAtOnceMax = 100'000;
  if (table->filter.size() <= kFreedAtOnceMax) return std::default_delete<ColdTable>()(table);
  tier.store().Run([table] { std::default_delete<ColdTable>()(table); });
}

ColdTablePtr Tier::NewTable() {
  return ColdTablePtr(new ColdTable{.tier = this, .id = ++last_table_id_});
}

ColdTablePtr Tier::KeptTable(uint64_t id) {
  last_table_id_ = id - 1;
  return NewTable();
}

void Tier::AddRowBytes(ColdTable* table, int64_t bytes) {
  table->row_bytes += static_cast<uint64_t>(bytes);
  row_bytes_.fetch_add(static_cast<uint64_t>(bytes), std::memory_order_relaxed);
}

void Tier::AddColdBytes(ColdTable* table, int64_t bytes) {
  table->cold_bytes += static_cast<uint64_t>(bytes);
  cold_bytes_.fetch_add(static_cast<uint64_t>(bytes), std::memory_order_relaxed);
}

void Tier::NoteUnreadable(const Status& status) {
  const uint64_t count = ++read_errors_;
  if (!std::has_single_bit(count)) return;
  Log(LogLevel::kWarning,
      "The disk tier cannot be read (%llu times so far): %s. Commands on the keys concerned get "
      "IOERR. Check the disk of tier-dir; a restart builds the tier anew from the snapshot or log",
      static_cast<unsigned long long>(count), status.message().c_str());
}

void Tier::StopFor(const Status& status) {
  Log(LogLevel::kWarning,
      "The disk tier cannot be read: %s. Exiting, because a key on disk is needed and no wrong "
      "value may be returned. Check the disk of tier-dir; the next start builds the tier anew from "
      "the snapshot or log",
      status.message().c_str());
  std::_Exit(1);
}

}  // namespace torc
