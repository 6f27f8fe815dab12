#include "available/key_writer.h"

#include <doctest/doctest.h>

#include <string>

#include "available/few_nodes.h"
#include "available/item_codec.h"

namespace torc::available {
namespace {

bool Add(Keys keys, std::string_view key, Kind kind, std::string_view field) {
  bool created = false;
  REQUIRE(keys.SetField(key, kind, field, "1", &created) == Fault::kNone);
  return created;
}

size_t Count(const Keys& keys, std::string_view key, Kind kind) {
  size_t count = 0;
  keys.ForEachField(key, kind, [&](std::string_view, const Item&) { ++count; });
  return count;
}

}  // namespace

TEST_CASE("a hundred clients that each read before the last one writes leave two values") {
  FewNodes pair;
  std::string context = pair.keys(0).GetVersions("k").context;
  for (size_t client = 0; client < 100; ++client) {
    const std::string next = pair.keys((client + 1) % 2).GetVersions("k").context;
    REQUIRE(pair.keys(client % 2).SetVersion("k", context, std::to_string(client)) == Fault::kNone);
    pair.Deliver();
    CHECK(pair.keys(0).SiblingCount("k") <= 2);
    context = next;
  }
  CHECK(pair.keys(0).GetVersions("k").values == std::vector<std::string>{"99", "98"});
}

TEST_CASE("a versioned write is refused before it would push out a value that was never read") {
  FewNodes pair;
  Keys keys = pair.keys(0);
  const std::string old = keys.GetVersions("k").context;
  for (size_t i = 0; i < Item::kVersionsMax; ++i)
    REQUIRE(keys.SetVersion("k", old, "v") == Fault::kNone);
  CHECK(keys.SetVersion("k", old, "v") == Fault::kTooManySiblings);
  CHECK(keys.SetVersion("k", keys.GetVersions("k").context, "merged") == Fault::kNone);
  CHECK(keys.GetVersions("k").values == std::vector<std::string>{"merged"});
}

TEST_CASE("two types given at once end as one, the same everywhere") {
  FewNodes pair;
  Add(pair.keys(0), "k", Kind::kZset, "a");
  pair.keys(1).Set("k", "text");
  pair.Deliver();
  CHECK(pair.keys(0).TypeOf("k") == Kind::kString);
  CHECK(pair.keys(1).TypeOf("k") == Kind::kString);
  pair.keys(0).Delete("k");
  pair.Deliver();
  CHECK_FALSE(pair.keys(1).TypeOf("k").has_value());
}

TEST_CASE("an addition wins over a removal that has not seen it, also of a member that was there") {
  FewNodes pair;
  Add(pair.keys(0), "cart", Kind::kSet, "apple");
  pair.Deliver();
  CHECK_FALSE(Add(pair.keys(0), "cart", Kind::kSet, "apple"));
  CHECK(pair.keys(1).RemoveField("cart", Kind::kSet, "apple"));
  pair.Deliver();
  CHECK(Count(pair.keys(0), "cart", Kind::kSet) == 1);
  CHECK(Count(pair.keys(1), "cart", Kind::kSet) == 1);
}

TEST_CASE("keys of each type expire, and what comes after them does not") {
  for (const Kind kind : {Kind::kString, Kind::kHash, Kind::kSet, Kind::kZset}) {
    FewNodes pair;
    const auto create = [&](size_t node) {
      if (kind == Kind::kString) {
        pair.keys(node).Set("k", "v");
      } else {
        Add(pair.keys(node), "k", kind, "f");
      }
    };
    create(0);
    const UnixMs end = pair.now().wall + 1000;
    CHECK(pair.keys(0).SetExpiry("k", end) == Fault::kNone);
    pair.Deliver();
    CHECK(pair.keys(1).ExpiryOf("k") == end);
    pair.Pass(1'000'000);
    CHECK(pair.keys(1).TypeOf("k") == kind);
    pair.Pass(1'000);
    CHECK_FALSE(pair.keys(1).TypeOf("k").has_value());
    CHECK_FALSE(pair.keys(1).Delete("k"));
    create(1);
    CHECK(pair.keys(1).ExpiryOf("k") == UnixMs());
    for (int i = 0; i < 20; ++i) pair.Tick();
    CHECK(pair.Equal());
    CHECK(pair.keys(0).TypeOf("k") == kind);
    CHECK(pair.keys(0).SetExpiry("k", pair.now().wall - 1) == Fault::kNone);
    CHECK_FALSE(pair.keys(0).TypeOf("k").has_value());
  }
}

TEST_CASE("a field expires by itself, at both owners alike") {
  FewNodes pair;
  Add(pair.keys(0), "h", Kind::kHash, "short");
  Add(pair.keys(0), "h", Kind::kHash, "long");
  const UnixMs end = pair.now().wall + 1000;
  CHECK(pair.keys(0).SetFieldExpiry("h", "short", end) == Fault::kNone);
  pair.Deliver();
  CHECK(pair.keys(1).FieldExpiry("h", "short") == end);
  CHECK(pair.keys(1).FieldExpiry("h", "long") == UnixMs());
  pair.Tick(40);
  CHECK(pair.Equal());
  CHECK_FALSE(pair.keys(1).FieldExpiry("h", "short").has_value());
  CHECK(pair.node(1).table().Find(MakeName({"h"}, Kind::kHash, "short"))->versions().empty());
  CHECK(pair.keys(1).GetField("h", Kind::kHash, "long").has_value());
}

TEST_CASE("databases keep their keys apart") {
  FewNodes pair;
  Keys(&pair.node(0), pair.now(), 0, 9999).Set("k", "far");
  Add(pair.keys(0), "k", Kind::kSet, "a");
  Add(pair.keys(0), "k", Kind::kSet, "b");
  pair.Deliver();
  CHECK(pair.keys(1).TypeOf("k") == Kind::kSet);
  CHECK(Keys(&pair.node(1), pair.now(), 0, 9999).Get("k") == "far");
}

TEST_CASE("an item takes no new writer before it has more than can be read back") {
  FewNodes pair;
  int64_t count = 0;
  for (size_t i = 0; i < Item::kWritersGoal; ++i) {
    pair.node(0).BeginWriting(WriterId(100 + i), false);
    REQUIRE(pair.keys(0).Increment("hits", 1, &count) == Fault::kNone);
  }
  pair.Deliver();
  CHECK(pair.keys(0).Increment("hits", 1, &count) == Fault::kNone);
  CHECK(pair.keys(1).Increment("hits", 1, &count) == Fault::kTooManyWriters);
  CHECK(pair.node(1).figures().writers_max == Item::kWritersGoal);
}

TEST_CASE("counters of a rate limiter count on under their end") {
  FewNodes pair;
  int64_t number = 0;
  pair.keys(0).Increment("hits", 1, &number);
  pair.keys(1).Increment("hits", 1, &number);
  for (const size_t node : {0, 1}) {
    pair.keys(node).SetExpiry("hits", pair.now().wall + 1000);
  }
  pair.Deliver();
  CHECK(pair.keys(0).Increment("hits", 1, &number) == Fault::kNone);
  CHECK(number == 3);
  pair.Pass(1'001'000);
  CHECK(pair.keys(0).Increment("hits", 1, &number) == Fault::kNone);
  CHECK(number == 1);
}

TEST_CASE("the largest value fits a frame") {
  FewNodes pair;
  CHECK(pair.keys(0).Set("k", std::string(kValueBytesMax, 'x')) == Fault::kNone);
  pair.Deliver();
  CHECK(pair.keys(1).Get("k")->size() == kValueBytesMax);
}

}  // namespace torc::available
