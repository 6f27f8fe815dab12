#pragma once
// Workload: what a keyspace is asked for, from samples (README.md). These are the taps on the paths of
// reads and writes; each costs a comparison or two unless its key or its turn is sampled.

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "base/ids.h"
#include "store/database.h"
#include "store/eviction_policy.h"

namespace torc {

class KeySample;
class KeySurvey;
class RecentReads;

enum class Removal : bool { kOther, kEviction };

// The memory that one keyspace has, or would have under another maxmemory.
struct WorkloadRoom {
  EvictionPolicy policy = EvictionPolicy::kNoEviction;
  size_t limit_bytes = 0;     // maxmemory
  size_t overhead_bytes = 0;  // of the process: all but keys
  double share = 1;           // this keyspace's part of the keys of the process
  size_t shard_count = 1;
};

class Workload {
 public:
  // No key with this hash or a higher one is ever in a KeySample.
  static constexpr uint64_t kSampledBelowMax = uint64_t{1} << 61;

  // It does nothing until Start or ReportTo.
  explicit Workload(Keyspace* keyspace);
  ~Workload();
  Workload(const Workload&) = delete;
  Workload& operator=(const Workload&) = delete;

  // Keys are followed from the first Tick on, which tells how much room there is for that.
  void Start();
  void Stop();
  // The keyspace has copies, stand-ins or available keys. Its reads count for `served`, which is on the
  // same thread: by prefix, and with kAlsoByKey in the KeySample too.
  enum class Reads : bool { kByPrefix, kAlsoByKey };
  void ReportTo(Workload* served, Reads reads);

  // --- Taps

  void NoteHit(DbIndex db, const KeyRef& key, const Entry& entry) {
    NoteRead(db, key, &entry, true);
  }
  void NoteMiss(DbIndex db, const KeyRef& key) { NoteRead(db, key, nullptr, false); }
  // Only by prefix: the key is another node's.
  void CountHit(DbIndex db, std::string_view key) {
    if (--turns_[1].reads_left == 0) [[unlikely]]
      TakeTurn(db, key, true);
  }
  // The entry has its shape and deadline. A boxed value may be yet to come.
  void NoteWritten(DbIndex db, const KeyRef& key, const Entry& entry, bool is_new = false) {
    if (key.hash < sampled_below_) [[unlikely]]
      SampleWrite(db, key, entry, is_new);
  }
  // Its boxed value is about to change.
  void NoteChanging(DbIndex db, const KeyRef& key, const Entry& entry) {
    if (key.hash < sampled_below_ && entry.boxed()) [[unlikely]]
      SampleChange(db, key, entry);
  }
  // Its value is the same in another form.
  void NoteResized(DbIndex db, const KeyRef& key, const Entry& entry);
  // A command has removed the key, or would have if it existed.
  void NoteDeleted(DbIndex db, const KeyRef& key) {
    if (key.hash < sampled_below_) [[unlikely]]
      SampleDeletion(db, key.hash, nullptr);
  }
  // The entry goes. One that is evicted would stay in a larger cache.
  void NoteRemoved(DbIndex db, const KeyRef& key, const Entry& entry, Removal why) {
    if (key.hash < sampled_below_ && why != Removal::kEviction) [[unlikely]]
      SampleDeletion(db, key.hash, &entry);
  }
  // The keys of this database and partition are deleted; nothing stands for any.
  void NoteCleared(std::optional<DbIndex> db, std::optional<PartitionId> partition);
  // The partition goes to another keyspace, or comes from one with its keys.
  void NoteHandedOver(PartitionId partition);
  void NoteInherited(PartitionId partition);

  // --- After Start

  // Some times a second, between commands.
  void Tick(const WorkloadRoom& room, int64_t window_ms);
  // The bytes of the keys here and in the twin, as of the last CountHeld. Any thread.
  size_t held_bytes() const { return held_bytes_.load(std::memory_order_relaxed); }
  // Returns the part of them that is served here.
  size_t CountHeld();
  void ResetStats();
  KeySample& sample();
  RecentReads& reads();
  KeySurvey& survey();

 private:
  struct Parts;
  // The next read that is counted by prefix.
  struct Turn {
    int64_t reads_left = INT64_MAX;
    int64_t weight = 1;  // it stands for so many
  };

  [[gnu::always_inline]] void NoteRead(DbIndex db, const KeyRef& key, const Entry* entry,
                                       bool is_hit) {
    if (--turns_[is_hit].reads_left == 0) [[unlikely]] {
      SampleTurn(db, key, entry);
    } else if (key.hash < sampled_below_) [[unlikely]] {
      SampleRead(db, key, entry);
    }
  }
  void TakeTurn(DbIndex db, std::string_view key, bool is_hit);
  void SampleRead(DbIndex db, const KeyRef& key, const Entry* entry);
  void SampleTurn(DbIndex db, const KeyRef& key, const Entry* entry);
  void SampleWrite(DbIndex db, const KeyRef& key, const Entry& entry, bool is_new);
  void SampleChange(DbIndex db, const KeyRef& key, const Entry& entry);
  void SampleDeletion(DbIndex db, uint64_t hash, const Entry* entry);

  uint64_t sampled_below_ = 0;  // at least the KeySample's
  std::array<Turn, 2> turns_;   // of misses, of hits
  Keyspace* keyspace_;
  Workload* served_ = this;
  std::unique_ptr<Parts> parts_;
  std::atomic<size_t> held_bytes_{0};
};

}  // namespace torc
