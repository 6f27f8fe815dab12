#pragma once

// KeyspaceUndo: gives an UndoLog the images of a keyspace's changes, and takes back those that a
// group has never committed.

#include <memory>
#include <vector>

#include "store/database.h"
#include "store/undo_log.h"

namespace torc {

class KeyspaceUndo {
 public:
  explicit KeyspaceUndo(Keyspace* keyspace) : keyspace_(keyspace) {}

  // The log gets an image of whatever changes from now on; null: none.
  void SetUndo(UndoLog* undo);
  // Takes changes back, the last first, without an effect; or frees the images: they stay.
  void Undo(std::vector<UndoImage> images);
  void Forget(std::vector<UndoImage> images);
  // Keyspace::BeforeWrite without an undo image. Returns the log that needs a patch from the caller, if any.
  UndoLog* BeforePatch(DbIndex db, PartitionId partition, Entry* entry);

  // For Keyspace and its other parts, while there is a log.
  void ImageOf(DbIndex db, PartitionId partition, const Entry& entry);
  void KeepFlushed(DbIndex db, std::unique_ptr<Database> database);
  void KeepFlushed(DbIndex db, PartitionId partition, PartitionTable* table);

 private:
  void UndoOne(UndoImage& image);

  Keyspace* keyspace_;
};

}  // namespace torc
