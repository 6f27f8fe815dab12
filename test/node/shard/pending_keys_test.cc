#include "node/shard/pending_keys.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <deque>
#include <utility>

#include "base/rng.h"

namespace torc::cluster {
namespace {

TEST_CASE("a key is pending until its last change is dropped, however long the queue is") {
  Rng rng(1);
  PendingKeys keys;
  std::deque<std::pair<uint64_t, uint64_t>> model;  // number and hash
  for (uint64_t number = 1; number <= 5000; ++number) {
    for (uint64_t i = rng.Below(4); i > 0; --i) {
      model.emplace_back(number, 1 + rng.Below(3000));
      keys.Add(model.back().second, number);
    }
    if (rng.Chance(0.005)) {
      const uint64_t last = rng.Chance(0.3) ? number : number - rng.Below(number);
      keys.DropUpTo(last, [&](uint64_t hash) {
        REQUIRE(model.front().second == hash);
        model.pop_front();
      });
      REQUIRE((model.empty() || model.front().first > last));
    }
    const uint64_t asked = 1 + rng.Below(3000);
    REQUIRE(keys.MayHave(asked) ==
            std::ranges::contains(model, asked, &std::pair<uint64_t, uint64_t>::second));
    REQUIRE(keys.empty() == model.empty());
  }
}

TEST_CASE("a change of every key covers all until it is dropped") {
  PendingKeys keys;
  keys.Add(PendingKeys::kEveryKey, 1);
  keys.Add(7, 2);
  CHECK(keys.MayHave(8));
  keys.DropUpTo(1, [](uint64_t /*hash*/) {});
  CHECK(!keys.MayHave(8));
  CHECK(keys.MayHave(7));
}

}  // namespace
}  // namespace torc::cluster
