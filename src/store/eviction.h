#pragma once

// Eviction: makes room in one shard's keyspace when its budget is spent.
//
// Pools say whose turn it is (pool/pool_limits.h), and the policy which key goes (victim_picker.h).
//
// Flushed databases and dropped large values are freed before any key is evicted for their sake.
// Then values are packed (packing/README.md), as long as that keeps up with the writes.
//
// A slice of work is bounded by time (maxmemory-eviction-tenacity, as Redis documents it); what is
// left then is done by and by through Continue.
//
// With a disk tier the victim goes to disk instead (tier/spiller.h).
//
// With several shards the one with the most to give evicts: one that has much less, or nothing that
// may go, asks it to, and goes on meanwhile. They are compared by weight (pool/pool_limits.h).

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include "base/ids.h"
#include "store/eviction_policy.h"
#include "store/keyspace.h"
#include "store/memory_budget.h"
#include "store/packing/packing_relief.h"
#include "store/pool/pool_limits.h"
#include "store/tier/spiller.h"
#include "store/victim_picker.h"
#include "torc/env.h"

namespace torc {

struct EvictionOptions {
  EvictionPolicy policy = EvictionPolicy::kNoEviction;
  int64_t samples = 5;    // effective up to VictimPicker::kSamplesMax
  int64_t tenacity = 10;  // 0 to 100: how long a slice may take; 100: as long as it needs
};

struct EvictionStats {
  int64_t exceeded_ns = 0;       // for how long memory was above the limit, in all
  int64_t longest_slice_ns = 0;  // since whoever watches it set it to 0
};

// The other shards of the process, as one that lacks room sees them.
class EvictionPeers {
 public:
  virtual ~EvictionPeers() = default;
  enum class Asked : uint8_t {
    kNobody,   // none has more to give
    kWill,     // the fattest will make room, soon
    kHasNone,  // it had nothing that may go, when asked lately
  };
  // `own_bytes`: of the asking shard's keys. With `at_any_rate` it has nothing that may go.
  virtual Asked AskFattest(size_t bytes, size_t own_bytes, bool at_any_rate) = 0;
};

// Keys outside the keyspace that count in its ration.
class OtherKeys {
 public:
  virtual ~OtherKeys() = default;
  virtual size_t bytes() const = 0;
  // Evicts one, if it finds one with at least this Eviction::Score.
  virtual bool Evict(uint64_t score_min) = 0;
  // For the disk tier: all that this shard has in memory, of which it may spill any.
  virtual size_t ResidentBytes() const = 0;
  virtual Spiller::Freed Spill() = 0;
  // Begins to evict some that are on disk, where they still take memory. False if there are none.
  virtual bool EvictCold() = 0;
};

class Eviction {
 public:
  enum class Outcome : uint8_t {
    kFits,
    kBehind,  // the slice is over; Continue goes on
    kLater,   // there is nothing here that may go, but there will be room soon
    kFull,    // there is nothing that may go
  };

  // All must outlive the object.
  Eviction(const EvictionOptions* options, Keyspace* keyspace, MemoryBudget* budget, Clock* clock)
      : options_(options), keyspace_(keyspace), budget_(budget), clock_(clock) {}

  // Whether values can leave memory without being lost.
  bool can_spill() const { return keyspace_->tier() != nullptr; }

  // Whether there is any limit: only then is the rest worth asking.
  bool limited() const { return budget_->limited() || pool_limits_.has_ceilings(); }
  // Whether keys may go at all.
  bool may_evict() const {
    return options_->policy != EvictionPolicy::kNoEviction ||
           (keyspace_->pools().active() && keyspace_->pools().table().evicts());
  }
  // Whether every key may.
  bool MayEvictAny() const;
  // The same, or whether they may go to disk.
  bool may_make_room() const { return may_evict() || keyspace_->tier() != nullptr; }
  // Evicts until `wanted_bytes` more would fit, or the slice is over.
  Outcome MakeRoom(size_t wanted_bytes);
  // Whether there was room at the last look. That will do for a command that adds nothing.
  bool is_calm() const { return is_calm_; }
  // Whether MakeRoom(0) would do nothing and return kFits. It may say no although it would.
  bool PlainlyFits() const {
    return is_calm_ && budget_->ExcessBytes() == 0 && !keyspace_->pools().is_pressed();
  }

