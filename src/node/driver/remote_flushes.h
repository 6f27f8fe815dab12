#pragma once

// RemoteFlushes: has partitions flushed by the nodes that lead them, for a FLUSHALL or FLUSHDB at a
// node that has just handed them over (former_leads.h). On the consensus thread of both.
//
//   shard ─kFlush─▶ asker ─kAsk─▶ primary ─kFlush─▶ shard ─kFlushed─▶ primary ─kDone, once committed─▶
//
// A flush that came late would delete what was written after its client had the reply. So a request
// holds for one term, and is repeated within that term only when it was refused. Releases that do not
// know it say nothing.

#include <functional>
#include <map>
#include <memory>
#include <span>
#include <utility>

#include "cluster/node.h"
#include "command/session/cluster_session.h"
#include "node/shared/proposal_tracker.h"
#include "node/shared/shard_link.h"
#include "node/wire/messages.h"

namespace torc::cluster {

class RemoteFlushes {
 public:
  struct Parts {
    Node* node = nullptr;
    std::span<const ProposalTracker> trackers{};
    std::function<void(ToShard)> tell = {};                   // the partition's shard
    std::function<void(NodeId, std::string_view)> send = {};  // to a node, which may be this one
  };
  // All parts must outlive it.
  explicit RemoteFlushes(Parts parts) : parts_(std::move(parts)) {}

  // A shard's kFlush or kFlushed.
  void Take(const ToConsensus& message, MonoUs now);
  void Receive(NodeId from, const FlushWord& word);
  // Call it after the node's output is carried out. Returns when it must be called again at the
  // latest.
  MonoUs Look(MonoUs now);
  // Whether a flush waits for its commit.
  bool busy() const { return !doing_.empty(); }

 private:
  // A flush that a client of this node has asked for.
  struct Asking {
    std::shared_ptr<RemoteFlush> flush;
    struct Request {
      Term term{};  // the term in which it was last sent
      bool is_refused = false;
    };
    std::map<PartitionId, Request> open{};
    MonoUs ask_at{INT64_MIN};
  };
  // A flush that this node does for another node's client.
  struct Doing {
    NodeId from;
    FlushWord word;
    LogIndex index{};  // of its entry; 0: the shard has yet to say
  };
  Term TermOf(PartitionId partition) const;
  void Ask(uint64_t number, Asking* asking);
  void Answer(NodeId to, FlushWord word, FlushWord::Kind kind) const;

  Parts parts_;
  std::map<uint64_t, Asking> asking_;
  std::map<uint64_t, Doing> doing_;
  uint64_t last_number_ = 0;
};

}  // namespace torc::cluster
