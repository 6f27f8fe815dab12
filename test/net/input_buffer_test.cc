// Where a connection's bytes live: in the arena while a turn lasts, in its own block only when it
// must.
#include "net/input_buffer.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstring>
#include <string>

#include "base/memory.h"
#include "base/rng.h"
#include "base/text.h"
#include "net/read_arena.h"

namespace torc {
namespace {

TEST_CASE("bytes consumed within their turn are never copied") {
  InputBuffer input;
  const std::string turn = "one two";
  CHECK(input.ReadTarget(0, 0).empty());
  input.Add(turn);
  CHECK(input.bytes().data() == turn.data());
  input.Consume(4);
  CHECK(input.bytes() == "two");
  input.Consume(3);
  input.Settle();
  CHECK(input.empty());
  CHECK(input.allocated_bytes() == 0);
}

TEST_CASE("a client's claim of a huge value takes no memory before its bytes come") {
  InputBuffer input;
  input.Add("*2\r\n$3\r\nGET\r\n$500000000\r\n");
  input.Settle();
  const auto room = input.ReadTarget(500'000'000, 500'000'000);
  CHECK(room.size() >= 16 * 1024);
  CHECK(input.allocated_bytes() < 64 * 1024);
}

TEST_CASE("what is put off comes back in order, a block at a time") {
  InputBuffer input;
  input.Add("now ");
  input.Settle();
  std::string later;
  for (int i = 0; later.size() < 1'000'000; ++i) {
    const std::string bytes = std::to_string(i) + std::string(static_cast<size_t>(i % 5000), ' ');
    input.PutOff(bytes);
    later += bytes;
  }
  CHECK(input.bytes() == "now ");
  CHECK(input.size() == 4 + later.size());
  CHECK(input.allocated_bytes() >= input.size());
  input.Consume(1);
  input.TakeBack();
  CHECK(StartsWith(input.bytes(), "ow 01"));
  std::string all;
  int blocks = 1;
  while (!input.empty()) {
    CHECK(input.bytes().size() < 400'000);
    all += input.bytes();
    input.Consume(input.bytes().size());
    input.Settle();
    if (!input.has_put_off()) break;
    input.TakeBack();
    ++blocks;
  }
  CHECK(blocks > 2);
  CHECK(all == "ow " + later);
  CHECK(input.allocated_bytes() == 0);
}

// A value arrives, at most so many bytes at a time: how often the block was another one.
int ReadValue(InputBuffer* input, size_t value_bytes, size_t read_bytes_max) {
  int blocks = 0;
  for (size_t left = value_bytes; left > 0;) {
    const size_t before_bytes = input->allocated_bytes();
    const std::span<char> room = input->ReadTarget(left, value_bytes);
    if (input->allocated_bytes() != before_bytes) ++blocks;
    const size_t count = std::min({left, room.size(), read_bytes_max});
    input->Add({room.data(), count});
    left -= count;
    input->Settle(left);
  }
  return blocks;
}

int BlocksFor(size_t value_bytes, size_t value_count) {
  InputBuffer input;
  input.Add("x");
  input.Settle();
  int blocks = 0;
  for (size_t i = 0; i < value_count; ++i) blocks += ReadValue(&input, value_bytes, value_bytes);
  CHECK(input.bytes().size() == 1 + value_bytes * value_count);
  return blocks;
}

TEST_CASE("room for values grows in few steps, whether one is large or many are small") {
  CHECK(BlocksFor(9'000'000, 1) < 20);
  CHECK(BlocksFor(9, 1'000'000) < 40);
  CHECK(BlocksFor(30'000, 300) < 40);
}

TEST_CASE("the block of a large value is no larger than it needs") {
  for (const size_t value_bytes : {1'100'000, 4'300'000, 8'500'000}) {
    InputBuffer input;
    input.Add("x");
    input.Settle();
    ReadValue(&input, value_bytes, 100'000);
    CHECK(input.allocated_bytes() < value_bytes + value_bytes / 4 + 100);  // the allocator's sizes
  }
}

TEST_CASE("a large value never lies there twice, however much of it comes at first") {
  constexpr size_t kValueBytes = 41'900'000;  // a little less than one of the allocator's sizes
  for (size_t first_bytes = 1'000; first_bytes < 2'000'000; first_bytes += first_bytes / 4) {
    CAPTURE(first_bytes);
    const std::string first(first_bytes, 'x');
    InputBuffer input;
    input.Add(first);
    input.Settle(kValueBytes - first_bytes);
    size_t left = kValueBytes - first_bytes;
    while (left > 0) {
      const size_t before_bytes = input.allocated_bytes();
      const std::span<char> room = input.ReadTarget(left, kValueBytes);
      const size_t after_bytes = input.allocated_bytes();
      // While it moves, both blocks are there.
      if (after_bytes != before_bytes) REQUIRE(before_bytes + after_bytes < kValueBytes * 5 / 4);
      const size_t count = std::min({left, room.size(), size_t{2'000'000}});
      input.Add({room.data(), count});
      // A second read of the same turn needs no more room than the first left over.
      if (count == room.size() && count < left) input.ReadTarget(left, kValueBytes);
      left -= count;
      input.Settle(left);
    }
    CHECK(input.allocated_bytes() <= AllocationSize(kValueBytes + 100));
  }
}

TEST_CASE("a large value stays where it is while its options come byte by byte") {
  // Of exactly the allocator's size, with room for the options but for nothing else.
  constexpr size_t kBlockBytes = (size_t{40} << 20) - sizeof(size_t);
  constexpr size_t kOptionsBytes = 64;
  const std::string first(2'000'000, 'x');
  const size_t left = kBlockBytes - kOptionsBytes - first.size();
  InputBuffer input;
  input.Add(first);
  input.Settle(left);
  ReadValue(&input, left, left);
  const char* const block = input.bytes().data();
  for (size_t i = 0; i < 20; ++i) {
    const std::span<char> room = input.ReadTarget(i % 4, 4);
    REQUIRE(!room.empty());
    input.Add({room.data(), 1});
    input.Settle(i % 4);
  }
  CHECK(input.bytes().data() == block);
}

TEST_CASE("a large request alone has its block to itself") {
  InputBuffer input;
  input.Add("x");
  input.Settle(100'000);
  ReadValue(&input, 100'000, 30'000);
  CHECK(input.BlockOf(50'000) == nullptr);
  Buffer* const block = input.BlockOf(100'001);
  REQUIRE(block != nullptr);
  Free(block->GiveAway());
  CHECK(input.empty());
  CHECK(input.allocated_bytes() == 0);
}

TEST_CASE("a second read of the same turn joins the first") {
  InputBuffer input;
  std::string arena = "first";
  input.Add(arena);
  const std::string more = " second";
  input.Add(more);
  arena.assign(5, '?');
  CHECK(input.bytes() == "first second");
}

TEST_CASE("random turns give the bytes in order, and hold what is kept and what was asked for") {
  constexpr uint64_t kSeed = 5;
  CAPTURE(kSeed);
  constexpr size_t kWantedBytesMax = 100'000;
  Rng rng(kSeed);
  ReadArena arena;
  InputBuffer input;
  std::string model;
  uint8_t next = 0;
  for (int turn = 0; turn < 3000; ++turn) {
    for (uint64_t reads = rng.Below(3); reads > 0; --reads) {
      const size_t wanted_bytes = rng.Below(kWantedBytesMax);
      std::span<char> room = input.ReadTarget(wanted_bytes, wanted_bytes + rng.Below(100'000));
      const bool into_arena = room.empty();
      if (into_arena) room = arena.Offer();
      const size_t count = std::min<size_t>(room.size(), rng.Below(rng.Chance(0.1) ? 20'000 : 100));
      for (size_t i = 0; i < count; ++i) {
        room[i] = static_cast<char>(next++);
        model += room[i];
      }
      if (into_arena) arena.Take(count);
      input.Add({room.data(), count});
    }
    REQUIRE(input.bytes() == model);
    const size_t consumed = rng.Chance(0.3) ? model.size() : rng.Below(model.size() + 1);
    input.Consume(consumed);
    model.erase(0, consumed);
    input.Settle();
    arena.Reset();
    std::memset(arena.Offer().data(), '?', ReadArena::kOfferBytesMin);
    REQUIRE(input.bytes() == model);
    // The allocator's sizes included.
    const size_t bytes_max = 3 * model.size() + kWantedBytesMax + 15'000;
    REQUIRE(input.allocated_bytes() <= (model.empty() ? 0 : bytes_max));
  }
}

TEST_CASE("what the arena has pinned outlasts a reset") {
  ReadArena arena;
  const char* const first = arena.Offer().data();
  for (int i = 0; i < 30; ++i) arena.Take(arena.Offer().size());
  arena.Pin();
  const char* const after = arena.Offer().data();
  for (int i = 0; i < 30; ++i) arena.Take(arena.Offer().size());
  arena.Reset();
  CHECK(arena.Offer().data() == after);
  arena.Unpin();
  arena.Reset();
  CHECK(arena.Offer().data() == first);
}

TEST_CASE("the arena packs what was taken and is bounded") {
  ReadArena arena(2 * ReadArena::kRegionBytes);
  CHECK(arena.allocated_bytes() == 0);
  const auto first = arena.Offer();
  CHECK(first.size() == ReadArena::kOfferBytesMax);
  arena.Take(65);
  const auto second = arena.Offer();
  CHECK(second.data() == first.data() + 128);
  size_t taken = 0;
  for (auto offer = arena.Offer(); !offer.empty(); offer = arena.Offer()) {
    CHECK(offer.size() >= ReadArena::kOfferBytesMin);
    arena.Take(offer.size());
    taken += offer.size();
  }
  CHECK(taken <= 2 * ReadArena::kRegionBytes);
  CHECK(taken >= 2 * (ReadArena::kRegionBytes - ReadArena::kOfferBytesMin) - 128);
  CHECK(arena.allocated_bytes() == 2 * ReadArena::kRegionBytes);
  arena.Reset();
  CHECK(arena.Offer().data() == first.data());
}

TEST_CASE("the front of what has come is taken away in its own block, if it fills one") {
  InputBuffer input;
  input.Add("x");
  input.Settle();
  const size_t value_bytes = 300'000;
  ReadValue(&input, value_bytes, 100'000);
  const char* const at = input.bytes().data();
  Buffer front = input.TakeFront(1 + value_bytes);
  CHECK(front.view().data() == at);
  CHECK(front.size() == 1 + value_bytes);
  CHECK(input.empty());
  input.Add("abcdef");
  CHECK(input.TakeFront(2).view() == "ab");
  CHECK(input.bytes() == "cdef");
  input.Settle();
  CHECK(input.TakeFront(3).view() == "cde");
  CHECK(input.bytes() == "f");
}

}  // namespace
}  // namespace torc
