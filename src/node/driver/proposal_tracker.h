#pragma once

// ProposalTracker: between a replica and the shard that has its partition's data. A replica counts in log
// indexes and assumes that its store does at once what it is told; the shard is another thread,
// which executes first and numbers its units by itself. The tracker translates, and keeps the order
// right where both disagree for a moment: proposals of a term that is over are not appended, and
// what the next primary sends waits until the shard has said that no more of them will come.
//
// The shard can take back only its own units. So the entries that a new primary has from an earlier
// one go to the shard when they are committed, not when the replica wants them applied.
//
// Pure: messages in, messages out. One for each data group, on the consensus thread.

#include <memory>
#include <vector>

#include "base/lean_deque.h"
#include "cluster/raft/replica.h"
#include "node/shard_link.h"

namespace torc::cluster {

class ProposalTracker {
 public:
  explicit ProposalTracker(PartitionId partition) : partition_(partition) {}
  ProposalTracker(ProposalTracker&&) = default;

  // The shard's store has all entries up to here: after a recovery.
  void Restored(LogIndex index) { store_index_ = index; }
  // Before that, each entry that the store was given, in order.
  void Followed(LogIndex index, const LogEntry& entry);

  // --- What the replica said, in the order of Output's fields; messages go to `out`
  void Lost(LogIndex index);
  void StoreStep(const StoreStep& step, const Replica* replica,
                 std::unique_ptr<LoadedPartition> loaded, std::vector<ToShard>* out);
  void Committed(LogIndex index, std::vector<ToShard>* out);
  // After the store's steps, if more is committed.
  void ApplyCommitted(const Replica& replica, std::vector<ToShard>* out);
  // The replica leads, and has committed an entry of its own term: clients may be served.
  void Lead(Term term, std::vector<ToShard>* out);
  // Another node is to take over, or does not after all: requests wait meanwhile.
  void Pause(bool pause, std::vector<ToShard>* out);
  // It leads no more.
  void Yield(std::vector<ToShard>* out);
  // A copy may be read once it is a voter's: a learner's may be empty yet.
  void NoteMembers(const Replica& replica, std::vector<ToShard>* out);
  // With what the shard was told so far, it has all that was acknowledged before that moment.
  void Current(MonoUs as_of, std::vector<ToShard>* out);

  // Entries of so many bytes went to the disk.
  void NoteWritten(size_t bytes) { unrecorded_bytes_ += bytes; }
  // Whether a checkpoint record is due, which is then taken to be written.
  bool TakeUnrecorded(const Replica& replica, size_t bytes_max);

  // --- What the shard said
  // Whether a unit belongs to the present term: then it is proposed, and Appended says where.
  bool Accepts(Term term) const { return leading_ && term == term_; }
  void Appended(UnitNumber number, LogIndex index);
  void Stopped(std::vector<ToShard>* out);
  // It wants to hear when all copies have the unit.
  void AwaitAll(UnitNumber number, LogIndex committed);
  bool awaits_all() const { return !awaited_by_all_.empty(); }
  // They have all up to here.
  void KeptByAll(LogIndex index, std::vector<ToShard>* out);

  PartitionId partition() const { return partition_; }
  bool leading() const { return leading_; }
  // See Replica::DropStaleCopy.
  bool is_dropped() const { return is_dropped_; }
  // The shard has been told all there is for its store.
  bool is_told_all() const { return !stopping_; }
  // All units are committed, or given up.
  bool settled() const { return units_.empty(); }
  // Entries wait for ApplyCommitted.
  bool is_behind() const { return store_index_ < due_index_; }
  Term term() const { return term_; }
  // What the shard's store has, or will when it has read its messages.
  LogIndex store_index() const { return store_index_; }
  // The same, but for the parts of a unit whose end has not come: those are in no checkpoint.
  LogIndex whole_index() const { return has_parts_ ? whole_index_ : store_index_; }

 private:
  struct Unit {
    UnitNumber number;
    LogIndex index;
  };
  LogIndex LastToApply(const Replica& replica) const;
  // Messages of another term wait for the shard.
  void Send(ToShard message, std::vector<ToShard>* out);

  PartitionId partition_;
  bool leading_ = false;
  bool is_whole_ = false;
  bool is_dropped_ = false;
  bool stopping_ = false;  // the shard has not said yet that it has stopped
  Term term_;
  LeanDeque<Unit, 2> units_;  // appended by us, not known to be committed
  LeanDeque<Unit> awaited_by_all_;
  UnitNumber appended_ = 0;
  size_t unrecorded_bytes_ = 0;
  LogIndex store_index_;
  LogIndex due_index_;      // up to which the replica wants entries applied
  LogIndex whole_index_;    // while has_parts_: the last entry before the unit's first part
  bool has_parts_ = false;  // what was applied last has more behind it
  std::vector<ToShard> waiting_;
};

}  // namespace torc::cluster
