#include "cluster/gossip/round_trips.h"

#include <doctest/doctest.h>

#include <initializer_list>

namespace torc::cluster {
namespace {

struct Pinged : RoundTrips {
  // Returns the distance after these round trips, all in milliseconds.
  int64_t After(std::initializer_list<int64_t> took_ms) {
    for (const int64_t ms : took_ms) {
      now = now + 10'000'000;
      Add(now - ms * 1000, now);
    }
    return distance_us() / 1000;
  }
  MonoUs now{0};
};

TEST_CASE_FIXTURE(Pinged, "a node that is often slow to answer stays near") {
  CHECK(After({1, 300, 900, 40, 200, 2, 500}) == 0);
}

TEST_CASE_FIXTURE(Pinged, "the pings that a paused node answers together count as one") {
  After({1});
  for (int i = 1; i < 30; ++i) Add(now + i * 100'000, now + 4'000'000);
  CHECK(distance_us() == 0);
}

TEST_CASE_FIXTURE(Pinged, "a distance ignores jitter, and follows a lasting change") {
  CHECK(After({80}) == 80);
  CHECK(After({65, 100, 400, 70, 95, 90}) == 80);
  CHECK(After({700, 700, 700, 700, 700}) == 700);
  CHECK(After({9000, 9000, 9000, 9000, 9000}) == 2000);
  CHECK(After({1}) == 0);
}

}  // namespace
}  // namespace torc::cluster
