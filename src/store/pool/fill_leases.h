#pragma once
// FillLeases: which missing keys some reader is computing, in pools with `fill-wait` or `grace` (the leases
// of Nishtala et al., "Scaling Memcache at Facebook", NSDI 2013).
//
// Many keys are read and never set: bans, flags. So others wait for a lease only if the key is known to get
// filled: it has expired, or a SET has followed its last miss.
//
// A lease belongs to the key, not to a connection, since clients send GET and SET on different ones. So
// a SET cannot be matched with its GET. With `stale-ttl`, every SET after a DEL counts as possibly stale
// for as long as a reader that missed before the DEL may still send one.
//
// An expired value in its grace is a copy kept here: the key itself expires as ever, so no other command,
// snapshot or replica knows of it. Nothing here is saved or replicated, and the oldest records are
// forgotten first when there are too many.

#include <absl/container/flat_hash_map.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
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
    int64_t awaited_ms = 0;          // how much longer others wait for it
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
  // The reader that took this lease has disconnected.
  void Release(DbIndex db, const KeyRef& key, uint64_t lease);
  // The key exists again.
  void NoteFilled(DbIndex db, const KeyRef& key, const PoolRule& rule);
  // A client has deleted the key, whether or not it existed.
  void NoteDeleted(DbIndex db, const KeyRef& key);
  // The same for all keys of a partition, in one database or in all. O(1) for each database.
  void NoteCleared(std::optional<DbIndex> db, PartitionId partition);
  // The same for the keys that match a glob. O(records).
  void NoteDeletedMatching(DbIndex db, std::string_view pattern);
  // The deadline for a value that is set now: `expiry_ms`, unless the rule changes fills.
  int64_t DeadlineOfFill(DbIndex db, const KeyRef& key, const PoolRule& rule, int64_t expiry_ms);
  // The entry has expired, and is about to be removed.
  void NoteExpiring(DbIndex db, const KeyRef& key, const Entry& entry, const PoolRule& rule);

  // Forgets some of the records that are over.
  void Tidy();

 private:
  // What the key's last absence has shown.
  enum class Habit : uint8_t {
    kUnknown,
    kFilled,      // a SET came within the lease, after Record::fill_ms
    kLeftMissing  // it was read for several leases before anybody set it
  };
  // Times that end in `until` are Unix milliseconds.
  struct Record {
    int64_t lease_until = 0;    // 0: nobody has missed the key since it was set or deleted
    int64_t fills_until = 0;    // a reader that has missed may send its SET
    int64_t suspect_until = 0;  // likewise, of those that missed before a DEL
    int64_t stale_until = 0;    // the latest deadline that a suspect SET got
    int64_t kept_until = 0;
    Entry* expired = nullptr;            // owned
    std::unique_ptr<std::string> key{};  // once missed, in a pool that heeds deletions
    DbIndex db{};
    uint32_t clear_count = 0;  // of its table, when the record was last looked at
    uint16_t awaited_ms = 0;   // the first part of the lease, in which others wait
    uint16_t fill_ms = 0;
    uint8_t lapse_count = 0;  // leases in a row that ended without a fill
    Habit habit = Habit::kUnknown;
    bool is_expected = false;   // others wait for the whole of the next lease
    bool is_contested = false;  // a second reader has come since DropOldest last met the record
  };

  static uint64_t NameOf(DbIndex db, const KeyRef& key) { return key.hash + db.value(); }
  static uint64_t LeaseOf(DbIndex db, const KeyRef& key, const Record& record) {
    return (NameOf(db, key) + 2 * static_cast<uint64_t>(record.lease_until)) | 1;
  }
  void GrantLease(Record* record, const PoolRule& rule) const;
  void KeepInGrace(DbIndex db, const KeyRef& key, const Entry& entry, const PoolRule& rule);
  uint32_t& ClearCountOf(DbIndex db, PartitionId partition);
  // Both bring the record up to date. Find returns null if there is none.
  Record* Find(DbIndex db, const KeyRef& key);
  Record& FindOrAdd(DbIndex db, const KeyRef& key);
  void Invalidate(Record* record);
  void DropExpired(Record* record);
  void DropOldest();

  Keyspace* keyspace_;
  absl::flat_hash_map<uint64_t, Record> records_;
  std::deque<uint64_t> order_;  // their names, the oldest first
  // How often each table was cleared: by database, if that has had a record, and by partition.
  absl::flat_hash_map<uint32_t, std::vector<uint32_t>> clear_counts_;
  int64_t matched_at_ms_ = 0;  // of the last NoteDeletedMatching
  size_t grace_bytes_ = 0;
};

}  // namespace torc
