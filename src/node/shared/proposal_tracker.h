#pragma once

// ProposalTracker: between a replica and the shard that has its partition's data. A replica counts in log
// indexes and assumes that its store does at once what it is told; the shard reads its messages
// later, executes first and numbers its units by itself. The tracker translates, and keeps the order
// right where both disagree for a moment: proposals of a term that is over are not appended, and
// what the next primary sends waits until the shard has said that no more of them will come.
//
// The shard can take back only its own units. So the entries that a new primary has from an earlier
// one go to the shard when they are committed, not when the replica wants them applied.
//
// Pure: messages in, messages out. One for each data group.

#include <memory>
#include <vector>

#include "base/lean_deque.h"
#include "base/prefetch.h"
#include "cluster/raft/replica.h"
#include "node/shared/shard_link.h"

namespace torc::cluster {

class alignas(64) ProposalTracker {
 public:
  explicit ProposalTracker(PartitionId partition, size_t shard = 0)
      : partition_(partition), shard_(static_cast<uint8_t>(shard)) {}
  ProposalTracker(ProposalTracker&&) = default;

  // After a restart: the shard's store has all entries up to this index.
  void Restored(LogIndex index) { store_index_ = index; }
  // During the replay before Restored: each committed entry, in order. Returns what the store must
  // apply for it, which may be nothing.
  SharedBytes Followed(LogIndex index, const LogEntry& entry);
  // Likewise: the store is replaced by a snapshot, or by nothing.
  void Replaced(LoadedPartition* loaded);

  // --- What the replica said, in the order of Output's fields; messages go to `out`
  void Lost(LogIndex index);
  void StoreStep(const StoreStep& step, const Replica* replica,
                 std::unique_ptr<LoadedPartition> loaded, std::vector<ToShard>* out);
  void Committed(LogIndex index, std::vector<ToShard>* out);
  // Sends the shard the entries that are due and committed. Call it after the store steps.
  void ApplyCommitted(const Replica& replica, std::vector<ToShard>* out);
  // The replica leads, and has committed an entry of its own term: clients may be served.
  void Lead(Term term, std::vector<ToShard>* out);
  // A leadership transfer begins, or is given up. Requests wait during it.
  void Pause(bool pause, std::vector<ToShard>* out);
  // The replica has stepped down.
  void Yield(std::vector<ToShard>* out);
  // A shard that does not lead undoes its uncommitted units, and has what a follower has. They stay in
  // the log, and are applied like inherited entries should they be committed after all.
  void TakeBack(const Replica& replica, std::vector<ToShard>* out);
  // The same, if that lets a deposed leader's data go into a base.
  void TakeBackUncommitted(const Replica& replica, std::vector<ToShard>* out);
  // A copy may be read once it is a voter's, or a learner's that has got as far as its own admission.
  void NoteMembers(const Replica& replica, std::vector<ToShard>* out);
  // Tells the shard that its copy, with what was sent so far, has every write acknowledged before
  // `as_of`.
  void Current(MonoUs as_of, std::vector<ToShard>* out);

  // Counts the bytes of entries that went to the disk.
  void NoteWritten(size_t bytes) { unrecorded_bytes_ += bytes; }
  // Whether a checkpoint record is due. If so, the caller must write one.
  bool TakeUnrecorded(const Replica& replica, size_t bytes_max);

  // --- What the shard said
  // Whether a unit belongs to the present term: then it is proposed, and Appended says where. What
  // comes before the shard has stopped is of its former leadership, even in the same term.
  bool Accepts(Term term) const { return leading_ && !stopping_ && term == term_; }
  // After an earlier pause the shard has served again.
  bool IsLastPause(uint64_t number) const { return number == pause_count_; }
  // Before the replica appends a part of a long unit.
  void NotePart(std::string_view payload, const Replica& replica);
  void Appended(UnitNumber number, LogIndex index);
  void Stopped(std::vector<ToShard>* out);
  // The shard wants to be told when all copies have the unit.
  void AwaitAll(UnitNumber number, LogIndex committed);
  bool awaits_all() const { return !awaited_by_all_.empty(); }
  // All copies have the entries up to this index.
  void KeptByAll(LogIndex index, std::vector<ToShard>* out);

  // Prefetches what a replicated write reads.
  void Prefetch() const { PrefetchBytes(this, 128); }
  PartitionId partition() const { return partition_; }
  size_t shard() const { return shard_; }
  void set_shard(size_t shard) { shard_ = static_cast<uint8_t>(shard); }
  bool leading() const { return leading_; }
  // See Replica::DropStaleCopy.
  bool is_dropped() const { return is_dropped_; }
  // The shard has a whole copy, and none of its own uncommitted units in it.
  bool has_clean_copy() const { return is_whole_ && !leading_ && !stopping_ && !has_own_tail(); }
  // No message for the shard is held back.
  bool is_told_all() const { return !stopping_; }
  // All units are committed, or given up.
  bool settled() const { return units_.empty(); }
  // The log ends with units of this node whose fate is unknown.
  bool has_own_tail() const { return !settled() || store_index_ < taken_back_; }
  // Entries wait for ApplyCommitted.
  bool is_behind() const { return store_index_ < due_index_; }
  Term term() const { return term_; }
  UnitNumber appended() const { return appended_; }
  // The last index that the shard's store has, once it has read its messages.
  LogIndex store_index() const { return store_index_; }
  // Like store_index, but without the parts of an incomplete unit: no checkpoint contains those.
  // 0 if the parts came with a snapshot.
  LogIndex whole_index() const { return has_parts_ ? whole_index_ : store_index_; }

 private:
  struct Unit {
    UnitNumber number;
    LogIndex index;
  };
  void UndoLost(LogIndex first, const Replica* replica, std::vector<ToShard>* out);
  LogIndex LastToApply(const Replica& replica) const;
  // Holds the message back until the shard has confirmed the end of the former term.
  void Send(ToShard message, std::vector<ToShard>* out);

  PartitionId partition_;
  uint8_t shard_;
  bool leading_ = false;
  bool is_whole_ = false;
  bool is_dropped_ = false;
  bool stopping_ = false;   // the shard has not said yet that it has stopped
  bool has_parts_ = false;  // the last applied entry is a part, and more follow
  Term term_;
  UnitNumber appended_ = 0;
  size_t unrecorded_bytes_ = 0;
  LogIndex store_index_;
  LogIndex due_index_;        // the replica wants entries applied up to here
  LeanDeque<Unit, 4> units_;  // appended by us, not known to be committed
  LogIndex whole_index_;      // while has_parts_: the last entry before the unit's first part
  LeanDeque<Unit> awaited_by_all_;
  std::vector<ToShard> waiting_;
  uint64_t pause_count_ = 0;
  LogIndex taken_back_;  // the last entry of TakeBack
  // The entries of each long unit of this node's, at least of those that are not committed.
  std::vector<std::vector<LogIndex>> long_units_;
};

}  // namespace torc::cluster
