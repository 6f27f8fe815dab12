#pragma once

// ShardIndex: one index over the keys of one shard, led here or copied.
//
// It is derived state, and follows *tables*, not commands. For each partition it knows which table it
// has read (a serial number), and that table tells it of every change (store/database.h). Whenever
// another table stands in that place, after a flush, its undo, SWAPDB, a load or a move, the old
// documents are stale at once and removed in slices, and the new table is scanned in slices. A new
// index is the same case. A query waits until the partitions that it asks for are scanned.
//
// A document that goes while a view is open (index_view.h) is *retired*: its record, terms and values
// stay until the views that were open then are closed. A large one is retired too, and freed in
// slices; if a key comes with the same terms before that begins, as after EXPIRE or HINCRBY, it gets the
// record.
//
// A large document is written in slices (document_draft.h). Meanwhile it is in the *backlog*, and queries
// wait. It is written at once if the backlog is full, or if writers keep a query waiting.

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "store/keyspace.h"
#include "types/search/index/build_watch.h"
#include "types/search/index/document_draft.h"
#include "types/search/index/index_spec.h"
#include "types/search/index/tree_walk.h"
#include "types/search/text/analyzer.h"
#include "types/search/vectors/vector_index.h"

namespace torc {

class IndexView;

class ShardIndex {
 public:
  struct Part {
    uint32_t table_serial = 0;  // 0: the partition has no table here
    bool is_scanned = true;
    uint64_t scan_position = 0;
    uint64_t document_count = 0;
    double length = 0;  // of all its documents
  };
  struct Failures {
    uint64_t count = 0;
    std::string last_error{};
    std::string last_key{};
  };

  ShardIndex(std::shared_ptr<const IndexSpec> spec, size_t partition_count, uint64_t hash_seed);
  ShardIndex(const ShardIndex&) = delete;
  ShardIndex& operator=(const ShardIndex&) = delete;

  // --- Changes
  // From now on this table is the partition's. With `is_scanned` its keys so far are left out.
  void Follow(PartitionId partition, uint32_t table_serial, bool is_scanned);
  // Before the value of a covered key changes or goes.
  void NoteChange(const Entry& entry);
  enum class Cause : uint8_t { kWrite, kScan };
  void Update(PartitionId partition, const Entry& entry, UnixMs now, Cause cause = Cause::kWrite);
  void Remove(std::string_view key);
  // Reads the next few keys of a partition that is not scanned yet.
  void ScanSome(PartitionId partition, const Keyspace& holder, UnixMs now);
  // A key of which a field has expired, if there is one. It has to be updated or removed.
  std::optional<std::string> DueKey(UnixMs now) const;
  // These do some tens of microseconds of work, and return true if there is more: removing stale
  // documents and linking vectors; freeing an index that was dropped.
  bool TidySome();
  bool FreeSome();
  // Writes a piece of the backlog; false if there is none.
  bool WriteSome();
  // Somebody waits for the backlog to end, or has found it empty.
  void NoteAwaited(UnixMs now) { awaited_at_ = now; }
  void NoteServed();
  // The first scan has ended, or cannot go on.
  void NoteBuilt();
  // Call it after work on the scan was tried. True if that is stalled (build_watch.h).
  bool LookAtBuild(int64_t now_ms) { return build_.Look(!is_scanned(), now_ms); }
  bool is_scanned() const { return unscanned_count_ == 0; }

  // Returns its serial number.
  uint64_t AddView(IndexView* view);
  void RemoveView(IndexView* view) { std::erase(views_, view); }
  const std::vector<IndexView*>& views() const { return views_; }

