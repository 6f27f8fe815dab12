#include "available/item.h"

#include <doctest/doctest.h>

#include <array>
#include <string>
#include <utility>

#include "available/item_codec.h"
#include "available/merge_rules.h"
#include "base/rng.h"

namespace torc::available {
namespace {

constexpr UnixMs kNow = Crowd::kNow;

Version ValueOf(uint64_t writer, uint64_t count, std::string bytes) {
  return {{WriterId(writer), WriteCount(count)}, Stamp(count), {}, std::move(bytes)};
}

}  // namespace

TEST_CASE("merging items is associative, commutative and idempotent") {
  for (uint64_t seed = 1; seed <= 2000; ++seed) {
    CAPTURE(seed);
    REQUIRE(BrokenMergeRule(seed) == "");
  }
}

TEST_CASE("a value that was removed stays away, one that the removal has not seen stays") {
  Item here;
  here.Write(ValueOf(1, 1, "old"));
  Item there = here;
  here.Remove();
  CHECK_FALSE(MergeOf(here, there).live(kNow));
  CHECK_FALSE(MergeOf(there, here).live(kNow));
  there.Write(ValueOf(2, 1, "new"));
  CHECK(MergeOf(here, there).Text(kNow) == "new");
  CHECK(MergeOf(there, here).Text(kNow) == "new");
}

TEST_CASE("plain writes that race leave no more siblings than coordinators") {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    Rng rng(seed);
    std::array<Item, 4> nodes;
    for (uint64_t i = 1; i <= 200; ++i) {
      const size_t at = rng.Below(nodes.size());
      nodes[at].Write(ValueOf(at + 1, i, "x"));
      if (rng.Chance(0.3)) nodes[rng.Below(nodes.size())].Merge(nodes[at]);
      for (const Item& node : nodes) REQUIRE(node.SiblingCount() <= nodes.size());
    }
  }
}

TEST_CASE("100 clients that take turns at one item leave two siblings at most") {
  // Each writes with what it has read, and meanwhile the one before it has written.
  Item item;
  VersionVector read;
  for (uint64_t i = 1; i <= 100; ++i) {
    const VersionVector next_read = item.seen();
    item.Write(ValueOf(1, i, std::to_string(i)), &read);
    read = next_read;
    CHECK(item.SiblingCount() <= 2);
  }
  CHECK(item.SiblingCount() == 2);
  item.Write(ValueOf(1, 101, "all seen"), &item.seen());
  CHECK(item.SiblingCount() == 1);
}

TEST_CASE("however many write without looking, an item keeps the latest values") {
  Item item;
  const VersionVector nothing;
  for (uint64_t i = 1; i <= 100; ++i) item.Write(ValueOf(1, i, std::to_string(i)), &nothing);
  CHECK(item.SiblingCount() == Item::kVersionsMax);
  CHECK(item.Text(kNow) == "100");
}

TEST_CASE("each increment counts once, wherever it was made") {
  Item a;
  Item b;
  a.Increment({WriterId(1), WriteCount(1)}, 5);
  b.Increment({WriterId(2), WriteCount(1)}, -2);
  a.Merge(b);
  b.Merge(a);
  a.Merge(b);
  CHECK(a.Number(kNow) == 3);
  // Set to ten here, and counted on there: what was not seen here comes on top.
  a.Write(ValueOf(1, 2, "10"));
  b.Increment({WriterId(2), WriteCount(2)}, 1);
  CHECK(MergeOf(a, b).Number(kNow) == 11);
  CHECK(MergeOf(b, a).Text(kNow) == "11");
  a.Remove();
  CHECK(MergeOf(b, a).Number(kNow) == 1);
  b.Merge(a);
  b.Remove();
  CHECK_FALSE(MergeOf(a, b).live(kNow));
}

TEST_CASE("a counter never leaves the range of numbers") {
  Item a;
  Item b;
  a.Increment({WriterId(1), WriteCount(1)}, INT64_MAX);
  b.Increment({WriterId(2), WriteCount(1)}, INT64_MAX);
  CHECK(MergeOf(a, b).Number(kNow) == INT64_MAX);
}

TEST_CASE("an item's time ends at all nodes in the same state") {
  Item a;
  a.Increment({WriterId(1), WriteCount(1)}, 7);
  a.SetExpiry({WriterId(1), WriteCount(2)}, Stamp(2), kNow + 10, kNow);
  CHECK(a.Number(kNow) == 7);
  Item b = a;
  CHECK_FALSE(a.Expire(kNow + 10));
  CHECK_FALSE(a.live(kNow + 11));
  CHECK(a.Expire(kNow + 11));
  CHECK(b.Expire(kNow + 12));
  CHECK(a == b);
  CHECK_FALSE(a.live(kNow));
  a.Increment({WriterId(1), WriteCount(3)}, 1);
  CHECK(a.Number(kNow + 20) == 1);
}

TEST_CASE("items are read back as they were written, and never from a part") {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    Crowd crowd(seed);
    for (int i = 0; i < 20; ++i) crowd.Step();
    std::string bytes;
    ByteWriter writer(&bytes);
    EncodeItem(crowd.item(0), &writer);
    ByteReader reader(bytes);
    REQUIRE(DecodeItem(&reader) == crowd.item(0));
    CHECK(reader.done());
    for (size_t cut = 0; cut < bytes.size(); ++cut) {
      ByteReader part(std::string_view(bytes).substr(0, cut));
      REQUIRE_FALSE(DecodeItem(&part).has_value());
    }
  }
}

TEST_CASE("a context is of one item in one cluster, and whole") {
  VersionVector seen;
  seen.Add({WriterId(7), WriteCount(3)});
  const std::string context = EncodeContext(seen, "cart:1", 42);
  VersionVector read;
  CHECK(DecodeContext(context, "cart:1", 42, &read) == ContextFault::kNone);
  CHECK(read == seen);
  CHECK(DecodeContext(context, "cart:2", 42, &read) == ContextFault::kOtherItem);
  CHECK(DecodeContext(context, "cart:1", 43, &read) == ContextFault::kOtherCluster);
  for (size_t cut = 0; cut < context.size(); ++cut) {
    CHECK(DecodeContext(context.substr(0, cut), "cart:1", 42, &read) == ContextFault::kDamaged);
    std::string forged = context;
    forged[cut] = static_cast<char>(forged[cut] ^ 1);
    CHECK(DecodeContext(forged, "cart:1", 42, &read) == ContextFault::kDamaged);
  }
}

}  // namespace torc::available
