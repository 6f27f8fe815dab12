// What CLUSTER tells, in Redis's words; and who is sent where.

#include <doctest/doctest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "command/cluster/cluster_health.h"
#include "command/cluster/cluster_interface.h"
#include "command/cluster/cluster_router.h"
#include "command/stats/slot_figures.h"
#include "support/engine_harness.h"

namespace torc {
namespace {

class FakeCluster final : public ClusterInterface, public ClusterRouter {
 public:
  FakeCluster() {
    cluster_map_.founded = true;
    cluster_map_.epoch = 7;
    cluster_map_.partition_count = 4;
    cluster_map_.copies = 2;
    cluster_map_.nodes = {
        {.name = std::string(40, 'a'),
         .host = "10.0.0.1",
         .port = 6379,
         .bus_port = 16379,
         .myself = true},
        {.name = std::string(40, 'b'), .host = "10.0.0.2", .port = 6379, .bus_port = 16379}};
    cluster_map_.primaries = {0, 0, 1, 0};
    cluster_map_.replicas = {{1}, {1}, {0}, {1}};
  }
  Route RouteOf(Session&, const Command&, Argv argv, const KeyRef&) override {
    return argv.size() > 1 && argv[1] == "elsewhere" ? Route::Redirect(1) : Route();
  }
  std::string_view Redirection(const Session&, const Route&) override {
    return "MOVED 1 10.0.0.2:6379";
  }
  int ListAvailable(DbIndex, int, size_t, std::vector<std::string>*) override { return kSlotCount; }
  ChangesRead ReadChanges(std::string*, bool, const ChangeVisitor&) const override {
    return ChangesRead::kNotKept;
  }
  void Publish(ChannelKind /*kind*/, std::string_view channel, std::string_view message) override {
    published = std::string(channel) + ": " + std::string(message);
  }
  Scanned ScanOf(PartitionId, int64_t) const override { return {}; }
  std::string_view RefusalOfText(std::string_view, size_t) const override { return {}; }
  void Share(ClusterText, std::string_view name, std::optional<std::string> text) override {
    shared += std::string(name) + "=" + text.value_or("(gone)") + ";";
  }
  bool HasJustFollowed(ClusterText, std::string_view) const override { return false; }
  ClusterSession& SessionOf(Session&) override { return session_; }
  void Ask(AdminRequest admin_request) override {
    admin_requests.push_back(std::move(admin_request));
  }
  const ClusterMap& cluster_map() const override { return cluster_map_; }
  ClusterFigures figures() const override {
    return {.messages_sent = 5, .messages_received = 6, .health = health};
  }
  std::shared_ptr<ClusterHealth> health = std::make_shared<ClusterHealth>();
  std::vector<ClusterLinkView> links() const override { return {}; }
  std::string LinkChallenge(const Session&) const override { return "who"; }
  bool AdmitLink(const Session&, std::string_view answer, bool) const override {
    return answer == "a node";
  }
  void Unfound() { cluster_map_.founded = false; }

  std::string published;
  std::string shared;
  std::vector<AdminRequest> admin_requests;

