#pragma once

// Vnode: the available keys of one shard's partitions: their coordinator, their values and their part
// of the disk tier. Only the shard's thread uses it, or one that has borrowed the shard. The keys stay
// here whoever leads their partition, and go with it to another shard.

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/available/available_node.h"
#include "node/available/available_tier.h"
#include "node/available/available_values.h"

namespace torc::cluster {

class Vnode {
 public:
  // The node is open, and outlives it.
  Vnode(AvailableNode* node, size_t shard, available::Now now);
  Vnode(const Vnode&) = delete;
  Vnode& operator=(const Vnode&) = delete;

  available::Coordinator& coordinator() { return coordinator_; }
  AvailableValues& values() { return values_; }
  AvailableTier* tier() { return tier_.get(); }  // may be null

  // --- Turns
  void FollowSettings();
  void FollowOrders();
  // A slice of all that no client has asked for just now. True if commands that wait for the disk
  // tier or a busy key should be tried again.
  bool Work(available::Now now);
  bool has_work() const { return is_behind_ || port_.has_news || values_.copier().is_busy(); }
  MonoUs due() const { return snapshot_ ? std::min(next_tick_, next_slice_) : next_tick_; }
  bool has_output() const {
    return coordinator_.has_output() || coordinator_.has_frames() || handed_ != mark_;
  }
  // Gives the output to the VnodeWriter.
  void HandOver();
  // All batches up to this one are safe here, and at so many nodes as far as they wanted that.
  uint64_t Kept(available::Copies copies) const;

  // --- Keys (vnode_keys.cc)
  // Runs a form of a command.
  KeyEvents Run(const CommandContext& context, available::Copies copies);
  void Prefetch(DbIndex db, std::span<const PreparedCommand> commands);
  // Of the keys that have live items in the slot, due or not.
  std::vector<std::pair<uint32_t, std::string>> KeysIn(Slot slot) const;
  // Removes the best of a few keys, if its Eviction::Score at that shard is at least `score_min`.
  bool Evict(std::span<const PartitionId> partitions, uint64_t score_min, Shard* shard);
  void MoveStats(Keyspace* served);
  // Whether the partition could come or go.
  bool IsAtRest(PartitionId partition);
  void Give(PartitionId partition, Vnode* to);

 private:
  void TakeInbox(available::Now now);
  bool IsAboutBusyKeys(const Parcel& parcel) const;
  void Tick(available::Now now);
  void LogRepair(MonoUs now);
  void ContinueSnapshot(MonoUs now);

  AvailableNode& node_;
  const size_t shard_;
  VnodePort& port_;
  available::Coordinator coordinator_;
  EngineOptions options_;  // of the values
  AvailableValues values_;
  std::unique_ptr<AvailableTier> tier_;

  VnodeOrders orders_;
  uint64_t orders_count_ = 0;
  std::vector<Parcel> arrived_;                                               // scratch space
  std::array<std::string, available::ItemTable::kPrefetchedMax> prefetched_;  // likewise
  std::deque<Parcel> inbox_;
  std::vector<Parcel> postponed_;  // until a key is not busy, or has been read from the disk
  VnodeMark mark_;
  VnodeMark handed_;
  bool is_behind_ = false;    // the last turn has left work
  bool is_settling_ = false;  // more keys are due than it has removed
  MonoUs next_tick_{INT64_MIN};
  std::optional<available::ItemTable::Cursor> snapshot_;  // while one is under way
  MonoUs next_slice_{INT64_MIN};                          // of it
  size_t logged_bytes_ = 0;                               // since its last slice
  int cold_slices_ = 0;                                   // in a row, that waited for the tier
  ProgressLog repair_log_;
  uint64_t repaired_slots_max_ = 0;  // of the repair under way
};

}  // namespace torc::cluster
