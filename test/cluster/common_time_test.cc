#include "cluster/common_time.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

constexpr int64_t kHourMs = 3'600'000;
constexpr int64_t kNowMs = 1'790'000'000'000;
constexpr MonoUs kStart{5'000'000};

// Looks ten times a second for so many seconds; whether there was a jump.
bool LookFor(CommonTime* time, const std::vector<int64_t>& clocks_ms, size_t members, MonoUs* now,
             int64_t seconds) {
  bool jumped = false;
  for (int64_t i = 0; i < seconds * 10; ++i) {
    *now = *now + 100'000;
    jumped |= time->Look(clocks_ms, members, *now);
  }
  return jumped;
}

}  // namespace

TEST_CASE("a node whose clock is an hour off goes by the others' from the start") {
  for (const int64_t off : {kHourMs, -kHourMs}) {
    CommonTime time({});
    CHECK_FALSE(time.known());
    // Of three it has measured nobody, then one, whose clock is not its own, then both.
    time.Look({kNowMs + off}, 3, kStart);
    CHECK_FALSE(time.known());
    time.Look({kNowMs + off, kNowMs + 3}, 3, kStart + 100'000);
    CHECK_FALSE(time.known());
    time.Look({kNowMs + off, kNowMs + 3, kNowMs}, 3, kStart + 200'000);
    CHECK(time.known());
    CHECK(std::abs(time.clock_ms() - kNowMs) <= 3);
  }
}

TEST_CASE("a clock that jumps moves nothing, while another node is gone too") {
  CommonTime time(kNowMs);
  MonoUs now = kStart;
  for (const int64_t jump : {kHourMs, -kHourMs, int64_t{60'000}, int64_t{-60'000}}) {
    CHECK_FALSE(LookFor(&time, {kNowMs + jump, kNowMs, kNowMs}, 3, &now, 60));
    CHECK_FALSE(LookFor(&time, {kNowMs, kNowMs + jump, kNowMs}, 3, &now, 60));
    CHECK_FALSE(LookFor(&time, {kNowMs + jump, kNowMs}, 3, &now, 60));
    CHECK_FALSE(LookFor(&time, {kNowMs, kNowMs + jump}, 3, &now, 60));
    CHECK(time.clock_ms() == kNowMs);
  }
}

TEST_CASE("small differences are made up for without a step back in time") {
  CommonTime time(kNowMs);
  MonoUs now = kStart;
  int64_t before = time.clock_ms() + now.value() / 1000;
  for (int i = 0; i < 400; ++i) {
    now = now + 100'000;
    CHECK_FALSE(time.Look({kNowMs - 300, kNowMs - 300, kNowMs - 301}, 3, now));
    const int64_t after = time.clock_ms() + now.value() / 1000;
    CHECK(after > before);
    before = after;
  }
  CHECK(time.clock_ms() == kNowMs - 300);
}

TEST_CASE("the time stands firm while readings of the clocks differ only by their rounding") {
  CommonTime time(kNowMs + 5);
  MonoUs now = kStart;
  LookFor(&time, {kNowMs, kNowMs, kNowMs}, 3, &now, 1);
  for (const int64_t reading_ms : {kNowMs + 1, kNowMs, kNowMs - 1, kNowMs + 1}) {
    LookFor(&time, {reading_ms, reading_ms, reading_ms}, 3, &now, 1);
    CHECK(time.clock_ms() == kNowMs);
  }
}

TEST_CASE("when most clocks are set, and stay so, the cluster follows") {
  CommonTime time(kNowMs);
  MonoUs now = kStart;
  const std::vector<int64_t> set = {kNowMs + kHourMs, kNowMs + kHourMs, kNowMs};
  CHECK_FALSE(LookFor(&time, set, 3, &now, 9));
  CHECK(time.clock_ms() == kNowMs);
  CHECK(LookFor(&time, set, 3, &now, 3));
  CHECK(time.clock_ms() == kNowMs + kHourMs);
  // A node by itself goes by its own clock.
  CHECK(LookFor(&time, {kNowMs}, 1, &now, 11));
  CHECK(time.clock_ms() == kNowMs);
}

TEST_CASE("a node that knows no time yet trusts others' clocks before its own") {
  // It has lost its disk: its former life is still counted, or somebody has not answered yet.
  CommonTime time({});
  CHECK_FALSE(time.Look({kNowMs + 60'000}, 4, kStart));
  CHECK_FALSE(time.Look({kNowMs + 60'000}, 4, kStart + 9'900'000));
  CHECK(time.Look({kNowMs + 60'000, kNowMs, kNowMs + 1}, 4, kStart + 9'950'000));
  CHECK(time.clock_ms() == kNowMs);
  // Who is left alone for good has to go on.
  CommonTime alone({});
  CHECK_FALSE(alone.Look({kNowMs}, 4, kStart));
  CHECK(alone.Look({kNowMs}, 4, kStart + 10'000'000));
  CHECK(alone.clock_ms() == kNowMs);
}

TEST_CASE("a node that joins is told the time, whoever's clock it has measured first") {
  CommonTime time({});
  MonoUs now = kStart;
  LookFor(&time, {kNowMs, kNowMs + kHourMs}, 4, &now, 3);
  const UnixMs told(kNowMs + now.value() / 1000);
  time.Hear(told, now - 1'000'000, now + 1'000'000);  // too slow to say much
  CHECK_FALSE(time.known());
  time.Hear(told, now - 2000, now + 2000);
  time.Hear(told + kHourMs, now, now);
  CHECK(time.known());
  CHECK(time.clock_ms() == kNowMs);
}

TEST_CASE("of two nodes neither moves the other's time, nor does one that was cut off") {
  for (const int64_t jump : {kHourMs, -kHourMs}) {
    CommonTime time(kNowMs);
    MonoUs now = kStart;
    for (const size_t members : {1U, 2U}) {
      CHECK_FALSE(LookFor(&time, {kNowMs + jump, kNowMs}, members, &now, 60));
      CHECK_FALSE(LookFor(&time, {kNowMs, kNowMs + jump}, members, &now, 60));
    }
    CHECK(time.clock_ms() == kNowMs);
  }
}

}  // namespace torc::cluster
