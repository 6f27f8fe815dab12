#include "available/coordinator.h"

#include <doctest/doctest.h>

#include <string>

#include "available/two_owners.h"

namespace torc::available {
namespace {

std::string Key(int i) {
  return "cart:" + std::to_string(i);
}

}  // namespace

TEST_CASE("what one owner writes the other one has after one frame") {
  TwoOwners pair;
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
  TwoOwners pair;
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
  TwoOwners pair;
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
  TwoOwners pair;
  bool created = false;
  for (int i = 0; i < kItems; ++i) {
    pair.keys(0).SetField("{one}", Kind::kSet, std::to_string(i), {}, &created);
  }
  pair.LoseFrames();
  for (int ticks = 0; !pair.Equal() && ticks < 100; ++ticks) pair.Tick();
  CHECK(pair.Equal());
  CHECK(pair.node(1).table().item_count() == kItems);
}

TEST_CASE("a deletion is forgotten when all nodes know of it for a minute, and not before") {
  TwoOwners pair;
  pair.keys(0).Set("cart:1", "apple");
  pair.Deliver();
  pair.keys(0).Delete("cart:1");
  pair.LoseFrames();
  const auto wait = [&](int64_t us) {
    for (int64_t passed = 0; passed < us; passed += Coordinator::kTickUs) pair.Tick();
  };
  wait(Coordinator::kDeletedUs / 2);
  CHECK(pair.node(0).table().item_count() == 1);
  CHECK(pair.node(1).table().item_count() == 1);
  // Somebody is away, and may not know it.
  pair.node(0).SetLayout({.self = NodeId(1),
                          .owners = {{NodeId(1), NodeId(2)}},
                          .nodes = {NodeId(1), NodeId(2), NodeId(3)},
                          .is_whole = false});
  wait(Coordinator::kDeletedUs);
  CHECK(pair.node(0).table().item_count() == 1);
  pair.Join(0, NodeId(2));
  wait(5'000'000);
  CHECK(pair.node(0).table().item_count() == 0);
  CHECK(pair.node(1).table().item_count() == 0);
  CHECK(pair.Equal());
}

TEST_CASE("what is kept for others is handed back, and stays if it changes meanwhile") {
  TwoOwners pair;
  const Layout layout = {
      .self = {}, .owners = {{NodeId(2)}}, .nodes = {NodeId(1), NodeId(2)}, .is_whole = true};
  for (size_t i = 0; i < TwoOwners::kNodes; ++i) pair.node(i).SetLayout(layout);
  Coordinator& guest_holder = pair.node(0);
  pair.keys(0).Set("cart:1", "first");
  pair.Deliver();
  const auto is_confirmation = [](const Frame& frame) {
    return DecodeMessage(frame.payload)->kind == Message::Kind::kConfirmed;
  };
  bool was_confirmed = false;
  for (int tick = 0; tick < 50 && !was_confirmed; ++tick) {
    pair.Pass(Coordinator::kTickUs);
    guest_holder.Tick(pair.now());
    for (const Frame& asked : guest_holder.TakeOutput().frames) {
      pair.node(1).Receive(NodeId(1), asked.payload, pair.now());
    }
    for (const Frame& answer : pair.node(1).TakeOutput().frames) {
      was_confirmed |= is_confirmation(answer);
      if (is_confirmation(answer)) pair.keys(0).Set("cart:1", "second");
      guest_holder.Receive(NodeId(2), answer.payload, pair.now());
    }
    pair.LoseFrames();
  }
  REQUIRE(was_confirmed);
  CHECK(pair.keys(0).Get("cart:1") == "second");
  for (int tick = 0; tick < 50; ++tick) pair.Tick();
  CHECK(guest_holder.table().item_count() == 0);
  CHECK(pair.keys(1).Get("cart:1") == "second");
}

TEST_CASE("a node goes on from its log, and from a snapshot written while things changed") {
  TwoOwners pair;
  Coordinator& node = pair.node(0);
  std::string log = node.WriterRecord();
  for (int i = 0; i < 500; ++i) pair.keys(0).Set(Key(i), "old");
  std::string later;
  std::string snapshot = node.WriterRecord();
  log += node.TakeOutput().log;
  for (int slot = 0, i = 0; slot < kSlotCount; ++i) {
    pair.keys(0).Set(Key(i % 500), "new");
    slot = node.AppendSnapshot(slot, 1000, &snapshot);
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
    const Dot next = again.NextDot();
    CHECK(next.writer == WriterId(1));
    CHECK(next.count > WriteCount(500));
    again.BeginWriting(WriterId(99), false);
    CHECK(again.NextDot() == Dot{WriterId(99), WriteCount(1)});
  }
  Coordinator damaged(NodeId(1));
  CHECK_FALSE(damaged.Recover(std::string_view(log).substr(0, log.size() - 3), pair.now()));
}

TEST_CASE("a frame that is none changes nothing") {
  TwoOwners pair;
  pair.node(0).Receive(NodeId(2), "\x63nonsense", pair.now());
  pair.node(0).Receive(NodeId(2), "", pair.now());
  CHECK(pair.node(0).figures().frames_refused == 2);
  CHECK_FALSE(pair.node(0).has_output());
}

TEST_CASE("values of clocks years apart are merged all the same") {
  TwoOwners pair;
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