 private:
  ClusterMap cluster_map_;
  ClusterSession session_{4, 0};
};

struct Node {
  Node() {
    engine.shard().services().cluster = &cluster;
    engine.shard().services().cluster_router = &cluster;
  }
  FakeCluster cluster;
  EngineHarness engine;
};

TEST_CASE("a server that is no node says so") {
  EngineHarness engine;
  CHECK(engine.Run("CLUSTER INFO") == "(error) ERR This instance has cluster support disabled");
  CHECK(engine.Run("READONLY") == "(error) ERR This instance has cluster support disabled");
}

TEST_CASE("neighbouring slots of one node are one range") {
  Node node;
  CHECK(node.engine.client().Wire("CLUSTER SLOTS") ==
        "*3\r\n"
        "*3\r\n:0\r\n:8191\r\n*4\r\n$8\r\n10.0.0.1\r\n:6379\r\n$40\r\n" +
            std::string(40, 'a') +
            "\r\n*0\r\n"
            "*3\r\n:8192\r\n:12287\r\n*4\r\n$8\r\n10.0.0.2\r\n:6379\r\n$40\r\n" +
            std::string(40, 'b') +
            "\r\n*0\r\n"
            "*3\r\n:12288\r\n:16383\r\n*4\r\n$8\r\n10.0.0.1\r\n:6379\r\n$40\r\n" +
            std::string(40, 'a') + "\r\n*0\r\n");
}

TEST_CASE("all nodes are masters of what they lead") {
  Node node;
  const std::string lines = node.engine.Run("CLUSTER NODES");
  CHECK(lines.find(" 10.0.0.1:6379@16379 myself,master - 0 0 7 connected 0-8191 12288-16383") !=
        std::string::npos);
  CHECK(lines.find(" connected 8192-12287") != std::string::npos);
  CHECK(node.engine.Run("CLUSTER MYID").find(std::string(40, 'a')) != std::string::npos);
  const std::string info = node.engine.Run("CLUSTER INFO");
  CHECK(info.find("cluster_state:ok") != std::string::npos);
  CHECK(info.find("cluster_size:2") != std::string::npos);
  CHECK(info.find("cluster_stats_messages_sent:5") != std::string::npos);
  CHECK(node.engine.Run("INFO server").find("redis_mode:cluster") != std::string::npos);
}

TEST_CASE("slots that are down make the state fail, whoever is announced to lead them") {
  Node node;
  node.cluster.health->slots_down = 4096;
  const std::string info = node.engine.Run("CLUSTER INFO");
  CHECK(info.find("cluster_state:fail") != std::string::npos);
  CHECK(info.find("cluster_slots_fail:4096") != std::string::npos);
}

TEST_CASE("a recovery is confirmed only by the token of the present plan") {
  Node node;
  for (const std::string wrong : {"CONFIRM", "CONFIRM abc", "NOW"}) {
    CHECK(node.engine.Run("CLUSTER RECOVER " + wrong).starts_with("(error) ERR"));
  }
  node.cluster.health->recovery_token = "abc";
  CHECK(node.engine.Run("CLUSTER RECOVER CONFIRM abd").starts_with("(error) ERR"));
  CHECK(!node.engine.Run("CLUSTER RECOVER").starts_with("(error)"));
  CHECK(node.cluster.admin_requests.empty());
  CHECK(node.engine.Run("CLUSTER RECOVER CONFIRM abc") == "OK");
  REQUIRE(node.cluster.admin_requests.size() == 1);
  CHECK(node.cluster.admin_requests[0].token == "abc");
}

TEST_CASE("keys are counted and named by slot") {
  Node node;
  node.engine.Run("MSET {a}1 x {a}2 x b x");
  CHECK(node.engine.Run("CLUSTER KEYSLOT {a}1") == "15495");
  CHECK(node.engine.Run("CLUSTER COUNTKEYSINSLOT 15495") == "2");
  CHECK(node.engine.Run("CLUSTER COUNTKEYSINSLOT 1") == "0");
  CHECK(node.engine.Ask("CLUSTER GETKEYSINSLOT 15495 1").elements.size() == 1);
  CHECK(node.engine.Run("CLUSTER COUNTKEYSINSLOT 16384") == "(error) ERR Invalid slot");
}

TEST_CASE("slots are compared by what they have and take") {
  Node node;
  TestClient& client = node.engine.client();
  client.Run("MSET {a}1 x {a}2 x b x");
  CHECK(client.Wire("CLUSTER SLOT-STATS SLOTSRANGE 15494 15495") ==
        "*2\r\n*2\r\n:15494\r\n*2\r\n$9\r\nkey-count\r\n:0\r\n"
        "*2\r\n:15495\r\n*2\r\n$9\r\nkey-count\r\n:2\r\n");
  CHECK(client.Wire("CLUSTER SLOT-STATS ORDERBY KEY-COUNT LIMIT 2") ==
        "*2\r\n*2\r\n:15495\r\n*2\r\n$9\r\nkey-count\r\n:2\r\n"
        "*2\r\n:3300\r\n*2\r\n$9\r\nkey-count\r\n:1\r\n");
  CHECK(client.Run("CLUSTER SLOT-STATS ORDERBY cpu-usec") ==
        "(error) ERR Unrecognized sort metric for ORDERBY.");
  CHECK(client.Run("CLUSTER SLOT-STATS SLOTSRANGE 2 1") ==
        "(error) ERR Start slot number 2 is greater than end slot number 1");
  CHECK(client.Run("CLUSTER SLOT-STATS ORDERBY key-count ASC DESC") ==
        "(error) ERR Multiple filters of the same type are disallowed.");

  node.engine.shard().services().stats->slots = std::make_unique<SlotFigures>();
  client.Run("GET b");
  const std::string busiest = client.Wire("CLUSTER SLOT-STATS ORDERBY network-bytes-in LIMIT 1");
  CHECK(busiest.starts_with("*1\r\n*2\r\n:3300\r\n*10\r\n"));
  CHECK(busiest.ends_with("network-bytes-in\r\n:20\r\n$17\r\nnetwork-bytes-out\r\n:7\r\n"));
  CHECK(busiest.find("memory-bytes\r\n:0\r\n") == std::string::npos);
}

// Calls CLUSTERSCAN with these options until it is done; the keys, sorted.
std::vector<std::string> ScanCluster(Node& node, const std::string& options) {
  std::vector<std::string> keys;
  std::string cursor = "0";
  do {
    const Reply reply = node.engine.Ask("CLUSTERSCAN " + cursor + " " + options);
    REQUIRE(reply.elements.size() == 2);
    cursor = reply.elements[0].text;
    for (const Reply& key : reply.elements[1].elements) keys.push_back(key.text);
  } while (cursor != "0");
  std::sort(keys.begin(), keys.end());
  return keys;
}

TEST_CASE("a walk over the cluster goes from slot to slot") {
  Node node;
  for (int i = 0; i < 50; ++i) node.engine.Run("SET {a}" + std::to_string(i) + " x");
  node.engine.Run("LPUSH b x");
  CHECK(ScanCluster(node, "").size() == 51);
  CHECK(ScanCluster(node, "SLOT 3300") == std::vector<std::string>{"b"});
  CHECK(ScanCluster(node, "COUNT 5 SLOT 15495").size() == 50);
  CHECK(ScanCluster(node, "TYPE list") == std::vector<std::string>{"b"});
  CHECK(ScanCluster(node, "MATCH {a}1?").size() == 10);
  CHECK(node.engine.Run("CLUSTERSCAN 0-{a}-0 SLOT 1") ==
        "(error) ERR Cursor slot mismatch with SLOT argument");
  CHECK(node.engine.Run("CLUSTERSCAN 17") == "(error) ERR Invalid cursor");
  // Of a node with another order of keys: the slot begins anew.
  CHECK(
      node.engine.Ask("CLUSTERSCAN other-{a}-99999999999 COUNT 100").elements[1].elements.size() ==
      50);
}

TEST_CASE("a connection says how many copies answer for it") {
  Node node;
  Session& session = node.engine.client().session();
  CHECK(node.engine.Run("CLIENT QUORUM W 1 R 1") == "OK");
  CHECK(session.write_copies == WriteCopies::kOne);
  CHECK(session.reads.copies == ReadCopies::kOne);
  CHECK(node.engine.Run("CLIENT QUORUM W 2") == "OK");  // of two: both are most
  CHECK(session.write_copies == WriteCopies::kMost);
  CHECK(session.reads.copies == ReadCopies::kOne);
  CHECK(node.engine.Run("CLIENT QUORUM R majority W all") == "OK");
  CHECK(session.write_copies == WriteCopies::kAll);
  CHECK_FALSE(session.reads.copies == ReadCopies::kOne);
  CHECK(node.engine.Run("CLIENT QUORUM W 3") ==
        "(error) ERR W is majority, all, configured, or a number of copies up to 2");
  CHECK(node.engine.Run("CLIENT QUORUM W 1 R 7") ==
        "(error) ERR R is strong, session, eventual, nearest, configured, or a number of copies up "
        "to 2");
  CHECK(session.write_copies == WriteCopies::kAll);
  CHECK(node.engine.Run("CLIENT QUORUM X 1") == "(error) ERR syntax error");
  node.engine.Run("RESET");
  CHECK(session.write_copies == WriteCopies::kConfigured);
}

TEST_CASE("who asks for another node's key is sent there, and its transaction with it") {
  Node node;
  CHECK(node.engine.Run("GET elsewhere") == "(error) MOVED 1 10.0.0.2:6379");
  CHECK(node.engine.Run("MULTI") == "OK");
  CHECK(node.engine.Run("GET elsewhere") == "(error) MOVED 1 10.0.0.2:6379");
  CHECK(node.engine.Run("EXEC") ==
        "(error) EXECABORT Transaction discarded because of previous errors.");
}

TEST_CASE("what is published here is passed on to the cluster") {
  Node node;
  CHECK(node.engine.Run("PUBLISH news hello") == "0");
  CHECK(node.cluster.published == "news: hello");
  node.engine.Run("SPUBLISH sharded hello");
  CHECK(node.cluster.published == "sharded: hello");
}

TEST_CASE("slots are not placed by hand") {
  Node node;
  CHECK(node.engine.Run("CLUSTER ADDSLOTS 1").find("places slots and copies by itself") !=
        std::string::npos);
}

TEST_CASE("what operators ask is checked, and passed on") {
  Node node;
  const std::string other(40, 'b');
  CHECK(node.engine.Run("CLUSTER MEET 10.0.0.3 7001") == "OK");
  CHECK(node.engine.Run("CLUSTER DRAIN " + other) == "OK");
  CHECK(node.engine.Run("CLUSTER DRAIN " + other + " CANCEL") == "OK");
  REQUIRE(node.cluster.admin_requests.size() == 3);
  CHECK(node.cluster.admin_requests[0].bus_port == 17001);
  CHECK(node.cluster.admin_requests[1].kind == AdminRequest::Kind::kDrain);
  CHECK(node.cluster.admin_requests[1].node == other);
  CHECK(node.cluster.admin_requests[2].kind == AdminRequest::Kind::kStay);
  for (const std::string wrong : {"MEET 10.0.0.3 no", "MEET 10.0.0.3 70000", "DRAIN nobody",
                                  "FORGET nobody", "RESET", "ADDSLOTS 1", "SET-CONFIG-EPOCH 1"}) {
    CAPTURE(wrong);
    CHECK(node.engine.Run("CLUSTER " + wrong).find("(error) ERR") == 0);
  }
  // It is there: then it can be drained.
  CHECK(node.engine.Run("CLUSTER FORGET " + other).find("CLUSTER DRAIN") != std::string::npos);
  CHECK(node.cluster.admin_requests.size() == 3);
  node.cluster.health->nodes = {{.name = other, .address = {}, .state = {}, .drain_refusal = "No"}};
  CHECK(node.engine.Run("CLUSTER DRAIN " + other + " SAFELY").starts_with("(error) ERR No, or"));
  CHECK(node.engine.Run("CLUSTER DRAIN " + other) == "OK");
  CHECK(!node.cluster.admin_requests.back().is_guarded);
  node.cluster.health->nodes.clear();
  CHECK(node.engine.Run("CLUSTER DRAIN " + other + " SAFELY") == "OK");
  CHECK(node.cluster.admin_requests.back().is_guarded);
}

TEST_CASE("slots are given to a node before there is a cluster") {
  Node node;
  node.cluster.Unfound();
  CHECK(node.engine.Run("CLUSTER ADDSLOTS 0 1 2 5") == "OK");
  CHECK(node.engine.Run("CLUSTER ADDSLOTSRANGE 10 20") == "OK");
  REQUIRE(node.cluster.admin_requests.size() == 3);
  CHECK(node.cluster.admin_requests[0].last == 2);
  CHECK(node.cluster.admin_requests[1].first == 5);
  CHECK(node.cluster.admin_requests[2].last == 20);
  CHECK(node.engine.Run("CLUSTER ADDSLOTS 16384") == "(error) ERR Invalid or out of range slot");
  CHECK(node.engine.Run("CLUSTER SET-CONFIG-EPOCH 1") == "OK");
}

TEST_CASE("users are the cluster's") {
  Node node;
  CHECK(node.engine.Run("ACL SETUSER ann on nopass ~a") == "OK");
  CHECK(node.engine.Run("ACL DELUSER ann nobody") == "1");
  CHECK(node.cluster.shared.find("ann=on nopass") == 0);
  CHECK(node.cluster.shared.find("ann=(gone);") != std::string::npos);
}

}  // namespace
}  // namespace torc
