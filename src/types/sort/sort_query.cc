#include "types/sort/sort_query.h"

#include <algorithm>
#include <clocale>
#include <cstring>

#include "base/scan_double.h"

namespace torc {
namespace {

// What these take, as Pace counts.
constexpr uint64_t kUnitsOfNumber = 8;
constexpr uint64_t kUnitsOfLookup = 64;
constexpr uint64_t kUnitsOfComparison = 8;

std::optional<double> NumberIn(std::string_view text) {
  const auto number = ScanDouble(text);
  if (!number || number->out_of_range) return std::nullopt;
  return number->value;
}

int CompareTexts(std::string_view a, std::string_view b, bool by_bytes) {
  if (by_bytes) return a.compare(b);
  return std::strcoll(a.data(), b.data());
}

int CompareAlpha(const SortQuery& query, const SortItems& items, const SortItem& a,
                 const SortItem& b) {
  const bool by_bytes = query.target.has_value();
  if (!query.by) return CompareTexts(a.text, b.text, by_bytes);
  const std::string_view by_a = items.by[a.index];
  const std::string_view by_b = items.by[b.index];
  if (by_a.data() == nullptr || by_b.data() == nullptr) {
    return static_cast<int>(by_a.data() != nullptr) - static_cast<int>(by_b.data() != nullptr);
  }
  return CompareTexts(by_a, by_b, by_bytes);
}

bool CollatesByBytes() {
  const std::string_view locale = std::setlocale(LC_COLLATE, nullptr);
  return locale == "C" || locale == "POSIX" || locale.starts_with("C.");
}

// Gives each item the first six bytes in which texts can differ as its score: that decides most
// comparisons without a look at the texts. A zero byte may be the end of a text, so nothing behind
// one counts.
void ScoreByBytes(std::vector<SortItem>* items, Pace& pace) {
  if (items->empty()) return;
  std::string_view common = items->front().text.data();
  for (const SortItem& item : *items) {
    pace.Step(1 + common.size() / 16);
    const auto end = std::ranges::mismatch(common, item.text).in1;
    common = common.substr(0, static_cast<size_t>(end - common.begin()));
  }
  for (SortItem& item : *items) {
    pace.Step(1);
    const char* at = item.text.data() + common.size();
    uint64_t bytes = 0;
    for (int i = 0; i < 6; ++i) bytes = bytes << 8 | (*at == 0 ? 0U : static_cast<uint8_t>(*at++));
    item.score = static_cast<double>(bytes);
  }
}

constexpr std::string_view kByDenied =
    "ERR BY option of SORT denied due to insufficient ACL permissions.";
constexpr std::string_view kGetDenied =
    "ERR GET option of SORT denied due to insufficient ACL permissions.";

}  // namespace

SortQuery::Range SortQuery::RangeOf(uint64_t size) const {
  const uint64_t first = std::min(static_cast<uint64_t>(std::max<int64_t>(offset, 0)), size);
  const uint64_t left = size - first;
  return {first, count < 0 ? size : first + std::min(static_cast<uint64_t>(count), left)};
}

SortQuery ReadSortQuery(ArgCursor& args, SortStore store, SortAccess access) {
  SortQuery query;
  while (!args.AtEnd() && args.ok()) {
    if (args.Take("ASC")) {
      query.descending = false;
    } else if (args.Take("DESC")) {
      query.descending = true;
    } else if (args.Take("ALPHA")) {
      query.alpha = true;
    } else if (args.TakeWith("LIMIT", 2)) {
      query.offset = args.Integer();
      query.count = args.Integer();
    } else if (store == SortStore::kAllowed && args.TakeWith("STORE", 1)) {
      query.target = args.Key();
    } else if (args.TakeWith("BY", 1)) {
      query.by.emplace(args.Next());
      if (access == SortAccess::kSomeKeys && !query.by->constant()) args.Fail(kByDenied);
    } else if (args.TakeWith("GET", 1)) {
      query.gets.emplace_back(args.Next());
      if (access == SortAccess::kSomeKeys) args.Fail(kGetDenied);
    } else {
      args.FailSyntax();
    }
  }
  return query;
}

bool WeighItems(CommandContext& context, const SortQuery& query, SortItems* items, Pace& pace) {
  if (query.alpha && !query.by) {
    if (query.target || CollatesByBytes()) ScoreByBytes(&items->items, pace);
    return true;
  }
  for (SortItem& item : items->items) {
    pace.Step(query.by ? kUnitsOfLookup : kUnitsOfNumber);
    std::optional<std::string> by;
    if (query.by) by = query.by->Lookup(context, item.text, &items->error);
    if (query.alpha) {
      items->by.push_back(by ? items->texts.Keep(*by) : std::string_view());
      continue;
    }
    if (query.by && !by) continue;
    const auto number = NumberIn(by ? std::string_view(*by) : item.text);
    if (!number) return false;
    item.score = *number;
  }
  return true;
}

// Others run in the middle of sorting, wherever two items are compared.
void OrderItems(const SortQuery& query, SortQuery::Range range, SortItems* items, Pace& pace) {
  const auto before = [&](const SortItem& a, const SortItem& b) {
    pace.Step(kUnitsOfComparison);
    if (a.score != b.score) return query.descending ? a.score > b.score : a.score < b.score;
    const int compared = query.alpha ? CompareAlpha(query, *items, a, b) : a.text.compare(b.text);
    if (compared == 0) return a.index < b.index;
    return query.descending ? compared > 0 : compared < 0;
  };
  std::vector<SortItem>& order = items->items;
  const auto first = order.begin() + static_cast<int64_t>(range.first);
  const auto last = order.begin() + static_cast<int64_t>(range.last);
  if (last == order.end()) {
    std::sort(order.begin(), last, before);
  } else {
    std::partial_sort(order.begin(), last, order.end(), before);
  }
  order.erase(last, order.end());
  order.erase(order.begin(), first);
}

}  // namespace torc
