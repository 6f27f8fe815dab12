#include "store/eviction.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "base/ids.h"
#include "store/flush_key.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

constexpr size_t kLentBytesMax = size_t{256} << 10;

bool IsKept(const SampledKey& key) {
  return key.entry->key() == kFlushKey;
}

}  // namespace

// Redis's scale: up to 10 in steps of 50 microseconds, then 15 % more for each step.
int64_t Eviction::SliceNs() const {
  constexpr int64_t kLinearMax = 10;
  constexpr int64_t kStepUs = 50;
  constexpr double kGrowth = 1.15;
  const int64_t tenacity = options_->tenacity;
  if (tenacity >= 100) return std::numeric_limits<int64_t>::max();
  if (tenacity <= kLinearMax) return kStepUs * tenacity * kNsPerUs;
  return static_cast<int64_t>(static_cast<double>(kStepUs * kLinearMax) *
                              std::pow(kGrowth, static_cast<double>(tenacity - kLinearMax))) *
         kNsPerUs;
}

void Eviction::NoteExceeded(bool exceeded) {
  if (exceeded == (exceeded_since_ns_ != 0)) return;
  const int64_t now_ns = clock_->MonoNs();
  if (!exceeded) stats_.exceeded_ns += now_ns - exceeded_since_ns_;
  exceeded_since_ns_ = exceeded ? std::max<int64_t>(now_ns, 1) : 0;
}

Eviction::Outcome Eviction::MakeRoom(size_t wanted_bytes) {
  behind_ = is_calm_ = false;
  if (ration_.has_value() && may_evict()) [[unlikely]] {
    const Outcome outcome = MeetRation();
    if (ration_->replaces_budget) {
      NoteExceeded(outcome == Outcome::kBehind);
      return Outcome::kFits;
    }
  }
  KeyspaceTier* const tier = keyspace_->tier();
  if (tier == nullptr) [[likely]]
    return MeetBudget(wanted_bytes);
  if (tier->is_twin()) return Outcome::kFits;
  const bool refuses = !suspended_ && tier->spiller().RefusesWrites();
  const Outcome outcome = MeetBudget(wanted_bytes);
  is_calm_ = is_calm_ && tier->shared().excess_bytes() <= 0;
  if (suspended_ && outcome > Outcome::kBehind) return Outcome::kFits;
  if (refuses) return Outcome::kFull;
  return outcome == Outcome::kFull && IsFullOfBuffers() ? Outcome::kLater : outcome;
}

bool Eviction::IsFullOfBuffers() const {
  constexpr size_t kKeysShare = 32;
  constexpr int64_t kPatienceNs = 5'000'000'000;
  return Weigh() <= budget_->limit_bytes() / kKeysShare &&
         clock_->MonoNs() - exceeded_since_ns_ < kPatienceNs;
}

[[gnu::always_inline]] inline Eviction::Outcome Eviction::MeetBudget(size_t wanted_bytes) {
  budget_->RefreshLease();
  if (budget_->ExcessBytes(wanted_bytes) == 0 || (suspended_ && keyspace_->tier() == nullptr))
      [[likely]] {
    NoteExceeded(budget_->ExcessBytes() > 0);
    is_calm_ = peers_ == nullptr && exceeded_since_ns_ == 0 && !(ration_ && may_evict());
    return Outcome::kFits;
  }
  if (peers_ == nullptr) return Work(wanted_bytes);
  if (budget_->Renew(wanted_bytes, may_make_room()) && budget_->ExcessBytes(wanted_bytes) == 0) {
    return Outcome::kFits;
  }
  using Asked = EvictionPeers::Asked;
  if (!may_make_room()) return Work(wanted_bytes);
  const size_t excess = budget_->ExcessBytes(wanted_bytes);
  const size_t own_bytes = Weigh();
  // Another's help comes later: until then only so much may be taken beyond the limit.
  const bool can_wait = excess <= kLentBytesMax;
  const bool asked = peers_->AskFattest(excess, own_bytes, false) == Asked::kWill;
  if (asked && can_wait) return Outcome::kBehind;
  const Outcome outcome = Work(wanted_bytes);
  if (outcome != Outcome::kFull) return outcome;
  // Where every key may go, a shard that gave nothing now will be asked again.
  const Asked answer = peers_->AskFattest(excess, own_bytes, true);
  const bool every_key = may_evict() && ScopeOf(options_->policy) == KeyScope::kAll;
  const bool later = answer == Asked::kWill || (answer == Asked::kHasNone && every_key);
  return later ? Outcome::kLater : Outcome::kFull;
}

