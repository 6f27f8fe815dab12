#pragma once
// FillLeases: which missing keys some reader is computing, in pools with `fill-wait` or `grace` (the leases
// of Nishtala et al., "Scaling Memcache at Facebook", NSDI 2013).
//
// A lease belongs to the key, not to a connection, since clients send GET and SET on different ones. So
// a SET cannot be matched with its GET. After a DEL, every SET counts as possibly stale for as long as a
// reader that missed before the DEL may still send one.
//
// An expired value in its grace is a copy kept here: the key itself expires as ever, so no other command,
// snapshot or replica knows of it. Nothing here is saved or replicated, and the oldest records are
// forgotten first when there are too many.

#include <absl/container/flat_hash_map.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "store/database.h"
#include "store/pool/pool_rule.h"

namespace torc {

class FillLeases {
 public:
  static constexpr size_t kRecordsMax = 32768;

  enum class Verdict : uint8_t {
    kLeased,    // this reader is to fill the key
    kFilling,   // another one is
    kInGrace,   // likewise, and the expired value will do
    kUnfilled,  // nobody is likely to, so waiting is of no use
  };
  struct Miss {
    Verdict verdict;
    uint64_t lease = 0;              // its number: the same while it lasts, and never 0
    const Entry* expired = nullptr;  // of kInGrace; valid until the next call
  };

  // The keyspace must outlive it.
  explicit FillLeases(Keyspace* keyspace);
  ~FillLeases();
  FillLeases(const FillLeases&) = delete;
  FillLeases& operator=(const FillLeases&) = delete;

  bool empty() const { return records_.empty(); }
  size_t size() const { return records_.size(); }

  // A read has not found the key.
  Miss NoteMiss(DbIndex db, const KeyRef& key, const PoolRule& rule);
  // The key exists again.
  void NoteFilled(DbIndex db, const KeyRef& key);
  // A client has deleted the key, whether or not it existed; or all keys of the partition.
  void NoteDeleted(DbIndex db, const KeyRef& key);
  void NoteCleared(PartitionId partition) { ++clear_counts_[partition.value()]; }
  // The deadline for a value that is set now: about `expiry_ms`, or the end of a lease if it may be stale.
  int64_t DeadlineOfFill(DbIndex db, const KeyRef& key, const PoolRule& rule, int64_t expiry_ms);
  // The entry has expired, and is about to be removed.
  void KeepInGrace(DbIndex db, const KeyRef& key, const Entry& entry, const PoolRule& rule);

  // Forgets some of the records that are over.
  void Tidy();

 private:
  // The times are Unix milliseconds.
  struct Record {
    int64_t lease_until = 0;
    int64_t fills_until = 0;    // a reader that has missed may send its SET
    int64_t suspect_until = 0;  // likewise, of those that missed before a DEL
    int64_t stale_until = 0;    // the latest deadline that a suspect SET got
    int64_t kept_until = 0;
    Entry* expired = nullptr;  // owned
    uint32_t clear_count = 0;  // its partition's, when it was last looked at
    uint8_t lapse_count = 0;   // of leases in a row that ended without a fill
    bool is_contested =
        false;  // a second reader has come since the oldest records were last dropped
  };

  static uint64_t NameOf(DbIndex db, const KeyRef& key) { return key.hash + db.value(); }
  // Both bring the record up to date. Find returns null if there is none.
  Record* Find(DbIndex db, const KeyRef& key);
  Record& FindOrAdd(DbIndex db, const KeyRef& key);
  void Invalidate(Record* record);
  void DropExpired(Record* record);
  void DropOldest();

  Keyspace* keyspace_;
  absl::flat_hash_map<uint64_t, Record> records_;
  std::deque<uint64_t> order_;          // their names, the oldest first
  std::vector<uint32_t> clear_counts_;  // by partition
  size_t grace_bytes_ = 0;
};

}  // namespace torc
