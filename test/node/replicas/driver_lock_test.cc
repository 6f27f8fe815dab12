#include "node/replicas/driver_lock.h"

#include <doctest/doctest.h>

#include <thread>

namespace torc::cluster {
namespace {

TEST_CASE("a shard that was refused its groups is woken when the node lets go, and only then") {
  DriverLock lock;
  lock.Hold();
  CHECK_FALSE(lock.Release());
  lock.Claim();
  CHECK_FALSE(lock.TryEnter());
  lock.Hold();
  CHECK(lock.Release());
  CHECK(lock.TryEnter());
}

TEST_CASE("a shard that hands work over is refused until the node has had its turn") {
  DriverLock lock;
  REQUIRE(lock.TryEnter());
  lock.Leave(/*hands_over=*/true);
  CHECK_FALSE(lock.TryEnter());
  lock.Hold();
  lock.Release();
  CHECK(lock.TryEnter());
}

TEST_CASE("the node learns that a shard is refused again and again") {
  DriverLock lock;
  for (const bool starves : {false, false, true}) {
    CHECK(lock.Hold() == starves);
    CHECK_FALSE(lock.TryEnter());
    lock.Release();
  }
  REQUIRE(lock.TryEnter());
  lock.Leave(/*hands_over=*/false);
  CHECK_FALSE(lock.Hold());
}

TEST_CASE("the shard and the node never drive at once") {
  constexpr int kTurns = 20'000;
  DriverLock lock;
  int turns = 0;
  std::thread node([&] {
    for (int i = 0; i < kTurns; ++i) {
      lock.Hold();
      ++turns;
      lock.Release();
    }
  });
  for (int i = 0; i < kTurns; ++i) {
    while (!lock.TryEnter()) std::this_thread::yield();
    ++turns;
    lock.Leave(/*hands_over=*/false);
  }
  node.join();
  CHECK(turns == 2 * kTurns);
}

}  // namespace
}  // namespace torc::cluster
