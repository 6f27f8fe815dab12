#pragma once

// LogCompactor: keeps the log on disk from growing for ever. The shards save all of their partitions at
// one instant, while they go on serving; that file becomes the base, and the log begins behind it.
//
// Which entries the base has is known without asking. Messages are read in order: what was sent to
// a shard before the request is in it, what was sent later is not; and of the partitions that the
// shard serves, all that it had proposed before its answer. Whatever breaks that order (a term
// that ends, a partition that is replaced) voids the attempt, and another follows.
//
// A partition that is served may hold units that the group has not committed. So the base counts
// only when all of its entries are committed.
//
// Available keys are in no base: their vnodes log all items anew before the former log is dropped.

#include <string>
#include <vector>

#include "node/driver/driver_context.h"
#include "node/transfer/snapshot_sender.h"

namespace torc::cluster {

class LogCompactor {
 public:
  explicit LogCompactor(DriverContext* context) : context_(context) {}

  // The size of the base that the log had at the start.
  void NoteBase(uint64_t bytes) { base_bytes_ = bytes; }
  // Bytes of a whole partition go into the log.
  void NoteReceived(uint64_t bytes) { received_bytes_ += bytes; }

  // The next base is due however short the log is.
  void WantBase() { is_base_wanted_ = !IsDiskless(*context_->options); }

  // Asks the shards for a base if one is due, or adopts the one that is made.
  void Look(bool has_long_unit, MonoUs now);
  void OnBegan(const ToConsensus& message, size_t shard);
  void OnMade(const ToConsensus& message);
  // Lost entries and replaced partitions may each invalidate the base that is under way.
  void NoteLost(GroupId group, LogIndex index) {
    if (checkpoint_.groups.empty()) return;
    checkpoint_.is_void |= index <= checkpoint_.groups[group.value()].index;
  }
  void NoteReplaced() { checkpoint_.is_void |= checkpoint_.phase == Checkpointing::Phase::kAsked; }

  // While a base is asked for, the logs in memory must reach back to where that will begin.
  bool may_compact() const { return checkpoint_.phase != Checkpointing::Phase::kAsked; }
  // Both write checkpoint records when these are due, and drop the entries before them from memory
  // unless a snapshot transfer needs them.
  void CompactLog(Replica* replica, const SnapshotSender& sender, MonoUs now, Output* out);
  void CompactAllLogs(const SnapshotSender& sender, MonoUs now);

 private:
  // A new base of the log, on its way.
  struct Checkpointing {
    enum class Phase : uint8_t { kNone, kAsked, kMaking, kMade, kLoggingItems, kAdopting };
    struct Place {
      LogIndex index;
      bool leading = false;
      Term term;
    };
    Phase phase = Phase::kNone;
    uint64_t number = 0;
    bool was_wanted = false;
    std::vector<Place> groups{};  // by partition: the last entry that the base has
    size_t shards_missing = 0;    // shards that have not confirmed the start yet
    bool is_void = false;
    uint64_t bytes = 0;
    MonoUs retry_at{INT64_MIN};
  };

  std::string CheckpointPath() const;
  bool DescribeGroups(std::vector<GroupState>* groups);
  void KeepTopology(const GroupState& topology);
  // Records the last index that the base has of each partition that the shard leads. False if one
  // has changed its leader.
  bool PlaceServed(size_t shard);
  void TakeBackUncommitted();
  void AdoptIfCommitted();
  void AdoptIfLogged();
  void GiveUp(const std::string& why);

  DriverContext* context_;
  Checkpointing checkpoint_;
  bool is_base_wanted_ = false;
  uint64_t base_bytes_ = 0;
  uint64_t received_bytes_ = 0;   // of whole partitions, since the log's base
  uint64_t all_recorded_at_ = 0;  // the log's position when all groups last got a checkpoint record
};

}  // namespace torc::cluster
