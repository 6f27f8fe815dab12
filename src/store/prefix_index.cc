#include "store/prefix_index.h"

#include <algorithm>
#include <tuple>

namespace torc {

PrefixIndex::PrefixIndex(std::span<const Row> rows) {
  for (const Row& row : rows) {
    Prefix prefix{.text = std::string(row.prefix), .db = row.db, .rule = row.rule};
    for (size_t i = 0; i < std::min(row.prefix.size(), sizeof(uint64_t)); ++i) {
      prefix.head |= uint64_t{static_cast<uint8_t>(row.prefix[i])} << (8 * i);
      prefix.head_mask |= uint64_t{0xff} << (8 * i);
    }
    prefixes_.push_back(std::move(prefix));
  }
  const auto place = [](const Prefix& prefix) { return std::tie(prefix.db, prefix.text); };
  std::ranges::stable_sort(prefixes_, {}, place);
  const auto is_same = [&](const Prefix& a, const Prefix& b) { return place(a) == place(b); };
  prefixes_.erase(std::unique(prefixes_.begin(), prefixes_.end(), is_same), prefixes_.end());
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

const PrefixIndex::Node* PrefixIndex::Build(std::span<Prefix> prefixes, const Prefix* longest) {
  const std::string& least = prefixes.front().text;
  const auto common =
      static_cast<size_t>(std::ranges::mismatch(least, prefixes.back().text).in1 - least.begin());
  if (common == least.size()) {
    prefixes.front().shorter = longest;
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
