#include "types/search/index/build_watch.h"

#include <doctest/doctest.h>

namespace torc {
namespace {

TEST_CASE("a build without a step is stalled until it makes one") {
  BuildWatch watch;
  CHECK_FALSE(watch.Look(true, 100));
  CHECK_FALSE(watch.Look(true, 99 + BuildWatch::kStallMs));
  CHECK(watch.Look(true, 100 + BuildWatch::kStallMs));
  watch.NoteStep();
  CHECK_FALSE(watch.Look(true, 101 + BuildWatch::kStallMs));
  CHECK_FALSE(watch.Look(false, 9 * BuildWatch::kStallMs));
  CHECK_FALSE(watch.Look(true, 99 * BuildWatch::kStallMs));
}

TEST_CASE("a scan that begins anew for ever is stalled, and those of many partitions are not") {
  BuildWatch of_one;
  BuildWatch of_many;
  bool is_stalled = false;
  for (uint16_t i = 0; i < 100; ++i) {
    of_one.NoteRestart(PartitionId(0));
    of_one.NoteStep();
    is_stalled = of_one.Look(true, i * 100);
    of_many.NoteRestart(PartitionId(i));
    of_many.NoteStep();
    CHECK_FALSE(of_many.Look(true, i * 100));
  }
  CHECK(is_stalled);
  of_one.NoteStep();
  CHECK_FALSE(of_one.Look(true, 12'000));
}

}  // namespace
}  // namespace torc
