#include "types/search/aggregate/row_sorter.h"

#include <algorithm>
#include <utility>

#include "types/search/query_options.h"

namespace torc {

std::vector<RowSortKey> TakeSortKeys(ArgCursor& args, PipelineColumns& columns) {
  ArgCursor words(TakeCountedWords(args, "SORTBY", 2 * RowSortKey::kCountMax), 0);
  std::vector<RowSortKey> keys;
  while (!words.AtEnd()) {
    RowSortKey key{.column = columns.Read(PropertyName(words.Next()), args)};
    key.descending = words.Take("DESC");
    if (!key.descending) words.Take("ASC");
    keys.push_back(key);
  }
  if (keys.size() > RowSortKey::kCountMax) {
    args.Fail(Format("SORTBY takes at most %zu properties", RowSortKey::kCountMax));
  }
  return keys;
}

int CompareForSorting(const RowValue& a, const RowValue& b, bool descending) {
  const int order = CompareValues(a, b);
  return descending && !a.is_nothing() && !b.is_nothing() ? -order : order;
}

bool RowSorter::ComesFirst(const PipelineRow& a, const PipelineRow& b) const {
  for (const auto [column, descending] : keys_) {
    const int order = CompareForSorting(a.cell(column), b.cell(column), descending);
    if (order != 0) return order < 0;
  }
  return KeyComesFirst(a.key, b.key);
}

void RowSorter::Add(PipelineRow row, PipelineLedger& ledger) {
  const auto order = [&](const auto& a, const auto& b) { return ComesFirst(*a, *b); };
  if (rows_.size() == limit_) {
    if (limit_ == 0 || !ComesFirst(row, *rows_.front())) return;
    std::pop_heap(rows_.begin(), rows_.end(), order);
    ledger.Release(rows_.back()->bytes());
    rows_.pop_back();
  }
  ledger.Keep(row.bytes());
  rows_.push_back(std::make_unique<PipelineRow>(std::move(row)));
  if (limit_ != kNoLimit) std::push_heap(rows_.begin(), rows_.end(), order);
}

void RowSorter::Sort(Pace& pace) {
  std::sort(rows_.begin(), rows_.end(), [&](const auto& a, const auto& b) {
    pace.Step(5);
    return ComesFirst(*b, *a);
  });
}

bool RowSorter::Next(PipelineRow* row, PipelineLedger& ledger) {
  if (rows_.empty()) return false;
  *row = std::move(*rows_.back());
  rows_.pop_back();
  ledger.Release(row->bytes());
  return true;
}

}  // namespace torc
