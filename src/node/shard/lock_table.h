#pragma once

// LockTable: the locks that transactions hold in the partitions which one shard leads. They are in
// memory only and end with the term. A locked key neither expires nor is evicted. Plain commands take
// no locks: they run in one piece, and wait while a lock is in their way.

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "node/wire/call_message.h"
#include "store/locked_keys.h"

namespace torc::cluster {

// Locks in one partition. Keys are known by their hashes: a collision costs a wait, no more.
class LockSet {
 public:
  void Add(uint64_t hash, LockMode mode);
  void AddWhole(LockMode mode);
  void Merge(const LockSet& other);

  bool empty() const { return keys_.empty() && whole_ == LockMode::kNone; }
  bool Conflicts(const LockSet& other) const;
  bool IsExclusive(uint64_t hash) const;
  const absl::flat_hash_map<uint64_t, LockMode>& keys() const { return keys_; }

 private:
  bool WholeConflicts(const LockSet& other) const;

  absl::flat_hash_map<uint64_t, LockMode> keys_;
  LockMode whole_ = LockMode::kNone;
  bool has_exclusive_ = false;
};

class LockTable {
 public:
  // `pins` are those of the shard's keyspace, and must outlive the table.
  LockTable(size_t partition_count, KeyLocks* pins) : has_(partition_count), pins_(pins) {}

  bool empty() const { return partitions_.empty(); }
  bool Has(PartitionId partition) const { return !empty() && has_[partition.value()]; }
  // Leases hold up no read.
  bool has_transactions() const { return transaction_count_ > 0; }
  bool MayBlockReads(PartitionId partition) const {
    return has_transactions() && has_[partition.value()];
  }
  std::vector<PartitionId> Partitions() const;

  // --- Transactions
  // Whether others' locks are in the way; for a newcomer, also plain commands that wait.
  bool Conflicts(PartitionId partition, TxnId id, const LockSet& wanted);
  // Returns all that the transaction holds there.
  const LockSet& Grant(PartitionId partition, TxnId id, const LockSet& wanted, MonoUs now);
  void Release(PartitionId partition, TxnId id);
  // The transaction has locks there, and its client may get the reply before they are released.
  void NotePrepared(PartitionId partition, TxnId id, MonoUs now);
  // Whether a transaction that was prepared within these times still has locks.
  bool HasPrepared(MonoUs first, MonoUs last) const;

  // --- Leases of hot keys (node/leases/): shared locks that are recalled when they are in the way
  // Whether a lease must not begin or be renewed, because of a lock or of a command that waits.
  bool IsWanted(PartitionId partition, uint64_t hash) const;
  // It ends by Release.
  void Lease(PartitionId partition, TxnId id, uint64_t hash);
  bool has_recalled() const { return !recalled_.empty(); }
  std::vector<TxnId> TakeRecalled() { return std::exchange(recalled_, {}); }

  // --- Plain commands
  // Since when the oldest lock in the command's way has been held; nothing if it may run. A command
  // that has to wait gets a turn before new transactions do.
  std::optional<MonoUs> BlockedSince(PartitionId partition, const LockSet& needed);
  // Those that wait are to be tried again, although nothing was released.
  void RemindWaiting();
  bool has_resumed() const { return is_resumed_; }
  // Whether commands that wait are to be tried again; tells it once.
  bool TakeResumed();
  // Once they have been: the partitions in which transactions no longer stand back for them.
  std::vector<PartitionId> EndCourtesy();
  bool is_courtesy_over() const { return !served_.empty(); }

 private:
  struct Holder {
    LockSet locks;
    MonoUs since;
    std::optional<MonoUs> prepared_at{};
    bool is_lease = false;
    bool is_recalled = false;
  };
  struct Locks {
    std::map<TxnId, Holder> holders;
    LockSet waiting;   // what plain commands have needed since the last release
    LockSet courtesy;  // the same before it, until they have had their turn
  };
  // Whether the holder is in the way. If so, and it is a lease, that is recalled.
  bool Blocks(TxnId id, Holder* holder, const LockSet& needed);
  void Resume(PartitionId partition, Locks* locks);
  void EraseIfUnused(PartitionId partition);

  std::map<PartitionId, Locks> partitions_;
  std::vector<bool> has_;
  KeyLocks* pins_;
  std::vector<PartitionId> resumed_;  // with a courtesy whose commands are yet to be tried
  std::vector<PartitionId> served_;   // the same, but they are being tried
  std::vector<TxnId> recalled_;
  size_t transaction_count_ = 0;  // of holders that are no leases
  bool is_resumed_ = false;
};

}  // namespace torc::cluster