  // --- Pools

  Keyspace& keyspace() const { return *keyspace_; }
  PoolLimits& pool_limits() { return pool_limits_; }
  const PoolLimits& pool_limits() const { return pool_limits_; }
  // After MakeRoom has found nothing that may go: a pool below its floor still replaces its own keys.
  // True if it has freed so many bytes.
  bool MakeRoomIn(PoolId pool, size_t wanted_bytes);
  // This shard's part of the partitions that the process holds. It evicts for a ceiling only while it
  // has more than that part of it: else the first shard to see a pool full would give all of its keys.
  void set_fair_share(double share) { fair_share_ = share; }
  // In a cluster the nodes that hold copies of the shard's keys say how many bytes these may take.
  struct KeyRation {
    size_t key_bytes_max = SIZE_MAX;
    bool replaces_budget = false;  // while keys may be evicted, none is for the budget's sake
  };
  void Ration(KeyRation ration) { ration_ = ration; }
  // They must outlive the object, or be taken away by null.
  void set_others(OtherKeys* others) { others_ = others; }
  OtherKeys* others() const { return others_; }
  size_t RationedBytes() const {
    return keyspace_->usage().data_bytes() + (others_ == nullptr ? 0 : others_->bytes());
  }
  // For OtherKeys: whether the key may be evicted now, and how soon; the higher, the sooner.
  bool MayTake(const SampledKey& key) const;
  uint64_t Score(const SampledKey& key) const;
  // Evicts until the keys are within their ration, or the slice is over.
  Outcome MeetRation();
  // MeetRation passes over partitions for which `spares` is true at the moment.
  void set_spared(std::function<bool(PartitionId)> spares) { spares_ = std::move(spares); }
  void NoteInherited(PartitionId partition) { picker_.NoteInherited(partition); }

  // After each command: see MemoryBudget.
  void EndCommand() {
    if (budget_->limited()) budget_->SettleOverdraft();
  }
  // Another shard wants so many bytes of this one's; false if there is nothing that may go.
  bool Shed(size_t bytes);
  // The peers must outlive the object, or be taken away by null.
  void set_peers(EvictionPeers* peers) { peers_ = peers; }
  // Bytes of the shard's keys, as of the last Remind or Shed. Any thread.
  size_t weight_bytes() const { return weight_bytes_.load(std::memory_order_relaxed); }
  // The next slice, if one was cut short; true if there is still more to do.
  bool Continue() { return behind_ && (MakeRoom(0) == Outcome::kBehind || behind_); }
  // Let Continue look whether memory is above the limit: that may have shrunk.
  void Remind() {
    if (keyspace_->pools().active()) pool_limits_.SetCeilings();
    behind_ |= budget_->ExcessBytes() > 0 || keyspace_->pools().is_pressed();
    NoteWeight();
  }
  // While suspended (CLIENT PAUSE, a log that is read or cannot be written) nothing is evicted and
  // everything fits.
  void Suspend(bool suspended) {
    suspended_ = suspended;
    is_calm_ = false;
  }
  bool is_suspended() const { return suspended_; }

