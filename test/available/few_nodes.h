#pragma once

// Some coordinators, of which the first ones own all slots, and the wires between them.

#include <cstddef>
#include <deque>
#include <set>
#include <string>

#include "available/coordinator.h"
#include "available/keys.h"

namespace torc::available {

class FewNodes {
 public:
  explicit FewNodes(size_t count = 2, size_t owners = 2) : owners_(owners) {
    for (size_t i = 0; i < count; ++i) {
      nodes_.emplace_back(NodeId(i + 1)).BeginWriting(WriterId(i + 1), false);
    }
    for (Coordinator& node : nodes_) node.SetLayout(layout());
  }
  Layout layout() const {
    Layout layout = {.self = {}, .copies = owners_, .is_whole = true};
    for (size_t i = 0; i < nodes_.size(); ++i) {
      layout.nodes.emplace_back(i + 1);
      if (i < owners_) layout.owners[0].emplace_back(i + 1);
    }
    return layout;
  }
  Coordinator& node(size_t i) { return nodes_[i]; }
  Now now() const { return {MonoUs(us_), UnixMs(1'700'000'000'000 + us_ / 1000)}; }
  Keys keys(size_t i, Copies copies = Copies::kOne) {
    nodes_[i].Want(copies);
    return Keys(&nodes_[i], now());
  }
  void Pass(int64_t us) { us_ += us; }

  // What was written so far stays unsaid.
  void LoseFrames() {
    for (Coordinator& node : nodes_) node.TakeOutput();
  }
  // Delivers frames until nobody has any; returns how many bytes that took.
  size_t Deliver() {
    size_t bytes = 0;
    for (bool any = true; any;) {
      any = false;
      for (size_t i = 0; i < nodes_.size(); ++i) {
        for (const Frame& frame : nodes_[i].TakeOutput().frames) {
          const auto to = static_cast<size_t>(frame.to.value() - 1);
          if (to >= nodes_.size() || cut_off.contains(i) || cut_off.contains(to)) continue;
          any = true;
          bytes += frame.payload.size();
          nodes_[to].Receive(NodeId(i + 1), frame.payload, now());
          if (doubles) nodes_[to].Receive(NodeId(i + 1), frame.payload, now());
        }
      }
    }
    return bytes;
  }
  // Rounds of the clock at all.
  size_t Tick(size_t count = 1) {
    size_t bytes = 0;
    for (; count > 0; --count) {
      Pass(Coordinator::kTickUs);
      for (Coordinator& node : nodes_) node.Tick(now());
      bytes += Deliver();
    }
    return bytes;
  }
  // Of the owners.
  bool Equal() const {
    for (size_t i = 1; i < owners_; ++i) {
      for (int slot = 0; slot < kSlotCount; ++slot) {
        const Slot at(static_cast<uint16_t>(slot));
        if (nodes_[0].table().DigestOf(at) != nodes_[i].table().DigestOf(at)) return false;
      }
    }
    return true;
  }

  std::set<size_t> cut_off;
  bool doubles = false;  // each frame comes twice

 private:
  const size_t owners_;
  std::deque<Coordinator> nodes_;
  int64_t us_ = 1'000'000;
};

}  // namespace torc::available
