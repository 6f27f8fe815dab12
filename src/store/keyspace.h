#pragma once

// Keyspace: all keys of one shard. For each database and partition it has a table of entries; it
// knows expiry, access clocks, memory and effects, and nothing of commands or replies.
//
// One shard's thread alone touches it. Pointers to entries die at the next write to their table.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/rng.h"
#include "store/access_clock.h"
#include "store/database.h"
#include "store/effects.h"
#include "store/entry.h"
#include "store/graveyard.h"
#include "store/key_expiry.h"
#include "store/key_sampler.h"
#include "store/keyspace_partitions.h"
#include "store/keyspace_undo.h"
#include "store/keyspace_usage.h"
#include "store/locked_keys.h"
#include "store/request_block.h"
#include "store/s3_fifo.h"
#include "store/snapshot_walk.h"
#include "store/text_packer.h"
#include "store/type_ops.h"
#include "store/watch_table.h"

namespace torc {

class Keyspace {
 public:
  using Found = FoundEntry;

  // options, types and feed must outlive the keyspace.
  Keyspace(const KeyspaceOptions* options, const TypeTable* types, EffectFeed* feed);
  ~Keyspace();
  Keyspace(const Keyspace&) = delete;
  Keyspace& operator=(const Keyspace&) = delete;

  // --- Keys
  KeyRef Ref(std::string_view key) const;
  uint64_t HashOf(std::string_view key) const { return HashBytes(key, options_->hash_seed); }
  // For batches (EntryTable::Prefetch): where the key will be looked for.
  EntryTable::Sought Seek(DbIndex db, const KeyRef& key) const {
    return {TableOf(db, key.partition), key.hash};
  }

  // The key's entry, unless it is absent or expired at `now`. An expired one is removed on the way
  // (an effect), or merely hidden while expiry is suspended. Parts of its value that are due are
  // removed likewise, but while expiry is suspended they are still there.
  Found Find(DbIndex db, const KeyRef& key, UnixMs now);
  // The entry whether expired or not; removes nothing.
  Found Peek(DbIndex db, const KeyRef& key) const;
  // Gives the key a new entry of this shape with an uninitialised value, in place of `found` (whose
  // old value is freed) or as a new key. The value must be filled in at once.
  Entry* Put(DbIndex db, const KeyRef& key, Found found, const Entry::Shape& shape);
  // Like Put over an existing entry, but the caller has taken over the old value's box: it is not
  // freed.
  Entry* Reshape(DbIndex db, const KeyRef& key, Found found, const Entry::Shape& shape);
  // Removes and frees the entry. The table's slot is gone after this.
  void Remove(DbIndex db, const KeyRef& key, Found found);
  // The request that runs now, if a value may keep its memory; null otherwise. Returns the one
  // before.
  RequestBlock* OfferRequest(RequestBlock* request) { return std::exchange(request_, request); }
  RequestBlock* request() const { return request_; }
  // Puts an entry made elsewhere, with its value, under its key (found nothing); owns it then.
  void Adopt(DbIndex db, const KeyRef& key, Entry* entry);
  // Removes the entry but not what its value holds outside: the caller has taken that over.
  void RemoveKeepingValue(DbIndex db, const KeyRef& key, Found found);
  // Sets, changes or (kNoExpiry) removes the deadline; the entry may move: the new one is returned.
  Entry* SetExpiry(DbIndex db, const KeyRef& key, Found found, int64_t expiry_ms);

  // The value of the entry becomes that of `other`, an entry outside any table with the same shape,
  // and the other way round.
  void SwapValue(DbIndex db, const KeyRef& key, Found found, Entry* other);

  // Sets the earliest deadline of the value's parts; the entry may move: the new one is returned.
  Entry* SetPartsDeadline(DbIndex db, const KeyRef& key, Found found, int64_t deadline_ms);
  // After an entry was given its value by other means than the setters above.
  void NoteDeadlines(DbIndex db, const KeyRef& key, const Entry& entry);
  // Call before a value is changed in place. CommandContext::Write and the functions above do.
  void BeforeWrite(DbIndex db, PartitionId partition, Entry* entry) {
    if (entry->boxed()) usage_.NoteWriting(db, partition, *entry);
    if (writes_are_shown_) [[unlikely]]
      ShowBeforeWrite(db, partition, entry);
  }

