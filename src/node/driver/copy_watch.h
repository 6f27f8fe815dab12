#pragma once

// CopyWatch: the consensus thread's part in finding and mending faulty copies.
//
//   each shard ── kDigest ──▶ its node ── DigestWord ──▶ the leader's node, which counts them
//   (integrity/copy_comparer.h)                   the odd copy's node ◀── kOdd ──┘
//
// It gives the replicas their CopyFaults. From there they get into the node's report, and the group's
// leader has the copy rebuilt (cluster/placement/group_leader.h).

#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "node/driver/driver_context.h"
#include "node/driver/log_compactor.h"
#include "node/integrity/digest_vote.h"
#include "node/wire/messages.h"

namespace torc::cluster {

class CopyWatch {
 public:
  using Send = std::function<void(NodeId, std::string_view)>;  // to any node, this one included
  // Both pointers must outlive it.
  CopyWatch(DriverContext* context, LogCompactor* compactor, Send send)
      : context_(context), compactor_(compactor), send_(std::move(send)) {}

  void OnOwnDigest(const ToConsensus& message);
  void Receive(NodeId from, const DigestWord& word);
  // Ten times a second, and before the replicas' first tick.
  void Look(MonoUs now);

 private:
  using Name = std::pair<PartitionId, uint64_t>;
  struct Comparison {
    MonoUs until;
    CopyDigests digests{};
  };
  struct Faulty {
    uint64_t birth = 0;
    uint64_t generation = 0;
    MonoUs since;  // it is of its present kind
  };

  Replica* ReplicaOf(PartitionId partition) const;
  void Conclude(const Name& name, const CopyDigests& digests);
  void LookAt(PartitionId partition, MonoUs now);

  DriverContext* context_;
  LogCompactor* compactor_;
  Send send_;
  std::map<Name, Comparison> comparisons_;  // of the groups that this node leads
  std::map<PartitionId, Faulty> faulty_;
  uint64_t found_count_ = 0;  // CopyFaults::found_count at the last look
};

}  // namespace torc::cluster
