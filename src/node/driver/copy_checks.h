#pragma once

// CopyChecks: follower reads by Raft's ReadIndex (Ongaro 2014, 6.4). The follower asks the leader
// where its log ends. The leader confirms that it still leads, and answers when that index is
// committed. Once the follower has applied it, its copy has every write that was acknowledged
// before it asked.
//
//   a read from the copy                    kAskIndex ──▶ primary ──▶ kIndex
//   WAIT, WAITAOF: kAskKept ──▶ each owner, which does the same, syncs if need be ──▶ kKept
//
// Questions that get no answer are forgotten; who still cares asks again. Releases that do not know
// them say nothing, so their copies are not read and not counted.

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "cluster/node.h"
#include "command/session/cluster_session.h"
#include "node/shared/proposal_tracker.h"
#include "node/wire/messages.h"
#include "wal/write_ahead_log.h"

namespace torc::cluster {

class CopyChecks {
 public:
  // Set in the tokens of the reads that this class asks replicas for.
  static constexpr uint64_t kTokenBit = uint64_t{1} << 63;
  struct Parts {
    Node* node = nullptr;
    WriteAheadLog* log = nullptr;
    std::span<const ProposalTracker> trackers{};
    std::function<void(PartitionId, MonoUs)> current = {};    // the copy is current as of then
    std::function<void(NodeId, std::string_view)> send = {};  // to another node
  };
  // All parts must outlive it.
  explicit CopyChecks(Parts parts)
      : parts_(std::move(parts)), current_(parts_.trackers.size(), MonoUs(INT64_MIN)) {}

  // Is the copy here current as of now?
  void Check(PartitionId partition, MonoUs now);
  // Counts the nodes that have a client's writes, until `count` is over or its last other owner
  // drops it.
  void Count(const std::shared_ptr<CopyCount>& count, MonoUs now);
  void set_read_by(ReadBy by) { read_by_ = by; }
  void Receive(NodeId from, std::span<const CopyWord> words);
  // Whether the read is one of CopyChecks, and not of a shard.
  static bool IsOwn(const RequestOutcome& outcome) {
    return (outcome.token.value() & kTokenBit) != 0;
  }
  void OnRead(const RequestOutcome& outcome);

  // Call it when the shards' proposals are in the logs and the node's output is carried out. True
  // if it must be called again after the next output.
  bool Look(MonoUs now);
  bool busy() const {
    return !heard_.empty() || !said_.empty() || !asked_.empty() || !awaited_.empty() ||
           !counts_.empty();
  }

 private:
  // A request from a node, which may be this one, that cannot be answered yet.
  struct Open {
    NodeId from;
    CopyWord word;
    MonoUs since;
    bool is_confirmed = false;  // kAskIndex: leadership was confirmed after it came
    uint64_t position = 0;      // kAskSynced: of the log, when the copy was current
  };
  struct Counting {
    std::weak_ptr<CopyCount> count;
    struct Keepers {
      std::set<NodeId> nodes;
      bool has_primary = false;
    };
    std::map<PartitionId, Keepers> kept{};
    MonoUs ask_at{INT64_MIN};
    bool has_news = false;
  };
  Replica* ReplicaOf(PartitionId partition) const;
  void Say(NodeId to, const CopyWord& word);
  void Take(Open open);
  void TakeKept(const Open& open);
  // Each of these returns true if the request is answered.
  bool AnswerIndex(const Open& open);
  bool ReachIndex(const Open& open, MonoUs now);
  bool AnswerKept(Open* open, MonoUs now);
  bool GoOnCounting(uint64_t number, Counting* counting, MonoUs now);

  Parts parts_;
  std::vector<MonoUs> current_;  // by partition
  std::vector<std::pair<NodeId, CopyWord>> heard_;
  std::map<NodeId, std::vector<CopyWord>> said_;
  std::map<uint64_t, Open> asked_;  // kAskIndex requests, by the token of their read
  std::vector<Open> awaited_;       // all others
  std::map<uint64_t, Counting> counts_;
  uint64_t last_number_ = 0;
  ReadBy read_by_ = ReadBy::kLease;  // how a primary makes sure that it still leads
};

}  // namespace torc::cluster
