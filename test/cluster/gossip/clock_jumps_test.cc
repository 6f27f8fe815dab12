#include "cluster/gossip/clock_jumps.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

TEST_CASE("a message from the future suspends leases for a while, and a late one does not") {
  ClockJumps jumps;
  jumps.NoteHeard({.ahead_ms = -5000, .error_ms = 1}, MonoUs(0));
  jumps.NoteHeard({.ahead_ms = 200, .error_ms = 300}, MonoUs(0));
  CHECK(jumps.doubted_until() < MonoUs(0));
  jumps.NoteHeard({.ahead_ms = 200, .error_ms = 1}, MonoUs(0));
  CHECK(jumps.doubted_until() == MonoUs(ClockJumps::kDoubtUs));
  CHECK_FALSE(jumps.has_stood_still());
}

TEST_CASE("the own clock has stood still only if most peers jump alike, and at the same time") {
  const auto second_peer_jumps = [](int64_t ahead_ms, MonoUs at) {
    ClockJumps jumps;
    jumps.NoteMeasured(NodeId(1), {.ahead_ms = 3000, .error_ms = 1}, 2, MonoUs(0));
    jumps.NoteMeasured(NodeId(2), {.ahead_ms = ahead_ms, .error_ms = 1}, 2, at);
    return jumps.has_stood_still();
  };
  CHECK(second_peer_jumps(3002, MonoUs(100'000)));
  CHECK_FALSE(second_peer_jumps(0, MonoUs(100'000)));
  CHECK_FALSE(second_peer_jumps(60'000, MonoUs(100'000)));
  CHECK_FALSE(second_peer_jumps(3002, MonoUs(60'000'000)));
}

}  // namespace
}  // namespace torc::cluster