  // --- Whole databases
  size_t KeyCount(DbIndex db) const;
  // Visits every entry of a database, expired ones included. The visitor must not write.
  void ForEach(DbIndex db, const std::function<void(const Entry&)>& visit) const;
  enum class FlushMode { kNow, kInBackground };
  // Empties a database. Reclaim frees the memory in slices; kNow: the first thousand keys at once.
  void Flush(DbIndex db, FlushMode mode);
  void Swap(DbIndex a, DbIndex b);
  std::vector<DbIndex> NonEmptyDatabases() const;
  PartitionTable* TableOf(DbIndex db, PartitionId partition) const;  // null: an unused database
  // A hash of all logical content; equal content gives equal digests however it came about.
  uint64_t Digest() const;
  uint64_t EntryDigest(DbIndex db, const Entry& entry) const;

  // --- Time
  void SetNow(UnixMs now, ClockKind clock) {
    access_clock_.SetNow(now, clock);
    s3_fifo_.SetActive(clock == ClockKind::kS3Fifo);
  }
  UnixMs now() const { return access_clock_.now(); }

  // --- Its parts
  KeyExpiry& expiry() { return expiry_; }
  const KeyExpiry& expiry() const { return expiry_; }
  KeySampler& sampler() { return sampler_; }
  KeyLocks& locks() { return locks_; }
  const KeyLocks& locks() const { return locks_; }
  SnapshotWalk& snapshot() { return snapshot_; }
  Graveyard& graveyard() { return graveyard_; }
  const Graveyard& graveyard() const { return graveyard_; }
  KeyspaceUsage& usage() { return usage_; }
  const KeyspaceUsage& usage() const { return usage_; }
  KeyspacePartitions& partitions() { return partitions_; }
  const KeyspacePartitions& partitions() const { return partitions_; }
  KeyspaceUndo& undo() { return undo_; }
  S3Fifo& s3_fifo() { return s3_fifo_; }
  KeyspaceStats& stats() { return stats_; }
  const KeyspaceStats& stats() const { return stats_; }
  AccessClock& access_clock() { return access_clock_; }
  const AccessClock& access_clock() const { return access_clock_; }
  const TypeOps& ops(const Entry& entry) const;
  const KeyspaceOptions& options() const { return *options_; }
  EffectFeed& feed() { return *feed_; }
  // Where effects go from now on: its own feed, or that of the shard that has borrowed this one.
  void set_feed(EffectFeed* feed) { feed_ = feed; }
  size_t shard_index() const { return shard_index_; }
  void set_shard_index(size_t index) { shard_index_ = index; }
  WatchTable& watches() { return watches_; }
  Rng& rng() { return rng_; }
  TextPacker& packer() { return packer_; }

 private:
  // The parts work on its tables.
  friend class KeyExpiry;
  friend class KeySampler;
  friend class SnapshotWalk;
  friend class Graveyard;
  friend class KeyspaceUsage;
  friend class KeyspacePartitions;
  friend class KeyspaceUndo;

  Database* Get(DbIndex db) const;
  Database& GetOrMake(DbIndex db);
  void ShowBeforeWrite(DbIndex db, PartitionId partition, Entry* entry);
  void NoteWhoIsShownWrites();

  const KeyspaceOptions* options_;
  const TypeTable* types_;
  EffectFeed* feed_;
  RequestBlock* request_ = nullptr;
  AccessClock access_clock_;
  S3Fifo s3_fifo_;
  Rng rng_;
  TextPacker packer_;
  std::vector<std::unique_ptr<Database>> databases_;  // by number; null while never used
  std::unique_ptr<Database> system_;                  // kSystemDb; likewise
  Keyspace* twin_ = nullptr;
  UndoLog* undo_log_ = nullptr;
  bool writes_are_shown_ = false;  // to a snapshot, or to undo_log_
  size_t shard_index_ = 0;
  KeyspaceStats stats_;
  KeyExpiry expiry_{this};
  KeySampler sampler_{this};
  KeyLocks locks_{&options_->hash_seed};
  SnapshotWalk snapshot_{this};
  Graveyard graveyard_{this};
  KeyspaceUsage usage_{this};
  KeyspacePartitions partitions_{this};
  KeyspaceUndo undo_{this};
  WatchTable watches_{this, feed_};
};

}  // namespace torc
