#pragma once

// IncomingMessages: the messages from a shard to its ShardConsensus, handed out turn by turn.
// Heartbeats wait for the end of a turn, so each turn takes a limited number of bytes. The parts of
// a long unit take many turns, and other partitions' messages overtake them. The messages of one
// partition keep their order, and a message that refers to all earlier ones overtakes none.

#include <deque>
#include <span>
#include <vector>

#include "node/shared/shard_link.h"

namespace torc::cluster {

class IncomingMessages {
 public:
  // The messages for this turn; valid until the next call.
  std::span<ToConsensus> Take(Mailbox<ToConsensus>* mailbox);
  bool has_more() const { return !left_.empty(); }
  // Parts of a long unit are among what is left.
  bool has_long_unit() const { return has_long_unit_; }
  void ReleaseRoom() { turn_ = std::vector<ToConsensus>(); }

 private:
  void Deal();

  std::vector<ToConsensus> turn_;
  std::deque<ToConsensus> left_;
  bool has_long_unit_ = false;
};

}  // namespace torc::cluster
