// A SharedVector against a std::vector, with random operations.

#include "types/stream/stream_shared_vector.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "base/rng.h"

namespace torc {
namespace {

std::vector<uint64_t> ItemsOf(const SharedVector<uint64_t>& shared) {
  std::vector<uint64_t> items;
  for (const uint64_t item : shared) items.push_back(item);
  return items;
}

TEST_CASE("a shared vector is a vector, and its copies stay as they were") {
  Rng rng(1);
  SharedVector<uint64_t> shared;
  std::vector<uint64_t> model;
  std::vector<std::pair<SharedVector<uint64_t>, std::vector<uint64_t>>> copies;
  for (int step = 0; step < 5000 || !model.empty(); ++step) {
    if (step < 5000 && (model.empty() || rng.Below(5) > 0)) {
      const uint64_t item = rng.Below(4) == 0 ? 1'000'000 + step : rng.Below(1'000'000);
      const auto place = std::lower_bound(model.begin(), model.end(), item);
      const size_t index = shared.PartitionPoint([&](uint64_t other) { return other < item; });
      REQUIRE(index == static_cast<size_t>(place - model.begin()));
      shared.Insert(index, 0);
      shared.Write(index) = item;
      model.insert(place, item);
    } else {
      const size_t index = rng.Below(model.size());
      shared.Erase(index);
      model.erase(model.begin() + static_cast<ptrdiff_t>(index));
    }
    if (step % 500 == 0) copies.emplace_back(shared, model);
  }
  CHECK(shared.empty());
  for (const auto& [copy, items] : copies) CHECK(ItemsOf(copy) == items);
}

TEST_CASE("a copy is freed without visiting the items that it shares") {
  SharedVector<uint64_t> shared;
  for (uint64_t i = 0; i < 5000; ++i) shared.PushBack(i);
  const std::vector<uint64_t> items = ItemsOf(shared);
  SharedVector<uint64_t> copy = shared;
  copy.Write(2000) = 0;
  size_t visited = 0;
  for (; copy.DropSharedTail() != nullptr; copy.PopBack()) ++visited;
  CHECK(visited == 32);
  CHECK(copy.empty());
  CHECK(ItemsOf(shared) == items);
}

}  // namespace
}  // namespace torc