  // --- Reading
  const IndexSpec& spec() const { return *spec_; }
  const Part& part(PartitionId partition) const { return parts_[partition.value()]; }
  bool IsCurrent(const Document& document) const {
    return document.table_serial != 0 &&
           document.table_serial == part(document.partition).table_serial;
  }
  std::optional<DocumentId> Find(std::string_view key) const;
  // By id, unused, retired and stale ones among them.
  const std::deque<Document>& documents() const { return documents_; }
  size_t record_count() const { return by_key_.size() + retired_.size() + backlog_.size(); }
  const std::deque<DocumentDraft>& backlog() const { return backlog_; }
  const TermDictionary& terms() const { return terms_; }
  // visit(document) for a numeric field's numbers or a geo field's latitudes within the bounds, until
  // it returns false. It may pause.
  template <typename Visit>
  void ForEachBetween(FieldIndex field, double low, double high, const Visit& visit) const {
    WalkTree(values_[field], values_[field].lower_bound({low, 0}), values_version_,
             [&](const auto& value) { return value.first <= high && visit(value.second); });
  }
  // Null unless it is a vector field.
  const VectorIndex* vectors(FieldIndex field) const { return vectors_[field].get(); }
  const Failures& failures() const { return failures_; }
  uint64_t document_bytes() const { return document_bytes_; }
  uint64_t vector_bytes() const;

 private:
  using Draft = std::deque<DocumentDraft>::iterator;

  // False if the key is no document of this index.
  bool Read(const Entry& entry, UnixMs now, DocumentReading* reading);
  // An unused record, or the one that was just retired if it has the reading's terms.
  DocumentId TakeRecord(const DocumentReading& reading);
  DocumentId Insert(PartitionId partition, std::string_view key, DocumentReading* reading,
                    UnixMs now, Cause cause);
  bool MayDefer(const DocumentDraft& draft, UnixMs now, Cause cause);
  // True if the draft has become a document.
  bool Write(DocumentDraft& draft, size_t bytes_goal);
  Draft FindDraft(std::string_view key);
  Draft Cancel(const Draft& draft);
  void SetFieldDeadline(std::string_view key, std::optional<int64_t> deadline_ms);
  void Erase(DocumentId id);
  // These take one from `*parts_left` for each term or measure, and return true if none is left.
  bool FreeMeasures(DocumentId id, size_t* parts_left);
  bool FreeRecord(DocumentId id, size_t* parts_left);
  // Frees about so many parts of retired documents; true if there are more that no view needs.
  bool FreeRetired(size_t parts_max);

  std::shared_ptr<const IndexSpec> spec_;
  uint64_t hash_seed_;
  Analyzer analyzer_;
  std::vector<Part> parts_;  // by partition
  std::deque<Document> documents_;
  std::vector<DocumentId> unused_;
  absl::btree_set<std::pair<uint64_t, DocumentId>> by_key_;  // its hash
  // Of hashes whose fields expire, also those that are left out until then: when the next does.
  std::map<std::string, int64_t, std::less<>> field_deadlines_;
  absl::btree_set<std::pair<int64_t, std::string_view>> by_field_deadline_;
  TermDictionary terms_;
  std::vector<ValueTree> values_;                      // by field
  std::vector<std::unique_ptr<VectorIndex>> vectors_;  // likewise
  uint64_t values_version_ = 0;
  DocumentDraft::Target target_{&spec_->definition, &analyzer_, &terms_, &values_, &vectors_};
  std::deque<DocumentDraft> backlog_;
  std::optional<UnixMs> awaited_at_;
  size_t deferral_count_ = 0;  // of writes, while the backlog is awaited
  // Of large records that have all their terms: DocumentReading::terms_fingerprint.
  absl::btree_map<DocumentId, uint64_t> terms_fingerprints_;
  std::vector<IndexView*> views_;  // the oldest first
  uint64_t last_view_serial_ = 0;
  std::deque<std::pair<DocumentId, uint64_t>> retired_;  // with the last view's serial at that time
  uint64_t stale_count_ = 0;
  size_t sweep_at_ = 0;
  uint64_t document_bytes_ = 0;
  size_t unscanned_count_ = 0;  // of partitions
  BuildWatch build_;
  bool is_built_ = false;
  Failures failures_;
};

}  // namespace torc
