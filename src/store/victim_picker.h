#pragma once
// VictimPicker: finds the key that a policy would give up next.
//
// No order is kept between keys: it would cost two links each. Instead a few entries are sampled
// where they lie side by side in the table, the best candidates of all samples so far are kept, and
// the best of those goes (the idea is Redis's; with 5 samples and 16 candidates it comes within some
// tenths of a percent of an exact order). A candidate that was used since it was sampled is passed
// over. volatile-ttl needs no luck: the table knows the segment with the earliest deadline.

#include <absl/container/inlined_vector.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/ids.h"
#include "store/eviction_policy.h"
#include "store/keyspace.h"

namespace torc {

// The keys among which a victim is looked for.
struct VictimScope {
  EvictionPolicy policy = EvictionPolicy::kNoEviction;
  absl::InlinedVector<PoolId, 16> pools{};  // ascending; none: keys of any pool
  bool only_spillable = false;
};

struct Victim {
  SampledKey key;
  uint64_t hash = 0;
};

class VictimPicker {
 public:
  static constexpr size_t kSamplesMax = 64;

  // `samples`: maxmemory-samples. Both must outlive the object.
  VictimPicker(Keyspace* keyspace, const int64_t* samples)
      : keyspace_(keyspace), samples_(samples) {}

  // Nothing if samples find no key. The caller is expected to remove the victim.
  std::optional<Victim> Pick(const VictimScope& scope);
  // The same by scores alone: nothing also if the policy has none, or all candidates were used meanwhile.
  std::optional<Victim> PickByScore(const VictimScope& scope);
  // The higher, the sooner the key goes.
  uint64_t Score(EvictionPolicy policy, const SampledKey& key) const;

  // Another node has served the partition until now, and nobody knows which of its keys were read
  // there. Under LRU all count as used now: else the ones that are read most would seem the oldest.
  void NoteInherited(PartitionId partition);

 private:
  struct Candidate {
    uint64_t score = 0;
    Victim victim;  // its entry may be gone: it is compared, never read
  };
  struct Candidates {
    static constexpr size_t kCountMax = 16;

    EvictionPolicy policy = EvictionPolicy::kNoEviction;
    size_t count = 0;
    std::array<Candidate, kCountMax> best{};  // by descending score
  };

  // Each pool that gives alone has its own, and each policy one for several pools.
  Candidates& CandidatesOf(const VictimScope& scope);
  bool IsInPools(const VictimScope& scope, const SampledKey& key) const;
  size_t Sample(const VictimScope& scope, std::span<SampledKey> out);
  size_t SamplePools(const VictimScope& scope, std::span<SampledKey> out);
  void Offer(const VictimScope& scope, const SampledKey& key, Candidates* candidates);
  // False if samples find no key.
  bool Refill(const VictimScope& scope, Candidates* candidates);
  std::optional<Victim> TakeBest(const VictimScope& scope);
  std::optional<Victim> PickAny(const VictimScope& scope);
  // Of the keys in the scope.
  double MeanBytes(const VictimScope& scope) const;
  // What multiplies the age of a key under S3-FIFO.
  uint64_t WeightOf(const Entry& entry) const;
  // The key has been used, and stays.
  void PassOver(const Victim& spared);
  std::optional<Victim> PickByS3Fifo(const VictimScope& scope);
  // The pool whose oldest key on trial is due; nothing if the trial has room.
  std::optional<PoolId> PoolOfFullTrial(const VictimScope& scope);
  // Decides about the pool's oldest key on trial; nothing if it stays, or has gone.
  std::optional<Victim> EndTrial(const VictimScope& scope, PoolId pool, double mean_bytes);
  // Remembers the victim, and sets samples_times_ by it.
  Victim GiveUp(const Victim& victim, double mean_bytes);

  Keyspace* keyspace_;
  const int64_t* samples_;
  // Where sizes differ, the best victims are few and large, and it takes more samples to find them. Their
  // number grows with the last victim's size, up to kSamplesMax: a large write costs more anyway.
  double samples_times_ = 1;
  uint64_t mean_bytes_ = UINT32_MAX;  // of the keys that S3-FIFO last picked from
  struct Passed {
    uint64_t hash = 0;
    UnixMs at;
  };
  std::array<Passed, 32> passed_;  // collections that have lost a use lately
  std::vector<std::unique_ptr<Candidates>> candidates_;
  std::vector<UnixMs> inherited_at_;  // by partition
};

}  // namespace torc
