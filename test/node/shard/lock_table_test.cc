#include "node/shard/lock_table.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

LockSet LockOn(uint64_t hash, LockMode mode) {
  LockSet locks;
  locks.Add(hash, mode);
  return locks;
}

LockSet LockOnWhole(LockMode mode) {
  LockSet locks;
  locks.AddWhole(mode);
  return locks;
}

struct Locking {
  const uint64_t seed = 1;
  const PartitionId partition{2};
  const TxnId first{7, 1};
  const TxnId second{7, 2};
  const LockSet read = LockOn(5, LockMode::kShared);
  const LockSet write = LockOn(5, LockMode::kExclusive);
  KeyLocks pins{&seed};
  LockTable table{4, &pins};
};

TEST_CASE_FIXTURE(Locking, "a prepared transaction is found by its time until it is released") {
  table.Grant(partition, first, write, MonoUs(10));
  CHECK(!table.HasPrepared(MonoUs(0), MonoUs(100)));
  table.NotePrepared(partition, first, MonoUs(20));
  CHECK(table.HasPrepared(MonoUs(20), MonoUs(20)));
  CHECK(!table.HasPrepared(MonoUs(0), MonoUs(19)));
  CHECK(!table.HasPrepared(MonoUs(21), MonoUs(100)));
  table.Release(partition, first);
  CHECK(!table.HasPrepared(MonoUs(0), MonoUs(100)));
}

TEST_CASE_FIXTURE(Locking, "locks conflict if they overlap and one of them is exclusive") {
  CHECK(!read.Conflicts(read));
  CHECK(read.Conflicts(write));
  CHECK(!write.Conflicts(LockOn(6, LockMode::kExclusive)));
  CHECK(!read.Conflicts(LockOnWhole(LockMode::kShared)));
  CHECK(write.Conflicts(LockOnWhole(LockMode::kShared)));
  CHECK(LockOnWhole(LockMode::kExclusive).Conflicts(read));
  CHECK(!LockOnWhole(LockMode::kExclusive).Conflicts({}));
}

TEST_CASE_FIXTURE(Locking, "a key is pinned until its last holder lets go") {
  table.Grant(partition, first, read, MonoUs(1));
  CHECK(!table.Conflicts(partition, first, write));
  table.Grant(partition, first, read, MonoUs(2));
  table.Grant(partition, second, read, MonoUs(3));
  CHECK(table.Conflicts(partition, first, write));
  table.Release(partition, first);
  CHECK(pins.IsLocked(5));
  table.Release(partition, second);
  CHECK(!pins.IsLocked(5));
  CHECK(table.empty());
}

TEST_CASE_FIXTURE(Locking, "readers that overlap do not starve a plain write") {
  table.Grant(partition, first, read, MonoUs(1));
  CHECK(!table.BlockedSince(partition, read).has_value());
  CHECK(table.BlockedSince(partition, write) == MonoUs(1));
  CHECK(table.Conflicts(partition, second, read));
  table.Release(partition, first);
  CHECK(table.Conflicts(partition, second, read));
  CHECK(table.TakeResumed());
  CHECK(!table.BlockedSince(partition, write).has_value());
  CHECK(table.EndCourtesy() == std::vector{partition});
  CHECK(!table.Conflicts(partition, second, read));
  CHECK(table.empty());
}

}  // namespace
}  // namespace torc::cluster