Eviction::Outcome Eviction::MeetRation() {
  constexpr int kEvictionsPerLook = 8;
  constexpr size_t kReclaimEntries = 64;
  const auto is_above = [this] { return RationedBytes() > ration_->key_bytes_max; };
  if (!ration_.has_value() || !is_above() || suspended_ || !may_evict()) return Outcome::kFits;
  int64_t begin_ns = 0;  // most writes evict a key or two
  while (true) {
    const size_t before = RationedBytes();
    for (int i = 0; i < kEvictionsPerLook && is_above(); ++i) {
      if (keyspace_->graveyard().has_garbage()) keyspace_->graveyard().Reclaim(kReclaimEntries);
      is_sparing_ = spares_ != nullptr;
      const bool has_any = others_ == nullptr ? EvictOne() : EvictEither();
      is_sparing_ = false;
      if (!has_any) return Outcome::kFull;
    }
    if (!is_above()) return Outcome::kFits;
    if (RationedBytes() == before) return Outcome::kLater;  // all were spared
    if (begin_ns == 0) begin_ns = clock_->MonoNs();
    if (clock_->MonoNs() - begin_ns >= SliceNs()) return Outcome::kBehind;
  }
}

void Eviction::Evict(const SampledKey& key, uint64_t hash) {
  if (take_victim_ != nullptr) return (*take_victim_)(key, hash);
  if (!is_sparing_ || !spares_(key.partition)) keyspace_->sampler().Evict(key, hash);
}

bool Eviction::ShowVictim(const TakeVictim& take) {
  take_victim_ = &take;
  const bool has_any = EvictOne();
  take_victim_ = nullptr;
  return has_any;
}

Eviction::Outcome Eviction::FreeOne() {
  if (KeyspaceTier* const tier = keyspace_->tier()) {
    const Spiller::Freed freed = tier->spiller().SpillOne();
    if (freed == Spiller::Freed::kOne) return Outcome::kFits;
    const bool evicts_cold = tier->reads().evicts() && tier->spiller().IsCrowdedOut();
    if (freed == Spiller::Freed::kStalled || evicts_cold) return Outcome::kBehind;
  }
  return !suspended_ && may_evict() && EvictOne() ? Outcome::kFits : Outcome::kFull;
}

bool Eviction::Shed(size_t bytes) {
  if (keyspace_->tier() == nullptr && (suspended_ || !may_evict())) return false;
  const int64_t target = budget_->staying_bytes() - static_cast<int64_t>(bytes);
  constexpr int kEvictionsMax = 1000;  // a slice: who asked asks again
  int evictions = 0;
  Outcome outcome = Outcome::kFits;
  while (budget_->staying_bytes() > target && evictions < kEvictionsMax) {
    outcome = FreeOne();
    if (outcome != Outcome::kFits) break;
    ++evictions;
  }
  const bool made_room =
      evictions > 0 || outcome == Outcome::kBehind || budget_->staying_bytes() <= target;
  // What has gone is for who asked, not for this shard; and whoever asks next must not think that
  // it is still here.
  budget_->Renew(0, false);
  NoteWeight();
  return made_room;
}

size_t Eviction::Weigh() const {
  // With a tier a shard also makes room by spilling its copies, and available keys.
  const Keyspace* const twin =
      keyspace_->tier() == nullptr ? nullptr : keyspace_->partitions().twin();
  const size_t copy_bytes = twin == nullptr ? 0 : twin->usage().data_bytes();
  const size_t other_bytes = twin == nullptr || others_ == nullptr ? 0 : others_->ResidentBytes();
  return keyspace_->usage().data_bytes() + copy_bytes + other_bytes;
}

Eviction::Outcome Eviction::Work(size_t wanted_bytes) {
  const int64_t begin_ns = clock_->MonoNs();
  const Outcome outcome = WorkSlice(wanted_bytes, begin_ns);
  stats_.longest_slice_ns = std::max(stats_.longest_slice_ns, clock_->MonoNs() - begin_ns);
  return outcome;
}

