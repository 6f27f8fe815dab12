#pragma once

// KeyspaceTier: moves the keys of one keyspace between its tables and the disk tier (README.md).
//
// A key is *hot* (an entry and no row), *cold* (a row and no entry) or *backed* (both, and equal):
//
//          Spill: write the row               Load
//   hot ──────────────────────► cold ◄───────────────────► backed
//    ▲                                 Spill: no write       │
//    └───────────────────────────────────────────────────────┘
//                     BeforeWrite: erase the row
//
// None of these is an effect: no log, replica, index or watcher hears of them. Rows never change.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string_view>

#include "base/buffer.h"
#include "store/database.h"
#include "store/keyspace_partitions.h"
#include "store/sampled_key.h"
#include "store/tier/cold_reads.h"
#include "store/tier/spiller.h"
#include "store/tier/tier.h"
#include "store/undo_log.h"

namespace torc {

struct TierStats {
  uint64_t spills = 0;          // keys written to disk
  uint64_t drops = 0;           // backed keys that left memory without a write
  uint64_t loads = 0;           // keys brought into memory
  uint64_t blocking_reads = 0;  // reads for which the whole shard waited
  uint64_t stalls = 0;          // how often the disk was too far behind to take a key
};

class KeyspaceTier {
 public:
  // All must outlive it. `wake` is called, from any thread, when reads have finished.
  KeyspaceTier(Keyspace* keyspace, Eviction* eviction, Tier* tier, std::function<void()> wake);
  // For the twin of `served`, which shares its reads and never has a command wait.
  KeyspaceTier(Keyspace* keyspace, Eviction* eviction, KeyspaceTier* served);
  // Its keyspace, which has no keys yet, owns and uses it from now on.
  static void Attach(std::unique_ptr<KeyspaceTier> tier);

  // The keys are available ones, which only their owner removes. Those that are due come into memory
  // for that, and it is told to `evict` those that must go. A key that a look-up cannot read is
  // removed, and `note_lost` hears of it. Before there are rows.
  using TellOfKey = std::function<void(DbIndex db, std::string_view key)>;
  void SetAvailable(TellOfKey evict, TellOfKey note_lost) {
    evict_available_ = std::move(evict);
    note_lost_ = std::move(note_lost);
  }
  bool is_of_available() const { return evict_available_ != nullptr; }
  void Evict(const SampledKey& entry, const KeyRef& key);
  // Whether a command whose only key is in memory can run without another question.
  bool is_quiet() const;

  // Whether the key is not in memory and may be on disk. Reads nothing.
  bool MayBeCold(DbIndex db, const KeyRef& key) const;
  // For a key that is not in memory: loads it if it is on disk. Blocks.
  StatusOr<FoundEntry> Load(DbIndex db, const KeyRef& key);
  // The same for Keyspace::Peek, which does not find a key that cannot be read.
  FoundEntry LoadOrMiss(DbIndex db, const KeyRef& key);
  // Lets a key leave memory again, if it has not changed since it was loaded.
  void Unload(DbIndex db, const KeyRef& key);
  // Makes the entry of a cold key from its row.
  StatusOr<FoundEntry> Install(DbIndex db, const KeyRef& key, const ColdRow& row);
  // Reads the head of a key's row, whose value is not valid. Nothing if there is none. Blocks.
  StatusOr<std::optional<ColdRow>> ReadHead(DbIndex db, const KeyRef& key);
  // The facts of a cold key whose value is not in its head; nothing for any other key. Blocks unless
  // the head was fetched.
  StatusOr<std::optional<RowFacts>> FactsOfLarge(DbIndex db, const KeyRef& key);
  // A backed entry is about to change or to go.
  void Unback(PartitionTable& table, Entry* entry);

  enum class Spilled : uint8_t {
    kDone,
    kStays,    // this key cannot leave memory
    kStalled,  // the disk is behind
    kFailed,
  };
  // Between commands only.
  Spilled Spill(const SampledKey& key, uint64_t hash);
  bool MaySpill(const Entry& entry) const;

