#include "node/memory/memory_account.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

constexpr int64_t kMb = 1'000'000;

// A node of 1000 MB with 20 MB of overhead, whose keys are at the mark.
class FullNode {
 public:
  FullNode() { Look(); }
  MemoryAccount::Verdict Look(int64_t after_ms = 100) {
    now_ = now_ + after_ms * 1000;
    figures.used_bytes = figures.data_bytes + figures.transit_bytes + other_bytes;
    return account_.Look(figures, now_);
  }
  int64_t Demand(int64_t wanted_bytes) { return account_.Demand(wanted_bytes, now_); }

  MemoryAccount::Figures figures{
      .limit_bytes = 1000 * kMb, .data_bytes = 950 * kMb, .written_bytes = 200 * kMb};
  int64_t other_bytes = 20 * kMb;

 private:
  MemoryAccount account_;
  MonoUs now_;
};

TEST_CASE("keys have the room that overhead leaves below the mark") {
  FullNode node;
  CHECK(node.Look().room_bytes == 0);
  node.figures.data_bytes += 5 * kMb;
  CHECK(node.Look().room_bytes == -5 * kMb);
  node.figures.data_bytes = 100 * kMb;
  CHECK_FALSE(node.Look().room_bytes.has_value());
}

TEST_CASE("a node that sees no eviction asks for its lack only once in a while") {
  FullNode node;
  node.figures.data_bytes += 5 * kMb;
  for (const int64_t expected_mb : {2, 2, 1, 0, 0}) {
    node.Look(25);
    CHECK(node.Demand(2 * kMb) == expected_mb * kMb);
  }
  SUBCASE("the demand may have been lost") {
    node.Look(200);
  }
  SUBCASE("it was met, and the keys have grown again") {
    node.figures.data_bytes -= 5 * kMb;
    node.Look(25);
    node.figures.data_bytes += 5 * kMb;
    node.Look(25);
  }
  CHECK(node.Demand(2 * kMb) == 2 * kMb);
}

TEST_CASE("a burst of other memory costs no key, and one that lasts does") {
  FullNode node;
  node.other_bytes += 25 * kMb;
  CHECK(node.Look().room_bytes == 0);
  node.Look(2000);
  CHECK(node.Look(2000).room_bytes == -25 * kMb);
}

TEST_CASE("bursts that only readers cause cost no key, however large and often they come") {
  FullNode node;
  node.figures.written_bytes = 0;
  for (int i = 0; i < 40; ++i) {
    node.other_bytes = (i % 2 == 0 ? 220 : 20) * kMb;
    const auto verdict = node.Look();
    REQUIRE(verdict.room_bytes == 0);
    REQUIRE_FALSE(verdict.holds_writers);
  }
}

TEST_CASE("keys that a move has freed, but that were still counted, cost no other keys") {
  FullNode node;
  node.other_bytes = 100 * kMb;
  node.figures.data_bytes = 870 * kMb;
  for (int i = 0; i < 40; ++i) node.Look();
  node.figures.moves = true;
  node.other_bytes -= 200 * kMb;
  node.Look();
  node.other_bytes += 200 * kMb;
  for (int i = 0; i < 80; ++i) {
    node.figures.moves = i < 30;
    REQUIRE(node.Look().room_bytes >= 0);
  }
}

TEST_CASE("bursts that come again get room of their own, and writers wait before it is used up") {
  FullNode node;
  node.figures.data_bytes = 830 * kMb;
  for (int i = 0; i < 40; ++i) {
    node.other_bytes = (i % 2 == 0 ? 120 : 20) * kMb;
    CHECK_FALSE(node.Look().holds_writers);
  }
  CHECK(node.Look().room_bytes == 0);
  node.figures.transit_bytes = 130 * kMb;  // 20 MB are still free
  CHECK(node.Look().holds_writers);
}

TEST_CASE("writers never wait for their own buffers while no key has to go") {
  for (const int earlier_bursts : {0, 20}) {
    for (int64_t buffer_bytes = 0; buffer_bytes < 400 * kMb; buffer_bytes += kMb) {
      FullNode node;
      if (earlier_bursts > 0) node.figures.data_bytes = 830 * kMb;
      for (int i = 0; i < 2 * earlier_bursts; ++i) {
        node.other_bytes = (i % 2 == 0 ? 120 : 20) * kMb;
        node.Look();
      }
      node.other_bytes += buffer_bytes;
      node.figures.transit_bytes = 10 * kMb;  // log tails that are never cut
      const auto verdict = node.Look();
      CAPTURE(buffer_bytes);
      REQUIRE((!verdict.holds_writers || verdict.room_bytes < 0));
    }
  }
}

