// Two or three buses on loopback: who reaches whom, and what happens when a peer is cut off,
// resets, reads slowly or says nothing.
#include "bus/bus.h"

#include <doctest/doctest.h>

#include <memory>

#include "bus/bus_support.h"
#include "cluster/wire/fake_authenticator.h"

namespace torc::cluster {
namespace {

const FakeAuthenticator kBusSecret(42);

TEST_CASE("what one node sends another hears, in order, and answers on the same connection") {
  BusLoop on;
  BusNode a(on.loop.get(), 1, &kBusSecret);
  BusNode b(on.loop.get(), 2, &kBusSecret);
  for (int i = 0; i < 100; ++i) a.SendTo(b, std::to_string(i), FrameKind::kReplication);
  REQUIRE(on.RunUntil({&a, &b}, [&] { return b.heard.size() == 100; }));
  bool in_order = true;
  for (int i = 0; i < 100; ++i) {
    in_order = in_order && b.heard[static_cast<size_t>(i)].payload == std::to_string(i);
  }
  CHECK(in_order);
  CHECK(b.heard[0].from == NodeId(1));
  CHECK(b.heard[0].kind == FrameKind::kReplication);
  CHECK(b.heard[0].source.host == "127.0.0.1");
  CHECK(b.heard[0].source.bus_port == 0);
  b.bus.Send(b.heard[0].from, b.heard[0].source, FrameKind::kGossip, "answer");
  REQUIRE(on.RunUntil({&a, &b}, [&] { return a.heard.size() == 1; }));
  CHECK(a.heard[0].payload == "answer");
  CHECK(a.heard[0].source == b.address());
  CHECK(a.bus.Links().size() == 1);
  CHECK(b.bus.Links().size() == 1);
  CHECK(a.bus.Links()[0].dialled);
  CHECK_FALSE(b.bus.Links()[0].dialled);
  CHECK(a.bus.counters().frames_out == 100);
  CHECK(b.bus.counters().frames_in == 100);
  CHECK(b.bus.counters().bytes_in == a.bus.counters().bytes_out);
}

TEST_CASE("frames of all sizes arrive whole") {
  BusLoop on;
  BusNode a(on.loop.get(), 1, &kBusSecret);
  BusNode b(on.loop.get(), 2, &kBusSecret);
  std::vector<std::string> sent;
  for (const size_t size : {size_t{0}, size_t{1}, size_t{1000}, size_t{65399}, size_t{65536},
                            size_t{262144}, size_t{100}, kFramePayloadMax, size_t{7}}) {
    sent.emplace_back(size, static_cast<char>('a' + sent.size()));
    a.SendTo(b, sent.back());
  }
  REQUIRE(on.RunUntil({&a, &b}, [&] { return b.heard.size() == sent.size(); }));
  for (size_t i = 0; i < sent.size(); ++i) CHECK((b.heard[i].payload == sent[i]));
}

TEST_CASE("two nodes that dial each other at the same time hear each other") {
  BusLoop on;
  for (int round = 0; round < 20; ++round) {
    BusNode a(on.loop.get(), 1, &kBusSecret);
    BusNode b(on.loop.get(), 2, &kBusSecret);
    a.SendTo(b, "to b");
    b.SendTo(a, "to a");
    REQUIRE(on.RunUntil({&a, &b}, [&] { return a.heard.size() == 1 && b.heard.size() == 1; }));
    a.SendTo(b, "more");
    b.SendTo(a, "more");
    REQUIRE(on.RunUntil({&a, &b}, [&] { return a.heard.size() == 2 && b.heard.size() == 2; }));
    CHECK(a.resets.empty());
    CHECK(b.resets.empty());
  }
}

TEST_CASE("a seed is found by its address alone, and so are we ourselves") {
  BusLoop on;
  BusNode a(on.loop.get(), 1, &kBusSecret);
  BusNode b(on.loop.get(), 2, &kBusSecret);
  const NodeAddress by_name{.host = "localhost", .bus_port = b.bus.port()};
  a.bus.Send(NodeId(), by_name, FrameKind::kGossip, "join");
  REQUIRE(on.RunUntil({&a, &b}, [&] { return b.heard.size() == 1; }));
  CHECK(b.heard[0].from == NodeId(1));
  CHECK(a.bus.Connected(NodeId(2)));
  // The same address again, and the node itself: still one connection.
  a.bus.Send(NodeId(), by_name, FrameKind::kGossip, "join");
  a.SendTo(b, "ping");
  REQUIRE(on.RunUntil({&a, &b}, [&] { return b.heard.size() == 3; }));
  CHECK(a.bus.Links().size() == 1);

  a.bus.Send(NodeId(), a.address(), FrameKind::kGossip, "anybody?");
  REQUIRE(on.RunUntil({&a, &b}, [&] { return a.selves.size() == 1; }));
  CHECK(a.selves[0] == a.address());
  CHECK(a.heard.empty());
  CHECK(a.bus.counters().refusals(BusRefusal::kOtherNode) == 0);
}

TEST_CASE("the end of a process is reported once, and its next life is connected again") {
  BusLoop on;
  BusNode a(on.loop.get(), 1, &kBusSecret);
  auto b = std::make_unique<BusNode>(on.loop.get(), 2, &kBusSecret);
  const NodeAddress address = b->address();
  a.SendTo(*b, "x");
  REQUIRE(on.RunUntil({&a, &*b}, [&] { return b->heard.size() == 1; }));
  b.reset();
  REQUIRE(on.RunUntil({&a}, [&] { return a.resets.size() == 1; }));
  CHECK(a.resets[0] == NodeId(2));
  CHECK_FALSE(a.bus.Connected(NodeId(2)));
  // Refused: what was sent is lost, and the end is not told again.
  a.bus.Send(NodeId(2), address, FrameKind::kGossip, "lost");
  REQUIRE(on.RunUntil({&a}, [&] { return a.bus.counters().frames_dropped == 1; }));
  CHECK(a.resets.size() == 1);

  b = std::make_unique<BusNode>(on.loop.get(), 2, &kBusSecret, nullptr, address.bus_port);
  REQUIRE(on.RunUntil({&a, &*b}, [&] {
    if (!a.bus.Connected(NodeId(2)) && a.bus.WaitingBytes(NodeId(2)) == 0) a.SendTo(*b, "again");
    return !b->heard.empty();
  }));
  CHECK(b->heard[0].payload == "again");
  b.reset();
  REQUIRE(on.RunUntil({&a}, [&] { return a.resets.size() == 2; }));
}

TEST_CASE("a node that comes back at another address is the same peer") {
  BusLoop on;
  BusNode a(on.loop.get(), 1, &kBusSecret);
  auto b = std::make_unique<BusNode>(on.loop.get(), 2, &kBusSecret);
  a.SendTo(*b, "x");
  REQUIRE(on.RunUntil({&a, &*b}, [&] { return b->heard.size() == 1; }));
  b.reset();
  b = std::make_unique<BusNode>(on.loop.get(), 2, &kBusSecret);
  a.SendTo(*b, "y");
  REQUIRE(on.RunUntil({&a, &*b}, [&] {
    if (a.bus.WaitingBytes(NodeId(2)) == 0 && b->heard.empty()) a.SendTo(*b, "y");
    return !b->heard.empty();
  }));
}

TEST_CASE("a node below the lowest version is refused, and both know why") {
  BusLoop on;
  BusNode older(on.loop.get(), 1);
  BusNode newer(on.loop.get(), 2, nullptr, nullptr, 0, 7, kVersionWithShards);
  SUBCASE("from the start") {}
  SUBCASE("when it is connected already") {
    older.SendTo(newer, "in time");
    REQUIRE(on.RunUntil({&older, &newer}, [&] { return newer.heard.size() == 1; }));
    newer.heard.clear();
  }
  newer.bus.SetVersionMin(kVersionWithShards);
  older.SendTo(newer, "too late");
  CHECK(on.RunUntil({&older, &newer}, [&] {
    if (older.bus.WaitingBytes(newer.id) == 0) older.SendTo(newer, "too late");
    return older.bus.counters().refusals(BusRefusal::kVersion) > 0 &&
           newer.bus.counters().refusals(BusRefusal::kVersion) > 0;
  }));
  CHECK(newer.heard.empty());
  CHECK_FALSE(newer.bus.Connected(older.id));
}

TEST_CASE("three nodes talk to each other") {
  BusLoop on;
  BusNode a(on.loop.get(), 1);
  BusNode b(on.loop.get(), 2);
  BusNode c(on.loop.get(), 3);
  const std::vector<BusNode*> all{&a, &b, &c};
  for (BusNode* from : all) {
    for (BusNode* to : all) {
      if (from != to) from->SendTo(*to, "hello");
    }
  }
  REQUIRE(on.RunUntil(
      all, [&] { return a.heard.size() == 2 && b.heard.size() == 2 && c.heard.size() == 2; }));
  a.bus.Forget(NodeId(2));
  REQUIRE(on.RunUntil(all, [&] { return b.resets.size() == 1; }));
  CHECK_FALSE(a.bus.Connected(NodeId(2)));
  CHECK(a.bus.Connected(NodeId(3)));
  for (const BusLink& link : a.bus.Links()) CHECK(link.node == NodeId(3));
}

}  // namespace
}  // namespace torc::cluster
