#include "store/rule_table.h"

#include <doctest/doctest.h>

#include "base/rng.h"

namespace torc {
namespace {

std::string TextOfTwoLetters(Rng* rng) {
  std::string text(rng->Below(2) * 7, 'x');
  for (uint64_t left = rng->Below(5); left > 0; --left) text += "ab"[rng->Below(2)];
  return text;
}

template <typename Field>
Field OfLongestPrefix(std::span<const RuleTable::Row> rows, DbIndex db, std::string_view key,
                      Field KeyRule::*field) {
  const RuleTable::Row* longest = nullptr;
  for (const RuleTable::Row& row : rows) {
    if (row.db != db || !key.starts_with(row.prefix) || row.rule.*field == Field()) continue;
    if (longest == nullptr || row.prefix.size() > longest->prefix.size()) longest = &row;
  }
  return longest == nullptr ? Field() : longest->rule.*field;
}

}  // namespace

TEST_CASE("a key's pool and its mode each come from the longest prefix that sets them") {
  Rng rng(1);
  const auto any_db = [&] { return DbIndex(static_cast<uint32_t>(rng.Below(3))); };
  for (int round = 0; round < 200; ++round) {
    std::vector<RuleTable::Row> rows;
    for (auto pool = static_cast<PoolId>(rng.Below(40)); pool > 0; --pool) {
      const KeyRule kinds[] = {{.pool = pool},
                               {.conflicts = KeyRule::Conflicts::kSiblings},
                               {.conflicts = KeyRule::Conflicts::kLastWriterWins},
                               {.will_be_available = true}};
      rows.push_back({any_db(), TextOfTwoLetters(&rng), kinds[rng.Below(4)]});
    }
    const RuleTable table(rows);
    for (int i = 0; i < 50; ++i) {
      const DbIndex db = any_db();
      const std::string key = TextOfTwoLetters(&rng);
      const KeyRule& rule = table.Find(db, key);
      REQUIRE(rule.pool == OfLongestPrefix(rows, db, key, &KeyRule::pool));
      REQUIRE(rule.conflicts == OfLongestPrefix(rows, db, key, &KeyRule::conflicts));
      REQUIRE(rule.will_be_available ==
              OfLongestPrefix(rows, db, key, &KeyRule::will_be_available));
    }
  }
}

}  // namespace torc
