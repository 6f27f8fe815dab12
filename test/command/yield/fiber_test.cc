#include "command/yield/fiber.h"

#include <doctest/doctest.h>

#include <string>

namespace torc {
namespace {

constexpr size_t kTestStackBytes = size_t{256} << 10;

TEST_CASE("a fiber goes on where it has paused, and is used again") {
  Fiber fiber(kTestStackBytes);
  std::string steps;
  for (const char name : {'a', 'b'}) {
    fiber.Begin([&] {
      for (int i = 0; i < 2; ++i) {
        steps += name;
        fiber.Pause();
      }
    });
    while (!fiber.Resume()) steps += '-';
  }
  CHECK(steps == "a-a-b-b-");
}

TEST_CASE("a fiber that was begun on another one is resumed from anywhere") {
  Fiber outer(kTestStackBytes);
  Fiber inner(kTestStackBytes);
  int step_count = 0;
  inner.Begin([&] {
    ++step_count;
    inner.Pause();
    ++step_count;
  });
  outer.Begin([&] { inner.Resume(); });
  CHECK(outer.Resume());
  CHECK(step_count == 1);
  CHECK(inner.Resume());
  CHECK(step_count == 2);
}

}  // namespace
}  // namespace torc
