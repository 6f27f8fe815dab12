#pragma once

// Pulse: a node's word to another that it still leads the groups which both have a member of, once
// for all of them. It does what a heartbeat in each would: whoever follows the node in that group
// and term has heard its primary, and says so. So pulses keep leases, and keep elections away.
// Heartbeats are left for news: what is agreed on, the end of a log, silence (Reign::HasNews).
//
// A node of an earlier release drops pulses unread. Then nothing renews the leases, and heartbeats
// do it as before.

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/ids.h"

namespace torc::cluster {

struct LedGroup {
  GroupId group;
  Term term;
  uint64_t birth = 0;  // of the other node's member
  bool operator==(const LedGroup&) const = default;
};

struct Pulse {
  bool is_answer = false;
  uint64_t number = 0;  // an answer has that of the pulse
  Incarnation from{};   // of the nodes: the frame names them
  Incarnation to{};
  // Ascending. In an answer: those of the pulse in which the other node is not followed.
  std::vector<LedGroup> groups{};
  bool operator==(const Pulse&) const = default;
};

void EncodePulse(const Pulse& pulse, std::string* out);
// Nothing if the bytes are not exactly one pulse.
std::optional<Pulse> DecodePulse(std::string_view bytes);

// The latest pulses to each node, until they are answered.
class SentPulses {
 public:
  struct Sent {
    Pulse pulse;
    MonoUs at;
  };
  // Numbers the pulse and keeps it.
  const Pulse& Add(NodeId to, Pulse pulse, MonoUs now);
  // What `answer` is about; nothing if it is too old, or was answered before.
  std::optional<Sent> Take(NodeId from, const Pulse& answer);

 private:
  // Beyond, a lease would have ended before the answer.
  static constexpr size_t kKept = 4;

  uint64_t last_number_ = 0;
  std::map<NodeId, std::deque<Sent>> sent_;
};

}  // namespace torc::cluster
