#include "node/shared/stalls.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

TEST_CASE("each link is stale once after a stall, whichever thread wakes first") {
  Stalls stalls;
  StaleLinks links;
  MonoUs now(5'000'000);
  const auto run_for = [&](int64_t us) {
    for (const MonoUs end = now + us; now < end; now = now + 100'000) stalls.NoteTurn(now);
  };
  const auto take = [&](uint64_t link) { return links.Take(ClientId(link), stalls, now); };
  run_for(1'000'000);
  CHECK_FALSE(take(1));
  for (int stall = 0; stall < 2; ++stall) {
    now = now + 2 * StaleLinks::kDoubtUs;
    CHECK(take(1));
    run_for(1'000'000);
    CHECK_FALSE(take(1));
    CHECK(take(2));
    CHECK_FALSE(take(2));
  }
  run_for(StaleLinks::kDoubtUs);
  CHECK_FALSE(take(3));
}

TEST_CASE("a cut counts as a stall, also in a turn that is long itself") {
  Stalls stalls;
  StaleLinks links;
  const MonoUs turn(5'000'000);
  stalls.NoteTurn(turn);
  stalls.NoteCut(turn + 10);
  CHECK(stalls.LastBegan(turn + 20) == turn + 10);
  CHECK(stalls.LastBegan(turn + Stalls::kStallUs) == turn + 10);
  CHECK(links.Take(ClientId(1), stalls, turn + 20));
  CHECK_FALSE(links.Take(ClientId(1), stalls, turn + 30));
}

}  // namespace
}  // namespace torc::cluster
