#include "host/steady_counter.h"

#include <doctest/doctest.h>

namespace torc {
namespace {

TEST_CASE("the time follows the counter, and goes on when the counter is reset") {
  constexpr uint64_t kTicksPerS = 2'000'000'000;
  // A counter that restarts above its first reading must be noticed too.
  for (const uint64_t restart : {uint64_t{0}, 20 * kTicksPerS}) {
    uint64_t ticks = 5 * kTicksPerS;
    const auto read = [&] { return ticks; };
    SteadyCounter counter({.ns_per_tick = 0.5, .first_tick = ticks, .first_ns = 7});
    CHECK(counter.NowNs(read) == 7);
    ticks += 3600 * kTicksPerS;
    const int64_t before_ns = counter.NowNs(read);
    CHECK(before_ns == 3600'000'000'007);
    ticks = restart;
    const int64_t after_ns = counter.NowNs(read);
    CHECK(after_ns >= before_ns);
    CHECK(after_ns < before_ns + 1'000'000'000);
    ticks += kTicksPerS;
    CHECK(counter.NowNs(read) == after_ns + 1'000'000'000);
  }
}

}  // namespace
}  // namespace torc
