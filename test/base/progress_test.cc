// Percent, rate and time left of long tasks.
#include "base/progress.h"

#include <doctest/doctest.h>

namespace torc {
namespace {

TEST_CASE("progress has a percentage, a rate and the time left") {
  const Progress save = {
      .unit = Progress::Unit::kKeys, .done = 100, .total = 400, .elapsed_ms = 2000};
  CHECK(save.Text() == "25.0% of 400 keys, 50 keys/s, 6 seconds left");
  CHECK(save.InfoValue() ==
        "unit=keys,done=100,per_second=50,total=400,percent=25.0,seconds_left=6");
}

TEST_CASE("progress leaves out what is unknown") {
  const Progress copy = {.done = 2048, .elapsed_ms = 1000};
  CHECK(copy.Text() == "2.00K so far, 2.00K/s");
  CHECK(copy.InfoValue() == "unit=bytes,done=2048,per_second=2048");
  CHECK_FALSE(Progress{.total = 1, .elapsed_ms = 1}.SecondsLeft().has_value());
}

TEST_CASE("progress stays in range when the total is wrong or the clock is set back") {
  CHECK(Progress{.done = 2, .total = 1, .elapsed_ms = 1}.Percent() == 100);
  CHECK(Progress{.done = 2, .total = 1, .elapsed_ms = 1}.SecondsLeft() == 0);
  CHECK(Progress{.done = 1, .total = UINT64_MAX, .elapsed_ms = 9000}.SecondsLeft() > 0);
  CHECK(Progress{.done = 1, .total = 2, .elapsed_ms = -5}.PerSecond() == 0);
}

}  // namespace
}  // namespace torc
