#include "base/lean_deque.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <deque>

#include "base/memory.h"
#include "base/rng.h"

namespace torc {
namespace {

TEST_CASE("LeanDeque: does what a deque does") {
  Rng rng(1);
  LeanDeque<int> lean;
  std::deque<int> model;
  for (int step = 0; step < 2000; ++step) {
    switch (rng.Between(0, model.empty() ? 1 : 4)) {
      case 0:
        lean.push_back(step);
        model.push_back(step);
        break;
      case 1:
        lean.insert(lean.begin(), step);
        model.push_front(step);
        break;
      case 2:
        REQUIRE(lean.back() == model.back());
        lean.pop_back();
        model.pop_back();
        break;
      default:
        REQUIRE(lean.front() == model.front());
        lean.pop_front();
        model.pop_front();
    }
    REQUIRE(lean.size() == model.size());
    REQUIRE(std::equal(lean.begin(), lean.end(), model.begin(), model.end()));
  }
}

TEST_CASE("LeanDeque: an empty one has no memory") {
  MemoryMeter meter;
  meter.CountThisThread();
  const size_t before_bytes = meter.thread_bytes();
  LeanDeque<int> lean;
  for (int i = 0; i < 1000; ++i) lean.push_back(i);
  const size_t full_bytes = meter.thread_bytes();
  while (!lean.empty()) lean.pop_front();
  const size_t empty_bytes = meter.thread_bytes();
  CHECK(full_bytes - before_bytes >= 1000 * sizeof(int));
  CHECK(empty_bytes == before_bytes);
}

}  // namespace
}  // namespace torc