Eviction::Outcome Eviction::WorkSlice(size_t wanted_bytes, int64_t begin_ns) {
  constexpr int kEvictionsPerLook = 8;
  constexpr size_t kReclaimEntries = 64;
  const int64_t slice_ns = SliceNs();
  for (int round = 1; budget_->ExcessBytes(wanted_bytes) > 0; ++round) {
    if (keyspace_->graveyard().has_garbage()) {
      keyspace_->graveyard().Reclaim(kReclaimEntries);
    } else if (const Outcome outcome = FreeOne(); outcome != Outcome::kFits) {
      NoteExceeded(true);
      return outcome;
    }
    if (round % kEvictionsPerLook != 0) continue;
    budget_->Renew(wanted_bytes, false);  // others may have made room meanwhile
    if (clock_->MonoNs() - begin_ns > slice_ns) break;
  }
  behind_ = budget_->ExcessBytes() > 0;
  NoteExceeded(behind_);
  return budget_->ExcessBytes(wanted_bytes) > 0 ? Outcome::kBehind : Outcome::kFits;
}

void Eviction::NoteInherited(PartitionId partition) {
  if (inherited_at_.size() <= partition.value()) inherited_at_.resize(partition.value() + 1);
  inherited_at_[partition.value()] = keyspace_->now();
}

uint64_t Eviction::Score(const SampledKey& key) const {
  const Entry& entry = *key.entry;
  if (policy() == EvictionPolicy::kVolatileTtl) {
    return std::numeric_limits<uint64_t>::max() - static_cast<uint64_t>(entry.expiry_ms());
  }
  if (policy() == EvictionPolicy::kAllkeysS3Fifo) {
    return keyspace_->s3_fifo().Age(entry.clock());
  }
  const AccessClock& clock = keyspace_->access_clock();
  const uint64_t score = clock.Dispensability(entry);
  if (inherited_at_.empty() || clock.kind() != ClockKind::kLru) return score;
  const size_t i = key.partition.value();
  const int64_t led_ms =
      keyspace_->now() - (i < inherited_at_.size() ? inherited_at_[i] : UnixMs(0));
  const int64_t idle_ms = std::clamp<int64_t>(led_ms, 0, clock.IdleMs(entry));
  // Among the keys of one takeover, the oldest write goes first.
  return static_cast<uint64_t>(idle_ms) * (AccessClock::kMask + 1) + score;
}

void Eviction::Offer(const SampledKey& key) {
  // A key that cannot leave memory would be the best candidate for ever.
  if (take_victim_ != nullptr && !keyspace_->tier()->MaySpill(*key.entry)) return;
  const uint64_t score = Score(key);
  if (pool_count_ == kPoolSize && pool_[kPoolSize - 1].score >= score) return;
  const auto end = pool_.begin() + static_cast<ptrdiff_t>(pool_count_);
  const auto same = std::find_if(
      pool_.begin(), end, [&](const Candidate& other) { return other.key.entry == key.entry; });
  if (same != end || IsKept(key)) return;
  if (pool_count_ < kPoolSize) ++pool_count_;
  size_t at = pool_count_ - 1;
  for (; at > 0 && pool_[at - 1].score < score; --at) pool_[at] = pool_[at - 1];
  pool_[at] = {score, keyspace_->HashOf(key.entry->key()), key};
}

// Samples some keys into the pool; false if there are none.
bool Eviction::FillPool() {
  std::array<SampledKey, kSamplesMax> sampled;
  if (policy() == EvictionPolicy::kVolatileTtl) {
    const size_t count = keyspace_->sampler().SampleEarliest(
        [](void* self, const SampledKey& key) { static_cast<Eviction*>(self)->Offer(key); }, this);
    if (count > 0) return true;
  }
  const auto wanted = static_cast<size_t>(
      std::clamp<int64_t>(options_->samples, 1, static_cast<int64_t>(kSamplesMax)));
  const size_t count =
      keyspace_->sampler().Sample(ScopeOf(policy()), std::span(sampled).first(wanted));
  for (size_t i = 0; i < count; ++i) Offer(sampled[i]);
  return count > 0;
}

