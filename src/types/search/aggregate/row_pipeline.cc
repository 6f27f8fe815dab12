#include "types/search/aggregate/row_pipeline.h"

#include <algorithm>
#include <utility>

#include "types/search/query_options.h"

namespace torc {

bool RowPipeline::TakeStep(ArgCursor& args) {
  if (args.Take("LOAD")) {
    TakeLoad(args);
  } else if (args.Take("APPLY")) {
    TakeExpression(args, true);
  } else if (args.Take("FILTER")) {
    TakeExpression(args, false);
    BeginNewRows();
  } else if (args.Take("GROUPBY")) {
    steps_.push_back(TakeGroupStep(args, columns_));
    BeginNewRows();
    default_sort_ = nullptr;
    is_limited_ = false;
  } else if (args.Take("SORTBY")) {
    TakeSort(args);
  } else if (args.Take("LIMIT")) {
    TakeLimit(args);
  } else {
    return false;
  }
  if (steps_.size() > kStepsMax)
    args.Fail(Format("An aggregation has at most %zu steps", kStepsMax));
  return true;
}

void RowPipeline::BeginNewRows() {
  open_ = counting_ = nullptr;
  has_only_applied_ = false;
}

void RowPipeline::TakeLoad(ArgCursor& args) {
  if (columns_.is_grouped())
    return args.Fail("LOAD cannot be applied after projectors or reducers");
  if (args.Take("*")) return columns_.LoadAll();
  ArgCursor words(TakeCountedWords(args, "LOAD", 3 * PipelineColumns::kColumnsMax), 0);
  while (args.ok() && !words.AtEnd()) {
    const std::string_view identifier = PropertyName(words.Next());
    const std::string_view name = words.Take("AS") ? words.Next() : identifier;
    if (!words.ok()) return args.Fail("LOAD path AS name - must be accompanied with NAME");
    (void)columns_.Load(identifier, name, args);
  }
}

void RowPipeline::TakeExpression(ArgCursor& args, bool applies) {
  const std::string_view text = args.Next();
  StatusOr<Expression> expression = Expression::Parse(
      text, [&](std::string_view name) { return StatusOr<size_t>(columns_.Read(name, args)); });
  if (!expression.ok()) return args.Fail(expression.status().message());
  std::optional<size_t> column;
  if (applies) column = columns_.Write(args.Take("AS") ? args.Next() : text, args);
  if (applies && has_only_applied_) leading_writes_.push_back(*column);
  steps_.push_back(std::make_unique<ExpressionStep>(std::move(expression).value(), column));
}

ArrangeStep& RowPipeline::AddArrangeStep() {
  auto step = std::make_unique<ArrangeStep>();
  open_ = step.get();
  if (counting_ == nullptr) counting_ = open_;
  if (has_only_applied_ && leading_ == nullptr) leading_ = open_;
  steps_.push_back(std::move(step));
  return *open_;
}

void RowPipeline::TakeSort(ArgCursor& args) {
  std::vector<RowSortKey> keys = TakeSortKeys(args, columns_);
  const int64_t max = args.Take("MAX") ? args.IntegerIn(0, INT64_MAX, "Bad arguments for MAX") : 0;
  if (open_ != nullptr && open_->options().keys.empty()) {
    // The LIMIT moves here, behind the APPLY steps whose results it may be sorted by.
    const auto step = std::ranges::find(steps_, open_, &std::unique_ptr<PipelineStep>::get);
    std::rotate(step, step + 1, steps_.end());
  } else {
    AddArrangeStep();
  }
  ArrangeStep::Options& options = open_->options();
  options.keys = std::move(keys);
  if (max > 0) options.max = static_cast<uint64_t>(max);
  // Only the last SORTBY cuts by default.
  if (default_sort_ != nullptr) std::exchange(default_sort_, nullptr)->options().max.reset();
  if (!options.max && !options.limit && !options.keys.empty()) {
    options.max = kDefaultRowCount;
    default_sort_ = open_;
  }
  is_limited_ |= options.max.has_value();
}

void RowPipeline::TakeLimit(ArgCursor& args) {
  constexpr std::string_view kError = "LIMIT needs two numeric arguments";
  ArrangeStep::Limit limit;
  limit.offset = static_cast<uint64_t>(args.IntegerIn(0, INT64_MAX, kError));
  limit.count = static_cast<uint64_t>(args.IntegerIn(0, INT64_MAX, kError));
  (open_ != nullptr ? *open_ : AddArrangeStep()).options().limit = limit;
  if (default_sort_ != nullptr) std::exchange(default_sort_, nullptr)->options().max.reset();
  is_limited_ = true;
}

void RowPipeline::LimitByDefault() {
  if (!is_limited_) AddArrangeStep().options().max = kDefaultRowCount;
}

Status RowPipeline::Bind(const QueryOptions& options) {
  for (const auto& step : steps_) TORC_RETURN_IF_ERROR(step->Bind(options.params));
  return Status::Ok();
}

void RowPipeline::PushDown(Selection* selection) {
  if (leading_ == nullptr || leading_->end() == RowSorter::kNoLimit) return;
  std::vector<RowSortKey>& keys = leading_->options().keys;
  if (!keys.empty()) {
    if (keys.size() > 1 || std::ranges::count(leading_writes_, keys[0].column) > 0) return;
    selection->sort_by = columns_.NumericFieldOf(keys[0].column);
    if (selection->sort_by.empty()) return;
    selection->descending = keys[0].descending;
    keys.clear();  // the hits come in order
  }
  selection->limit = leading_->end();
  is_pushed_down_ = true;
}

Status RowPipeline::Take(Hit hit, std::span<const std::optional<double>> offered) {
  PipelineRow row = columns_.MakeRow(std::move(hit), offered, ledger_);
  Run(row, 0);
  return ledger_.ok() ? Status::Ok() : Status::InvalidArgument(ledger_.error());
}

void RowPipeline::Run(PipelineRow& row, size_t first_step) {
  for (size_t i = first_step; i < steps_.size(); ++i) {
    if (!ledger_.ok() || !steps_[i]->Take(row, ledger_)) return;
  }
  Emit(row);
}

void RowPipeline::Emit(const PipelineRow& row) {
  // The row's own size bounds that of its values' text, which is checked before it is written.
  const size_t row_bytes = row.bytes();
  if (!ledger_.Keep(row_bytes)) return;
  ReplyWriter writer(&encoded_, 3);
  const size_t mark = writer.MapLater();
  size_t count = 0;
  for (size_t column = 0; column < row.cells.size(); ++column) {
    if (row.cells[column].is_absent()) continue;
    writer.Bulk(columns_.names()[column]);
    row.cells[column].Write(writer);
    ++count;
  }
  for (size_t i = 0; i + 1 < row.all.size(); i += 2) {
    if (columns_.IsSet(row.all[i], row)) continue;
    writer.Bulk(row.all[i]);
    writer.Bulk(row.all[i + 1]);
    ++count;
  }
  writer.CloseMap(mark, count);
  ledger_.Release(row_bytes);
  if (ledger_.Keep(sizeof(size_t) + encoded_.size())) results_.Push(encoded_.view());
  encoded_.Clear();
}

StatusOr<ResultRows> RowPipeline::Finish(uint64_t match_count, Pace& pace) {
  PipelineRow row;
  for (size_t i = 0; i < steps_.size(); ++i) {
    while (ledger_.ok() && steps_[i]->Next(&row, ledger_, pace)) {
      const size_t work_bytes = row.work_bytes;
      const size_t row_bytes = row.bytes();
      Run(row, i + 1);
      pace.Step(30 + (row_bytes + row.work_bytes - work_bytes) / 32);
    }
  }
  if (!ledger_.ok()) return Status::InvalidArgument(ledger_.error());
  if (counting_ == nullptr) {
    results_.set_total(results_.size());
  } else {
    results_.set_total(is_pushed_down_ && counting_ == leading_ ? match_count
                                                                : counting_->taken_count());
  }
  return std::move(results_);
}

}  // namespace torc
