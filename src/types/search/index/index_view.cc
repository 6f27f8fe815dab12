#include "types/search/index/index_view.h"

#include "store/undo_copies.h"

namespace torc {

IndexView::IndexView(ShardIndexes* shard, const IndexSpec& spec, const PartitionSet* mask,
                     UnixMs now)
    : shard_(shard),
      index_(&shard->Of(spec)),
      mask_(mask),
      now_(now),
      serial_(index_->AddView(this)) {}

IndexView::~IndexView() {
  SteadyPace pace;
  Release(pace);
  index_->RemoveView(this);
}

void IndexView::Release(Pace& pace) {
  constexpr uint64_t kUnitsOfCopy = 30;
  Lose();
  for (; !changed_.empty(); pace.Step(kUnitsOfCopy)) {
    if (Entry* const copy = changed_.begin()->second) {
      copied_.erase(copy->key());
      shard_->keyspace().graveyard().Discard(copy);
    }
    changed_.erase(changed_.begin());
  }
}

const IndexView::Totals& IndexView::totals() {
  if (totals_) return *totals_;
  totals_ = Totals{};
  for (const PartitionId partition : shard_->partitions() & *mask_) {
    totals_->document_count += index_->part(partition).document_count;
    totals_->length += index_->part(partition).length;
  }
  return *totals_;
}

std::optional<DocumentId> IndexView::Find(std::string_view key) const {
  const auto copied = copied_.find(key);
  return copied == copied_.end() ? index_->Find(key) : copied->second;
}

bool IndexView::HasAll() {
  return changed_.empty() && totals().document_count == index_->record_count();
}

const Entry* IndexView::EntryOf(DocumentId id) const {
  if (is_lost_) return nullptr;
  if (const auto changed = changed_.find(id); changed != changed_.end()) return changed->second;
  const Document& document = index_->documents()[id];
  const Entry* const entry = shard_->EntryOf(index_->spec().db, document.partition, document.key);
  if (entry == nullptr && keyspace().tier() != nullptr && on_unreadable_) on_unreadable_();
  return entry;
}

bool IndexView::Resume() {
  if (!is_lost_) shard_->FindTables(index_->spec().db, *mask_);
  return !is_lost_;
}

void IndexView::NoteChange(DocumentId id, const Entry* entry) {
  totals();
  const auto [changed, is_first] = changed_.emplace(id, nullptr);
  if (!is_first || entry == nullptr) return;
  changed->second = SharingCopy(shard_->keyspace(), *entry, Entry::kNoExpiry);
  copied_.emplace(changed->second->key(), id);
}

}  // namespace torc
