#include "store/victim_picker.h"

#include <algorithm>
#include <limits>

#include "store/flush_key.h"
#include "store/pool/pool_rosters.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

bool IsKept(const SampledKey& key) {
  return key.entry->key() == kFlushKey;
}

bool IsUsedCollection(const Entry& entry) {
  return entry.type() != ValueType::kString && S3Fifo::Uses(entry.clock()) > 0;
}

// Draws one of the pools in proportion to its weight. Their sum is `total`, above 0.
template <typename Weight>
PoolId DrawPool(std::span<const PoolId> pools, int64_t total, Rng& rng, const Weight& weight) {
  auto at = static_cast<int64_t>(rng.Below(static_cast<uint64_t>(total)));
  for (const PoolId pool : pools) {
    if ((at -= weight(pool)) < 0) return pool;
  }
  return pools.back();
}

}  // namespace

void VictimPicker::NoteInherited(PartitionId partition) {
  if (inherited_at_.size() <= partition.value()) inherited_at_.resize(partition.value() + 1);
  inherited_at_[partition.value()] = keyspace_->now();
}

// By its bytes alone, a large key would lose all its uses within one burst of evictions, however busy it is.
// A collection cannot be filled again after a miss, as a string can, so its size never counts against it, and
// each use halves its weight.
uint64_t VictimPicker::WeightOf(const Entry& entry) const {
  const uint64_t bytes = std::min<uint64_t>(keyspace_->usage().EntryBytes(entry), UINT32_MAX);
  const uint32_t uses = S3Fifo::Uses(entry.clock());
  if (entry.type() != ValueType::kString) return std::min(bytes, mean_bytes_ >> uses);
  return uses < 2 ? bytes : std::min(bytes, 4 * mean_bytes_);
}

uint64_t VictimPicker::Score(EvictionPolicy policy, const SampledKey& key) const {
  const Entry& entry = *key.entry;
  if (policy == EvictionPolicy::kVolatileTtl) {
    return std::numeric_limits<uint64_t>::max() - static_cast<uint64_t>(entry.expiry_ms());
  }
  if (ClockKindOf(policy) == ClockKind::kS3Fifo) {
    KeyspacePools& pools = keyspace_->pools();
    const PoolId pool = pools.active() ? pools.IdOf(key.db, entry.key()) : kDefaultPool;
    return pools.s3_fifo().Age(entry.clock(), pool) * WeightOf(entry);
  }
  const AccessClock& clock = keyspace_->pools().ClockOf(key.db, entry.key());
  const uint64_t score = clock.Dispensability(entry);
  if (inherited_at_.empty() || clock.kind() != ClockKind::kLru) return score;
  const size_t i = key.partition.value();
  const int64_t led_ms =
      keyspace_->now() - (i < inherited_at_.size() ? inherited_at_[i] : UnixMs(0));
  const int64_t idle_ms = std::clamp<int64_t>(led_ms, 0, clock.IdleMs(entry));
  // Among the keys of one takeover, the oldest write goes first.
  return static_cast<uint64_t>(idle_ms) * (AccessClock::kMask + 1) + score;
}

// --- Samples

bool VictimPicker::IsInPools(const VictimScope& scope, const SampledKey& key) const {
  return scope.pools.empty() ||
         std::ranges::binary_search(scope.pools, keyspace_->pools().IdOf(key.db, key.entry->key()));
}

size_t VictimPicker::Sample(const VictimScope& scope, std::span<SampledKey> out) {
  return scope.pools.empty() ? keyspace_->sampler().Sample(ScopeOf(scope.policy), out)
                             : SamplePools(scope, out);
}

size_t VictimPicker::SamplePools(const VictimScope& scope, std::span<SampledKey> out) {
  // Pools with less than one key in so many are looked up in their rosters.
  constexpr int64_t kRareRatio = 16;
  constexpr int kTriesMax = 8;
  KeyspacePools& pools = keyspace_->pools();
  const KeyScope keys = ScopeOf(scope.policy);
  const auto key_count_of = [&](PoolId pool) { return pools.all()[pool].own.KeysIn(keys); };
  int64_t own_count = 0;
  int64_t all_count = 0;
  for (const PoolId pool : scope.pools) own_count += key_count_of(pool);
  for (const KeyspacePools::Pool& pool : pools.all()) all_count += pool.own.KeysIn(keys);
  if (own_count == 0) return 0;
  size_t count = 0;
  std::array<SampledKey, kSamplesMax> run;
  for (int i = 0; own_count * kRareRatio >= all_count && i < kTriesMax && count < out.size(); ++i) {
    const size_t wanted = (out.size() - count) * static_cast<size_t>(all_count / own_count);
    const auto room = std::span(run).first(std::min(wanted, run.size()));
    for (const SampledKey& key : room.first(keyspace_->sampler().Sample(keys, room))) {
      if (count < out.size() && IsInPools(scope, key)) out[count++] = key;
    }
  }
  if (count > 0) return count;
  return pools.rosters().Sample(DrawPool(scope.pools, own_count, keyspace_->rng(), key_count_of),
                                keys, out);
}