TEST_CASE("a request larger than maxmemory costs no key, however long it takes to come") {
  FullNode node;
  node.other_bytes += 1001 * kMb;
  for (int i = 0; i < 10; ++i) {
    const auto verdict = node.Look(1000);
    CHECK(verdict.room_bytes == 0);
    CHECK_FALSE(verdict.holds_writers);
  }
}

TEST_CASE("entries in transit hold writers back and cost no key") {
  FullNode node;
  node.figures.transit_bytes = 40 * kMb;
  const auto verdict = node.Look();
  CHECK(verdict.holds_writers);
  CHECK(verdict.room_bytes == 0);
  node.figures.transit_bytes = 20 * kMb;
  CHECK_FALSE(node.Look().holds_writers);
}

TEST_CASE("a node that catches up asks for no eviction") {
  FullNode node;
  node.figures.moves = true;
  node.other_bytes += 100 * kMb;
  node.figures.data_bytes += 200 * kMb;
  node.figures.stale_bytes = 200 * kMb;
  for (int second = 0; second < 20; ++second) {
    const auto verdict = node.Look(1000);
    CHECK(verdict.room_bytes == 0);
    CHECK_FALSE(verdict.holds_writers);
  }
}

TEST_CASE("a node whose shards are behind does not ask twice for the same room") {
  FullNode node;
  node.figures.data_bytes += 100 * kMb;
  node.figures.is_current = false;
  node.Look(5000);
  const auto verdict = node.Look(5000);
  CHECK(verdict.room_bytes == 0);
  CHECK(verdict.holds_writers);
}

TEST_CASE("writers do not wait for a lowered limit, only for memory that grows meanwhile") {
  FullNode node;
  node.figures.limit_bytes /= 2;
  for (; node.figures.data_bytes > 700 * kMb; node.figures.data_bytes -= 10 * kMb) {
    const auto verdict = node.Look();
    CHECK(verdict.room_bytes < 0);
    CHECK_FALSE(verdict.holds_writers);
  }
  node.figures.data_bytes += 50 * kMb;
  CHECK(node.Look().holds_writers);
}

TEST_CASE("writers wait for a second in vain, and then no more until there was room") {
  FullNode node;
  node.figures.data_bytes += 50 * kMb;
  CHECK(node.Look().holds_writers);
  node.figures.data_bytes -= kMb;
  CHECK(node.Look(900).holds_writers);
  for (int i = 0; i < 9; ++i) CHECK(node.Look().holds_writers);
  const auto verdict = node.Look();
  CHECK(verdict.is_stuck);
  CHECK_FALSE(verdict.holds_writers);
  node.figures.data_bytes = 940 * kMb;
  CHECK_FALSE(node.Look().is_stuck);
}

TEST_CASE("keys make room for a log that waiting does not shorten") {
  FullNode node;
  node.figures.data_bytes = 850 * kMb;
  node.figures.transit_bytes = 135 * kMb;
  const MemoryAccount::Verdict first = node.Look(25);
  CHECK(first.holds_writers);
  CHECK(first.room_bytes > 0);
  for (int i = 0; i < 12; ++i) node.Look(25);
  CHECK(node.Look(25).room_bytes == -5 * kMb);
  node.figures.data_bytes -= 5 * kMb;
  CHECK_FALSE(node.Look(25).holds_writers);
}

TEST_CASE("writers wait for an election before they are refused, but not for ever") {
  FullNode node;
  node.figures.data_bytes += 50 * kMb;
  node.figures.lacks_leaders = true;
  for (int i = 0; i < 50; ++i) REQUIRE(node.Look(100).holds_writers);
  for (int i = 0; i < 50; ++i) node.Look(100);
  CHECK(node.Look(100).is_stuck);
}

TEST_CASE("a node's own stall does not count as waiting in vain") {
  FullNode node;
  node.figures.data_bytes += 50 * kMb;
  for (int i = 0; i < 2; ++i) {
    const auto verdict = node.Look(2000);
    CHECK(verdict.holds_writers);
    CHECK_FALSE(verdict.is_stuck);
  }
}

TEST_CASE("log tails get what keys leave, and a hundredth at least") {
  CHECK(MemoryAccount::LogBytes(1000, 500, 100) == 100);
  CHECK(MemoryAccount::LogBytes(1000, 970, 100) == 20);
  CHECK(MemoryAccount::LogBytes(1000, 1200, 100) == 10);
}

}  // namespace
}  // namespace torc::cluster
