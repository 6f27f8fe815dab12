// Nodes that send, end, come back and forget each other at random: whoever is there in the end hears
// everybody.
#include <doctest/doctest.h>

#include <array>
#include <memory>

#include "base/rng.h"
#include "bus/bus_support.h"
#include "cluster/wire/fake_authenticator.h"
#include "net/clock.h"

namespace torc::cluster {
namespace {

const FakeAuthenticator kCommonSecret(42);

class RandomNodes {
 public:
  explicit RandomNodes(uint64_t seed) : rng_(seed) {
    for (size_t i = 0; i < nodes_.size(); ++i) Begin(i);
  }
  void Step() {
    const size_t at = rng_.Below(nodes_.size());
    BusNode& node = *nodes_[at];
    const BusNode& other = *nodes_[rng_.Below(nodes_.size())];
    const std::string payload(rng_.Chance(0.1) ? 100'000 : 10, 'x');
    if (rng_.Chance(0.02)) {
      nodes_[at].reset();
      Begin(at);
    } else if (rng_.Chance(0.02)) {
      node.bus.Forget(other.id);
    } else if (rng_.Chance(0.1)) {
      node.bus.Send(NodeId(), other.address(), FrameKind::kGossip, payload);
    } else {
      node.SendTo(other, payload, rng_.Chance(0.3) ? FrameKind::kTransfer : FrameKind::kGossip);
    }
    if (!rng_.Chance(0.3)) return;
    for (const auto& each : nodes_) each->bus.Flush();
    on_.loop->RunOnce(EventLoop::Wait::kDontWait);
    on_.loop->EndTurn();
  }
  bool AllHearAll() {
    std::vector<BusNode*> all;
    for (const auto& node : nodes_) {
      all.push_back(node.get());
      node->heard.clear();
    }
    // What is lost is repeated.
    return on_.RunUntil(all, [&] {
      bool done = true;
      for (BusNode* from : all) {
        for (BusNode* to : all) {
          if (from == to || HasHeard(*to, from->id)) continue;
          done = false;
          if (from->bus.WaitingBytes(to->id) == 0) from->SendTo(*to, "here");
          on_.loop->Wake();
        }
      }
      return done;
    });
  }

 private:
  void Begin(size_t at) {
    nodes_[at] = std::make_unique<BusNode>(on_.loop.get(), at + 1, &kCommonSecret);
  }
  static bool HasHeard(const BusNode& node, NodeId from) {
    for (const HeardFrame& frame : node.heard) {
      if (frame.from == from && frame.payload == "here") return true;
    }
    return false;
  }

  BusLoop on_;
  Rng rng_;
  std::array<std::unique_ptr<BusNode>, 4> nodes_;
};

TEST_CASE("whoever is left after much coming and going hears everybody") {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    RandomNodes nodes(seed);
    for (int i = 0; i < 500; ++i) nodes.Step();
    REQUIRE(nodes.AllHearAll());
  }
}

TEST_CASE("nodes that get their cluster id while they dial each other learn the other's") {
  constexpr uint64_t kClusterId = 77;
  for (uint64_t seed = 1; seed <= 1000; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    std::array<BusLoop, 2> loops;  // one each, so that a node can lag behind the other
    BusNode a(loops[0].loop.get(), 1);
    BusNode b(loops[1].loop.get(), 2);
    const std::array nodes = {&a, &b};
    const auto turn = [&](size_t at) {
      nodes[at]->bus.Flush();
      loops[at].loop->RunOnce(EventLoop::Wait::kDontWait);
      loops[at].loop->EndTurn();
    };
    for (int i = 0; i < 20; ++i) {
      const size_t at = rng.Below(2);
      // As to a seed: by the address alone.
      if (rng.Chance(0.3))
        nodes[at]->bus.Send({}, nodes[1 - at]->address(), FrameKind::kGossip, "");
      rng.Chance(0.15) ? nodes[at]->bus.SetClusterId(kClusterId) : turn(at);
    }
    for (BusNode* node : nodes) node->bus.SetClusterId(kClusterId);
    a.SendTo(b, "has its id");
    b.SendTo(a, "has its id");
    const auto knows = [&](const BusNode& node, const BusNode& other) {
      return node.heard_bytes > 0 && node.bus.PeerClusterId(other.id) == kClusterId;
    };
    const MonoUs end = MonotonicNow() + 10'000'000;
    for (size_t at = 0; !(knows(a, b) && knows(b, a)) && MonotonicNow() < end; at ^= 1) turn(at);
    REQUIRE(knows(a, b));
    REQUIRE(knows(b, a));
  }
}

}  // namespace
}  // namespace torc::cluster
