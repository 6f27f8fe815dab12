#include "store/tier/eviction_patience.h"

#include <doctest/doctest.h>

namespace torc {
namespace {

constexpr int64_t kPatienceMs = 3000;

TEST_CASE("patience lasts while the disk shrinks, and ends until it is renewed when it does not") {
  EvictionPatience patience(kPatienceMs);
  UnixMs now(1);
  uint64_t bytes = 1'000'000;
  for (int i = 0; i < 10; ++i)
    CHECK(!patience.HasEnded(bytes -= 10'000, now = now + kPatienceMs / 2));
  CHECK(!patience.HasEnded(bytes - 1, now = now + kPatienceMs / 2));
  CHECK(patience.HasEnded(bytes - 2, now = now + kPatienceMs / 2));
  CHECK(patience.HasEnded(bytes / 2, now + 10 * kPatienceMs));
  patience.Renew();
  CHECK(!patience.HasEnded(bytes / 2, now + 11 * kPatienceMs));
}

TEST_CASE("patience that has ended is renewed once nobody has asked for long") {
  EvictionPatience patience(kPatienceMs);
  UnixMs now(1);
  const auto has_ended_after = [&](int64_t ms) {
    patience.RenewIfUnasked(now = now + ms);
    return patience.HasEnded(1'000'000, now);
  };
  for (int round = 0; round < 2; ++round) {
    CHECK(!has_ended_after(2 * kPatienceMs));
    CHECK(!has_ended_after(kPatienceMs / 2));
    CHECK(has_ended_after(kPatienceMs / 2));
    CHECK(has_ended_after(kPatienceMs / 2));
  }
}

TEST_CASE("a disk that is too full only now and then tries nobody's patience") {
  EvictionPatience patience(kPatienceMs);
  for (int64_t i = 1; i <= 10; ++i)
    CHECK(!patience.HasEnded(1'000'000, UnixMs(2 * i * kPatienceMs)));
}

}  // namespace
}  // namespace torc
