// The simulator's time: the order of events, and the clocks of a node.
#include "sim/event_queue.h"

#include <doctest/doctest.h>

#include <string>

namespace torc::cluster::sim {
namespace {

TEST_CASE("events come out by time, and in order of insertion within one instant") {
  EventQueue queue;
  std::string order;
  queue.Push(SimTime(20), [&] { order += 'a'; });
  queue.Push(SimTime(10), [&] { order += 'b'; });
  queue.Pop()();
  queue.Push(SimTime(20), [&] { order += 'c'; });
  queue.Push(SimTime(15), [&] { order += 'd'; });
  while (queue.NextTime() != kNever) queue.Pop()();
  CHECK(order == "bdac");
}

TEST_CASE("a node's monotonic clock drifts by its rate and a wall jump does not touch it") {
  NodeClock clock(1'000, 20'000, 0);  // 2 % fast
  CHECK(clock.Mono(SimTime(1'000'000)) - clock.Mono(SimTime(0)) == 1'020'000);
  const MonoUs before = clock.Mono(SimTime(7));
  const UnixMs wall = clock.Wall(SimTime(7));
  clock.JumpWall(-60'000);
  CHECK(clock.Mono(SimTime(7)) == before);
  CHECK(clock.Wall(SimTime(7)) - wall == -60'000);
}

}  // namespace
}  // namespace torc::cluster::sim