// --- Candidates

VictimPicker::Candidates& VictimPicker::CandidatesOf(const VictimScope& scope) {
  const size_t place = scope.pools.size() == 1 ? kEvictionPolicyCount + scope.pools[0]
                                               : static_cast<size_t>(scope.policy);
  if (place >= candidates_.size()) candidates_.resize(place + 1);
  if (candidates_[place] == nullptr) candidates_[place] = std::make_unique<Candidates>();
  Candidates& candidates = *candidates_[place];
  if (std::exchange(candidates.policy, scope.policy) != scope.policy) candidates.count = 0;
  return candidates;
}

void VictimPicker::Offer(const VictimScope& scope, const SampledKey& key, Candidates* candidates) {
  // A key that cannot leave memory would be the best candidate for ever.
  if (scope.only_spillable && !keyspace_->tier()->MaySpill(*key.entry)) return;
  auto& best = candidates->best;
  size_t& count = candidates->count;
  const uint64_t score = Score(scope.policy, key);
  if (count == best.size() && best.back().score >= score) return;
  const auto is_same = [&](const Candidate& other) { return other.victim.key.entry == key.entry; };
  if (std::ranges::any_of(std::span(best).first(count), is_same) || IsKept(key)) return;
  if (count < best.size()) ++count;
  size_t at = count - 1;
  for (; at > 0 && best[at - 1].score < score; --at) best[at] = best[at - 1];
  best[at] = {score, {key, keyspace_->HashOf(key.entry->key())}};
}

bool VictimPicker::Refill(const VictimScope& scope, Candidates* candidates) {
  if (scope.policy == EvictionPolicy::kVolatileTtl && scope.pools.empty()) {
    // The candidates come from the segment with the earliest deadlines, which is used up before the next.
    if (candidates->count > 0) return true;
    const auto offer = [&](const SampledKey& key) { Offer(scope, key, candidates); };
    if (keyspace_->sampler().SampleEarliest(offer) > 0) return true;
  }
  std::array<SampledKey, kSamplesMax> sampled;
  const double times = ClockKindOf(scope.policy) == ClockKind::kS3Fifo ? samples_times_ : 1;
  const auto wanted = static_cast<size_t>(
      std::clamp<double>(static_cast<double>(*samples_) * times, 1, kSamplesMax));
  const size_t count = Sample(scope, std::span(sampled).first(wanted));
  for (size_t i = 0; i < count; ++i) Offer(scope, sampled[i], candidates);
  return count > 0;
}

std::optional<Victim> VictimPicker::TakeBest(const VictimScope& scope) {
  // Each round takes a candidate out, and stale ones are rare.
  constexpr int kRoundsMax = 64;
  Candidates& candidates = CandidatesOf(scope);
  for (int round = 0; round < kRoundsMax && Refill(scope, &candidates); ++round) {
    if (candidates.count == 0) continue;
    const auto [score, victim] = candidates.best[0];
    std::copy_n(candidates.best.begin() + 1, --candidates.count, candidates.best.begin());
    if (!keyspace_->sampler().StillThere(victim.key, victim.hash)) continue;
    if (ScopeOf(scope.policy) == KeyScope::kVolatile && !victim.key.entry->has_expiry()) continue;
    if (IsInPools(scope, victim.key) && Score(scope.policy, victim.key) >= score) return victim;
  }
  return std::nullopt;
}

// --- Policies

std::optional<Victim> VictimPicker::Pick(const VictimScope& scope) {
  const bool is_s3_fifo = ClockKindOf(scope.policy) == ClockKind::kS3Fifo;
  const std::optional<Victim> victim = is_s3_fifo ? PickByS3Fifo(scope) : PickByScore(scope);
  return victim ? victim : PickAny(scope);
}

std::optional<Victim> VictimPicker::PickByScore(const VictimScope& scope) {
  if (IsRandom(scope.policy) || ClockKindOf(scope.policy) == ClockKind::kS3Fifo)
    return std::nullopt;
  return TakeBest(scope);
}

std::optional<Victim> VictimPicker::PickAny(const VictimScope& scope) {
  SampledKey key;
  if (Sample(scope, {&key, 1}) == 0) return std::nullopt;
  if (IsKept(key)) [[unlikely]] {
    std::array<SampledKey, kSamplesMax> others;
    const auto sampled = std::span(others).first(Sample(scope, others));
    const auto other = std::ranges::find_if_not(sampled, IsKept);
    if (other == sampled.end()) return std::nullopt;
    key = *other;
  }
  return Victim{key, keyspace_->HashOf(key.entry->key())};
}

