#include "node/driver/cluster_clock.h"

#include <doctest/doctest.h>

#include "support/fake_clock.h"

namespace torc::cluster {
namespace {

TEST_CASE("the machine's clock refines the common time only where the two are near") {
  FakeClock system;
  ClusterClock clock(&system, [] { return MonoUs(250); });
  clock.Set(system.WallMs() + 1);
  CHECK(clock.EventUs() == system.WallUs());
  for (const int64_t wrong_ms : {-3'600'000, -10, 10}) {
    clock.Set(system.WallMs() + wrong_ms);
    CHECK(clock.EventUs() == clock.WallUs());
  }
}

}  // namespace
}  // namespace torc::cluster
