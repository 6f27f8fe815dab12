#include "store/keyspace_undo.h"

#include <utility>

#include "base/check.h"
#include "store/keyspace.h"
#include "store/tier/keyspace_tier.h"
#include "store/undo_copies.h"

namespace torc {

void KeyspaceUndo::SetUndo(UndoLog* undo) {
  keyspace_->undo_log_ = undo;
  keyspace_->NoteWhoIsShownWrites();
}

UndoLog* KeyspaceUndo::log() const {
  return keyspace_->undo_log_;
}

void KeyspaceUndo::ImageOf(DbIndex db, PartitionId partition, const Entry& entry) {
  // A value whose last part has just expired counts as absent: its key is about to be removed.
  if (entry.has_parts_deadline() && keyspace_->ops(entry).length(entry) == 0) {
    return keyspace_->undo_log_->AddAbsent(db, partition, entry.key(), &entry);
  }
  keyspace_->undo_log_->AddEntry(db, partition, &entry,
                                 SharingCopy(*keyspace_, entry, entry.expiry_ms()));
}

UndoLog* KeyspaceUndo::BeforePatch(DbIndex db, PartitionId partition, Entry* entry) {
  UndoLog* const undo = std::exchange(keyspace_->undo_log_, nullptr);
  keyspace_->BeforeWrite(db, partition, entry);
  keyspace_->undo_log_ = undo;
  return undo != nullptr && !undo->Covers(entry) ? undo : nullptr;
}

void KeyspaceUndo::KeepFlushed(DbIndex db, PartitionId partition, PartitionTable* table) {
  if (table->owed_to != keyspace_ || table->empty()) SnapshotWalk::ShowAll(table);
  if (!table->has_keys()) return;
  auto image = std::make_shared<PartitionTable>(
      std::exchange(*table, PartitionTable(keyspace_->options_->hash_seed)));
  if (image->owed_to != nullptr) keyspace_->snapshot_.AddOwed(image);
  keyspace_->undo_log_->AddTable(db, partition, std::move(image));
}

// Keeps a flushed database so that the flush can be undone: each table becomes an image.
void KeyspaceUndo::KeepFlushed(DbIndex db, std::unique_ptr<Database> database) {
  const bool needed = keyspace_->snapshot_.Needs(database.get());
  for (size_t i = 0; i < database->tables.size(); ++i) {
    KeepFlushed(db, PartitionId(static_cast<uint16_t>(i)), &database->tables[i]);
  }
  // The snapshot walk refers to the database by its address.
  if (needed) keyspace_->graveyard_.KeepForSnapshot(std::move(database));
}

void KeyspaceUndo::UndoOne(UndoImage& image) {
  if (image.kind == UndoImage::Kind::kSwap)
    return keyspace_->partitions_.Swap(image.db, image.other_db, image.partition);
  if (image.kind == UndoImage::Kind::kTable) {
    // Keys created after the flush have later images of their own, which are already undone. The
    // table's bytes still count in the keyspace where it was flushed.
    Keyspace& flushed = keyspace_->twin_ != nullptr && keyspace_->twin_->undo_log_ != nullptr
                            ? *keyspace_->twin_
                            : *keyspace_;
    SnapshotWalk::ShowAll(image.table.get());  // the walk may have passed its place
    flushed.usage_.CountOut(*image.table);
    PartitionData data;
    data.emplace_back(image.db, std::move(*image.table));
    return keyspace_->partitions_.PutPartition(image.partition, std::move(data));
  }
  const KeyRef key = keyspace_->Ref(image.key_text());
  if (image.kind == UndoImage::Kind::kRow) {
    image.entry = keyspace_->tier_->ReadImage(image);
    if (image.entry == nullptr)
      keyspace_->tier_->shared().damaged().Note(DamagedRow(),
                                                {.table = image.patch->table, .key = {}});
    image.patch.reset();
  }
  const FoundEntry found = keyspace_->Peek(image.db, key);
  // A key that cannot be read needs no patch: it has been noted as damaged.
  if (image.patch != nullptr && !found && keyspace_->tier_ != nullptr &&
      keyspace_->tier_->MayBeCold(image.db, key))
    return;
  TORC_CHECK(image.patch == nullptr || found, "a patch has its key");
  if (image.kind == UndoImage::Kind::kExpiry) {
    keyspace_->SetExpiry(image.db, key, found, image.patch->expiry_ms);
  } else if (image.kind == UndoImage::Kind::kBytes) {
    Entry* const entry = keyspace_->packing_.OpenForWrite(image.db, key, found.entry);
    keyspace_->BeforeWrite(image.db, key.partition, entry);
    keyspace_->ops(*entry).restore_bytes(entry, *image.patch);
  } else {
    if (found) keyspace_->Remove(image.db, key, found);
    if (image.entry != nullptr)
      keyspace_->Adopt(image.db, key, std::exchange(image.entry, nullptr));
  }
  keyspace_->usage_.EndWrites();
}

void KeyspaceUndo::Undo(std::vector<UndoImage> images) {
  UndoLog* const undo = std::exchange(keyspace_->undo_log_, nullptr);
  keyspace_->NoteWhoIsShownWrites();
  for (size_t i = images.size(); i-- > 0;) UndoOne(images[i]);
  SetUndo(undo);
}

void KeyspaceUndo::Forget(std::vector<UndoImage> images) {
  for (UndoImage& image : images) {
    if (image.entry != nullptr) keyspace_->graveyard_.Discard(std::exchange(image.entry, nullptr));
    if (image.table == nullptr) continue;
    if (image.table->owed_to != keyspace_) SnapshotWalk::ShowAll(image.table.get());
    keyspace_->graveyard_.Bury(std::move(*image.table));
  }
}

}  // namespace torc
