#include "node/shared/write_window.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

constexpr size_t kLargeWriteBytes = 100'000;

TEST_CASE("large writes of one shard hold back those of another, but no small ones") {
  SharedWindow shared;
  shared.bytes_max = kLargeWriteBytes;
  WriteWindow one(&shared);
  WriteWindow other(&shared);
  CHECK(one.Admits(kLargeWriteBytes));
  one.Add(kLargeWriteBytes);
  CHECK_FALSE(one.Admits(kLargeWriteBytes));
  one.Share();
  CHECK_FALSE(other.Admits(kLargeWriteBytes));
  CHECK(other.Admits(100));
  CHECK_FALSE(other.TakeOpened());
  one.Remove(kLargeWriteBytes);
  CHECK(one.TakeOpened());
  CHECK_FALSE(other.TakeOpened());
  CHECK(other.Admits(kLargeWriteBytes));
}

TEST_CASE("all writes wait while the window is shut") {
  SharedWindow shared;
  WriteWindow window(&shared);
  shared.bytes_max = 0;
  CHECK_FALSE(window.Admits(1));
  CHECK(shared.has_waiters());
  CHECK_FALSE(window.TakeOpened());
  shared.bytes_max = 1;
  CHECK(window.TakeOpened());
  CHECK_FALSE(shared.has_waiters());
}

}  // namespace
}  // namespace torc::cluster
