#pragma once

// ReportExchange: sends this node's report to all others, and stores theirs. A report is sent when
// it changes and resent until it is acknowledged, so an idle cluster need exchange nothing.
// Releases without reports never answer, and are retried with exponential backoff.

#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "cluster/health/node_report.h"

namespace torc::cluster {

class ReportExchange {
 public:
  // `run`: random, not 0.
  explicit ReportExchange(uint64_t run) : stamp_{run, 1} {}

  const NodeReport& own() const { return own_; }
  void SetOwn(NodeReport report);
  void SetFenced(bool is_fenced) {
    stamp_.number += std::exchange(own_.is_fenced, is_fenced) != is_fenced ? 1 : 0;
  }
  // Whether a peer's report has come or gone since the last call.
  bool TakeChanged() { return std::exchange(has_changed_, false); }
  // The peer's report; null if none has arrived since the peer was last lost.
  const NodeReport* Of(NodeId peer) const;

  // Returns the acknowledgement, if one is owed.
  std::optional<ReportMessage> Receive(NodeId from, ReportMessage message, MonoUs now);
  // Drops the peer's report, because its process may have exited.
  void Forget(NodeId peer) { has_changed_ |= peers_.erase(peer) > 0; }
  void ForgetAll() { has_changed_ |= !std::exchange(peers_, {}).empty(); }
  // Gives the report a new number, so that it is sent again. Returns that number.
  uint64_t Renew() { return ++stamp_.number; }
  // Whether the peer has confirmed its report after receiving ours with at least that number.
  bool HasAnswered(NodeId peer, uint64_t number) const;
  // When the peer's last message arrived; the distant past if none has.
  MonoUs HeardAt(NodeId peer) const;
  // Resends the report to the peer, in order to get a reply.
  void Remind(NodeId peer);
  // Returns the messages that are due to `peers`, which must be sorted. Forgets all other peers.
  std::vector<std::pair<NodeId, ReportMessage>> Due(std::span<const NodeId> peers, MonoUs now);

  // The minimum interval between reports to one peer, so that a node sends at most 200 a second.
  static int64_t IntervalUs(size_t peer_count);

 private:
  struct Peer {
    std::optional<NodeReport> report;
    ReportStamp held;          // the stamp of `report`
    ReportStamp acknowledged;  // our report that the peer has
    uint64_t answered = 0;     // our latest report number for which the peer has confirmed `report`
    MonoUs sent_at{INT64_MIN / 2};
    MonoUs heard_at{INT64_MIN / 2};
    int unanswered = 0;  // messages sent since the peer's last one
  };

  ReportStamp stamp_;
  NodeReport own_;
  std::map<NodeId, Peer> peers_;
  bool has_changed_ = false;
};

}  // namespace torc::cluster
