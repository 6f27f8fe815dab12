#include "store/tier/damaged_rows.h"

#include <bit>
#include <string>

#include "base/log.h"
#include "base/memory.h"
#include "base/user_data.h"

namespace torc {

void DamagedRows::Note(const Status& read, const RowName& name) {
  constexpr size_t kNamedMax = 10'000;
  const bool is_damage = !IsPassingFailure(read);
  if (is_damage) {
    const Unmetered unmetered;  // another thread may erase it
    const std::lock_guard lock(mutex_);
    if (tables_.contains(name.table))
      rows_.emplace(name.table, rows_.size() < kNamedMax ? name.hash : 0);
    count_ = rows_.size();
  }
  const uint64_t errors = ++read_errors_;
  if (!std::has_single_bit(errors)) return;
  const std::string what = name.hash == 0 ? "some keys" : "'" + ShownData(name.key) + "'";
  Log(LogLevel::kWarning,
      "The disk tier cannot be read (%llu times so far): %s. Commands on %s get IOERR. %s",
      static_cast<unsigned long long>(errors), read.message().c_str(), what.c_str(),
      is_damage ? "Check the disk of tier-dir. A restart builds the tier anew from the snapshot or "
                  "log; to do without such keys, delete them or set tier-skip-damaged-keys"
                : "Raise the process's limit, or lower maxclients");
}

void DamagedRows::AddTable(uint64_t table) {
  const Unmetered unmetered;
  const std::lock_guard lock(mutex_);
  tables_.insert(table);
}

void DamagedRows::ForgetTable(uint64_t table) {
  {
    const Unmetered unmetered;
    const std::lock_guard lock(mutex_);
    tables_.erase(table);
  }
  Erase(table, {});
}

void DamagedRows::Erase(uint64_t table, HashRange hashes) {
  const Unmetered unmetered;
  const std::lock_guard lock(mutex_);
  rows_.erase(rows_.lower_bound({table, hashes.first}), rows_.upper_bound({table, hashes.last}));
  count_ = rows_.size();
}

bool DamagedRows::HasAnyOf(uint64_t table) const {
  const std::lock_guard lock(mutex_);
  const auto next = rows_.lower_bound({table, 0});
  return next != rows_.end() && next->first == table;
}

}  // namespace torc
