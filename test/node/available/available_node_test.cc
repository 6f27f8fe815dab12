#include "node/available/available_node.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "available/message.h"
#include "available/read_repair.h"
#include "node/driver/cluster_map.h"
#include "persist/sim_disk.h"
#include "persist/work_queue.h"
#include "support/fake_clock.h"
#include "support/test_shard.h"

namespace torc::cluster {
namespace {

constexpr NodeId kLone{1};

struct Lone {
  SimDisk disk{};
  InlineWorkQueue queue{};
  FakeClock clock{};
  TestShard shard{{}, &clock};

  std::unique_ptr<AvailableNode> Start(const std::string& prefix) {
    auto node = std::make_unique<AvailableNode>(std::vector{prefix}, "shop",
                                                *shard.shard().services().process);
    status = node->Recover({.disk = &disk, .directory = "available", .boot = 7, .queue = &queue},
                           kLone, 42);
    ClusterMap cluster_map;
    cluster_map.nodes.push_back({.name = NameOf(kLone), .host = {}, .myself = true});
    cluster_map.primaries = {0};
    cluster_map.replicas = {{}};
    if (status.ok()) node->Learn(cluster_map, false);
    return node;
  }
  Status status{};
};

// What another owner tells of values that it has written.
std::string News(const std::vector<std::string>& keys, const std::string& value) {
  available::Item item;
  item.Write({{available::WriterId(9), available::WriteCount(1)}, available::Stamp(1), {}, value});
  available::Message message = {.kind = available::Message::Kind::kItems};
  for (const std::string& key : keys) {
    message.items.push_back({available::MakeName({key}, available::Kind::kString, {}), item});
  }
  return available::EncodeMessage(message);
}

std::string News(const std::string& key) {
  return News({key}, "value");
}

// Of 16 MB, with values of kLargeBytes.
constexpr size_t kLargeBytes = 400'000;
std::vector<std::string> ManyKeys() {
  std::vector<std::string> keys(40, "cart:");
  for (size_t i = 0; i < keys.size(); ++i) keys[i] += std::to_string(i);
  return keys;
}

std::string Shown(const AvailableNode& node) {
  std::string text;
  InfoWriter out(&text);
  node.Show(out);
  return text;
}

bool Turn(AvailableNode* node) {
  return node->Turn(UnixMs(1), [](const available::Frame&) {});
}

}  // namespace

TEST_CASE("a full disk holds answers back, and nothing is lost when it has room again") {
  Lone lone;
  auto node = lone.Start("cart:");
  REQUIRE(lone.status.ok());
  node->Receive(NodeId(2), News("cart:1"));
  lone.disk.room_bytes = 3;
  Turn(node.get());
  CHECK(node->is_broken());
  CHECK(node->kept(available::Copies::kOne) == 0);
  lone.disk.room_bytes = 1 << 20;
  while (node->kept(available::Copies::kOne) == 0) Turn(node.get());  // it tries ten times a second
  CHECK_FALSE(node->is_broken());
  CHECK(node->kept(available::Copies::kOne) == 1);
  node->Close(UnixMs(1));
  node = lone.Start("cart:");
  REQUIRE(lone.status.ok());
  CHECK(Shown(*node).find("available_items:1\r\n") != std::string::npos);
  node->Close(UnixMs(1));
}

TEST_CASE("a large batch is written and sent over several turns, and answered behind the last") {
  constexpr size_t kTurnBytesMax = 5'000'000;
  Lone lone;
  auto node = lone.Start("cart:");
  node->Receive(NodeId(2), News(ManyKeys(), std::string(kLargeBytes, 'v')));
  for (size_t size = 0; size < ManyKeys().size() * kLargeBytes;) {
    REQUIRE(node->kept(available::Copies::kOne) == 0);
    Turn(node.get());
    const size_t before = std::exchange(size, lone.disk.Content("available/log.1").size());
    REQUIRE(size > before);
    REQUIRE(size - before < kTurnBytesMax);
    REQUIRE((node->kept(available::Copies::kOne) == 1 || node->next_tick() == MonoUs()));
  }
  CHECK(node->kept(available::Copies::kOne) == 1);

  available::Message fetch = {.kind = available::Message::Kind::kFetch, .number = 1};
  for (const std::string& key : ManyKeys()) fetch.scopes.push_back({available::ScopeOfKey({key})});
  node->Receive(NodeId(2), available::EncodeMessage(fetch));
  for (size_t sent = 0; sent < ManyKeys().size() * kLargeBytes;) {
    const size_t before = sent;
    node->Turn(UnixMs(1), [&](const available::Frame& frame) { sent += frame.payload.size(); });
    REQUIRE(sent > before);
    REQUIRE(sent - before < kTurnBytesMax);
  }
  node->Close(UnixMs(1));
}

TEST_CASE("a large batch is not lost when the node stops or the disk fills in the middle of it") {
  Lone lone;
  auto node = lone.Start("cart:");
  node->Receive(NodeId(2), News(ManyKeys(), std::string(kLargeBytes, 'v')));
  Turn(node.get());
  node->Receive(NodeId(2), News("cart:last"));
  SUBCASE("stop") {}
  SUBCASE("full disk") {
    lone.disk.room_bytes = 3;
    Turn(node.get());
    REQUIRE(node->is_broken());
    lone.disk.room_bytes = 1 << 30;
    while (node->is_broken()) Turn(node.get());  // it tries ten times a second
  }
  node->Close(UnixMs(1));
  node = lone.Start("cart:");
  REQUIRE(lone.status.ok());
  CHECK(Shown(*node).find("available_items:41\r\n") != std::string::npos);
  node->Close(UnixMs(1));
}

TEST_CASE("a policy that was adopted holds after a restart, whatever the configuration says") {
  Lone lone;
  auto node = lone.Start("cart:");
  const AvailablePolicy policy = {.version = 2, .rules = {{.prefix = "count:"}}};
  REQUIRE(node->Adopt(policy).ok());
  node->Receive(NodeId(2), News("count:1"));
  CHECK(Turn(node.get()));
  node->Close(UnixMs(1));
  node = lone.Start("");
  REQUIRE(lone.status.ok());
  CHECK(*node->policy() == policy);
  CHECK_FALSE(node->Survey().has_value());
  REQUIRE(node->Adopt({.version = 3, .rules = policy.rules, .next = AvailableRules()}).ok());
  CHECK(node->Survey().value_or("").starts_with("has the available key 'count:1' in database 0"));
  node->Close(UnixMs(1));
}

TEST_CASE("available keys are listed by slot, also after the hash seed has changed") {
  Lone lone;
  auto node = lone.Start("cart:");
  node->Receive(NodeId(2), News(ManyKeys(), std::string(100, 'v')));
  Turn(node.get());
  lone.shard.options().keyspace.hash_seed = 77;
  KeyspaceStats stats;
  node->Follow(lone.shard.options(), false, &stats);
  std::vector<std::string> keys;
  for (int slot = 0; slot < kSlotCount;) slot = node->List(DbIndex(), slot, 3, UnixMs(1), &keys);
  CHECK(std::ranges::is_permutation(keys, ManyKeys()));
  CHECK(node->List(DbIndex(1), 0, 1000, UnixMs(1), &keys) == kSlotCount);
  CHECK(keys.size() == ManyKeys().size());
  node->Close(UnixMs(1));
}

TEST_CASE("a node does not start without the prefix of a key that it has") {
  Lone lone;
  auto node = lone.Start("cart:");
  node->Receive(NodeId(2), News("cart:1"));
  CHECK(Turn(node.get()));
  node->Close(UnixMs(1));
  node = lone.Start("count:");
  CHECK(lone.status.message().find("available key 'cart:1'") != std::string::npos);
}

}  // namespace torc::cluster
