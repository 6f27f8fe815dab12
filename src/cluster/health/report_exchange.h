#pragma once

// ReportExchange: brings this node's report to all others, and keeps theirs. A report is sent when it
// changes, and again until it is acknowledged, so a cluster at rest need exchange nothing. Releases that know
// no reports never answer, and are asked ever more seldom.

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
  // Null if none has come since the peer was last lost.
  const NodeReport* Of(NodeId peer) const;

  // Returns the acknowledgement, if one is owed.
  std::optional<ReportMessage> Receive(NodeId from, ReportMessage message, MonoUs now);
  // The peer's process may have ended: what it said holds no more.
  void Forget(NodeId peer) { peers_.erase(peer); }
  void ForgetAll() { peers_.clear(); }
  // Has the report sent again under a new number, which it returns.
  uint64_t Renew() { return ++stamp_.number; }
  // Whether the peer's report is known to have held after this node's got that number.
  bool HasAnswered(NodeId peer, uint64_t number) const;
  // When its last message came; long ago if none has.
  MonoUs HeardAt(NodeId peer) const;
  // Has the report sent to the peer again, for the sake of the answer.
  void Remind(NodeId peer);
  // What is due for `peers`, which ascend. All others are forgotten.
  std::vector<std::pair<NodeId, ReportMessage>> Due(std::span<const NodeId> peers, MonoUs now);

  // The least time between two reports to one of so many peers: a node sends 200 a second at most.
  static int64_t IntervalUs(size_t peer_count);

 private:
  struct Peer {
    std::optional<NodeReport> report;
    ReportStamp held;          // of `report`
    ReportStamp acknowledged;  // our report that the peer has
    uint64_t answered = 0;     // the latest number of ours that it had while `report` was its own
    MonoUs sent_at{INT64_MIN / 2};
    MonoUs heard_at{INT64_MIN / 2};
    int unanswered = 0;  // messages since its last one
  };

  ReportStamp stamp_;
  NodeReport own_;
  std::map<NodeId, Peer> peers_;
};

}  // namespace torc::cluster
