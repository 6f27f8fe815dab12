#pragma once

// SnapshotSender: sends snapshots of partitions to replicas that are too far behind the log, a few
// at a time and no faster than the operator allows.
//
//   queued ──▶ saving ──▶ saved ──▶ sending ──▶ sent ──▶ catching up
//              └──── these count as under way ─────┘
//
// The shard saves the partition as of the end of the log, one stretch ahead of the sending. The
// snapshot is sent once its last entry is committed.
//
// A new leader may be unable to commit anything until followers get a snapshot: say, one was down
// for long and another has lost its disk. Then the snapshot is sent before the commit, to a voter
// that forms a majority with this node: what both have is committed (MaySendState). If it takes two
// snapshots to make a majority, the leader goes back to its committed state and sends that.
//
// A new leader may have applied only some parts of a long unit. Its snapshot ends before that unit if
// the log can supply the parts. But logs drop them, so that a large value is in memory once: then the
// snapshot carries them.

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "cluster/raft/group_table.h"
#include "node/shared/proposal_tracker.h"
#include "node/shared/shard_link.h"

namespace torc::cluster {

class SnapshotSender {
 public:
  struct Parts {
    GroupTable* groups = nullptr;
    std::span<ProposalTracker> trackers{};                    // by partition
    std::function<void(ToShard)> tell = {};                   // sends to the partition's shard
    std::function<size_t(NodeId)> waiting_bytes = {};         // on the connection to that node
    std::function<void(NodeId, std::string_view)> send = {};  // the payload of a transfer frame
  };
  struct Limits {
    size_t count = 1;          // transfers that may be under way
    uint64_t held_bytes = 0;   // no transfer begins while more bytes are in memory
    uint64_t bytes_per_s = 0;  // 0: as many as the connections take
  };
  // Groups and trackers must outlive it.
  explicit SnapshotSender(Parts parts) : parts_(std::move(parts)) {}

  // Queues the snapshot that a replica's output asks for.
  void Want(const SnapshotSend& send);
  // Handles a shard's kSaveBegan or kSaved.
  void Take(ToConsensus& message, MonoUs now);
  // The connection to that node was reset, so the pieces on their way are lost.
  void PeerReset(NodeId peer);
  // Advances all transfers, and sends one piece to each receiver. Returns when it must be called
  // again at the latest.
  MonoUs Pump(const Limits& limits, MonoUs now);

  // Whether a receiver will need the group's log entries after its snapshot.
  bool Pins(GroupId group) const;
  // The size of the logs of all such groups.
  size_t PinnedLogBytes() const;
  bool busy() const { return !jobs_.empty(); }
  uint64_t bytes_sent() const { return bytes_sent_; }

 private:
  enum class Phase : uint8_t { kQueued, kSaving, kSaved, kSending, kSent, kCatchingUp, kFailed };
  struct Job {
    SnapshotSend send{};  // from kSending on, includes the snapshot's checkpoint
    Phase phase = Phase::kQueued;
    UnitNumber number = 0;  // of the request to the shard
    LogIndex index{};  // the snapshot's, 0 if unknown; in kCatchingUp, what the receiver must reach
    std::unique_ptr<PartitionState> state{};
    uint64_t offset = 0;
    bool with_open_unit = false;
    bool has_asked = false;  // the next stretch has been requested
    MonoUs give_up_at{INT64_MAX};
  };
  void Tell(const Job& job, ToShard::Kind kind) const;
  template <typename IsOver>
  void EndIf(const IsOver& is_over);
  Replica* SenderOf(const Job& job, MonoUs now) const;
  // Chooses the snapshot's last entry, for a shard that does not serve the partition yet.
  void PlaceInCopy(const ProposalTracker& tracker, Job* job) const;
  void BeginNext(const Limits& limits);
  void ReturnToCommitted(Replica* replica) const;
  bool Advance(Job* job, MonoUs now);
  bool SendPieces(const Limits& limits, MonoUs now);

  Parts parts_;
  std::list<Job> queued_;
  std::list<Job> jobs_;  // in the order in which they began
  UnitNumber saves_ = 0;
  uint64_t bytes_sent_ = 0;
  MonoUs send_at_{INT64_MIN};  // the next send that the rate limit allows
  MonoUs queue_at_{INT64_MIN};
  std::string payload_;  // scratch space
};

}  // namespace torc::cluster
