#pragma once

// ColdReads: the reads that a shard does not wait for. It starts jobs (cold_job.h) for the keys that
// commands name, for keys that are due and for those that must be evicted from the disk, and acts on
// what they bring.
//
// The keyspace goes on meanwhile. Since rows never change, what was read is still the key's value
// unless its row has been erased since the job began, or its table is gone; then it is ignored.
//
// A command is held back once for a key. For a moment after the read the key counts as *fetched*, and
// if it is not in memory then, the command runs all the same and Keyspace::Peek reads it on the spot.
//
// While the disk takes no writes, no other key can make room for one that is read. So those leave again.

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "store/database.h"
#include "store/tier/cold_job.h"
#include "store/tier/cold_windows.h"
#include "store/tier/eviction_patience.h"
#include "store/tier/read_sample.h"

namespace torc {

class Eviction;
class KeyspaceTier;

class ColdReads {
 public:
  // In rising order of weight, for a command with several keys.
  enum class Need : uint8_t { kNone, kWait, kUnreadable };

  // Both must outlive it.
  ColdReads(KeyspaceTier* tier, Eviction* eviction, std::function<void()> wake);

  // What a command needs for this key, in the keyspace or in its twin. A read joins the job that Submit starts.
  Need Want(DbIndex db, const KeyRef& key, FetchCause cause = FetchCause::kOther,
            FetchPart part = FetchPart::kValue);
  void Submit();
  // So much is on its way that nothing more should be read ahead of its need.
  bool is_crowded() const { return awaited_bytes_ > kCrowdBytes; }
  // Another node has seen the key in use: it counts as used here, and comes into memory if that is cheap.
  void Warm(DbIndex db, const KeyRef& key);
  bool WasFetched(DbIndex db, const KeyRef& key) const;
  // Whether a walk should wait until the next job ends. Begins to read the rows if it should.
  bool AwaitsRows(DbIndex db, PartitionId partition, const WantedRows& wanted);
  // Whether the partition has rows, and those at the position were not read ahead.
  bool LacksRows(DbIndex db, PartitionId partition, uint64_t position) const;
  ColdWindows& windows() { return windows_; }
  ReadSample& sample() { return sample_; }
  // Notes a read, unless it is the one that brings the key into memory.
  void Sample(DbIndex db, const KeyRef& key, ReadSample* sample) const;
  // A table leaves for another shard. Nobody here would know of its changes, should it come back.
  void VoidJobs();
  // Whether the row was fetched a moment ago, and could not be read.
  bool HasJustFailed(const RowName& name) const;
  // The head of a large row, for a moment after it was fetched or kept.
  std::optional<RowFacts> FetchedHead(const RowName& name) const;
  void KeepHead(const RowName& name, const RowFacts& facts);
  // A client of that shard waits until the next job ends.
  void NoteWaiter(size_t shard) { waiters_ |= uint64_t{1} << shard; }

  bool has_jobs() const { return !began_.empty(); }
  bool has_finished() const { return mailbox_->has_jobs(); }
  // Between commands: acts on the jobs that have ended. Returns a bit for each shard that waited.
  uint64_t Finish();
  void NoteErased(const RowName& name);

  // Now and then. `expires`: due keys may be removed.
  void Tick(bool expires);
  // When the next cold key may be due; kNoColdDeadline if none has a deadline.
  int64_t EarliestDeadlineMs() const;

  // Begins to evict cold keys, unless it does already. False if this shard has none that may go.
  bool StartEvicting();
  // The same for a few keys although the disk has room, because cold available keys take memory too.
  bool EvictForMemory();
  // Whether keys are being evicted, and were by the job before.
  bool evicts() const { return is_evicting_ && !evicted_none_; }
  // Starts a job that ends when the disk may take writes again.
  void AwaitRoom();
  bool awaits_room() const { return awaits_room_; }

  // Forgets which keys count as fetched, for TierOptions::Forced.
  void ForgetFetched();

