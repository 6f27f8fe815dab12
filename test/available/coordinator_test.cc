#include "available/coordinator.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <utility>

#include "available/few_nodes.h"

namespace torc::available {
namespace {

std::string Key(int i) {
  return "cart:" + std::to_string(i);
}

}  // namespace

TEST_CASE("what one owner writes the other one has after one frame") {
  FewNodes pair;
  pair.keys(0).Set("cart:1", "apple");
  pair.Deliver();
  CHECK(pair.keys(1).Get("cart:1") == "apple");
  CHECK(pair.keys(1).Delete("cart:1"));
  pair.Deliver();
  CHECK_FALSE(pair.keys(0).Get("cart:1").has_value());
  CHECK(pair.Equal());
}

TEST_CASE("repair costs as much as there is difference") {
  constexpr int kKeys = 50'000;
  FewNodes pair;
  for (int i = 0; i < kKeys; ++i) pair.keys(0).Set(Key(i), "a value of some length");
  pair.Deliver();
  REQUIRE(pair.Equal());
  // The first comparison finds nothing.
  CHECK(pair.Tick() < 100);
  for (int i = 0; i < 100; ++i) pair.keys(i % 2 == 0 ? 0 : 1).Set(Key(i * 7), "another");
  for (int i = 0; i < 10; ++i) pair.keys(0).Delete(Key(i * 100 + 1));
  pair.LoseFrames();
  CHECK_FALSE(pair.Equal());
  size_t bytes = 0;
  int64_t ticks = 0;
  for (; !pair.Equal() && ticks < 50; ++ticks) bytes += pair.Tick();
  CHECK(pair.Equal());
  CHECK(ticks * Coordinator::kTickUs <= 5'000'000);
  CHECK(bytes < 200'000);
  CHECK(pair.keys(1).Get(Key(14)) == "another");
  CHECK_FALSE(pair.keys(1).Get(Key(101)).has_value());
}

TEST_CASE("a large repair shows its progress until it ends") {
  FewNodes pair;
  const auto progress = [&pair] { return pair.node(0).RepairProgress(pair.now().mono); };
  for (int i = 0; i < 2000; ++i) pair.keys(1).Set(Key(i), "v");
  pair.LoseFrames();
  for (int i = 0; i < 5; ++i) pair.Tick();
  REQUIRE(progress().has_value());
  CHECK(progress()->Text() == "50.0% of 16384 slots, 20480 slots/s, 1 second left");
  for (int i = 0; i < 3; ++i) pair.Tick();
  CHECK(pair.Equal());
  CHECK_FALSE(progress().has_value());
}

TEST_CASE("an owner that has lost everything gets it back, also of one large slot") {
  constexpr int kItems = 20'000;
  FewNodes pair;
  bool created = false;
  for (int i = 0; i < kItems; ++i) {
    pair.keys(0).SetField("{one}", Kind::kSet, std::to_string(i), {}, &created);
  }
  pair.LoseFrames();
  for (int ticks = 0; !pair.Equal() && ticks < 100; ++ticks) pair.Tick();
  CHECK(pair.Equal());
  CHECK(pair.node(1).table().item_count() == kItems);
}

TEST_CASE("a large slot is compared, swept and ended a part at a time") {
  constexpr size_t kItems = 40'000;
  FewNodes pair;
  bool created = false;
  for (size_t i = 0; i < kItems; ++i) {
    pair.keys(0).SetField("large", Kind::kSet, std::to_string(i), {}, &created);
  }
  pair.Deliver();
  for (size_t i = 0; i < kItems; i += 10)
    pair.keys(1).RemoveField("large", Kind::kSet, std::to_string(i));
  pair.LoseFrames();
  size_t ticks = 0;
  for (; !pair.Equal() && ticks < 50; ++ticks) CHECK(pair.Tick() < kItems * sizeof(Summary));
  CHECK(pair.Equal());
  REQUIRE(pair.keys(0).SetExpiry("large", pair.now().wall + 1) == Fault::kNone);
  pair.Deliver();
  const auto live_count = [&] {
    ptrdiff_t count = 0;
    pair.node(0).table().ForEach(KeySlot("large"), [&](const ItemTable::Entry& entry) {
      count += entry.item.live(pair.now().wall) ? 1 : 0;
      return true;
    });
    return count;
  };
  for (auto before = live_count(); before > 0 && ticks < 200; ++ticks) {
    pair.Pass(Coordinator::kTickUs);
    pair.node(0).Tick(pair.now());
    const auto now = live_count();
    CHECK(std::exchange(before, now) - now <= 4000);
  }
  CHECK(live_count() == 0);
}

TEST_CASE("a deletion is forgotten when all nodes know of it for a minute, and not before") {
  FewNodes pair;
  pair.keys(0).Set("cart:1", "apple");
  pair.Deliver();
  pair.keys(0).Delete("cart:1");
  pair.LoseFrames();
  const auto wait = [&](int64_t us) {
    for (int64_t passed = 0; passed < us; passed += Coordinator::kTickUs) pair.Tick();
  };
  wait(Retention().deleted_us / 2);
  CHECK(pair.node(0).table().item_count() == 1);
  CHECK(pair.node(1).table().item_count() == 1);
  // Somebody is away, and may not know it.
  pair.node(0).SetLayout({.self = NodeId(1),
                          .owners = {{NodeId(1), NodeId(2)}},
                          .nodes = {NodeId(1), NodeId(2), NodeId(3)},
                          .is_whole = false});
  wait(Retention().deleted_us);
  CHECK(pair.node(0).table().item_count() == 1);
  pair.node(0).SetLayout(pair.layout());
  wait(5'000'000);
  CHECK(pair.node(0).table().item_count() == 0);
  CHECK(pair.node(1).table().item_count() == 0);
  CHECK(pair.Equal());
}

TEST_CASE("a node that has missed forgotten deletions keeps only what was written since") {
  FewNodes pair;
  int64_t count = 0;
  pair.keys(0).Set("cart:old", "deleted elsewhere");
  pair.keys(0).Increment("count", 1, &count);
  pair.Pass(1'000'000);
  const UnixMs since = pair.now().wall;
  pair.keys(0).Set("cart:new", "apple");
  const WriterId before = pair.node(0).WriterOf({});
  CHECK(pair.node(0).DropBefore(since) == 2);
  CHECK(pair.node(0).WriterOf({}) != before);
  Coordinator again(NodeId(1));
  REQUIRE(again.Recover(pair.node(0).TakeOutput().log, pair.now()));
  CHECK(again.table().item_count() == 1);
  CHECK(Keys(&again, pair.now()).Get("cart:new") == "apple");
}

TEST_CASE("a repair on demand begins at the node that otherwise only answers") {
  FewNodes pair;
  pair.keys(1).Set("cart:1", "apple");
  pair.Tick();
  pair.keys(1).Set("cart:1", "pear");
  pair.LoseFrames();
  pair.Tick();
  REQUIRE_FALSE(pair.Equal());
  pair.node(1).RepairNow();
  pair.Tick();
  CHECK(pair.Equal());
}

TEST_CASE("a node goes on from its log, and from a snapshot written while things changed") {
  FewNodes pair;
  Coordinator& node = pair.node(0);
  std::string log = node.WriterRecord();
  for (int i = 0; i < 500; ++i) pair.keys(0).Set(Key(i), "old");
  std::string later;
  std::string snapshot = node.WriterRecord();
  log += node.TakeOutput().log;
  ItemTable::Cursor cursor;
  for (int i = 0; cursor.slot < kSlotCount; ++i) {
    pair.keys(0).Set(Key(i % 500), "new");
    node.AppendSnapshot(&cursor, 1000, &snapshot);
    later += node.TakeOutput().log;
  }
  for (const std::string& records : {log + later, snapshot + later}) {
    Coordinator again(NodeId(1));
    REQUIRE(again.Recover(records, pair.now()));
    for (int slot = 0; slot < kSlotCount; ++slot) {
      const Slot at(static_cast<uint16_t>(slot));
      REQUIRE(again.table().DigestOf(at) == node.table().DigestOf(at));
    }
    again.BeginWriting(WriterId(99), true);
    const Dot next = again.NextDot({});
    CHECK(next.writer == WriterId(1));
    CHECK(next.count > WriteCount(500));
    again.BeginWriting(WriterId(99), false);
    CHECK(again.NextDot({}) == Dot{WriterId(99), WriteCount(1)});
  }
  Coordinator damaged(NodeId(1));
  CHECK_FALSE(damaged.Recover(std::string_view(log).substr(0, log.size() - 3), pair.now()));
}

TEST_CASE("a frame that is none changes nothing") {
  FewNodes pair;
  pair.node(0).Receive(NodeId(2), "\x63nonsense", pair.now());
  pair.node(0).Receive(NodeId(2), "", pair.now());
  CHECK(pair.node(0).figures().frames_refused == 2);
  CHECK_FALSE(pair.node(0).has_output());
}

TEST_CASE("values of clocks years apart are merged all the same") {
  FewNodes pair;
  const Now future = {pair.now().mono, pair.now().wall + int64_t{365} * 86'400'000};
  Keys(&pair.node(0), future).Set("a", "from the future");
  pair.Deliver();
  CHECK(pair.node(1).figures().clocks_refused == 1);
  CHECK(pair.keys(1).Get("a") == "from the future");
  // What has seen it supersedes it, however early its own time.
  pair.keys(1).Set("a", "now");
  pair.Deliver();
  CHECK(pair.keys(0).Get("a") == "now");
}

}  // namespace torc::available
