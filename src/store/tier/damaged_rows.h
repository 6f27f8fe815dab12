#pragma once

// DamagedRows: the rows that reads have found damaged, until they are erased. Thread-safe.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <set>
#include <utility>

#include "store/tier/cold_row.h"
#include "torc/status.h"

namespace torc {

class DamagedRows {
 public:
  // Counts a failed read, logs the first ones, and remembers the row unless the failure is a passing
  // one. A name that has only its table stands for rows whose keys are unknown.
  void Note(const Status& read, const RowName& name);
  void Forget(const RowName& name) {
    if (count() > 0) Erase(name.table, {name.hash, name.hash});
  }
  // Rows are remembered only between these two: a snapshot may still read a table that has gone.
  void AddTable(uint64_t table);
  void ForgetTable(uint64_t table);

  bool HasAnyOf(uint64_t table) const;
  size_t count() const { return count_.load(std::memory_order_relaxed); }
  uint64_t read_errors() const { return read_errors_.load(std::memory_order_relaxed); }

 private:
  void Erase(uint64_t table, HashRange hashes);

  mutable std::mutex mutex_;
  std::set<uint64_t> tables_;
  std::set<std::pair<uint64_t, uint64_t>> rows_;  // table and hash
  std::atomic<size_t> count_{0};
  std::atomic<uint64_t> read_errors_{0};
};

}  // namespace torc
