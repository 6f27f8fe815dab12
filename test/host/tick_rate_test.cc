#include "host/tick_rate.h"

#include <doctest/doctest.h>

#include <cstdint>

namespace torc {
namespace {

TEST_CASE("the counter's rate is right wherever the thread loses its core") {
  constexpr int64_t kReadingNs = 50'000;
  // All readings of a measurement, and some more.
  for (int interrupted = 0; interrupted < 200; ++interrupted) {
    CAPTURE(interrupted);
    int64_t now_ns = 1'000'000'000;
    int readings = 0;
    const auto read_ns = [&] {
      now_ns += readings++ == interrupted ? 20'000'000 : kReadingNs;
      return now_ns;
    };
    const TickRate rate =
        MeasureTickRate([&] { return static_cast<uint64_t>(read_ns()) * 4; }, read_ns);
    CHECK(rate.ns_per_tick == doctest::Approx(0.25));
    CHECK(rate.first_tick == static_cast<uint64_t>(rate.first_ns) * 4);
  }
}

TEST_CASE("a counter that stands still has no rate") {
  int64_t now_ns = 0;
  CHECK(MeasureTickRate([] { return uint64_t{7}; }, [&] { return now_ns += 1000; }).ns_per_tick ==
        0);
}

}  // namespace
}  // namespace torc
