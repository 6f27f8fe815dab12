#pragma once

// ClockJumps: notices that this node's monotonic clock has stood still, as it may while a hypervisor pauses
// the machine. The node cannot see that by itself, but the clocks of its peers then seem to jump ahead.

#include <cstddef>
#include <cstdint>
#include <map>

#include "cluster/ids.h"

namespace torc::cluster {

class ClockJumps {
 public:
  // Longer than any lease.
  static constexpr int64_t kDoubtUs = 3'000'000;

  // How far a peer's clock is ahead of where its last measurement puts it.
  struct Lead {
    int64_t ahead_ms = 0;
    int64_t error_ms = 0;  // the most that the measurement can be off
  };
  // From any message. One that was delayed shows too little, so this can only raise doubt.
  void NoteHeard(Lead lead, MonoUs now);
  // From a round trip. If most of the `peer_count` others have jumped alike, it was this node's clock.
  void NoteMeasured(NodeId peer, Lead lead, size_t peer_count, MonoUs now);

  // Until then this node must not rely on its leases.
  MonoUs doubted_until() const { return doubted_until_; }
  bool has_stood_still() const { return doubted_until_ == MonoUs(INT64_MAX); }

 private:
  struct Jump {
    Lead lead;
    MonoUs at;
  };

  std::map<NodeId, Jump> jumps_;  // of the last kDoubtUs
  MonoUs doubted_until_{INT64_MIN};
};

}  // namespace torc::cluster
