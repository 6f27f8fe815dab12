#pragma once

// Reducers: what REDUCE makes of the rows of a group.

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "base/pace.h"
#include "command/spec/arg_cursor.h"
#include "types/search/aggregate/pipeline_columns.h"
#include "types/search/aggregate/pipeline_row.h"

namespace torc {

// One reducer's state for one group. It tells the ledger what it keeps beyond kBytes; the group
// releases that.
class Reduction {
 public:
  static constexpr size_t kBytes = 128;

  virtual ~Reduction() = default;
  virtual void Add(const PipelineRow& row, PipelineLedger& ledger) = 0;
  // Called once.
  virtual RowValue Result(Pace& pace) = 0;
};

struct Reducer {
  static constexpr size_t kSampleSizeMax = 1000;  // of RANDOM_SAMPLE

  std::string name{};
  // The reducer outlives what this returns.
  std::function<std::unique_ptr<Reduction>()> start{};
};

// Takes what follows REDUCE, with its AS. Errors go to `args`.
Reducer TakeReducer(ArgCursor& args, PipelineColumns& columns);
// `words` are the counted arguments of COLLECT. Errors go to them.
decltype(Reducer::start) ParseCollect(ArgCursor& words, PipelineColumns& columns);

}  // namespace torc
