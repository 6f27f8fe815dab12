#pragma once

// Shops in a simulated cluster: several nodes with available keys, clients at all of them, a network
// that loses, delays, doubles and cuts, processes that are killed, slots that move. One thread, one
// seed: the same seed plays the same trace.
//
// What must hold in the end: an item that was put into a cart and acknowledged is there, unless
// somebody has removed it; what was removed stays away; counters have counted each increment once;
// a write is in as many logs as its client asked for, unless its node says that a quorum was missed;
// and 5 s after the last fault all owners of a slot show the same, and nobody else has anything.

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "available/coordinator.h"
#include "available/keys.h"
#include "base/rng.h"

namespace torc::available::sim {

struct ShopOptions {
  uint64_t seed = 1;
  int nodes = 4;
  int copies = 3;
  int64_t faults_until_us = 12'000'000;
  int64_t healed_us = 5'000'000;  // what the cluster then has to become equal
  double loss = 0.05;
};

class ShopSim {
 public:
  explicit ShopSim(const ShopOptions& options);
  // Plays all of it. Returns what was wrong, or nothing.
  std::string Play();
  // Of everything that was delivered, and when.
  uint64_t trace() const { return trace_; }
  size_t acknowledged() const { return acknowledged_; }

 private:
  // What a client will be told.
  struct Ack {
    std::string what{};
    std::string name{};  // of the item that it has added
    Copies copies = Copies::kOne;
    uint64_t batch = 0;
    uint64_t missed = 0;  // quorums, before
  };
  struct Node {
    std::unique_ptr<Coordinator> coordinator{};  // null: it is down
    std::string log{};
    std::set<std::string> logged{};  // names
    std::vector<Ack> waiting{};
    uint64_t life = 0;
    int64_t skew_ms = 0;
  };
  struct Event {
    enum class Kind : uint8_t { kShop, kTick, kDeliver, kLogged, kFault, kMend, kRestart };
    Kind kind{};
    size_t node = 0;
    uint64_t life = 0;  // of the node's process
    size_t from = 0;
    std::string bytes{};  // a frame, or what the log gets
    std::vector<Frame> frames{};
    uint64_t batch = 0;
  };

  void At(int64_t delay_us, Event event);
  Now NowAt(const Node& node) const;
  Layout LayoutOf(size_t node) const;
  void Handle(const Event& event);
  void Shop(size_t node);
  void Visit(Keys* keys, const std::string& cart, Ack* ack);
  void EndTurn(size_t node);
  void Send(size_t from, const Frame& frame);
  void Logged(const Event& event);
  void Acknowledge(const Node& node, const Ack& ack);
  void Strike();
  void Kill(size_t node);
  void Restart(size_t node);
  std::string Judge() const;
  uint64_t Shown(size_t node, Slot slot) const;
  std::string JudgeCopies() const;

  ShopOptions options_;
  Rng rng_;
  int64_t now_us_ = 0;
  uint64_t sequence_ = 0;
  std::map<std::pair<int64_t, uint64_t>, Event> events_;
  std::vector<Node> nodes_;
  std::vector<std::vector<int>> cut_;  // [from][to]: faults that cut it
  size_t shift_ = 0;                   // of the layout
  uint64_t trace_ = 0;
  std::string wrong_;

  // What clients know.
  uint64_t next_item_ = 0;
  size_t acknowledged_ = 0;
  std::set<std::string> added_;             // acknowledged: "cart item"
  std::set<std::string> touched_;           // somebody asked to remove it
  std::set<std::string> removed_;           // … and was told that it is done
  std::map<std::string, int64_t> counted_;  // acknowledged
  std::map<std::string, int64_t> tried_;
};

}  // namespace torc::available::sim
