#pragma once

// ReplicaPost: a shard's messages to the replicas of its partitions and to the consensus thread. They
// collect here during a turn, in order, and go into the mailbox together.

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "node/shared/shard_link.h"
#include "node/shared/shared_node_state.h"
#include "node/shared/write_window.h"

namespace torc::cluster {

class ReplicaPost {
 public:
  // Both must outlive it.
  ReplicaPost(ShardPort* port, SharedNodeState* shared_state)
      : port_(port), shared_state_(shared_state), window_(&shared_state->window) {}

  // The result is valid until the next message.
  ToConsensus& Send(ToConsensus&& message) { return messages_.emplace_back(std::move(message)); }
  // Sends an encoded message to all nodes.
  void Publish(std::string payload) {
    shared_state_->messages_out.Add(payload.size());
    Send({.kind = ToConsensus::Kind::kPublish, .payload = std::move(payload)});
  }
  bool HasAnyAbout(PartitionId partition) const {
    return IsAnyAbout<ToConsensus>(messages_, partition);
  }

  // Units, reads and changes of metadata are numbered in one sequence.
  UnitNumber NextNumber() { return ++last_number_; }
  UnitNumber last_number() const { return last_number_; }
  void NumberAfter(UnitNumber number) { last_number_ = std::max(last_number_, number); }
  WriteWindow& window() { return window_; }
  const WriteWindow& window() const { return window_; }

  // Puts the messages into the mailbox, for the next turn of the replicas.
  void HandOver() {
    if (messages_.empty()) return;
    window_.Share();
    port_->from_shard.Put(&messages_);
    has_handed_over_ = true;
  }
  // Whether there were any since the last turn of the replicas.
  bool has_handed_over() const { return has_handed_over_; }
  bool TakeHandedOver() { return std::exchange(has_handed_over_, false); }
  void ReleaseRoom() {
    cluster::ReleaseRoom(&messages_);
    port_->from_shard.ReleaseRoom();
  }

 private:
  ShardPort* port_;
  SharedNodeState* shared_state_;
  WriteWindow window_;
  std::vector<ToConsensus> messages_;
  UnitNumber last_number_ = 0;
  bool has_handed_over_ = false;
};

}  // namespace torc::cluster
