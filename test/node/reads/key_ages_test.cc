#include "node/reads/key_ages.h"

#include <doctest/doctest.h>

#include "base/rng.h"

namespace torc::cluster {
namespace {

TEST_CASE("no key seems older than it is, and few seem much younger") {
  constexpr size_t kKeys = 20'000;
  Rng rng(1);
  std::vector<uint64_t> hashes(kKeys);
  for (uint64_t& hash : hashes) hash = rng.Next();
  std::vector<MonoUs> changed_at(kKeys, MonoUs(0));
  KeyAges ages;
  ages.Keep(1, MonoUs(0));
  int too_old = 0;
  int too_young = 0;
  for (MonoUs now(100); now < MonoUs(50'000); now = now + 1) {
    const size_t changed = rng.Below(kKeys);
    ages.NoteKey(hashes[changed], changed_at[changed] = now);
    const size_t asked = rng.Below(kKeys);
    const MonoUs told = ages.ChangedBy({{}, hashes[asked], PartitionId(0)});
    too_old += told < changed_at[asked] ? 1 : 0;
    too_young += told > changed_at[asked] && now - told < 50 ? 1 : 0;
  }
  CHECK(too_old == 0);
  CHECK(too_young < 50);
}

TEST_CASE("ages begin anew with a partition, and after a time in which they were not kept") {
  const KeyRef key{{}, 7, PartitionId(1)};
  KeyAges ages;
  ages.Keep(2, MonoUs(1));
  ages.NotePartition(PartitionId(0), MonoUs(2));
  CHECK(ages.ChangedBy(key) == MonoUs(1));
  ages.NotePartition(PartitionId(1), MonoUs(3));
  CHECK(ages.ChangedBy(key) == MonoUs(3));
  ages.DropIfUnused(MonoUs(60'000'000));
  CHECK_FALSE(ages.is_kept());
  ages.Keep(2, MonoUs(61'000'000));
  CHECK(ages.ChangedBy(key) == MonoUs(61'000'000));
}

}  // namespace
}  // namespace torc::cluster
