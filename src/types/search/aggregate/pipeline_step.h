#pragma once

// The steps of an aggregation. A step passes a row on at once, drops it, or keeps it until all
// rows have come.

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/pace.h"
#include "command/spec/arg_cursor.h"
#include "types/search/aggregate/expression.h"
#include "types/search/aggregate/pipeline_columns.h"
#include "types/search/aggregate/row_sorter.h"

namespace torc {

class PipelineStep {
 public:
  virtual ~PipelineStep() = default;
  // Called once, when the whole command has been read.
  virtual Status Bind(const Expression::Parameters&) { return Status::Ok(); }
  // Whether the row goes on to the next step.
  virtual bool Take(PipelineRow& row, PipelineLedger& ledger) = 0;
  // After the last Take: the next of the rows that it has kept; false if there is none.
  virtual bool Next(PipelineRow*, PipelineLedger&, Pace&) { return false; }
};

// APPLY, which has a column, and FILTER.
class ExpressionStep final : public PipelineStep {
 public:
  ExpressionStep(Expression expression, std::optional<size_t> column)
      : expression_(std::move(expression)), column_(column) {}

  Status Bind(const Expression::Parameters& parameters) override {
    return expression_.Bind(parameters);
  }
  bool Take(PipelineRow& row, PipelineLedger& ledger) override;

 private:
  Expression expression_;
  std::optional<size_t> column_;
};

// SORTBY, LIMIT, or both: then only as many rows are kept as the limit lets through.
class ArrangeStep final : public PipelineStep {
 public:
  struct Limit {
    uint64_t offset = 0;
    uint64_t count = 0;
  };
  struct Options {
    std::vector<RowSortKey> keys{};
    std::optional<uint64_t> max{};
    std::optional<Limit> limit{};
  };

  // They may change until the first Take.
  Options& options() { return options_; }
  // No row of this rank or a later one passes.
  uint64_t end() const;
  uint64_t taken_count() const { return taken_count_; }

  bool Take(PipelineRow& row, PipelineLedger& ledger) override;
  bool Next(PipelineRow* row, PipelineLedger& ledger, Pace& pace) override;

 private:
  uint64_t offset() const { return options_.limit ? options_.limit->offset : 0; }

  Options options_;
  std::optional<RowSorter> sorter_;
  uint64_t taken_count_ = 0;
  uint64_t sorted_count_ = 0;  // rows that have left the sorter
};

// A row whose grouping values are lists joins a group for each combination of their items.
inline constexpr size_t kGroupsPerRowMax = 65536;
// Takes what follows GROUPBY, with its reducers, and gives `columns` the groups' names.
std::unique_ptr<PipelineStep> TakeGroupStep(ArgCursor& args, PipelineColumns& columns);

}  // namespace torc
