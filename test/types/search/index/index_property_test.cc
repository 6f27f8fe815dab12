// After any sequence of changes an index returns what a scan of the keys does.

#include <doctest/doctest.h>

#include <set>
#include <string>

#include "support/indexed_shard.h"

namespace torc {
namespace {

TEST_CASE("an index returns what a scan does, after writes, expiry, undo, flushes and moves") {
  size_t hit_count = 0;
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    IndexedShard shard(seed);
    for (int round = 0; round < 120; ++round) {
      for (int i = 0; i < 8; ++i) shard.Change();
      shard.Disturb();
      const bool of_json = round % 3 == 0;
      const QueryAndTest query = RandomQuery(shard, round % 4);
      // First, because reading a key removes what has expired.
      const Reply reply = shard.Ask({"FT.SEARCH", of_json ? "json" : "hashes", query.text,
                                     "NOCONTENT", "LIMIT", "0", "99", "DIALECT", "2"});
      std::multiset<std::string> expected;
      for (const auto& [key, fields] : shard.Scan(of_json)) {
        if (query.passes(fields)) expected.insert(key);
      }
      INFO("seed ", seed, ", round ", round, ": ", query.text, " ", reply.text);
      REQUIRE(!reply.elements.empty());
      std::multiset<std::string> found;
      for (size_t i = 1; i < reply.elements.size(); ++i) found.insert(reply.elements[i].text);
      REQUIRE((found == expected));
      REQUIRE(reply.elements[0].integer == std::ssize(expected));
      hit_count += found.size();
    }
  }
  CHECK(hit_count > 300);
}

}  // namespace
}  // namespace torc
