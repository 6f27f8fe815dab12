#include "node/transfer/move_progress.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

TEST_CASE("a long move tells how far it is, how fast, and when it will end") {
  constexpr uint64_t kMegabyte = 1 << 20;
  MoveProgress progress;
  CHECK_FALSE(progress.Look(100, 0, MonoUs(0)).has_value());
  CHECK(progress.view().percent == 0);
  CHECK(progress.view().seconds_left == -1);
  CHECK(progress.Look(75, 50 * kMegabyte, MonoUs(5'000'000)) ==
        "moving partitions: 25 of 100 in place (25 %), 10.00M/s, about 15 s left");
  CHECK(progress.Look(0, 200 * kMegabyte, MonoUs(20'000'000)) ==
        "all partitions that this node leads are in place: 200.00M sent in 20 s");
  CHECK(progress.view().percent == 100);
  CHECK(progress.view().bytes_per_s == 0);
  SUBCASE("and a short one stays out of the log") {
    CHECK_FALSE(progress.Look(3, 200 * kMegabyte, MonoUs(60'000'000)).has_value());
    CHECK_FALSE(progress.Look(0, 201 * kMegabyte, MonoUs(61'000'000)).has_value());
  }
}

}  // namespace
}  // namespace torc::cluster
