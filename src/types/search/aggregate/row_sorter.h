#pragma once

// RowSorter: keeps the first rows of an order, for SORTBY and the reducer COLLECT. With a limit it
// keeps a heap of that many, with the last on top.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "base/pace.h"
#include "command/spec/arg_cursor.h"
#include "types/search/aggregate/pipeline_columns.h"
#include "types/search/aggregate/pipeline_row.h"

namespace torc {

struct RowSortKey {
  static constexpr size_t kCountMax = 32;
  size_t column = 0;
  bool descending = false;
};

// Takes the arguments of SORTBY: a count, and properties that ASC or DESC may follow.
std::vector<RowSortKey> TakeSortKeys(ArgCursor& args, PipelineColumns& columns);
// Negative if `a` comes first. Nulls and absent values come last in either direction.
int CompareForSorting(const RowValue& a, const RowValue& b, bool descending);
// The order of ties, which must not depend on which shard answers first. Shorter keys come first,
// so that doc:9 precedes doc:10.
inline bool KeyComesFirst(std::string_view a, std::string_view b) {
  return a.size() != b.size() ? a.size() < b.size() : a < b;
}

class RowSorter {
 public:
  static constexpr uint64_t kNoLimit = UINT64_MAX;

  // `keys` outlive the sorter.
  RowSorter(std::span<const RowSortKey> keys, uint64_t limit) : keys_(keys), limit_(limit) {}

  void Add(PipelineRow row, PipelineLedger& ledger);
  void Sort(Pace& pace);
  // After Sort: removes the next row; false if there is none.
  bool Next(PipelineRow* row, PipelineLedger& ledger);

 private:
  bool ComesFirst(const PipelineRow& a, const PipelineRow& b) const;

  std::span<const RowSortKey> keys_;
  uint64_t limit_;
  std::vector<std::unique_ptr<PipelineRow>> rows_;  // after Sort, the first is at the back
};

}  // namespace torc
