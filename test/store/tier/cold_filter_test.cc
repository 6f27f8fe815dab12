#include "store/tier/cold_filter.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <vector>

#include "base/rng.h"

namespace torc {
namespace {

RowSize SizeByHash(uint64_t hash) {
  return hash % 3 == 0 ? RowSize::kLarge : RowSize::kSmall;
}

TEST_CASE("the cold filter has what was added, forgets what was removed, and takes 6 bytes a key") {
  Rng rng(1);
  ColdFilter filter;
  std::vector<uint64_t> hashes(50'000);
  for (uint64_t& hash : hashes) {
    hash = rng.Next();
    filter.Add(hash, SizeByHash(hash));
  }
  const auto is_known = [&](uint64_t hash) { return filter.Find(hash) == SizeByHash(hash); };
  CHECK(std::ranges::all_of(hashes, is_known));
  CHECK(filter.allocated_bytes() < 6 * hashes.size());

  const std::vector<uint64_t> removed(hashes.begin() + 5000, hashes.end());
  hashes.resize(5000);
  for (const uint64_t hash : removed) filter.Remove(hash, SizeByHash(hash));
  CHECK(filter.size() == hashes.size());
  CHECK(std::ranges::all_of(hashes, is_known));
  CHECK(
      std::ranges::none_of(removed, [&](uint64_t hash) { return filter.Find(hash).has_value(); }));
  CHECK(filter.allocated_bytes() < 25 * hashes.size());
}

TEST_CASE(
    "keys whose hashes begin alike are in the cold filter until the last of them is removed") {
  constexpr uint64_t kHash = 0x0123456789abcdef;
  ColdFilter filter;
  filter.Add(kHash, RowSize::kSmall);
  filter.Add(kHash + 1, RowSize::kLarge);
  filter.Remove(kHash, RowSize::kSmall);
  CHECK(filter.Find(kHash + 1) == RowSize::kLarge);
  filter.Remove(kHash + 1, RowSize::kLarge);
  CHECK(!filter.Find(kHash + 1));
}

TEST_CASE("an image has the rows of its instant, whatever becomes of the filter") {
  Rng rng(5);
  std::vector<uint64_t> hashes(40'000);
  auto filter = std::make_unique<ColdFilter>();
  for (uint64_t& hash : hashes) {
    hash = rng.Next();
    filter->Add(hash, SizeByHash(hash));
  }
  const auto image = filter->TakeImage();
  ColdFilter copy;
  REQUIRE(copy.AddRun(image->TakeRun()));
  for (size_t i = 0; i < 100; ++i) {
    filter->Remove(hashes[i], SizeByHash(hashes[i]));
    for (int added = 0; added < 3; ++added) filter->Add(rng.Next(), RowSize::kSmall);
  }
  filter.reset();
  for (std::string run = image->TakeRun(); !run.empty(); run = image->TakeRun()) copy.AddRun(run);
  CHECK(copy.size() == hashes.size());
  CHECK(std::ranges::all_of(hashes,
                            [&](uint64_t hash) { return copy.Find(hash) == SizeByHash(hash); }));
  CHECK(!copy.AddRun("four"));
}

}  // namespace
}  // namespace torc
