#pragma once

// IncomingMessages: what a shard has sent to the consensus thread, dealt out by turns. Heartbeats
// wait for the end of a turn, so a turn takes only so many bytes. The parts of a long unit take many
// turns, and other partitions' messages pass them. Those of one partition keep their order, and one
// that speaks of all that came before it passes nothing.

#include <deque>
#include <span>
#include <vector>

#include "node/shard_link.h"

namespace torc::cluster {

class IncomingMessages {
 public:
  // This turn's, until the next call.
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
