#pragma once

// IndexView: some partitions of a shard's index, and their keys, as they were at one instant.
//
// Opening one copies nothing. While it is open the index keeps the records of documents that go, and
// the view keeps the value of each before its first change: a copy that shares its nodes.

#include <absl/container/btree_map.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/pace.h"
#include "types/search/index/shard_indexes.h"

namespace torc {

class IndexView {
 public:
  struct Totals {
    uint64_t document_count = 0;
    double length = 0;
  };

  // The index is exact for the mask. The shard and the mask must outlive the view.
  IndexView(ShardIndexes* shard, const IndexSpec& spec, const PartitionSet* mask, UnixMs now);
  ~IndexView();
  IndexView(const IndexView&) = delete;
  IndexView& operator=(const IndexView&) = delete;

  // It may have more documents than the view, and terms and values of those.
  const ShardIndex& index() const { return *index_; }
  UnixMs now() const { return now_; }
  // Expired ones too.
  bool Has(DocumentId id) const {
    const Document& document = index_->documents()[id];
    if (!mask_->Has(document.partition)) return false;
    if (changed_.empty()) return index_->IsCurrent(document);
    const auto changed = changed_.find(id);
    return changed == changed_.end() ? index_->IsCurrent(document) : changed->second != nullptr;
  }
  std::optional<DocumentId> Find(std::string_view key) const;
  // Whether the index has just the documents of the view.
  bool HasAll();
  const Totals& totals();
  // Of a document that it has; valid until the next pause. Null if the view is lost, or if the disk
  // tier cannot read the key: then `on_unreadable` has been called.
  const Entry* EntryOf(DocumentId id) const;
  void set_on_unreadable(std::function<void()> call) { on_unreadable_ = std::move(call); }
  // For fetching that into the cache. Not of a lost view.
  EntryTable::Sought Seek(const Document& document) const {
    return shard_->Seek(index_->spec().db, document.partition, document.key);
  }
  const Keyspace& keyspace() const { return shard_->keyspace(); }

  // After a pause, before anything is read. False if the view is lost: the index was dropped, or
  // another table has taken the place of one of its own. What it gives is of no use then.
  bool Resume();
  void Lose() { is_lost_ = true; }
  // Frees the copies, after which it is lost.
  void Release(Pace& pace);

  // --- For the index
  uint64_t serial() const { return serial_; }
  bool Covers(PartitionId partition) const { return !is_lost_ && mask_->Has(partition); }
  // Before a document comes (`entry` is null), changes or goes.
  void NoteChange(DocumentId id, const Entry* entry);

 private:
  ShardIndexes* shard_;
  ShardIndex* index_;
  const PartitionSet* mask_;
  UnixMs now_;
  uint64_t serial_;
  std::function<void()> on_unreadable_;
  bool is_lost_ = false;
  std::optional<Totals> totals_;
  absl::btree_map<DocumentId, Entry*> changed_;                     // owned; null: it came later
  absl::btree_map<std::string_view, DocumentId, TextLess> copied_;  // by their keys
};

}  // namespace torc
