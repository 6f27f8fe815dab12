#include "node/memory/shared_eviction.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

using Shares = std::vector<int64_t>;
constexpr Holding kHoldings[] = {{1000, 10}, {1600, 20}, {100, 10}};

TEST_CASE("those whose partitions are largest evict, down to one level") {
  CHECK(ShareOutRoom(kHoldings, -100) == Shares{-100, 100, 400});
  CHECK(ShareOutRoom(kHoldings, -500) == Shares{-300, -200, 300});
  CHECK(ShareOutRoom(kHoldings, -9999) == Shares{-1000, -1600, -100});
}

TEST_CASE("room is shared by partitions, and who is below the level may rise towards it") {
  CHECK(ShareOutRoom(kHoldings, 0) == Shares{0, 190, 445});
  CHECK(ShareOutRoom(kHoldings, 400) == Shares{100, 390, 545});
  const Holding empty[] = {{0, 3}, {0, 1}, {0, 0}};
  CHECK(ShareOutRoom(empty, 400) == Shares{300, 100, 0});
}

}  // namespace
}  // namespace torc::cluster
