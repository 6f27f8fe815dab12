#include "node/driver/disk_watch.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

// Appends one behind the other for five seconds; whether the disk counts as slow then.
bool IsSlowWith(uint64_t size_bytes, int64_t took_us, int64_t pause_us) {
  DiskWatch watch;
  MonoUs now(0);
  for (; now < MonoUs(5'000'000); now += took_us + pause_us) {
    watch.NoteAppend(size_bytes, now, now + took_us);
  }
  CHECK(!watch.IsSlow(now + 11'000'000));
  return watch.IsSlow(now);
}

TEST_CASE("a disk is slow when long appends take half of the time") {
  CHECK(IsSlowWith(100, 100'000, 10'000));
  CHECK(IsSlowWith(100, 1'000'000, 0));
  CHECK(!IsSlowWith(100, 100'000, 400'000));
  CHECK(!IsSlowWith(100, 1'000, 0));
}

TEST_CASE("neither large appends nor one pause of the process make a disk slow") {
  CHECK(!IsSlowWith(20 << 20, 200'000, 0));
  CHECK(!IsSlowWith(100, 60'000'000, 0));
}

}  // namespace
}  // namespace torc::cluster
