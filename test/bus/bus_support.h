#pragma once

// Buses in one thread, on loopback, with ports chosen by the system. Waits are for conditions and
// bounded; nothing sleeps.

#include <doctest/doctest.h>

#include <csignal>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "bus/bus.h"
#include "net/event_loop.h"
#include "net/timer.h"

namespace torc::cluster {

struct HeardFrame {
  NodeId from;
  NodeAddress source;
  FrameKind kind;
  std::string payload;
};

// A node of which only the bus is there; keeps what it hears.
class BusNode final : public BusHandler {
 public:
  BusNode(EventLoop* loop, uint64_t number, const FrameAuthenticator* secret = nullptr,
          const TlsContext* tls = nullptr, uint16_t port = 0, uint64_t cluster = 7,
          uint8_t version_max = kVersionWithClusterId)
      : bus(loop, {.port = port, .tls = tls},
            {.cluster = ClusterTag(cluster),
             .self = NodeId(number),
             .session = {},
             .versions = {.min = 1, .max = version_max},
             .authenticator = secret},
            this),
        id(number) {
    const Status status = bus.Listen();
    REQUIRE_MESSAGE(status.ok(), status.message());
  }

  void OnFrame(NodeId from, const NodeAddress& source, FrameKind kind,
               std::string_view payload) override {
    heard_bytes += payload.size();
    if (keeps_frames) heard.push_back({from, source, kind, std::string(payload)});
    if (on_frame) on_frame(heard.back());
  }
  void OnPeerReset(NodeId peer) override { resets.push_back(peer); }
  void OnSelf(const NodeAddress& address) override { selves.push_back(address); }

  NodeAddress address() const { return {.host = "127.0.0.1", .bus_port = bus.port()}; }
  void SendTo(const BusNode& to, std::string_view payload, FrameKind kind = FrameKind::kGossip) {
    bus.Send(to.id, to.address(), kind, payload);
  }

  Bus bus;
  const NodeId id;
  std::vector<HeardFrame> heard;
  size_t heard_bytes = 0;
  bool keeps_frames = true;
  std::function<void(const HeardFrame&)> on_frame;
  std::vector<NodeId> resets;
  std::vector<NodeAddress> selves;
};

struct BusLoop {
  BusLoop() { std::signal(SIGPIPE, SIG_IGN); }  // as the server does

  std::unique_ptr<EventLoop> loop = std::move(EventLoop::Create()).value();

  // Runs turns of all nodes until `done`, at most about ten seconds.
  bool RunUntil(const std::vector<BusNode*>& nodes, const std::function<bool()>& done) {
    bool late = false;
    Timer guard(loop.get(), [&late] { late = true; });
    guard.StartOnce(10'000);
    while (!late) {
      for (BusNode* node : nodes) node->bus.Flush();
      if (done()) return true;
      loop->RunOnce(EventLoop::Wait::kForEvent);
      loop->EndTurn();
    }
    return false;
  }
};

}  // namespace torc::cluster