  // Whether the table's cold keys can go without being read: nobody needs their values.
  bool MayRemoveUnread(const PartitionTable& table) const;
  // Removes a cold key, without an effect.
  void RemoveUnread(DbIndex db, const KeyRef& key, const RowFacts& facts);
  // The same for a key that a look-up has just missed, if that was because it cannot be read.
  bool RemoveUnreadable(DbIndex db, const KeyRef& key) {
    return tier_->damaged().read_errors() > 0 && RemoveRowIfAny(db, key);
  }
  // Makes an entry, in no table, from the undo image of such a removal. Null if it is damaged. Blocks.
  Entry* ReadImage(const UndoImage& image);
  bool HasDamagedRows(PartitionId partition) const;

  // Gives an empty partition the rows that an earlier run has kept.
  void Adopt(KeptTier::Table kept);

  // --- Walks (cold_walks.cc). They bring no key into memory, and block unless
  // ColdReads::AwaitsRows has read ahead.
  using VisitEntry = std::function<void(const Entry&)>;
  // As KeyspacePartitions::ScanPartition, for a table with rows.
  uint64_t Scan(const PartitionTable& table, uint64_t position, const VisitEntry& visit,
                const ColdWalk& walk);
  void ForEachCold(const PartitionTable& table, const VisitEntry& visit, const ColdWalk& walk);
  // A cold key at random, without its value, until the next call. The database must have some. Null if
  // it meets only expired or unreadable ones.
  const Entry* RandomCold(DbIndex db, UnixMs now);
  // ColdReads::AwaitsRows for the next such call.
  bool AwaitsRandom(DbIndex db);

  Keyspace& keyspace() const { return *keyspace_; }
  Tier& shared() const { return *tier_; }
  ColdReads& reads() const { return *reads_; }
  Spiller& spiller() { return spiller_; }
  bool is_twin() const { return own_reads_ == nullptr; }
  TierStats& stats() { return stats_; }

 private:
  enum class Way : int8_t { kToMemory = -1, kToDisk = 1 };
  // Counts a key among the cold ones, or takes it out.
  void CountCold(DbIndex db, PartitionId partition, const RowFacts& facts, Way way);
  Status WriteRow(PartitionTable& table, const Entry& entry, uint64_t hash, RowFacts* facts);
  void EraseRow(ColdTable& cold, const RowName& name, const RowFacts& facts);
  bool RemoveRowIfAny(DbIndex db, const KeyRef& key);
  // Notes the failure, and returns it.
  Status Unreadable(Status read, const RowName& name);
  // Null if the row is damaged.
  Entry* Decode(std::string_view key, const ColdRow& row) const;
  Status VisitRow(const PartitionTable& table, const RowName& name, const ColdRow& head,
                  const VisitEntry& visit, const ColdWalk& walk);
  // Visits rows from the wanted position up to `*end`, which it lowers if fewer were read ahead.
  void VisitRows(const ColdTable& cold, const WantedRows& wanted, uint64_t* end,
                 const VisitHead& visit, const ColdWalk& walk);
  void ScanRows(const ColdTable& cold, HashRange hashes, const VisitHead& visit,
                const ColdWalk& walk);
  // Chooses where RandomCold looks next, unless it has.
  void Draw(DbIndex db);
  // What a cold key still takes in memory: its place in the filter and in the LSM tree's index, and
  // for an available one its name and version.
  int64_t ResidentBytesOfKey() const { return is_of_available() ? 64 : 7; }
  void NoteSkipped(const Status& read, const RowName& name, const ColdWalk& walk);

  Keyspace* keyspace_;
  Tier* tier_;
  std::unique_ptr<ColdReads> own_reads_;
  ColdReads* reads_;
  Spiller spiller_;
  TierStats stats_;
  TellOfKey evict_available_;
  TellOfKey note_lost_;
  std::map<DbIndex, std::pair<PartitionId, uint64_t>> draws_;
  std::unique_ptr<Entry, void (*)(Entry*)> drawn_{nullptr, Entry::Delete};
  // For undo images: it has all rows there are, as long as Tier::put_count is the same.
  std::weak_ptr<ColdReader> undo_rows_;
  uint64_t undo_put_count_ = 0;
  Buffer value_;  // scratch
  Buffer row_;
};

}  // namespace torc
