#include "ds/partition_set.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <iterator>
#include <set>

#include "base/rng.h"

namespace torc {
namespace {

using PartitionModel = std::set<PartitionId>;

PartitionModel MembersOf(const PartitionSet& set) {
  PartitionModel members;
  for (const PartitionId partition : set) members.insert(partition);
  return members;
}

TEST_CASE("a set of partitions agrees with std::set") {
  Rng rng(1);
  for (const size_t count : {1U, 63U, 64U, 65U, 1000U, 16'384U}) {
    CAPTURE(count);
    PartitionSet sets[2];
    PartitionModel models[2];
    for (int step = 0; step < 200; ++step) {
      const size_t which = rng.Below(2);
      const PartitionId partition(static_cast<uint16_t>(rng.Below(count)));
      if (rng.Chance(0.7)) {
        sets[which].Add(partition);
        models[which].insert(partition);
      } else {
        sets[which].Remove(partition);
        models[which].erase(partition);
      }
      REQUIRE(sets[which].Has(partition) == models[which].contains(partition));
      REQUIRE(sets[which].size() == models[which].size());
      REQUIRE(sets[which].empty() == models[which].empty());
      REQUIRE(sets[0].Includes(sets[1]) == std::ranges::includes(models[0], models[1]));
      REQUIRE((sets[0] == sets[1]) == (models[0] == models[1]));
      REQUIRE(sets[0].Intersects(sets[1]) == !(sets[0] & sets[1]).empty());
    }
    CHECK(MembersOf(PartitionSet::FromBytes(sets[0].ToBytes(count), count)) == models[0]);
    PartitionModel both;
    std::ranges::set_intersection(models[0], models[1], std::inserter(both, both.end()));
    CHECK(MembersOf(sets[0] & sets[1]) == both);
    sets[0].RemoveAll(sets[1]);
    CHECK(sets[0].size() == models[0].size() - both.size());
    sets[0].AddAll(sets[1]);
    models[0].merge(models[1]);
    CHECK(MembersOf(sets[0]) == models[0]);
    CHECK(PartitionSet::All(count).size() == count);
  }
}

TEST_CASE("the bytes of a set of partitions name no partition beyond the count") {
  CHECK(PartitionSet::FromBytes("\xff\xff\xff", 10).ToBytes(10) == "\xff\x03");
  CHECK(MembersOf(PartitionSet::FromBytes("\x04", 1000)) == PartitionModel{PartitionId(2)});
  CHECK(PartitionSet::FromBytes("", 1000).empty());
}

}  // namespace
}  // namespace torc