// The pools share one trial: drawn by their keys on it, they give as one queue would.
std::optional<PoolId> VictimPicker::PoolOfFullTrial(const VictimScope& scope) {
  const S3Fifo& s3_fifo = keyspace_->pools().s3_fifo();
  const auto on_trial = [&](PoolId pool) { return static_cast<int64_t>(s3_fifo.TrialSize(pool)); };
  if (scope.pools.empty()) {
    const auto key_count = static_cast<int64_t>(keyspace_->usage().key_count());
    if (!S3Fifo::IsTrialFull(on_trial(kDefaultPool), key_count)) return std::nullopt;
    return kDefaultPool;
  }
  int64_t trial_count = 0;
  int64_t key_count = 0;
  for (const PoolId pool : scope.pools) {
    trial_count += on_trial(pool);
    key_count += keyspace_->pools().all()[pool].own.keys;
  }
  if (!S3Fifo::IsTrialFull(trial_count, key_count)) return std::nullopt;
  return DrawPool(scope.pools, trial_count, keyspace_->rng(), on_trial);
}

double VictimPicker::MeanBytes(const VictimScope& scope) const {
  PoolUsage usage;
  for (const PoolId pool : scope.pools) usage.Add(keyspace_->pools().all()[pool].own);
  if (scope.pools.empty()) {
    usage.keys = static_cast<int64_t>(keyspace_->usage().key_count());
    usage.bytes = static_cast<int64_t>(keyspace_->usage().data_bytes());
  }
  return static_cast<double>(usage.bytes) / static_cast<double>(std::max<int64_t>(usage.keys, 1)) +
         KeyspaceUsage::kSlotBytes;
}

Victim VictimPicker::GiveUp(const Victim& victim, double mean_bytes) {
  if (!S3Fifo::Established(victim.key.entry->clock()))
    keyspace_->pools().s3_fifo().Remember(victim.hash);
  const auto bytes = static_cast<double>(keyspace_->usage().EntryBytes(*victim.key.entry));
  const double times_mean = std::max(bytes / mean_bytes, 1.0);
  samples_times_ = times_mean * times_mean;
  return victim;
}

// Among few keys one burst meets the same again and again, before any client can use it. That takes
// only one use of a collection.
void VictimPicker::PassOver(const Victim& spared) {
  constexpr int64_t kBurstMs = 100;
  Entry& entry = *spared.key.entry;
  uint32_t clock = entry.clock();
  if (entry.type() != ValueType::kString) {
    Passed& last = passed_[spared.hash % passed_.size()];
    if (last.hash == spared.hash && keyspace_->now().value() - last.at.value() < kBurstMs) {
      clock = S3Fifo::Used(clock);
    } else {
      last = {spared.hash, keyspace_->now()};
    }
  }
  entry.set_clock(keyspace_->pools().s3_fifo().PassOver(clock));
}

std::optional<Victim> VictimPicker::EndTrial(const VictimScope& scope, PoolId pool,
                                             double mean_bytes) {
  S3Fifo& s3_fifo = keyspace_->pools().s3_fifo();
  const S3Fifo::Arrival arrival = s3_fifo.TakeOldest(pool);
  const SampledKey key = keyspace_->sampler().FindOnTrial(arrival);
  if (key.entry == nullptr || !IsInPools(scope, key)) return std::nullopt;
  if (S3Fifo::Uses(key.entry->clock()) > 0) {
    s3_fifo.NoteKept(key.db, key.partition, arrival.hash);
  } else if (!IsKept(key) && MayEvictUnder(scope.policy, key.entry->has_expiry()) &&
             static_cast<double>(keyspace_->usage().EntryBytes(*key.entry)) >= mean_bytes / 2) {
    return Victim{key, arrival.hash};
  }
  // The first burst ends all trials at once, and a busy collection must not come out of it as unused.
  if (IsUsedCollection(*key.entry)) {
    PassOver({key, arrival.hash});
  } else {
    key.entry->set_clock(s3_fifo.Establish());
  }
  return std::nullopt;
}

std::optional<Victim> VictimPicker::PickByS3Fifo(const VictimScope& scope) {
  // Bounds the work of one eviction: rounds that end a trial well or pass over a used key.
  constexpr int kRoundsMax = 128;
  S3Fifo& s3_fifo = keyspace_->pools().s3_fifo();
  const double mean_bytes = MeanBytes(scope);
  mean_bytes_ = static_cast<uint64_t>(mean_bytes);
  for (int round = 0; round < kRoundsMax; ++round) {
    if (const std::optional<PoolId> pool = PoolOfFullTrial(scope)) {
      if (const std::optional<Victim> victim = EndTrial(scope, *pool, mean_bytes))
        return GiveUp(*victim, mean_bytes);
      continue;
    }
    const std::optional<Victim> best = TakeBest(scope);
    if (!best) break;
    Entry* const entry = best->key.entry;
    if (S3Fifo::Uses(entry->clock()) == 0) return GiveUp(*best, mean_bytes);
    PassOver(*best);
    s3_fifo.NoteKept(best->key.db, best->key.partition, best->hash);
  }
  // All that were looked at are in use. One picked at random might be the busiest, and a collection
  // cannot be filled again after a miss. So a used one goes only if samples find little else.
  std::optional<Victim> best = TakeBest(scope);
  for (int round = 0; round < kRoundsMax && best && IsUsedCollection(*best->key.entry); ++round) {
    PassOver(*best);
    best = TakeBest(scope);
  }
  return best;
}

}  // namespace torc
