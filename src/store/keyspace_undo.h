#pragma once

// KeyspaceUndo: records undo images of a keyspace's changes in an UndoLog, and rolls back the
// changes that a Raft group never committed.

#include <memory>
#include <vector>

#include "store/database.h"
#include "store/undo_log.h"

namespace torc {

class KeyspaceUndo {
 public:
  explicit KeyspaceUndo(Keyspace* keyspace) : keyspace_(keyspace) {}

  // Sets the log that receives an image of every change from now on; null turns this off.
  void SetUndo(UndoLog* undo);
  UndoLog* log() const;
  // Undo rolls the changes back, newest first, and emits no effects. Forget frees the images and
  // keeps the changes.
  void Undo(std::vector<UndoImage> images);
  void Forget(std::vector<UndoImage> images);
  // Forgets what is in the log: the images of commands that have changed nothing.
  void ForgetLogged() {
    if (!log()->empty()) Forget(log()->TakeAll());
  }
  // Like Keyspace::BeforeWrite, but records no undo image. Returns the log to which the caller must
  // add a patch, or null if none is needed.
  UndoLog* BeforePatch(DbIndex db, PartitionId partition, Entry* entry);

  // For Keyspace and its other components, only while an UndoLog is set.
  void ImageOf(DbIndex db, PartitionId partition, const Entry& entry);
  void KeepFlushed(DbIndex db, std::unique_ptr<Database> database);
  void KeepFlushed(DbIndex db, PartitionId partition, PartitionTable* table);

 private:
  void UndoOne(UndoImage& image);

  Keyspace* keyspace_;
};

}  // namespace torc
