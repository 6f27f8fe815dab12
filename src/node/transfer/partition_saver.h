#pragma once

// PartitionSaver: partitions as they were at one instant each, saved in slices while commands go on.
//
// A walk goes through a partition in the order of hashes. What a unit changes ahead of the walk is
// saved from the unit's undo images, which are the keys as they were, and the walk passes these keys
// over. So a save needs no mark in the entries, and any number of them run beside a snapshot of the
// whole keyspace. A large value is saved from a clone that shares its nodes.

#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <vector>

#include "node/shard_link.h"
#include "store/keyspace.h"

namespace torc::cluster {

class PartitionSaver {
 public:
  // A partition is in one of the two keyspaces, and changes only in `served`. Messages go to `out`.
  // All must outlive the saver.
  PartitionSaver(Keyspace* served, Keyspace* copies, std::vector<ToConsensus>* out);
  ~PartitionSaver();
  PartitionSaver(const PartitionSaver&) = delete;
  PartitionSaver& operator=(const PartitionSaver&) = delete;

  // A kSave, kSaveSome or kSaveNoMore. A new number marks the instant, as a kSaveBegan says; one
  // kSaved follows each message that asks.
  void Handle(const ToShard& message, EvictionPolicy policy);
  // A unit has changed the partition. A flush ends its saves without a state.
  void NoteUnit(PartitionId partition, std::span<const UndoImage> images);
  // The partition has changed other than by a unit: its saves end without a state.
  void GiveUp(PartitionId partition);

  void ReleaseRoom() { room_.Release(); }

  bool busy() const { return !saves_.empty(); }
  bool has_work() const;
  // About 0.1 ms of the oldest save that does not wait; only while no command is in the middle of
  // its changes.
  void Step();

 private:
  struct Save;
  void Begin(const ToShard& message, EvictionPolicy policy);
  const PartitionTable* TableOf(DbIndex db, PartitionId partition) const;
  void Walk(Save* save);
  // Records, until there are enough for a piece of the state; and a part of these into the piece.
  void Make(Save* save);
  void Copy(Save* save);

  Keyspace* served_;
  Keyspace* copies_;
  std::vector<ToConsensus>* out_;
  std::deque<std::unique_ptr<Save>> saves_;
  UnitNumber last_number_ = 0;
  // Scratch space, reused between steps.
  std::vector<const torc::Entry*> segment_;
  Buffer room_;  // for records
};

}  // namespace torc::cluster
