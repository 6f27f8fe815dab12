#include "store/tier/tier.h"

#include <memory>

namespace torc {

void DropColdTable::operator()(ColdTable* table) const {
  Tier& tier = *table->tier;
  tier.AddRowBytes(table, -static_cast<int64_t>(table->row_bytes));
  tier.AddColdBytes(table, -static_cast<int64_t>(table->cold_bytes));
  tier.AddResidentBytes(table, -static_cast<int64_t>(table->resident_bytes));
  tier.damaged().ForgetTable(table->id);
  if (table->filter.size() > 0) {
    tier.store().EraseRange(ColdTablePrefix(table->id), ColdTablePrefix(table->id + 1));
  }
  // Freeing the filter takes a millisecond for two million keys.
  constexpr size_t kFreedAtOnceMax = 100'000;
  if (table->filter.size() <= kFreedAtOnceMax) return std::default_delete<ColdTable>()(table);
  tier.store().Run([table] { std::default_delete<ColdTable>()(table); });
}

ColdTablePtr Tier::NewTable() {
  const uint64_t id = ++last_table_id_;
  damaged_.AddTable(id);
  return ColdTablePtr(new ColdTable{.tier = this, .id = id});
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

void Tier::AddResidentBytes(ColdTable* table, int64_t bytes) {
  table->resident_bytes += static_cast<uint64_t>(bytes);
  resident_bytes_.fetch_add(static_cast<uint64_t>(bytes), std::memory_order_relaxed);
}

void Tier::FitInto(size_t memory_bytes) {
  // Far below the limit, the keys so far say little about the size of those to come.
  constexpr double kLookedAtShare = 0.25;
  constexpr double kShareMax = 0.75;
  const double share =
      memory_bytes == 0 ? 0
                        : static_cast<double>(resident_bytes_) / static_cast<double>(memory_bytes);
  indexed_bytes_max_ =
      share < kLookedAtShare
          ? INT64_MAX
          : static_cast<int64_t>(static_cast<double>(cold_bytes()) * kShareMax / share);
}

std::string Tier::RefusalToList(uint64_t key_count) const {
  if (key_count <= static_cast<uint64_t>(options_->listed_keys_max) || cold_bytes() == 0) return {};
  return "ERR KEYS would read about " + std::to_string(key_count) +
         " keys from the disk tier while other clients wait. Use SCAN, or raise "
         "tier-max-listed-keys";
}

}  // namespace torc
