// Peers that read slowly, say nonsense, belong elsewhere or repeat what they have heard.
#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <vector>

#include "bus/bus_support.h"
#include "bus/frame_queue.h"
#include "cluster/wire/fake_authenticator.h"
#include "net/net_support.h"

namespace torc::cluster {
namespace {

const FakeAuthenticator kSecretOfAll(42);
const FakeAuthenticator kWrongSecret(43);

// A node on a loop of its own, which can be left standing.
struct SlowNode {
  BusLoop on;
  std::unique_ptr<BusNode> node;
  explicit SlowNode(uint64_t number)
      : node(std::make_unique<BusNode>(on.loop.get(), number, &kSecretOfAll)) {}
  void Turn() {
    node->bus.Flush();
    on.loop->RunOnce(EventLoop::Wait::kDontWait);
    on.loop->EndTurn();
  }
};

// A node and one that reads only when it is told to, introduced to each other.
struct SlowPair {
  BusLoop on;
  BusNode a{on.loop.get(), 1, &kSecretOfAll};
  SlowNode slow{2};

  SlowPair() {
    a.SendTo(*slow.node, "hello");
    REQUIRE(on.RunUntil({&a}, [&] {
      slow.Turn();
      return slow.node->heard.size() == 1;
    }));
    slow.node->heard.clear();
  }
  bool RunBoth(const std::function<bool()>& done) {
    return on.RunUntil({&a}, [&] {
      on.loop->Wake();
      slow.Turn();
      return done();
    });
  }
};

TEST_CASE("a peer that reads nothing costs bounded memory, and others are served meanwhile") {
  SlowPair pair;
  const std::string payload(60'000, 'x');
  constexpr size_t kFrames = 2 * kPeerWaitingBytesMax / 60'000;
  for (size_t i = 0; i < kFrames; ++i) {
    pair.a.SendTo(*pair.slow.node, payload);
    pair.a.bus.Flush();
  }
  CHECK(pair.a.bus.WaitingBytes(NodeId(2)) <= kPeerWaitingBytesMax + FrameQueue::kBlockBytes);
  CHECK(pair.a.bus.WaitingBytes(NodeId(2)) > kPeerWaitingBytesMax / 2);
  const uint64_t dropped = pair.a.bus.counters().frames_dropped;
  CHECK(dropped > kFrames / 4);
  CHECK(pair.a.bus.Links()[0].send_buffer_used_bytes == pair.a.bus.WaitingBytes(NodeId(2)));

  BusNode c(pair.on.loop.get(), 3, &kSecretOfAll);
  pair.a.SendTo(c, "quick");
  REQUIRE(pair.on.RunUntil({&pair.a, &c}, [&] { return c.heard.size() == 1; }));
  // Once it reads again, it hears all that was kept.
  pair.slow.node->keeps_frames = false;
  REQUIRE(pair.RunBoth(
      [&] { return pair.slow.node->heard_bytes == 5 + (kFrames - dropped) * payload.size(); }));
  CHECK(pair.a.bus.WaitingBytes(NodeId(2)) == 0);
}

TEST_CASE("a heartbeat overtakes a transfer, whose frames stay in order and are not dropped") {
  SlowPair pair;
  constexpr size_t kParts = 300;
  for (size_t i = 0; i < kParts; ++i) {
    std::string part(kPeerWaitingBytesMax / 200, 'x');
    StoreLe(part.data(), i);
    pair.a.SendTo(*pair.slow.node, part, FrameKind::kTransfer);
  }
  pair.a.bus.Flush();
  pair.a.SendTo(*pair.slow.node, "heartbeat");
  CHECK(pair.a.bus.counters().frames_dropped == 0);
  size_t next_part = 0;
  size_t heartbeat_after = kParts;
  pair.slow.node->on_frame = [&](const HeardFrame& frame) {
    if (frame.kind == FrameKind::kTransfer) {
      CHECK(LoadLe<size_t>(frame.payload.data()) == next_part);
      ++next_part;
    } else {
      heartbeat_after = next_part;
    }
    pair.slow.node->heard.clear();
  };
  REQUIRE(pair.RunBoth([&] { return next_part == kParts; }));
  CHECK(heartbeat_after < kParts / 4);
}

TEST_CASE("an urgent frame overtakes the usual ones") {
  SlowPair pair;
  const std::string entries(kPeerWaitingBytesMax / 200, 'x');
  for (int i = 0; i < 10; ++i) pair.a.SendTo(*pair.slow.node, entries, FrameKind::kReplication);
  pair.a.bus.Send(NodeId(2), pair.slow.node->address(), FrameKind::kGossip, "probe", Lane::kUrgent);
  REQUIRE(pair.RunBoth([&] { return pair.slow.node->heard.size() == 11; }));
  CHECK(pair.slow.node->heard.front().payload == "probe");
}

TEST_CASE("a flood in bulk neither delays nor drops a heartbeat, and is not starved itself") {
  SlowPair pair;
  const auto send = [&](size_t count, FrameKind kind, Lane lane) {
    for (size_t i = 0; i < count; ++i) {
      std::string payload(kPeerWaitingBytesMax / 200, 'x');
      StoreLe(payload.data(), i);
      pair.a.bus.Send(NodeId(2), pair.slow.node->address(), kind, payload, lane);
    }
  };
  send(100, FrameKind::kForward, Lane::kBulk);
  send(10, FrameKind::kGossip, Lane::kUsual);
  send(300, FrameKind::kForward, Lane::kBulk);
  const size_t kept = 410 - pair.a.bus.counters().frames_dropped;
  CHECK(kept < 220);
  CHECK(pair.a.bus.counters().overflows == 410 - kept);
  std::string order;
  size_t last = 0;
  pair.slow.node->on_frame = [&](const HeardFrame& frame) {
    order += frame.kind == FrameKind::kGossip ? 'u' : 'b';
    const auto number = LoadLe<size_t>(frame.payload.data());
    if (order.back() == 'b') CHECK(std::exchange(last, number) < number);
    pair.slow.node->heard.clear();
  };
  REQUIRE(pair.RunBoth([&] { return order.size() == kept; }));
  CHECK(order.starts_with("bububububububububububbb"));
}

TEST_CASE("who does not belong here is not heard, and both sides can tell why") {
  BusLoop on;
  BusNode a(on.loop.get(), 1, &kSecretOfAll);
  const auto turned_away = [&](BusNode* stranger, BusRefusal why) {
    stranger->SendTo(a, "let me in");
    const uint64_t before = a.bus.counters().refusals(why);
    REQUIRE(on.RunUntil({&a, stranger}, [&] {
      return a.bus.counters().refusals(why) > before &&
             stranger->bus.counters().refusals(BusRefusal::kTurnedAway) > 0;
    }));
    CHECK(a.heard.empty());
    CHECK_FALSE(a.bus.Connected(stranger->id));
    CHECK(stranger->bus.counters().frames_dropped == 1);
  };
  BusNode wrong_secret(on.loop.get(), 2, &kWrongSecret);
  turned_away(&wrong_secret, BusRefusal::kDamaged);
  BusNode no_secret(on.loop.get(), 3);
  turned_away(&no_secret, BusRefusal::kDamaged);
  BusNode other_cluster(on.loop.get(), 4, &kSecretOfAll, nullptr, 0, 8);
  turned_away(&other_cluster, BusRefusal::kOtherCluster);
  BusNode same_id(on.loop.get(), 1, &kSecretOfAll);
  same_id.bus.Send(NodeId(), a.address(), FrameKind::kGossip, "I am you");
  REQUIRE(on.RunUntil({&a, &same_id},
                      [&] { return a.bus.counters().refusals(BusRefusal::kOtherNode) == 1; }));
  CHECK(same_id.selves.empty());
  // Somebody else lives at the address now.
  BusNode b(on.loop.get(), 5, &kSecretOfAll);
  b.bus.Send(NodeId(6), a.address(), FrameKind::kGossip, "not for you");
  REQUIRE(on.RunUntil({&a, &b},
                      [&] { return a.bus.counters().refusals(BusRefusal::kOtherNode) == 2; }));
  CHECK(a.heard.empty());
}

// The dialling side of a conversation, by hand.
struct HandMade {
  FrameIdentity identity{.cluster = ClusterTag(7),
                         .self = NodeId(9),
                         .session = SessionId(1),
                         .authenticator = &kSecretOfAll};
  FrameSession session{&identity, NodeId(1)};
  std::string sent;  // all of it

  std::string Hello() {
    std::string hello;
    session.MakeHello(&hello);
    sent += hello;
    return hello;
  }
  std::string Frame(std::string_view payload) {
    std::string frame;
    session.Seal(FrameKind::kGossip, payload, &frame);
    sent += frame;
    return frame;
  }
};
constexpr size_t kHelloBytes = kFrameHeadBytes + 10 + 16;

TEST_CASE("a recorded conversation says nothing when it is played again") {
  BusLoop on;
  BusNode a(on.loop.get(), 1, &kSecretOfAll);
  HandMade peer;
  std::string hello;
  {
    Client client(a.bus.port());
    const auto take_hello = [&] {
      char room[kHelloBytes];
      const ssize_t count = recv(client.fd(), room, sizeof(room), MSG_DONTWAIT);
      if (count > 0) hello.append(room, static_cast<size_t>(count));
      on.loop->Wake();
      return hello.size() == kHelloBytes;
    };
    REQUIRE(client.Send(peer.Hello()));
    REQUIRE(on.RunUntil({&a}, take_hello));
    REQUIRE(peer.session.Open(hello).verdict == FrameVerdict::kHello);
    REQUIRE(client.Send(peer.Hello() + peer.Frame("once")));
    REQUIRE(on.RunUntil({&a}, [&] { return a.heard.size() == 1; }));
    // A frame again on the same connection changes nothing; a damaged one ends it.
    const std::string frame = peer.Frame("twice");
    REQUIRE(client.Send(frame + frame));
    REQUIRE(
        on.RunUntil({&a}, [&] { return a.bus.counters().refusals(BusRefusal::kReplayed) == 1; }));
    CHECK(a.heard.size() == 2);
    CHECK(a.bus.Connected(NodeId(9)));
    std::string damaged = peer.Frame("damaged");
    damaged[kFrameHeadBytes] ^= 1;
    REQUIRE(client.Send(damaged));
    REQUIRE(on.RunUntil({&a}, [&] { return !a.bus.Connected(NodeId(9)); }));
    CHECK(a.bus.counters().refusals(BusRefusal::kDamaged) == 1);
    CHECK(a.resets.empty());
  }
  Client again(a.bus.port());
  REQUIRE(again.Send(peer.sent));
  REQUIRE(on.RunUntil({&a}, [&] { return a.bus.counters().refusals(BusRefusal::kReplayed) == 2; }));
  CHECK(a.heard.size() == 2);
  CHECK_FALSE(a.bus.Connected(NodeId(9)));
}

TEST_CASE("nonsense, halves and claims of size end without having been heard") {
  BusLoop on;
  BusNode a(on.loop.get(), 1, &kSecretOfAll);
  HandMade peer;
  const std::string large = peer.Frame(std::string(100'000, 'x'));
  uint64_t refused = 0;
  for (const std::string& bytes : {std::string(100, 'x'), std::string(100, '\0'), large}) {
    Client client(a.bus.port());
    // The rest may come too late for a closed connection.
    REQUIRE(client.Send(bytes.substr(0, 1000)));
    ++refused;
    REQUIRE(on.RunUntil(
        {&a}, [&] { return a.bus.counters().refusals(BusRefusal::kDamaged) == refused; }));
    CHECK(client.AtEnd());
  }
  {
    Client client(a.bus.port());
    REQUIRE(client.Send(peer.Hello().substr(0, 70)));
  }
  // Silence takes its time: two seconds.
  Client silent(a.bus.port());
  REQUIRE(on.RunUntil({&a}, [&] { return a.bus.counters().refusals(BusRefusal::kSilent) == 1; }));
  CHECK(silent.AtEnd());
  CHECK(a.heard.empty());
  CHECK(a.bus.Links().empty());
}

TEST_CASE("a name that is not known is looked up again by the next frame") {
  BusLoop on;
  BusNode a(on.loop.get(), 1, &kSecretOfAll);
  // Too long for a name: the system does not have to ask anybody.
  const NodeAddress nowhere{.host = std::string(64, 'a'), .bus_port = 1};
  for (uint64_t lost = 1; lost <= 3; ++lost) {
    a.bus.Send(NodeId(2), nowhere, FrameKind::kGossip, "x");
    REQUIRE(on.RunUntil({&a}, [&] { return a.bus.counters().frames_dropped == lost; }));
  }
  CHECK(a.resets.empty());
}

TEST_CASE("without protection no other machine is dialled or listened to") {
  BusLoop on;
  BusNode a(on.loop.get(), 1);
  a.bus.Send(NodeId(2), {.host = "192.0.2.1", .bus_port = 1}, FrameKind::kGossip, "x");
  a.bus.Flush();
  CHECK(a.bus.counters().frames_dropped == 1);
  Bus everywhere(on.loop.get(), {.bind = {"*"}},
                 {.cluster = ClusterTag(7), .self = NodeId(3), .session = {}}, &a);
  CHECK(everywhere.Listen().message().find("cluster-secret") != std::string::npos);
}

}  // namespace
}  // namespace torc::cluster
