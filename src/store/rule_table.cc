#include "store/rule_table.h"

#include <algorithm>
#include <tuple>

namespace torc {

void KeyRule::Inherit(const KeyRule& wider) {
  if (pool == kDefaultPool) pool = wider.pool;
  if (conflicts == Conflicts::kNone) conflicts = wider.conflicts;
  will_be_available |= wider.will_be_available;
}

RuleTable::RuleTable(std::vector<Row> rows) {
  std::ranges::stable_sort(rows, {}, [](const Row& row) { return std::tie(row.db, row.prefix); });
  for (const Row& row : rows) {
    if (!prefixes_.empty() && prefixes_.back().db == row.db &&
        prefixes_.back().text == row.prefix) {
      prefixes_.back().rule.Inherit(row.rule);
      continue;
    }
    Prefix prefix{.text = row.prefix, .db = row.db, .rule = row.rule};
    for (size_t i = 0; i < std::min(row.prefix.size(), sizeof(uint64_t)); ++i) {
      prefix.head |= uint64_t{static_cast<uint8_t>(row.prefix[i])} << (8 * i);
      prefix.head_mask |= uint64_t{0xff} << (8 * i);
    }
    prefixes_.push_back(std::move(prefix));
  }
  nodes_.reserve(2 * prefixes_.size());
  for (auto first = prefixes_.begin(); first != prefixes_.end();) {
    const DbIndex db = first->db;
    const auto end = std::find_if(first, prefixes_.end(),
                                  [db](const Prefix& prefix) { return prefix.db != db; });
    roots_.resize(db.value(), &no_rules_);
    roots_.push_back(Build({first, end}, &none_));
    first = end;
  }
  root_count_ = roots_.size();
}

const RuleTable::Node* RuleTable::Build(std::span<Prefix> prefixes, const Prefix* longest) {
  const std::string& least = prefixes.front().text;
  const auto common =
      static_cast<size_t>(std::ranges::mismatch(least, prefixes.back().text).in1 - least.begin());
  if (common == least.size()) {
    prefixes.front().shorter = longest;
    prefixes.front().rule.Inherit(longest->rule);
    longest = &prefixes.front();
    prefixes = prefixes.subspan(1);
  }
  Node& node = nodes_.emplace_back(Node{.longest = longest});
  if (prefixes.empty()) return &node;
  Children& children = *children_.emplace_back(std::make_unique<Children>());
  node.offset = common;
  node.children = &children;
  for (auto first = prefixes.begin(); first != prefixes.end();) {
    const char byte = first->text[common];
    const auto end = std::find_if(
        first, prefixes.end(), [=](const Prefix& prefix) { return prefix.text[common] != byte; });
    children[static_cast<uint8_t>(byte)] = Build({first, end}, longest);
    first = end;
  }
  return &node;
}

}  // namespace torc
