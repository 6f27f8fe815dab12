#include "types/search/aggregate/pipeline_step.h"

#include <algorithm>

namespace torc {

bool ExpressionStep::Take(PipelineRow& row, PipelineLedger& ledger) {
  RowValue value = expression_.Evaluate(row, ledger);
  if (!column_) return value.IsTrue();
  row.Set(*column_, std::move(value));
  return true;
}

uint64_t ArrangeStep::end() const {
  const uint64_t max = options_.max.value_or(RowSorter::kNoLimit);
  return options_.limit ? std::min(max, offset() + options_.limit->count) : max;
}

bool ArrangeStep::Take(PipelineRow& row, PipelineLedger& ledger) {
  const uint64_t rank = taken_count_++;
  if (options_.keys.empty()) return rank >= offset() && rank < end();
  if (!sorter_) sorter_.emplace(options_.keys, end());
  sorter_->Add(std::move(row), ledger);
  return false;
}

bool ArrangeStep::Next(PipelineRow* row, PipelineLedger& ledger, Pace& pace) {
  if (!sorter_) return false;
  if (sorted_count_ == 0) sorter_->Sort(pace);
  for (; sorter_->Next(row, ledger); pace.Step(10)) {
    if (sorted_count_++ >= offset()) return true;
  }
  return false;
}

}  // namespace torc
