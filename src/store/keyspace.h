#pragma once

// Keyspace: all keys of one shard. For each database and partition it has a table of entries; it
// knows expiry, access clocks, memory and effects, and nothing of commands or replies.
//
// Only the shard's thread accesses it. A write to a table invalidates pointers to its entries.
//
// With a disk tier some keys are in no table (tier/README.md). All functions here know them, unless
// they say otherwise: a look-up brings the key into memory, and blocks if nobody has fetched it ahead.
// A key that cannot be read is not found, and a new one takes its place; so whoever must not take it for
// absent asks KeyspaceTier::Load first, as the dispatcher does.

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
#include "store/packing/keyspace_packing.h"
#include "store/pool/keyspace_pools.h"
#include "store/request_block.h"
#include "store/s3_fifo.h"
#include "store/snapshot_walk.h"
#include "store/type_ops.h"
#include "store/watch_table.h"

namespace torc {

class KeyspaceTier;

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
  // Returns where the key will be looked up, for batched prefetching (EntryTable::Prefetch).
  EntryTable::Sought Seek(DbIndex db, const KeyRef& key) const {
    return {TableOf(db, key.partition), key.hash};
  }

  // Returns the key's entry, unless it is absent or expired at `now`. An expired entry is removed,
  // which emits an effect, or only hidden while expiry is suspended. Expired parts of its value
  // (hash fields) are removed likewise, but stay in the value while expiry is suspended.
  Found Find(DbIndex db, const KeyRef& key, UnixMs now);
  // Returns the entry even if it has expired; removes nothing.
  Found Peek(DbIndex db, const KeyRef& key) const;
  // Gives the key a new entry of this shape with an uninitialised value, in place of `found` (whose
  // old value is freed) or as a new key. The value must be filled in at once.
  Entry* Put(DbIndex db, const KeyRef& key, Found found, const Entry::Shape& shape);
  // Like Put over an existing entry, but the caller has taken over the old value's box: it is not
  // freed.
  Entry* Reshape(DbIndex db, const KeyRef& key, Found found, const Entry::Shape& shape);
  // Removes and frees the entry. `found.slot` is invalid afterwards.
  void Remove(DbIndex db, const KeyRef& key, Found found, Removal why = Removal::kOther);
  // Sets the running request whose memory a value may keep, or null if there is none. Returns the
  // previous one.
  RequestBlock* OfferRequest(RequestBlock* request) { return std::exchange(request_, request); }
  RequestBlock* request() const { return request_; }
  // Inserts an entry made elsewhere, with its value, and takes ownership. The key must be absent.
  void Adopt(DbIndex db, const KeyRef& key, Entry* entry);
  // Removes the entry without freeing its boxed value, which the caller has taken over.
  void RemoveKeepingValue(DbIndex db, const KeyRef& key, Found found,
                          Removal why = Removal::kOther);
  // Sets, changes or (kNoExpiry) removes the deadline. Returns the entry, which may have moved.
  Entry* SetExpiry(DbIndex db, const KeyRef& key, Found found, int64_t expiry_ms);

  // Sets the earliest deadline of the value's parts. Returns the entry, which may have moved.
  Entry* SetPartsDeadline(DbIndex db, const KeyRef& key, Found found, int64_t deadline_ms);
  // Indexes an entry's deadlines for expiry. Call it if the entry got its value other than through
  // the setters above.
  void NoteDeadlines(DbIndex db, const KeyRef& key, const Entry& entry);
  // Call before changing a value in place. CommandContext::Write and the functions above call it.
  void BeforeWrite(DbIndex db, PartitionId partition, Entry* entry) {
    if (entry->is_boxed_or_packed()) usage_.NoteWriting(db, partition, *entry);
    if (writes_are_shown_) [[unlikely]]
      ShowBeforeWrite(db, partition, entry);
  }

  // --- Whole databases
  size_t KeyCount(DbIndex db) const;
  // Visits every entry of a database, expired ones included. The visitor must not write.
  void ForEach(DbIndex db, const std::function<void(const Entry&)>& visit,
               const ColdWalk& walk = {}) const;
  enum class FlushMode { kNow, kInBackground };
  // Empties a database. Graveyard::Reclaim frees the memory in slices; with kNow the first thousand
  // keys are freed at once.
  void Flush(DbIndex db, FlushMode mode);
  void Swap(DbIndex a, DbIndex b);
  std::vector<DbIndex> NonEmptyDatabases() const;
  PartitionTable* TableOf(DbIndex db, PartitionId partition) const;  // null: an unused database
  // A hash of all logical content: equal content gives equal digests, however it was written.
  uint64_t Digest() const;

  // --- Time
  void SetNow(UnixMs now, ClockKind clock) {
    access_clock_.SetNow(now, clock);
    if (options_->pools != nullptr || pools_.active()) [[unlikely]]
      pools_.Follow();
    s3_fifo_.SetActive((clock == ClockKind::kS3Fifo || pools_.has_s3_fifo()) &&
                       !pools_.is_stand_in());
  }
  UnixMs now() const { return access_clock_.now(); }

  // --- Components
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
  // Null: all keys are in memory.
  KeyspaceTier* tier() const { return tier_.get(); }
  KeyspaceStats& stats() { return stats_; }
  const KeyspaceStats& stats() const { return stats_; }
  KeyspacePools& pools() { return pools_; }
  const KeyspacePools& pools() const { return pools_; }
  // The one that maxmemory-policy needs. A key's pool may need another: KeyspacePools::ClockOf.
  AccessClock& access_clock() { return access_clock_; }
  const AccessClock& access_clock() const { return access_clock_; }
  // For the entry as it is, packed or plain.
  const TypeOps& ops(const Entry& entry) const;
  const KeyspaceOptions& options() const { return *options_; }
  EffectFeed& feed() { return *feed_; }
  // Sets where effects go: to this shard's feed, or to that of the shard that has borrowed it.
  void set_feed(EffectFeed* feed) { feed_ = feed; }
  size_t shard_index() const { return shard_index_; }
  void set_shard_index(size_t index) { shard_index_ = index; }
  WatchTable& watches() { return watches_; }
  Rng& rng() { return rng_; }
  KeyspacePacking& packing() { return packing_; }

 private:
  // The components access the tables directly.
  friend class KeyExpiry;
  friend class KeySampler;
  friend class SnapshotWalk;
  friend class Graveyard;
  friend class KeyspaceUsage;
  friend class KeyspacePartitions;
  friend class KeyspaceUndo;
  friend class KeyspaceTier;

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
  std::vector<std::unique_ptr<Database>> databases_;  // by number; null while never used
  std::unique_ptr<Database> system_;                  // kSystemDb; likewise
  Keyspace* twin_ = nullptr;
  UndoLog* undo_log_ = nullptr;
  std::unique_ptr<KeyspaceTier> tier_;
  bool writes_are_shown_ = false;  // whether a snapshot, undo_log_ or tier_ must see writes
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
  KeyspacePools pools_{this, &access_clock_, &s3_fifo_};
  WatchTable watches_{this, feed_};
  KeyspacePacking packing_{this};
};

// One entry's part of Keyspace::Digest, which is their sum.
uint64_t EntryDigest(const Keyspace& keyspace, DbIndex db, const Entry& entry);

// Keyspace::Peek, but a key on disk is not found.
FoundEntry PeekInMemory(const Keyspace& keyspace, DbIndex db, const KeyRef& key);

}  // namespace torc
