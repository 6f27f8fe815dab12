#include "store/undo_log.h"

#include <algorithm>
#include <utility>

namespace torc {

void UndoLog::See(const Entry* entry) {
  seen_.push_back(entry);
  if (seen_.size() == kListedMax + 1) many_seen_.insert(seen_.begin(), seen_.end());
  if (seen_.size() > kListedMax) many_seen_.insert(entry);
}

bool UndoLog::Covers(const Entry* entry) const {
  if (seen_.size() > kListedMax) return many_seen_.contains(entry);
  return std::find(seen_.rbegin(), seen_.rend(), entry) != seen_.rend();
}

void UndoLog::AddEntry(DbIndex db, PartitionId partition, const Entry* entry, Entry* copy) {
  See(entry);
  images_.push_back({.kind = UndoImage::Kind::kEntry,
                     .db = db,
                     .partition = partition,
                     .entry = copy,
                     .original = entry});
}

void UndoLog::AddAbsent(DbIndex db, PartitionId partition, std::string_view key,
                        const Entry* entry) {
  See(entry);
  images_.push_back({.db = db, .partition = partition, .key = std::string(key)});
}

void UndoLog::AddTable(DbIndex db, PartitionId partition, std::shared_ptr<PartitionTable> table) {
  images_.push_back({.kind = UndoImage::Kind::kTable,
                     .db = db,
                     .partition = partition,
                     .table = std::move(table)});
}

UndoPatch* UndoLog::AddPatch(UndoImage::Kind kind, DbIndex db, PartitionId partition,
                             std::string_view key) {
  images_.push_back({.kind = kind,
                     .db = db,
                     .partition = partition,
                     .key = std::string(key),
                     .patch = std::make_unique<UndoPatch>()});
  return images_.back().patch.get();
}

void UndoLog::Uncover(const Entry* entry) {
  if (!Covers(entry)) return;
  std::erase(seen_, entry);
  many_seen_.erase(entry);
}

std::vector<UndoImage> UndoLog::TakeAll() {
  seen_.clear();
  if (!many_seen_.empty()) many_seen_.clear();
  return std::exchange(images_, {});
}

std::vector<UndoImage> UndoLog::TakeOf(DbIndex db, std::string_view key, Rest rest) {
  const auto belongs = [&](const UndoImage& image) {
    return !image.is_of_table() && image.db == db && image.key_text() == key;
  };
  const auto first = std::stable_partition(images_.begin(), images_.end(),
                                           [&](const UndoImage& image) { return !belongs(image); });
  std::vector<UndoImage> taken(std::make_move_iterator(first),
                               std::make_move_iterator(images_.end()));
  images_.erase(first, images_.end());
  if (rest == Rest::kNothing) return taken;
  for (const UndoImage& image : taken) Uncover(image.original);
  return taken;
}

}  // namespace torc
