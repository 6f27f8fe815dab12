#include "types/array/array.h"

#include <doctest/doctest.h>

#include <map>
#include <string>

#include "base/rng.h"

namespace torc {
namespace {

using ArrayModel = std::map<uint64_t, std::string>;

ArrayModel ModelOf(const ArrayValue& array, IndexRange range = {}) {
  array.CheckInvariants();
  ArrayModel model;
  array.ForEachIn(range, [&](const ArrayElement& element) {
    return model.emplace(element.index(), element.value()).second;
  });
  return model;
}

TEST_CASE("an array is a map from indexes to values, whatever is cloned or moved in memory") {
  Rng rng(1);
  SteadyPace pace;
  BlockMover mover(BlockMover::What::kEverything);
  ArrayValue array;
  ArrayModel model;
  for (int round = 0; round < 20; ++round) {
    const ArrayValue clone = array.Clone();
    const ArrayModel before = model;
    for (int i = 0; i < 300; ++i) {
      const uint64_t index = rng.Chance(0.9) ? rng.Below(5000) : kArrayIndexMax - rng.Below(9);
      const std::string value(rng.Below(12), static_cast<char>(rng.Below(256)));
      REQUIRE(array.Set(index, value) == model.insert_or_assign(index, value).second);
      REQUIRE((array.Get(index) == value));
    }
    const IndexRange range{.from = rng.Below(2000), .to = rng.Below(2000)};
    const ArrayModel within(model.lower_bound(range.low()), model.upper_bound(range.high()));
    CHECK(ModelOf(array, range) == within);
    CHECK(array.CountIn(range) == within.size());
    CHECK(array.Remove(range, pace) == within.size());
    for (const auto& element : within) model.erase(element.first);
    for (uint64_t place = 0; array.Relocate(mover, &place, 100);) {
    }
    CHECK(array.length() == model.rbegin()->first + 1);
    CHECK(ModelOf(array) == model);
    CHECK(ModelOf(clone) == before);
  }
  CHECK(mover.moved_blocks() > 0);
}

}  // namespace
}  // namespace torc