bool Eviction::EvictAny() {
  SampledKey key;
  if (keyspace_->sampler().Sample(ScopeOf(policy()), {&key, 1}) == 0) return false;
  if (IsKept(key)) [[unlikely]] {
    std::array<SampledKey, kSamplesMax> others;
    const auto sampled =
        std::span(others).first(keyspace_->sampler().Sample(ScopeOf(policy()), others));
    const auto other = std::ranges::find_if_not(sampled, IsKept);
    if (other == sampled.end()) return false;
    key = *other;
  }
  Evict(key, keyspace_->HashOf(key.entry->key()));
  return true;
}

bool Eviction::TakeBest(Candidate* best) {
  if (pool_policy_ != policy()) pool_count_ = 0;
  pool_policy_ = policy();
  // Each round takes a candidate out of the pool, and stale ones are rare.
  constexpr int kRoundsMax = 64;
  for (int round = 0; round < kRoundsMax; ++round) {
    // For the earliest deadlines the pool comes from one segment: it is used up before the next.
    const bool fill = policy() != EvictionPolicy::kVolatileTtl || pool_count_ == 0;
    if (fill && !FillPool()) return false;
    if (pool_count_ == 0) continue;
    *best = pool_[0];
    --pool_count_;
    std::copy(pool_.begin() + 1, pool_.begin() + 1 + static_cast<ptrdiff_t>(pool_count_),
              pool_.begin());
    if (!keyspace_->sampler().StillThere(best->key, best->hash)) continue;
    if (ScopeOf(policy()) == KeyScope::kVolatile && !best->key.entry->has_expiry()) continue;
    if (Score(best->key) >= best->score) return true;
  }
  return false;
}

bool Eviction::EvictOne() {
  switch (policy()) {
    case EvictionPolicy::kAllkeysRandom:
    case EvictionPolicy::kVolatileRandom:
      return EvictAny();
    case EvictionPolicy::kAllkeysS3Fifo:
      return EvictS3Fifo();
    default:
      break;
  }
  Candidate best;
  if (!TakeBest(&best)) return EvictAny();
  Evict(best.key, best.hash);
  return true;
}

bool Eviction::EvictEither() {
  // Where scores do not decide, each side gives in proportion to its bytes.
  const bool prefers_others = keyspace_->rng().Below(RationedBytes() + 1) < others_->bytes();
  const bool has_scores = policy() != EvictionPolicy::kAllkeysRandom &&
                          policy() != EvictionPolicy::kVolatileRandom &&
                          policy() != EvictionPolicy::kAllkeysS3Fifo;
  Candidate best;
  if (!has_scores || !TakeBest(&best))
    return (prefers_others && others_->Evict(0)) || EvictOne() || others_->Evict(0);
  if (!others_->Evict(Score(best.key) + (prefers_others ? 0 : 1))) Evict(best.key, best.hash);
  return true;
}

bool Eviction::EndTrial() {
  S3Fifo& s3_fifo = keyspace_->s3_fifo();
  const auto arrival = s3_fifo.TakeOldest();
  if (!arrival) return false;
  const SampledKey key = keyspace_->sampler().FindOnTrial(*arrival);
  if (key.entry == nullptr) return false;
  if (S3Fifo::Uses(key.entry->clock()) > 0 || IsKept(key)) {
    key.entry->set_clock(s3_fifo.Establish());
    return false;
  }
  s3_fifo.Remember(arrival->hash);
  Evict(key, arrival->hash);
  return true;
}

bool Eviction::EvictS3Fifo() {
  // Bounds the work of one eviction: rounds that end a trial well or pass over a used key.
  constexpr int kRoundsMax = 128;
  S3Fifo& s3_fifo = keyspace_->s3_fifo();
  const size_t key_count = keyspace_->usage().key_count();
  for (int round = 0; round < kRoundsMax; ++round) {
    if (s3_fifo.trial_is_full(key_count)) {
      if (EndTrial()) return true;
      continue;
    }
    Candidate best;
    if (!TakeBest(&best)) break;
    Entry* const entry = best.key.entry;
    if (S3Fifo::Uses(entry->clock()) == 0) {
      Evict(best.key, best.hash);
      return true;
    }
    entry->set_clock(s3_fifo.PassOver(entry->clock()));
  }
  return EvictAny();
}

}  // namespace torc
