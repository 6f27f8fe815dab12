#include "net/loop_watch.h"

#include <doctest/doctest.h>

#include "net/net_support.h"

namespace torc {
namespace {

TEST_CASE("a loop sees the events of another while its watch is on, and does not handle them") {
  const auto outer = std::move(EventLoop::Create()).value();
  const auto inner = std::move(EventLoop::Create()).value();
  int handled = 0;
  inner->RunOnce(EventLoop::Wait::kDontWait);
  LoopWatch watch(outer.get(), inner.get());
  inner->Post([&handled] { ++handled; });
  outer->RunOnce(EventLoop::Wait::kDontWait);
  CHECK_FALSE(watch.TakeEvents());

  watch.Switch(true);
  bool has_seen = false;
  REQUIRE(RunUntil(outer.get(), [&] { return has_seen |= watch.TakeEvents(); }));
  CHECK(handled == 0);
  inner->RunOnce(EventLoop::Wait::kDontWait);
  CHECK(handled == 1);
  outer->RunOnce(EventLoop::Wait::kDontWait);
  CHECK_FALSE(watch.TakeEvents());
}

}  // namespace
}  // namespace torc