 private:
  static constexpr uint64_t kCrowdBytes = uint64_t{4} << 20;
  struct Head {
    std::string key;
    RowFacts facts;
  };
  // A key that was loaded while the disk took no writes.
  struct Surplus {
    ColdPlace place;
    uint64_t hash;
    std::string key;
    size_t size_bytes;
  };

  void Start(std::shared_ptr<ColdJob> job);
  std::shared_ptr<ColdJob> JobOfTable(ColdJob::Purpose purpose, DbIndex db, PartitionId partition,
                                      const PartitionTable& table);
  // The keyspace's or its twin's, whichever has rows there; null if none has.
  KeyspaceTier* HolderOf(DbIndex db, PartitionId partition) const;
  // Null if none of its keys is on disk.
  const PartitionTable* ColdTableOf(DbIndex db, PartitionId partition) const;
  // Null if another table has taken its place.
  PartitionTable* TableAt(const ColdPlace& place) const;
  void Age();
  void StartExpiry(DbIndex db, PartitionId partition);
  bool IsTurnOfOthers() const;
  bool LeavesEvictionToOthers();
  void EvictWarmKeysIfStuck();
  bool WantsRecall() const;
  void StartRecall();
  // Whether cold keys of the table must go: for the disk's sake, or for what an index keeps of them.
  bool NeedsRoom(const PartitionTable& table) const;

  // The item's row, if it is still that of a cold key. Notes a failure in the item's status.
  std::optional<ColdRow> RowOf(const ColdJob& job, ColdJob::Item* item);
  // Brings it into memory, and returns its entry; null if it is damaged.
  Entry* Install(ColdJob::Item* item, const ColdRow& row);
  void FinishCommand(ColdJob* job);
  void UnloadSurplus();
  void FinishExpiry(ColdJob* job);
  void FinishEviction(ColdJob* job);
  void FinishRecall(ColdJob* job);

  KeyspaceTier* tier_;
  Eviction* eviction_;
  std::shared_ptr<ColdMailbox> mailbox_;
  ColdWindows windows_{mailbox_.get()};
  ReadSample sample_;
  std::shared_ptr<ColdJob> gathered_;  // by Want; may be null

  // Rows are known here by a mix of their table's id and their hash.
  absl::flat_hash_set<uint64_t> awaited_;
  std::array<absl::flat_hash_map<uint64_t, Need>, 2> fetched_;  // lately, and before that
  std::array<absl::flat_hash_map<uint64_t, Head>, 2> heads_;    // likewise
  absl::flat_hash_map<uint64_t, uint64_t> erased_;              // while jobs are under way
  uint64_t erased_count_ = 0;
  uint64_t void_before_ = 0;  // jobs that began at a lower count bring nothing
  uint64_t awaited_bytes_ = 0;
  std::multiset<uint64_t> began_;  // ColdJob::began of those jobs
  std::deque<Surplus> surplus_;    // the oldest first
  size_t surplus_bytes_ = 0;

  uint64_t waiters_ = 0;
  absl::flat_hash_set<uint64_t> expiring_tables_;
  size_t next_table_ = 0;  // where the search for due tables goes on
  bool expires_ = false;
  bool is_evicting_ = false;
  bool is_recalling_ = false;
  EvictionPatience patience_{3000};       // since it was last this shard's turn
  EvictionPatience warm_patience_{6000};  // longer, so that all cold keys go first
  uint64_t put_count_ = 0;                // the tier's, at the last Tick
  int owed_victims_ = 0;                  // to EvictForMemory
  bool evicted_none_ = false;
  int vain_job_count_ = 0;         // of evictions in a row, while there are pools
  bool finds_no_victims_ = false;  // they were so many that writes are refused
  // Until the next Tick: among all cold keys, and among those that an index covers.
  bool has_no_victims_ = false;
  bool has_no_indexed_victims_ = false;
  bool awaits_room_ = false;
};

}  // namespace torc
