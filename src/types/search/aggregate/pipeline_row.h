#pragma once

// A row on its way through an aggregation, and what all steps share about it: its limits and the
// first error.

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "base/text.h"
#include "types/search/aggregate/row_value.h"

namespace torc {

struct PipelineRow {
  // Of the values that are loaded into, copied within and computed from one row.
  static constexpr size_t kWorkBytesMax = size_t{128} << 20;

  // A row has cells only up to the last one that was set.
  const RowValue& cell(size_t column) const {
    static const RowValue kAbsent;
    return column < cells.size() ? cells[column] : kAbsent;
  }
  void Set(size_t column, RowValue value) {
    if (column >= cells.size()) cells.resize(column + 1);
    cells[column] = std::move(value);
  }
  size_t bytes() const {
    size_t sum = sizeof(PipelineRow) + key.size();
    for (const RowValue& value : cells) sum += value.bytes();
    for (const std::string& word : all) sum += sizeof(std::string) + word.size();
    return sum;
  }

  std::vector<RowValue> cells{};
  std::vector<std::string> all{};  // LOAD *: names and values in turn
  std::string key{};               // of the document, or the identity of the group: it breaks ties
  size_t work_bytes = 0;
};

class PipelineLedger {
 public:
  // Of the rows, groups and results that one command holds at a time.
  static constexpr size_t kKeptBytesMax = size_t{512} << 20;

  explicit PipelineLedger(size_t kept_bytes_max = kKeptBytesMax)
      : kept_bytes_max_(kept_bytes_max) {}

  // Both return ok().
  bool Keep(size_t bytes) {
    kept_bytes_ += bytes;
    if (kept_bytes_ > kept_bytes_max_ && ok()) {
      Fail(
          Format("The aggregation needs more than %zu bytes: narrow the query, or use MAX or LIMIT",
                 kept_bytes_max_));
    }
    return ok();
  }
  bool Spend(PipelineRow& row, size_t bytes) {
    row.work_bytes += bytes;
    if (row.work_bytes > PipelineRow::kWorkBytesMax && ok()) {
      Fail(Format("The steps process more than %zu bytes for one row", PipelineRow::kWorkBytesMax));
    }
    return ok();
  }
  void Release(size_t bytes) { kept_bytes_ -= bytes; }
  size_t kept_bytes() const { return kept_bytes_; }

  // The first error stays. Returns a null, for the convenience of expressions.
  RowValue Fail(std::string message) {
    if (ok()) error_ = std::move(message);
    return RowValue::Null();
  }
  bool ok() const { return error_.empty(); }
  const std::string& error() const { return error_; }

 private:
  size_t kept_bytes_max_;
  size_t kept_bytes_ = 0;
  std::string error_;
};

}  // namespace torc
