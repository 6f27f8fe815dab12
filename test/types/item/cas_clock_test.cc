#include "types/item/cas_clock.h"

#include <doctest/doctest.h>

namespace torc {
namespace {

TEST_CASE("past a replayed CAS value the clock avoids those that its issuer gives out next") {
  const UnixMs now(1'000);
  Rng rng(1);
  int met = 0;
  for (int round = 0; round < 100; ++round) {
    // The clock is the process's, and other tests may have taken it to a later time.
    const uint64_t own = NextCas(now, rng);
    const uint64_t replayed = own + 10;
    PassCas(replayed, UnixMs(static_cast<int64_t>(own >> 20)));
    const uint64_t next = NextCas(now, rng);
    REQUIRE(next > replayed);
    met += next <= replayed + 5;
    CHECK(NextCas(now, rng) == next + 1);
  }
  CHECK(met <= 1);
}

}  // namespace
}  // namespace torc
