#include "node/transfer/move_pace.h"

#include <doctest/doctest.h>

#include <algorithm>

namespace torc::cluster {
namespace {

constexpr uint64_t kMebibyte = 1 << 20;
constexpr int64_t kLookUs = 100'000;

// A node that sends as much as it may, over a link of 100 MB a second.
class PacedNode {
 public:
  // So many looks, between which each write takes wait_us(bytes a second); 0: there are none.
  template <typename Wait>
  void Run(int looks, bool moves, const Wait& wait_us, int64_t slowdown_percent = 50) {
    for (int look = 0; look < looks; ++look) {
      const uint64_t rate = moves ? sent_per_s() : 0;
      const MonoUs end = now_ + kLookUs;
      for (const int64_t each_us = wait_us(rate); each_us > 0 && now_ + each_us <= end;) {
        pace_.timer(0).Time(GroupId(1), LogIndex(7), now_);
        now_ = now_ + each_us;
        REQUIRE(pace_.timer(0).Ends(GroupId(1), LogIndex(7)));
        pace_.timer(0).End(now_);
      }
      now_ = end;
      bytes_sent_ += rate / 10;
      pace_.Look({moves, bytes_sent_, slowdown_percent, is_urgent}, now_);
    }
  }
  uint64_t sent_per_s() const {
    return pace_.bytes_per_s() == 0 ? 100 * kMebibyte
                                    : std::min(pace_.bytes_per_s(), 100 * kMebibyte);
  }
  const MovePace& pace() const { return pace_; }

  bool is_urgent = false;

 private:
  MovePace pace_{1};
  MonoUs now_;
  uint64_t bytes_sent_ = 0;
};

auto Always(int64_t wait_us) {
  return [wait_us](uint64_t /*bytes_per_s*/) { return wait_us; };
}

TEST_CASE("the pace of a move") {
  PacedNode node;
  node.Run(20, false, Always(1000));
  SUBCASE("reaches that of the link in three seconds, if clients notice nothing") {
    CHECK(node.sent_per_s() < 10 * kMebibyte);
    node.Run(30, true, Always(1400));
    CHECK(node.sent_per_s() == 100 * kMebibyte);
    node.Run(10, true, Always(5000));
    CHECK(node.sent_per_s() == MovePace::kBytesPerSMin);
  }
  SUBCASE("stays near the rate from which on they do") {
    const auto wait_us = [](uint64_t rate) { return rate > 20 * kMebibyte ? 9000 : 1000; };
    node.Run(30, true, wait_us);
    int noticed_looks = 0;
    for (int look = 0; look < 100; ++look) {
      node.Run(1, true, wait_us);
      CHECK(node.sent_per_s() > 9 * kMebibyte);
      CHECK(node.sent_per_s() < 23 * kMebibyte);
      noticed_looks += node.sent_per_s() > 20 * kMebibyte ? 1 : 0;
    }
    CHECK(noticed_looks <= 5);
  }
  SUBCASE("recovers within half a minute, if writes are slow however slow it is") {
    node.Run(50, true, Always(5000));
    CHECK(node.sent_per_s() == MovePace::kBytesPerSMin);
    node.Run(250, true, Always(5000));
    CHECK(node.sent_per_s() == 100 * kMebibyte);
  }
  SUBCASE("is not judged by a bulk load that ended two seconds before") {
    node.Run(100, false, Always(50'000));
    node.Run(20, false, Always(1000));
    node.Run(10, true, Always(5000));
    CHECK(node.sent_per_s() == MovePace::kBytesPerSMin);
  }
  SUBCASE("yields to clients also if a copy is missing, but later and less") {
    node.is_urgent = true;
    node.Run(30, true, Always(3000));
    CHECK(node.sent_per_s() == 100 * kMebibyte);
    node.Run(5, true, Always(9000));
    CHECK(node.sent_per_s() == MovePace::kUrgentFactor * MovePace::kBytesPerSMin);
    node.Run(300, true, Always(9000));
    CHECK(node.sent_per_s() == 100 * kMebibyte);
  }
  SUBCASE("has no limit while nobody writes, or if none is wanted") {
    node.Run(1, true, Always(0));
    CHECK(node.pace().bytes_per_s() == 0);
    node.Run(5, true, Always(9000), 0);
    CHECK(node.pace().bytes_per_s() == 0);
  }
}

TEST_CASE("a write that is never committed does not end the timing") {
  MovePace pace(1);
  pace.timer(0).Time(GroupId(1), LogIndex(7), MonoUs(0));
  CHECK_FALSE(pace.timer(0).Ends(GroupId(1), LogIndex(6)));
  CHECK_FALSE(pace.timer(0).Ends(GroupId(2), LogIndex(7)));
  pace.Look({}, MonoUs(2 * kLookUs));
  CHECK_FALSE(pace.timer(0).is_timing());
}

}  // namespace
}  // namespace torc::cluster
