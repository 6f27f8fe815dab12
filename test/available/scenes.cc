#include "available/scenes.h"

#include "available/few_nodes.h"
#include "available/read_repair.h"

namespace torc::available {
namespace {

std::string GuestChanges() {
  FewNodes nodes(2, 1);
  Coordinator& holder = nodes.node(1);
  nodes.keys(1).Set("cart:1", "first");
  nodes.Deliver();
  bool was_confirmed = false;
  for (int tick = 0; tick < 50 && !was_confirmed; ++tick) {
    holder.Tick(nodes.now());
    for (const Frame& asked : holder.TakeOutput().frames) {
      nodes.node(0).Receive(NodeId(2), asked.payload, nodes.now());
    }
    for (const Frame& answer : nodes.node(0).TakeOutput().frames) {
      was_confirmed |= DecodeMessage(answer.payload)->kind == Message::Kind::kConfirmed;
      if (was_confirmed) nodes.keys(1).Set("cart:1", "second");
      holder.Receive(NodeId(1), answer.payload, nodes.now());
    }
    nodes.LoseFrames();
  }
  if (!was_confirmed) return "the owner does not confirm";
  if (nodes.keys(1).Get("cart:1") != "second") return "the change is lost";
  nodes.Tick(50);
  if (holder.table().item_count() != 0) return "the guest stays";
  return nodes.keys(0).Get("cart:1") == "second" ? "" : "the owner lacks it";
}

std::string OwnerAway() {
  FewNodes nodes(3, 2);
  nodes.cut_off = {1};
  nodes.keys(2).Set("cart:1", "apple");
  nodes.Tick(50);
  if (nodes.keys(0).Get("cart:1") != "apple") return "the owner in reach lacks it";
  nodes.cut_off = {0};
  nodes.Tick(50);
  return nodes.keys(1).Get("cart:1") == "apple" ? "" : "the owner that was away lacks it";
}

std::string LateFrame() {
  constexpr int64_t kDeletedUs = Retention().deleted_us;
  FewNodes nodes(3, 2);
  nodes.keys(2).Set("cart:1", "apple");
  const std::vector<Frame> frames = nodes.node(2).TakeOutput().frames;
  const auto deliver = [&] {
    for (const Frame& frame : frames) {
      nodes.node(frame.to.value() - 1).Receive(NodeId(3), frame.payload, nodes.now());
    }
  };
  deliver();
  nodes.cut_off = {2};
  nodes.keys(0).Delete("cart:1");
  nodes.Deliver();
  nodes.Pass(2 * kDeletedUs);
  nodes.cut_off = {};
  nodes.Tick(100);
  if (nodes.node(2).table().item_count() != 0) return "the guest stays";
  deliver();  // as if they had been sent while it still had the value
  if (nodes.keys(0).Get("cart:1")) return "what was deleted is back";
  for (int i = 0; i < 2; ++i) {
    nodes.Pass(kDeletedUs);
    nodes.Tick(50);
  }
  return nodes.node(0).table().item_count() == 0 ? "" : "the deletion is never forgotten";
}

std::string StandIn() {
  FewNodes nodes(4, 3);
  nodes.cut_off = {1, 2};
  nodes.keys(0, Copies::kMost).Set("cart:1", "apple");
  nodes.Deliver();
  if (nodes.node(0).stored(Copies::kMost) != 0) return "it is acknowledged with one copy";
  nodes.Tick(Quorums::kPatienceTicks);
  if (nodes.node(0).stored(Copies::kMost) != 1) return "it is not acknowledged";
  if (nodes.keys(3).Get("cart:1") != "apple") return "nobody stands in";
  nodes.cut_off = {0};
  nodes.Tick(50);
  if (nodes.keys(1).Get("cart:1") != "apple") return "the hint is not handed back";
  nodes.cut_off = {};
  nodes.Tick(50);
  return nodes.node(3).table().item_count() == 0 ? "" : "the hint stays";
}

std::string DoubledAnswer() {
  FewNodes nodes(3, 3);
  nodes.cut_off = {2};
  nodes.doubles = true;
  nodes.keys(0, Copies::kAll).Set("cart:1", "apple");
  nodes.Deliver();
  if (nodes.node(0).stored(Copies::kMost) != 1) return "two copies are no majority";
  return nodes.node(0).stored(Copies::kAll) == 0 ? "" : "two copies count as three";
}

std::string ReadRepair() {
  FewNodes nodes(3, 3);
  nodes.keys(1).Set("cart:1", "apple");
  nodes.keys(0).Set("cart:2", "pear");
  nodes.LoseFrames();
  Coordinator& reader = nodes.node(0);
  reader.Fetch(ScopeOfKey({"cart:1"}));
  reader.Fetch(ScopeOfKey({"cart:2"}));
  const uint64_t batch = reader.batch();
  if (reader.fetched() >= batch) return "the read does not wait";
  nodes.Deliver();
  if (reader.fetched() < batch) return "the read waits on";
  if (nodes.keys(0).Get("cart:1") != "apple") return "the reader lacks a write";
  return nodes.Equal() ? "" : "a copy stays behind";
}

constexpr Scene kScenes[] = {
    {"what is kept for others is handed back, and stays if it changes meanwhile", GuestChanges},
    {"a hint stays until the last owner has it", OwnerAway},
    {"a deletion is kept while frames of a node that had the value may be on their way", LateFrame},
    {"another node stands in for owners that are silent, and hands the write back", StandIn},
    {"an answer that comes twice counts once", DoubledAnswer},
    {"a read of all copies sees what any has, and leaves them equal", ReadRepair},
};

}  // namespace

std::span<const Scene> Scenes() {
  return kScenes;
}

}  // namespace torc::available
