#include "bus/shard_streams.h"

#include <doctest/doctest.h>

#include <deque>

#include "bus/bus_support.h"
#include "bus/secret_authenticator.h"
#include "support/tls_identity.h"

namespace torc::cluster {
namespace {

struct StreamShard final : ShardStreamsHandler {
  void OnBatch(NodeId from, std::string_view payload) override {
    heard.push_back(std::to_string(from.value()) + ":" + std::string(payload));
  }
  std::unique_ptr<ShardStreams> streams;
  std::vector<std::string> heard;
};

// A node whose shards all run on the test's loop.
struct StreamNode {
  StreamNode(EventLoop* loop, uint64_t number, size_t shard_count,
             const FrameAuthenticator* secret = nullptr, const TlsContext* tls = nullptr)
      : node(loop, number, secret, tls), shards(shard_count) {
    for (size_t i = 0; i < shard_count; ++i) {
      const FrameIdentity identity{.cluster = ClusterTag(7),
                                   .self = node.id,
                                   .versions = {.min = 1, .max = kVersionWithShards},
                                   .authenticator = secret};
      shards[i].streams =
          std::move(OpenShardStreams({i, identity, &shards[i], loop}, &node.bus, loop)).value();
    }
  }
  void List(const StreamNode& other, uint64_t link = 1) {
    const StreamPeer peer{other.node.id, link, static_cast<uint16_t>(other.shards.size()),
                          other.node.address()};
    for (StreamShard& shard : shards) shard.streams->SetPeers(99, {&peer, 1});
  }
  void Serve() {
    for (StreamShard& shard : shards) {
      do {
        shard.streams->Poll();
      } while (shard.streams->Flush());
    }
  }

  BusNode node;
  std::deque<StreamShard> shards;
};

bool ServeUntil(BusLoop* on, StreamNode* a, StreamNode* b, const std::function<bool()>& done) {
  return on->RunUntil({&a->node, &b->node}, [&] {
    a->Serve();
    b->Serve();
    const bool is_done = done();
    a->Serve();  // sends what `done` has queued
    return is_done;
  });
}

TEST_CASE("each shard reaches each shard of a node with another number of them, by one port") {
  const TlsIdentity identity;
  const SecretAuthenticator secret("correct horse", "torc");
  std::unique_ptr<TlsContext> tls;
  const FrameAuthenticator* authenticator = nullptr;
  SUBCASE("plain") {}
  SUBCASE("with a secret") {
    authenticator = &secret;
  }
  SUBCASE("over TLS") {
    tls = std::move(TlsContext::Create(identity.MutualOptions())).value();
  }
  BusLoop on;
  StreamNode a(on.loop.get(), 1, 2, authenticator, tls.get());
  StreamNode b(on.loop.get(), 2, 3, authenticator, tls.get());
  a.List(b);
  b.List(a);
  const std::string large(2'000'000, 'x');
  for (size_t from = 0; from < 2; ++from) {
    for (size_t to = 0; to < 3; ++to) {
      ShardStreams& streams = *a.shards[from].streams;
      REQUIRE(ServeUntil(&on, &a, &b, [&] { return streams.Reach(b.node.id, to); }));
      streams.Send(b.node.id, to, large);
      streams.Send(b.node.id, to, "there");
      REQUIRE(ServeUntil(&on, &a, &b, [&] { return b.shards[to].heard.size() == 2; }));
      CHECK((std::exchange(b.shards[to].heard, {}) ==
             std::vector<std::string>{"1:" + large, "1:there"}));
      // The answer takes the same connection.
      CHECK(b.shards[to].streams->Reach(a.node.id, from));
      b.shards[to].streams->Send(a.node.id, from, "back");
      REQUIRE(ServeUntil(&on, &a, &b, [&] { return !a.shards[from].heard.empty(); }));
      CHECK(std::exchange(a.shards[from].heard, {}) == std::vector<std::string>{"2:back"});
    }
  }
  CHECK(a.node.heard.empty());
  CHECK(b.node.heard.empty());
}

TEST_CASE("a stream ends with the node's link, and a node that is not listed is not heard") {
  BusLoop on;
  StreamNode a(on.loop.get(), 1, 1);
  StreamNode b(on.loop.get(), 2, 1);
  ShardStreams& streams = *a.shards[0].streams;
  const auto reaches = [&] { return streams.Reach(b.node.id, 0); };
  a.List(b);
  REQUIRE(ServeUntil(&on, &a, &b, reaches));
  const uint64_t before = b.shards[0].streams->counters().bytes_in;
  streams.Send(b.node.id, 0, std::string(1000, 'u'));
  REQUIRE(ServeUntil(&on, &a, &b,
                     [&] { return b.shards[0].streams->counters().bytes_in > before + 1000; }));
  b.List(a);
  a.List(b);
  CHECK(reaches());
  a.List(b, 2);
  CHECK_FALSE(reaches());
  REQUIRE(ServeUntil(&on, &a, &b, reaches));
  streams.Send(b.node.id, 0, "listed");
  REQUIRE(ServeUntil(&on, &a, &b, [&] { return !b.shards[0].heard.empty(); }));
  CHECK(b.shards[0].heard == std::vector<std::string>{"1:listed"});
}

TEST_CASE("a shard with another secret gets no stream") {
  const SecretAuthenticator secret("correct horse", "torc");
  const SecretAuthenticator other("battery staple", "torc");
  BusLoop on;
  StreamNode a(on.loop.get(), 1, 1, &other);
  StreamNode b(on.loop.get(), 2, 1, &secret);
  a.List(b);
  b.List(a);
  CHECK_FALSE(a.shards[0].streams->Reach(b.node.id, 0));
  a.shards[0].streams->Send(b.node.id, 0, "forged");
  REQUIRE(
      ServeUntil(&on, &a, &b, [&] { return a.shards[0].streams->counters().frames_dropped > 0; }));
  CHECK(b.shards[0].heard.empty());
}

}  // namespace
}  // namespace torc::cluster
