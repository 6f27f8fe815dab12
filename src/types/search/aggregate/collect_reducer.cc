// The reducer COLLECT: the rows of a group, or the first of them in some order, as a list of maps.

#include <algorithm>
#include <unordered_set>
#include <utility>
#include <vector>

#include "types/search/aggregate/reducer.h"
#include "types/search/aggregate/row_sorter.h"
#include "types/search/query_options.h"

namespace torc {
namespace {

// A kept row has the fields first, then the values that it is sorted by.
struct CollectOptions {
  std::vector<std::string> names;  // of the fields
  std::vector<size_t> columns;     // of the incoming row, for each cell of a kept one
  std::vector<RowSortKey> keys;    // of a kept row
  bool takes_all = false;
  bool distinct = false;
  uint64_t offset = 0;
  uint64_t end = RowSorter::kNoLimit;
};

class CollectReduction final : public Reduction {
 public:
  // Duplicates are dropped after sorting, so with DISTINCT all rows are kept until then.
  explicit CollectReduction(const CollectOptions& options)
      : options_(options),
        sorter_(options.keys, options.distinct ? RowSorter::kNoLimit : options.end) {}

  void Add(const PipelineRow& row, PipelineLedger& ledger) override {
    PipelineRow kept{.key = row.key};
    for (const size_t column : options_.columns) {
      if (!ledger.Spend(kept, row.cell(column).bytes())) return;
      kept.cells.push_back(row.cell(column));
    }
    if (options_.takes_all) kept.all = row.all;
    sorter_.Add(std::move(kept), ledger);
  }

  RowValue Result(Pace& pace) override {
    sorter_.Sort(pace);
    std::vector<RowValue> entries;
    std::unordered_set<std::string> seen;
    PipelineLedger unused;  // the group releases what the sorter has kept
    PipelineRow row;
    for (uint64_t rank = 0; rank < options_.end && sorter_.Next(&row, unused);) {
      pace.Step(20 + row.bytes() / 16);
      RowValue entry = EntryOf(std::move(row));
      if (options_.distinct) {
        std::string identity;
        entry.AppendIdentity(&identity);
        if (!seen.insert(std::move(identity)).second) continue;
      }
      if (rank++ >= options_.offset) entries.push_back(std::move(entry));
    }
    return RowValue::List(std::move(entries));
  }

 private:
  RowValue EntryOf(PipelineRow row) const {
    std::vector<RowValue> pairs;
    for (size_t i = 0; i < options_.names.size(); ++i) {
      if (row.cells[i].is_absent()) continue;
      pairs.push_back(RowValue::String(options_.names[i]));
      pairs.push_back(std::move(row.cells[i]));
    }
    for (size_t i = 0; i + 1 < row.all.size(); i += 2) {
      if (std::ranges::count(options_.names, row.all[i]) > 0) continue;
      pairs.push_back(RowValue::String(std::move(row.all[i])));
      pairs.push_back(RowValue::String(std::move(row.all[i + 1])));
    }
    return RowValue::List(std::move(pairs), RowValue::Kind::kMap);
  }

  const CollectOptions& options_;
  RowSorter sorter_;
};

void TakeCollectedFields(ArgCursor& words, PipelineColumns& columns, CollectOptions* options) {
  if (!words.Take("FIELDS")) return words.FailSyntax();
  options->takes_all = words.Take("*");
  if (!options->takes_all) {
    for (const std::string_view word :
         TakeCountedWords(words, "FIELDS", PipelineColumns::kColumnsMax)) {
      options->takes_all |= word == "*";
      options->names.emplace_back(PropertyName(word));
    }
    if (options->names.empty()) words.FailSyntax();
  }
  if (options->takes_all) options->names = columns.names();
  for (const std::string& name : options->names)
    options->columns.push_back(columns.Read(name, words));
}

}  // namespace

decltype(Reducer::start) ParseCollect(ArgCursor& words, PipelineColumns& columns) {
  CollectOptions options;
  TakeCollectedFields(words, columns, &options);
  while (words.ok() && !words.AtEnd()) {
    if (words.Take("DISTINCT")) {
      options.distinct = true;
    } else if (options.keys.empty() && words.Take("SORTBY")) {
      for (const RowSortKey key : TakeSortKeys(words, columns)) {
        options.keys.push_back({options.columns.size(), key.descending});
        options.columns.push_back(key.column);
      }
    } else if (words.Take("LIMIT")) {
      options.offset = static_cast<uint64_t>(words.IntegerIn(0, INT64_MAX, errors::kSyntax));
      options.end =
          options.offset + static_cast<uint64_t>(words.IntegerIn(0, INT64_MAX, errors::kSyntax));
    } else {
      words.FailSyntax();
    }
  }
  return [kept = std::move(options)] {
    return std::unique_ptr<Reduction>(new CollectReduction(kept));
  };
}

}  // namespace torc
