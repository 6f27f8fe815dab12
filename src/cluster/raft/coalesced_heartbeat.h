#pragma once

// CoalescedHeartbeat: one heartbeat from a node to another for all the groups that the one leads and the
// other is a member of. Each follower of that node and term takes it as its group's heartbeat, so it renews
// leases and resets election timeouts. A group sends heartbeats of its own only to tell a commit index, the
// end of its log, or quiescence (LeaderState::HasNews).
//
// A node of an earlier release drops coalesced heartbeats unread. Then nothing renews the leases, and heartbeats
// do it as before.

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/clock_rates.h"
#include "cluster/ids.h"

namespace torc::cluster {

struct LedGroup {
  GroupId group;
  Term term;
  uint64_t birth = 0;  // of the other node's member
  bool operator==(const LedGroup&) const = default;
};

struct CoalescedHeartbeat {
  // So that the longest promise ends within the shortest election timeout.
  static constexpr int64_t kExtensionUsMax = 580'000;
  // What an extension adds to the lease. It adds 17/15 of itself to the promise (FORMAT.md).
  static constexpr int64_t AddedLeaseUs(int64_t extension_us) {
    return LeastLocalUs(extension_us * 17 / 15);
  }

  bool is_answer = false;
  uint64_t number = 0;  // an answer has that of the coalesced heartbeat
  Incarnation from{};   // of the nodes: the frame names them
  Incarnation to{};
  // Ascending. In an answer: those of the coalesced heartbeat in which the other node is not followed.
  std::vector<LedGroup> groups{};
  int64_t extension_us = 0;  // makes promise and lease longer, because the node is far
  bool operator==(const CoalescedHeartbeat&) const = default;
};

void EncodeCoalescedHeartbeat(const CoalescedHeartbeat& coalesced_heartbeat, std::string* out);
// Nothing if the bytes are not exactly one coalesced heartbeat.
std::optional<CoalescedHeartbeat> DecodeCoalescedHeartbeat(std::string_view bytes);

// The latest coalesced heartbeats to each node, until they are answered.
class SentCoalescedHeartbeats {
 public:
  struct Sent {
    CoalescedHeartbeat coalesced_heartbeat;
    MonoUs at;
  };
  // Numbers the coalesced heartbeat and keeps it.
  const CoalescedHeartbeat& Add(NodeId to, CoalescedHeartbeat coalesced_heartbeat, MonoUs now);
  // What `answer` is about; nothing if it is too old, or was answered before.
  std::optional<Sent> Take(NodeId from, const CoalescedHeartbeat& answer);

 private:
  // An older one's lease would have ended before its answer came.
  static constexpr size_t kKept = 6;

  uint64_t last_number_ = 0;
  std::map<NodeId, std::deque<Sent>> sent_;
};

}  // namespace torc::cluster
