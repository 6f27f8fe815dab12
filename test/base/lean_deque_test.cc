#include "base/lean_deque.h"

#include <doctest/doctest.h>

#include <deque>
#include <memory>

#include "base/memory.h"
#include "base/rng.h"

namespace torc {
namespace {

TEST_CASE_TEMPLATE("LeanDeque: does what a deque does", Lean, LeanDeque<int>, LeanDeque<int, 4>) {
  Rng rng(1);
  Lean lean;
  std::deque<int> model;
  for (int step = 0; step < 5000; ++step) {
    switch (rng.Between(0, model.empty() ? 1 : 3)) {
      case 0:
      case 1:
        lean.push_back(step);
        model.push_back(step);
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
    if (model.size() > 12) {
      lean.clear();
      model.clear();
    }
    REQUIRE(lean.size() == model.size());
    for (size_t i = 0; i < model.size(); ++i) REQUIRE(lean[i] == model[i]);
  }
}

TEST_CASE("LeanDeque: what is taken out is let go of") {
  const auto item = std::make_shared<int>();
  LeanDeque<std::shared_ptr<int>, 2> lean;
  for (int i = 0; i < 4; ++i) lean.push_back(item);
  for (int i = 0; i < 2; ++i) {
    lean.pop_front();
    lean.pop_back();
  }
  CHECK(item.use_count() == 1);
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
