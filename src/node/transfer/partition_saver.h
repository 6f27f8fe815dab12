#pragma once

// PartitionSaver: point-in-time snapshots of single partitions, saved in slices while commands run.
//
// A walk visits the partition in hash order. Keys that a unit changes ahead of the walk are saved
// from the unit's undo images, which hold their old state, and the walk skips them. So a save needs
// no mark in the entries, and any number of saves can run alongside a snapshot of the whole
// keyspace. A large value is saved from a clone that shares its nodes.

#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <vector>

#include "node/shared/replica_post.h"
#include "store/keyspace.h"

namespace torc::cluster {

class PartitionSaver {
 public:
  // A partition is in one of the two keyspaces, and changes only in `served`. Messages go to `post`.
  // All must outlive the saver.
  PartitionSaver(Keyspace* served, Keyspace* copies, ReplicaPost* post);
  ~PartitionSaver();
  PartitionSaver(const PartitionSaver&) = delete;
  PartitionSaver& operator=(const PartitionSaver&) = delete;

  // Handles a kSaveSome or kSaveNoMore. A new number starts a save as of now, and sends
  // kSaveBegan. Each request for data gets one kSaved. `units` is the partition's: whoever changes
  // its open unit calls GiveUp.
  void Handle(const ToShard& message, const UnitAssembly& units, EvictionPolicy policy);
  // A unit has changed the partition. A flush or a SWAPDB aborts its saves.
  void NoteUnit(PartitionId partition, std::span<const UndoImage> images);
  // Aborts the partition's saves, because it has changed other than by a unit.
  void GiveUp(PartitionId partition);

  // Reads of the disk tier have ended.
  void NoteColdReads();
  void ReleaseRoom() { room_.Release(); }

  bool busy() const { return !saves_.empty(); }
  bool has_work() const;
  // Does about 0.1 ms of the oldest save that is not paused. Call it only while no command is in
  // the middle of its changes.
  void Step();

 private:
  struct Save;
  void Begin(const ToShard& message, const UnitAssembly& units, EvictionPolicy policy);
  const PartitionTable* TableOf(DbIndex db, PartitionId partition) const;
  void Walk(Save* save);
  void WalkWithTier(Save* save);
  // Make produces records until they fill a piece of the state; Copy copies some into that piece.
  void Make(Save* save);
  void Copy(Save* save);

  Keyspace* served_;
  Keyspace* copies_;
  ReplicaPost* post_;
  std::deque<std::unique_ptr<Save>> saves_;
  UnitNumber last_number_ = 0;
  // Scratch space, reused between steps.
  std::vector<const torc::Entry*> segment_;
  Buffer room_;  // for records
};

}  // namespace torc::cluster
