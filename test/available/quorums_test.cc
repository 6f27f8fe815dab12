#include "available/quorums.h"

#include <doctest/doctest.h>

#include <string>

#include "available/few_nodes.h"
#include "available/read_repair.h"
#include "available/scenes.h"

namespace torc::available {

TEST_CASE("each scene ends as its rule says") {
  for (const Scene& scene : Scenes()) CHECK_MESSAGE(scene.play() == "", std::string(scene.rule));
}

TEST_CASE("a node that is cut off waits once, then answers alone, and asks again when it is back") {
  FewNodes nodes(3, 3);
  Coordinator& lonely = nodes.node(0);
  const auto write = [&] {
    nodes.keys(0, Copies::kMost).Set("cart:1", "apple");
    const uint64_t batch = lonely.batch();
    nodes.LoseFrames();
    return batch;
  };
  nodes.cut_off = {0};
  const uint64_t first = write();
  nodes.Tick(Quorums::kPatienceTicks - 1);
  CHECK(lonely.stored(Copies::kMost) < first);
  nodes.Tick();
  CHECK(lonely.stored(Copies::kMost) == first);
  const uint64_t second = write();
  CHECK(lonely.stored(Copies::kMost) == second);
  CHECK(lonely.quorums_missed() == 2);
  nodes.cut_off = {};
  nodes.Tick();
  const uint64_t third = write();
  CHECK(lonely.stored(Copies::kMost) < third);
}

TEST_CASE("a question that was lost is repeated to a node that answers others") {
  FewNodes nodes;
  nodes.keys(0, Copies::kAll).Set("cart:1", "apple");
  nodes.LoseFrames();
  for (size_t i = 0; i < Quorums::kPatienceTicks; ++i) {
    CHECK(nodes.node(0).stored(Copies::kAll) == 0);
    nodes.keys(0, Copies::kAll).Set("cart:2", "pear");
    nodes.Tick();
  }
  CHECK(nodes.node(0).stored(Copies::kAll) == nodes.node(0).batch());
  CHECK(nodes.node(0).quorums_missed() == 0);
}

TEST_CASE("many questions that were lost are repeated over several ticks") {
  FewNodes nodes;
  for (int i = 0; i < 40; ++i) {
    nodes.keys(0, Copies::kAll).Set("cart:" + std::to_string(i), std::string(400'000, 'v'));
  }
  nodes.LoseFrames();
  for (size_t i = 0; i < 2 * Quorums::kPatienceTicks; ++i) {
    nodes.keys(0, Copies::kAll).Set("cart:small", "pear");
    nodes.node(0).Tick(nodes.now());
    CHECK(nodes.Deliver() < 5'000'000);
  }
  CHECK(nodes.node(0).stored(Copies::kAll) == nodes.node(0).batch());
  CHECK(nodes.node(0).quorums_missed() == 0);
}

TEST_CASE("nobody waits for a node that is known to have failed") {
  FewNodes nodes(3, 3);
  nodes.cut_off = {2};
  nodes.keys(0, Copies::kAll).Set("cart:1", "apple");
  nodes.Deliver();
  Layout layout = nodes.layout();
  layout.failed = {NodeId(3)};
  CHECK(nodes.node(0).stored(Copies::kAll) == 0);
  nodes.node(0).SetLayout(layout);
  CHECK(nodes.node(0).stored(Copies::kAll) == 1);
}

TEST_CASE("hints beyond their bound are refused, and old ones go when one owner has them") {
  FewNodes nodes(3, 2);
  Coordinator& stand_in = nodes.node(2);
  stand_in.SetRetention({.hint_us = 10'000'000, .hint_bytes_max = 10'000});
  nodes.cut_off = {1};
  for (int i = 0; i < 50; ++i) {
    nodes.keys(0, Copies::kAll).Set("cart:" + std::to_string(i), std::string(1000, 'v'));
    nodes.Tick();
  }
  CHECK(nodes.node(0).stored(Copies::kAll) == nodes.node(0).batch());
  CHECK(stand_in.hint_bytes() >= 10'000);
  CHECK(stand_in.hint_bytes() < 13'000);
  CHECK(stand_in.figures().hints_refused == nodes.node(0).quorums_missed());
  CHECK_FALSE(stand_in.HasRoomFor("cart:x"));
  nodes.cut_off = {0, 1};
  nodes.Tick(200);
  CHECK(stand_in.hint_bytes() >= 10'000);
  nodes.cut_off = {1};
  nodes.Tick(50);
  CHECK(stand_in.table().item_count() == 0);
  nodes.cut_off = {};
  nodes.Tick(50);
  CHECK(nodes.node(1).table().item_count() == 50);
}

TEST_CASE("a read of one field of a large key fetches that field alone") {
  FewNodes nodes;
  bool created = false;
  for (int i = 0; i < 20'000; ++i) {
    nodes.keys(1).SetField("cart:1", Kind::kSet, std::to_string(i), {}, &created);
  }
  nodes.LoseFrames();
  nodes.node(0).Fetch(ScopeOfField({"cart:1"}, "7"));
  CHECK(nodes.Deliver() < 500);
  CHECK(nodes.keys(0).GetField("cart:1", Kind::kSet, "7").has_value());
  nodes.node(0).Fetch(ScopeOfKey({"cart:1"}));
  nodes.Deliver();
  CHECK(nodes.Equal());
}

TEST_CASE("what a node without a copy has fetched stays until its client has read it") {
  FewNodes nodes(3, 2);
  nodes.keys(0).Set("cart:1", "apple");
  nodes.Deliver();
  for (int reads = 0; reads < 100; ++reads) {
    nodes.node(2).Fetch(ScopeOfKey({"cart:1"}));
    nodes.Tick();
    REQUIRE(nodes.keys(2).Get("cart:1") == "apple");
  }
  nodes.Tick(100);
  CHECK(nodes.node(2).table().item_count() == 0);
}

}  // namespace torc::available
