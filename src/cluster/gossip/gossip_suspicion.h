#pragma once

// How long a suspect has to refute before it is declared dead, and this node's local health
// (Lifeguard: Dadgar, Phillips, Currey 2018).
//
// A suspicion begins with a long timeout. Each further accuser that independently failed to reach
// the node shortens it, down to the minimum. So a node that nobody reaches is soon declared dead,
// while a node accused only by one slow or badly connected peer has time to refute.

#include <vector>

#include "cluster/gossip/gossip_types.h"

namespace torc::cluster {

class Suspicion {
 public:
  // `confirmations` further accusers bring the timeout from `max_us` down to `min_us`. With 0 (two
  // nodes, so nobody can confirm) it stays at `max_us`.
  Suspicion(NodeId accuser, MonoUs now, int64_t min_us, int64_t max_us, int confirmations);

  // Returns true if the accuser is new and still counts; its accusation is then worth gossiping.
  bool Confirm(NodeId accuser);
  // Caps the deadline, when this node has strong evidence of its own.
  void Hurry(MonoUs deadline);
  // Extends the deadline by the time for which this process was paused.
  void Postpone(int64_t by_us) { start_ += by_us, hurry_ += hurry_.value() == 0 ? 0 : by_us; }
  // Restarts the timer: the node has shown a sign of life, though it has not refuted.
  void Restart(MonoUs now) { start_ = now, hurry_ = MonoUs(); }
  MonoUs Deadline() const;

 private:
  MonoUs start_;
  int64_t min_us_;
  int64_t max_us_;
  int confirmations_;
  std::vector<NodeId> accusers_;  // at most confirmations_ + 1
  MonoUs hurry_;                  // 0: none
};

// The shortest and the longest suspicion among `live_count` nodes.
int64_t SuspicionMinUs(const GossipConfig& config, int live_count);
int64_t SuspicionMaxUs(const GossipConfig& config, int live_count);

// How many times an update is sent before it is dropped from the queue.
int RetransmitLimit(const GossipConfig& config, int live_count);

// Lifeguard's local health score, 0 to max. It counts signs that this node is slow or is losing
// messages; probe timeouts grow with it.
class LocalHealth {
 public:
  explicit LocalHealth(int max) : max_(max) {}
  void Worse() { score_ = score_ < max_ ? score_ + 1 : max_; }
  void Better() { score_ = score_ > 0 ? score_ - 1 : 0; }
  int64_t multiplier() const { return 1 + score_; }
  int score() const { return score_; }

 private:
  int max_;
  int score_ = 0;
};

}  // namespace torc::cluster
