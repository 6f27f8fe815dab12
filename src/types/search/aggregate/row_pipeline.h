#pragma once

// RowPipeline: the LOAD, APPLY, FILTER, GROUPBY, SORTBY and LIMIT of FT.AGGREGATE and FT.HYBRID.
//
// Each hit becomes a row and runs through the steps until one keeps or drops it. Finish then empties
// the steps from first to last. Steps act in the order given, with two rules taken from Redis:
// a SORTBY and a LIMIT with nothing but APPLY between them sort first and limit second, and a SORTBY
// without MAX or LIMIT keeps ten rows.

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/buffer.h"
#include "types/search/aggregate/pipeline_columns.h"
#include "types/search/aggregate/pipeline_step.h"
#include "types/search/aggregate/result_rows.h"
#include "types/search/search_call.h"

namespace torc {

class RowPipeline {
 public:
  static constexpr size_t kStepsMax = 256;
  static constexpr uint64_t kDefaultRowCount = 10;

  // `definition` outlives it.
  explicit RowPipeline(const IndexDefinition& definition) : columns_(definition) {}

  PipelineColumns& columns() { return columns_; }
  // Takes a step with its arguments, if one is next.
  bool TakeStep(ArgCursor& args);
  // Appends LIMIT 0 10 unless the last rows are limited already.
  void LimitByDefault();
  // Ends the parsing.
  Status Bind(const QueryOptions& options);
  // Lets the shards cut the hits, if the first step that drops rows is a LIMIT, or a SORTBY of one
  // NUMERIC field. Then only those documents are loaded.
  void PushDown(Selection* selection);

  // `offered` are the numbers that PipelineColumns::Offer has named.
  Status Take(Hit hit, std::span<const std::optional<double>> offered);
  // `match_count` is the number of hits before any cut by the shards.
  StatusOr<ResultRows> Finish(uint64_t match_count, Pace& pace);

 private:
  void TakeLoad(ArgCursor& args);
  void TakeExpression(ArgCursor& args, bool applies);
  void TakeSort(ArgCursor& args);
  void TakeLimit(ArgCursor& args);
  ArrangeStep& AddArrangeStep();
  void BeginNewRows();

  void Run(PipelineRow& row, size_t first_step);
  void Emit(const PipelineRow& row);

  PipelineColumns columns_;
  std::vector<std::unique_ptr<PipelineStep>> steps_;
  // These point into steps_, or are null.
  ArrangeStep* open_ = nullptr;          // only APPLY follows it so far
  ArrangeStep* default_sort_ = nullptr;  // keeps ten rows unless a LIMIT comes before a GROUPBY
  ArrangeStep* counting_ = nullptr;      // the first after the last FILTER or GROUPBY
  ArrangeStep* leading_ = nullptr;       // only APPLY precedes it
  bool has_only_applied_ = true;         // no FILTER or GROUPBY so far
  std::vector<size_t> leading_writes_;   // the columns that APPLY has set until then
  bool is_limited_ = false;              // since the last GROUPBY
  bool is_pushed_down_ = false;

  PipelineLedger ledger_;
  ResultRows results_;
  Buffer encoded_;
};

}  // namespace torc
