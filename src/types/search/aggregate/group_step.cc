// GROUPBY. A group keeps its values and its reducers' states, and no rows. Groups leave in the order
// in which they began.

#include <absl/container/btree_map.h>

#include <algorithm>
#include <deque>
#include <string>
#include <utility>

#include "types/search/aggregate/pipeline_step.h"
#include "types/search/aggregate/reducer.h"
#include "types/search/query_options.h"
#include "types/search/quoted.h"
#include "types/search/text_less.h"

namespace torc {
namespace {

class GroupStep final : public PipelineStep {
 public:
  GroupStep(std::vector<size_t> columns, std::vector<Reducer> reducers)
      : columns_(std::move(columns)), reducers_(std::move(reducers)), choices_(columns_.size()) {}

  bool Take(PipelineRow& row, PipelineLedger& ledger) override {
    size_t count = 1;
    for (const size_t column : columns_) {
      count *= ChoicesOf(row, column).size();
      if (count <= kGroupsPerRowMax) continue;
      ledger.Fail(Format("A row belongs to more than %zu groups", kGroupsPerRowMax));
      return false;
    }
    for (size_t combination = 0; combination < count && ledger.ok(); ++combination) {
      Choose(row, combination);
      if (ledger.Spend(row, identity_.size())) Join(row, ledger);
    }
    return false;
  }

  bool Next(PipelineRow* row, PipelineLedger& ledger, Pace& pace) override {
    if (groups_.empty()) return false;
    Group& group = groups_.front();
    by_identity_.erase(group.identity);
    *row = {.cells = std::move(group.values), .key = std::move(group.identity)};
    for (const auto& reduction : group.reductions) row->cells.push_back(reduction->Result(pace));
    ledger.Release(group.bytes);
    groups_.pop_front();
    return true;
  }

 private:
  struct Group {
    std::string identity;
    std::vector<RowValue> values{};
    std::vector<std::unique_ptr<Reduction>> reductions{};
    size_t bytes = 0;  // told to the ledger, by the reductions too
  };

  // An absent value and an empty list are in the group of null.
  std::span<const RowValue> ChoicesOf(const PipelineRow& row, size_t column) const {
    const std::span<const RowValue> items = row.cell(column).Flattened();
    return items.empty() || items[0].is_absent() ? std::span(&null_, 1) : items;
  }

  void Choose(const PipelineRow& row, size_t combination) {
    identity_.clear();
    for (size_t i = 0; i < columns_.size(); ++i) {
      const std::span<const RowValue> items = ChoicesOf(row, columns_[i]);
      choices_[i] = &items[combination % items.size()];
      choices_[i]->AppendIdentity(&identity_);
      combination /= items.size();
    }
  }

  void Join(const PipelineRow& row, PipelineLedger& ledger) {
    const size_t bytes_before = ledger.kept_bytes();
    const auto found = by_identity_.find(identity_);
    Group& group = found != by_identity_.end() ? *found->second : NewGroup(ledger);
    for (const auto& reduction : group.reductions) {
      if (ledger.ok()) reduction->Add(row, ledger);
    }
    group.bytes += ledger.kept_bytes() - bytes_before;  // wraps where a reduction has shrunk
  }

  Group& NewGroup(PipelineLedger& ledger) {
    constexpr size_t kTableEntryBytes = 40;
    Group& group = groups_.emplace_back(Group{.identity = identity_});
    by_identity_.emplace(group.identity, &group);
    ledger.Keep(sizeof(Group) + kTableEntryBytes + identity_.size() +
                reducers_.size() * Reduction::kBytes);
    for (const RowValue* value : choices_) {
      ledger.Keep(value->bytes());
      group.values.push_back(*value);
    }
    for (const Reducer& reducer : reducers_) group.reductions.push_back(reducer.start());
    return group;
  }

  std::vector<size_t> columns_;
  std::vector<Reducer> reducers_;
  std::deque<Group> groups_;
  // Both point into groups_. A tree never pauses to grow.
  absl::btree_map<std::string_view, Group*, TextLess> by_identity_;
  const RowValue null_ = RowValue::Null();
  // Of the group that the current row joins.
  std::vector<const RowValue*> choices_;
  std::string identity_;
};

}  // namespace

std::unique_ptr<PipelineStep> TakeGroupStep(ArgCursor& args, PipelineColumns& columns) {
  std::vector<std::string> names;
  std::vector<size_t> grouping;
  for (const std::string_view word :
       TakeCountedWords(args, "GROUPBY", PipelineColumns::kColumnsMax)) {
    if (std::ranges::count(names, PropertyName(word)) > 0) continue;
    names.emplace_back(PropertyName(word));
    grouping.push_back(columns.Read(names.back(), args));
  }
  std::vector<Reducer> reducers;
  while (args.ok() && names.size() <= PipelineColumns::kColumnsMax && args.Take("REDUCE")) {
    reducers.push_back(TakeReducer(args, columns));
    names.push_back(reducers.back().name);
  }
  columns.BeginGroups();
  for (const std::string& name : names) {
    if (columns.Has(name)) args.Fail("Property " + QuotedWord(name) + " specified more than once");
    columns.Write(name, args);
  }
  return std::make_unique<GroupStep>(std::move(grouping), std::move(reducers));
}

}  // namespace torc
