#pragma once

// ShardIndex: one index over the keys of one shard, led here or copied.
//
// It is derived state, and follows *tables*, not commands. For each partition it knows which table it
// has read (a serial number), and that table tells it of every change (store/database.h). Whenever
// another table stands in that place, after a flush, its undo, SWAPDB, a load or a move, the old
// documents are stale at once and removed in slices, and the new table is scanned in slices. A new
// index is the same case. A query waits until the partitions that it asks for are scanned.

#include <absl/container/btree_set.h>

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "store/database.h"
#include "types/search/index/document.h"
#include "types/search/index/index_spec.h"
#include "types/search/text/analyzer.h"
#include "types/search/vectors/vector_index.h"

namespace torc {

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
  using ValueTree = absl::btree_set<std::pair<double, DocumentId>>;

  ShardIndex(std::shared_ptr<const IndexSpec> spec, size_t partition_count, uint64_t hash_seed);

  // --- Changes
  // From now on this table is the partition's. With `is_scanned` its keys so far are left out.
  void Follow(PartitionId partition, uint32_t table_serial, bool is_scanned);
  void Update(PartitionId partition, const Entry& entry, UnixMs now);
  void Remove(std::string_view key);
  // Reads the next few keys of a partition that is not scanned yet.
  void ScanSome(PartitionId partition, const PartitionTable& table, UnixMs now);
  // A key of which a field has expired, if there is one. It has to be updated or removed.
  std::optional<std::string> DueKey(UnixMs now) const;
  // These do some tens of microseconds of work, and return true if there is more: removing stale
  // documents and linking vectors; freeing an index that was dropped.
  bool TidySome();
  bool FreeSome();
  // The first scan has ended, or cannot go on.
  void NoteBuilt();

  // A query that yields holds iterators, so nothing is scanned or tidied meanwhile.
  int reader_count = 0;

  // --- Reading
  const IndexSpec& spec() const { return *spec_; }
  const Part& part(PartitionId partition) const { return parts_[partition.value()]; }
  bool IsCurrent(const Document& document) const {
    return document.table_serial != 0 &&
           document.table_serial == part(document.partition).table_serial;
  }
  std::optional<DocumentId> Find(std::string_view key) const;
  // By id, unused and stale ones among them.
  const std::deque<Document>& documents() const { return documents_; }
  size_t document_count() const { return by_key_.size(); }  // stale ones too
  const TermDictionary& terms() const { return terms_; }
  // Of a numeric field its numbers, of a geo field its latitudes.
  const ValueTree& values(FieldIndex field) const { return values_[field]; }
  // Null unless it is a vector field.
  const VectorIndex* vectors(FieldIndex field) const { return vectors_[field].get(); }
  const Failures& failures() const { return failures_; }
  uint64_t document_bytes() const { return document_bytes_; }

 private:
  struct Reading;

  // False if the key is no document of this index.
  bool Read(const Entry& entry, UnixMs now, Reading* reading);
  DocumentId Insert(PartitionId partition, std::string_view key, const Reading& reading);
  void AddWords(DocumentId id, FieldIndex field, const Reading& reading);
  void AddValues(DocumentId id, FieldIndex field, const std::vector<std::string>& values);
  void SetFieldDeadline(std::string_view key, std::optional<int64_t> deadline_ms);
  void Erase(DocumentId id);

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
  uint64_t stale_count_ = 0;
  size_t sweep_at_ = 0;
  uint64_t document_bytes_ = 0;
  bool is_built_ = false;
  Failures failures_;
};

}  // namespace torc