  // --- For the disk tier
  // Bytes of the shard's keys in memory, with its copies; without a tier, their weight (PoolLimits).
  size_t Weigh() const;
  // After kLater: whether there is a tier and the excess is so recent that buffers may be its cause.
  bool ExpectsRoom() const;
  // Evicts the best candidate in memory; false if there is none. While the keys of pools are being
  // counted it may do a step of that instead.
  bool EvictOne();
  // Evicts so much of the keys in memory, or what a slice allows.
  void EvictHundredth() { EvictDownTo(RationedBytes() - RationedBytes() / 100, Packs::kNothing); }
  // Shows `take` the key that would go next if any key might, and evicts nothing. False if there is none.
  using TakeVictim = std::function<void(const SampledKey& key, uint64_t hash)>;
  // `pool`: of that one only.
  bool ShowVictim(const TakeVictim& take, std::optional<PoolId> pool = std::nullopt);
  bool MayEvictFrom(PartitionId partition) const {
    return may_evict() && !suspended_ && (spares_ == nullptr || !spares_(partition));
  }

  MemoryBudget& budget() { return *budget_; }
  const MemoryBudget& budget() const { return *budget_; }
  const EvictionOptions& options() const { return *options_; }
  EvictionStats& stats() { return stats_; }
  UnixMs now() const { return keyspace_->now(); }
  // For how long memory has been above the limit now; 0 if it is not.
  int64_t ExceededNs() const {
    return exceeded_since_ns_ == 0 || !limited() ? 0 : clock_->MonoNs() - exceeded_since_ns_;
  }

 private:
  // With a tier: the keys have left, and the excess is recent. A snapshot's buffer, for one, holds
  // what is spilled ahead of its walk, and empties by itself.
  bool IsFullOfBuffers() const;
  void NoteWeight() { weight_bytes_.store(Weigh(), std::memory_order_relaxed); }
  // Evicts while there is an excess, within a slice.
  Outcome Work(size_t wanted_bytes);
  Outcome WorkSlice(size_t wanted_bytes, int64_t begin_ns);
  void Evict(const Victim& victim);
  std::optional<Victim> Pick(PoolLimits::Purpose purpose);
  // Frees garbage, packs, spills or evicts: the first of these that it can.
  std::pair<Outcome, PackingProgress> FreeBest();
  // What Work has said, unless another shard can still pack.
  Outcome AskOthersToPack(Outcome outcome, size_t wanted_bytes);
  // Spills or evicts a key. kBehind: the disk is.
  Outcome FreeOne();
  Outcome MeetBudget(size_t wanted_bytes);
  // Until RationedBytes are no more than this, or the slice is over.
  enum class Packs : bool { kNothing, kFirst };
  Outcome EvictDownTo(size_t bytes_max, Packs packs);
  // A key of the keyspace or one of the others, whichever the policy prefers.
  bool EvictEither();
  // Frees keys of pools that are above their ceilings, within a slice. True if it is not done.
  bool MeetCeilings();
  // Spills or evicts a key of such a pool; false if this shard has none to give.
  bool FreeOneOf(PoolId pool);
  bool EvictOneOf(PoolId pool);
  int64_t SliceNs() const;
  void NoteExceeded(bool exceeded);

  const EvictionOptions* options_;
  Keyspace* keyspace_;
  MemoryBudget* budget_;
  Clock* clock_;
  PoolLimits pool_limits_{&options_->policy, keyspace_, budget_};
  VictimPicker picker_{keyspace_, &options_->samples};
  PackingRelief packing_{keyspace_, budget_, clock_};
  double fair_share_ = 1;
  std::optional<PoolId> taken_from_;  // while other keys are evicted for this pool's ceiling
  EvictionPeers* peers_ = nullptr;    // null: there is one shard
  std::atomic<size_t> weight_bytes_{0};
  std::optional<KeyRation> ration_;
  OtherKeys* others_ = nullptr;
  std::function<bool(PartitionId)> spares_;
  bool is_sparing_ = false;
  bool is_calm_ = false;  // in this turn MakeRoom has found nothing but the budget to matter
  bool behind_ = false;
  bool suspended_ = false;
  int64_t exceeded_since_ns_ = 0;
  size_t exceeded_with_bytes_ = 0;  // RationedBytes at that time
  EvictionStats stats_;
};

}  // namespace torc
