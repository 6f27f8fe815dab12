#include "node/shard/paused_partitions.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

TEST_CASE("a partition waits until it is resumed, or its time is up") {
  PausedPartitions paused(3);
  const PartitionId first(0);
  const PartitionId second(1);
  paused.Pause(first, MonoUs(10));
  paused.Pause(second, MonoUs(10));
  paused.Pause(second, MonoUs(20));
  CHECK(paused.Has(first));
  CHECK_FALSE(paused.Has(PartitionId(2)));
  CHECK_FALSE(paused.TakeResumed());
  paused.ResumeLate(MonoUs(11));
  CHECK_FALSE(paused.Has(first));
  CHECK(paused.Has(second));
  CHECK(paused.TakeResumed());
  CHECK_FALSE(paused.TakeResumed());
  paused.Resume(first);  // it is not paused
  CHECK_FALSE(paused.TakeResumed());
  paused.Resume(second);
  CHECK(paused.empty());
  CHECK(paused.TakeResumed());
}

}  // namespace
}  // namespace torc::cluster
