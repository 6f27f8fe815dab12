#pragma once

// RemoteHolds: has the other nodes hold the keys of this shard's pipelines, and holds theirs here.
// Any message may be lost or overtaken, so both sides have a deadline.

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <functional>
#include <span>
#include <tuple>
#include <vector>

#include "loop/deadline_timer.h"
#include "loop/key_holds.h"
#include "node/calls/call_link.h"

namespace torc {

class Connection;

class RemoteHolds {
 public:
  struct Parts {
    EventLoop* loop;
    Clock* clock;
    cluster::CallLink* link;
    std::function<KeyHolds&()> holds;
    std::function<void()> wake_waiters;
    std::function<void(Connection&, bool is_held)> on_answer;
  };
  // All parts must outlive it.
  explicit RemoteHolds(Parts parts);

  // Whether asking is likely to be quicker than so many round trips.
  bool IsWorthAsking(size_t round_trips) const;
  // Returns the number of the hold, whose outcome on_answer is told; 0 if there is no other node.
  uint64_t Ask(Connection& connection, std::span<const KeyCell> cells);
  // No answer is told after it.
  void Free(uint64_t number);
  // Once a turn, on the shard's own thread.
  void Look();

 private:
  struct Question {
    Connection* connection;
    size_t unanswered;
    int64_t until_ns;
  };
  struct Guest {
    int64_t until_ns = 0;
    bool holds = false;  // else it was refused, or freed before it came
    std::vector<KeyCell> cells{};
  };
  using GuestName = std::tuple<uint64_t, uint32_t, uint64_t>;  // node, shard, number

  // Returns to how many nodes.
  size_t SendToOthers(const cluster::CallMessage& message);
  void Receive(cluster::CallMessage&& message);
  bool Host(std::string_view bytes, Guest* guest);
  void Dismiss(Guest* guest);
  void TakeAnswer(const cluster::CallMessage& answer);

  Parts parts_;
  DeadlineTimer timer_;
  absl::flat_hash_map<uint64_t, Question> questions_;
  absl::flat_hash_map<GuestName, Guest> guests_;
  uint64_t last_number_ = 0;
  int64_t look_at_ns_ = 0;
  int64_t quiet_until_ns_ = 0;  // a node has not answered
};

}  // namespace torc
