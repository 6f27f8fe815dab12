#include "store/eviction.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "base/ids.h"
#include "store/pool/pool_rosters.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

using Instead = PackingRelief::Instead;

constexpr size_t kLentBytesMax = size_t{256} << 10;

// After a sample has found no key: true if the next one may, because rosters were incomplete.
bool ListsMore(KeyspacePools& pools) {
  constexpr size_t kListedPerStep = 256;
  if (!pools.active() || !pools.rosters().is_listing()) return false;
  pools.rosters().ListSome(kListedPerStep);
  return true;
}

// Frees a little of what was flushed or dropped, if there is any. That comes before any key.
bool ReclaimsGarbage(Keyspace* keyspace) {
  constexpr size_t kReclaimEntries = 64;
  if (!keyspace->graveyard().has_garbage()) return false;
  keyspace->graveyard().Reclaim(kReclaimEntries);
  return true;
}

// Of several shards none gives much more than a quarter of its keys before they are compared again:
// one large reply can exceed all that a shard has. With a tier no key is lost by that.
size_t WeightLeftBySlice(const Eviction& eviction) {
  return eviction.can_spill() ? 0 : eviction.Weigh() / 4 * 3;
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
  exceeded_with_bytes_ = RationedBytes();
  packing_.NoteExceeded(exceeded);
}

Eviction::Outcome Eviction::MakeRoom(size_t wanted_bytes) {
  is_calm_ = false;
  behind_ = keyspace_->pools().is_pressed() && MeetCeilings();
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

bool Eviction::ExpectsRoom() const {
  constexpr int64_t kPatienceNs = 5'000'000'000;
  return can_spill() && clock_->MonoNs() - exceeded_since_ns_ < kPatienceNs;
}

bool Eviction::IsFullOfBuffers() const {
  constexpr size_t kKeysShare = 32;
  return Weigh() <= budget_->limit_bytes() / kKeysShare && ExpectsRoom();
}

[[gnu::always_inline]] inline Eviction::Outcome Eviction::MeetBudget(size_t wanted_bytes) {
  budget_->RefreshLease();
  if (budget_->ExcessBytes(wanted_bytes) == 0 || (suspended_ && keyspace_->tier() == nullptr))
      [[likely]] {
    NoteExceeded(budget_->ExcessBytes() > 0);
    is_calm_ = peers_ == nullptr && exceeded_since_ns_ == 0 && !(ration_ && may_evict());
    return Outcome::kFits;
  }
  budget_->CorrectDrift();
  if (peers_ == nullptr) return Work(wanted_bytes);
  if (budget_->Renew(wanted_bytes, may_make_room()) && budget_->ExcessBytes(wanted_bytes) == 0) {
    NoteExceeded(false);
    return Outcome::kFits;
  }
  using Asked = EvictionPeers::Asked;
  if (!may_make_room()) return AskOthersToPack(Work(wanted_bytes), wanted_bytes);
  const size_t excess = budget_->ExcessBytes(wanted_bytes);
  const size_t own_bytes = Weigh();
  if (peers_->AskFattest(excess, own_bytes, false) == Asked::kWill) {
    // Its help comes later: until then only so much may be taken beyond the limit.
    if (excess <= kLentBytesMax) return Outcome::kBehind;
    // Buffers do not count for that, or the shard of a busy client would lose all of its keys to them.
    NoteExceeded(true);
    const size_t stored_bytes = RationedBytes() - std::min(RationedBytes(), exceeded_with_bytes_);
    if (!can_spill() && stored_bytes + wanted_bytes <= kLentBytesMax) return Outcome::kBehind;
  }
  const Outcome outcome = Work(wanted_bytes);
  if (outcome != Outcome::kFull) return outcome;
  // Where every key may go, a shard that gave nothing now will be asked again.
  const Asked answer = peers_->AskFattest(excess, own_bytes, true);
  const bool later = answer == Asked::kWill || (answer == Asked::kHasNone && MayEvictAny());
  return later ? Outcome::kLater : Outcome::kFull;
}

Eviction::Outcome Eviction::AskOthersToPack(Outcome outcome, size_t wanted_bytes) {
  const bool may_help = outcome == Outcome::kFull && keyspace_->usage().packed().key_count > 0 &&
                        !budget_->IsFarExceeded();
  if (!may_help) return outcome;
  const size_t bytes = std::max(budget_->ExcessBytes(wanted_bytes), kLentBytesMax);
  return peers_->AskFattest(bytes, 0, true) == EvictionPeers::Asked::kWill ? Outcome::kBehind
                                                                           : outcome;
}

Eviction::Outcome Eviction::MeetRation() {
  return ration_.has_value() ? EvictDownTo(ration_->key_bytes_max, Packs::kFirst) : Outcome::kFits;
}

Eviction::Outcome Eviction::EvictDownTo(size_t bytes_max, Packs packs) {
  constexpr int kEvictionsPerLook = 8;
  const auto is_above = [&] { return RationedBytes() > bytes_max; };
  if (!is_above() || suspended_ || !may_evict()) return Outcome::kFits;
  int64_t begin_ns = 0;  // most writes evict a key or two
  while (true) {
    const size_t before = RationedBytes();
    for (int i = 0; i < kEvictionsPerLook && is_above(); ++i) {
      if (ReclaimsGarbage(keyspace_) && !is_above()) break;
      if (packs == Packs::kFirst &&
          packing_.PackSome(Instead::kEviction) == PackingProgress::kFreed)
        break;
      is_sparing_ = spares_ != nullptr;
      const bool has_any = others_ == nullptr ? EvictOne() : EvictEither();
      is_sparing_ = false;
      if (!has_any) return Outcome::kFull;
    }
    if (!is_above()) return Outcome::kFits;
    // All were spared; or copies were packed, which the next ration will show.
    if (RationedBytes() == before) return Outcome::kLater;
    if (begin_ns == 0) begin_ns = clock_->MonoNs();
    if (clock_->MonoNs() - begin_ns >= SliceNs()) return Outcome::kBehind;
  }
}

Eviction::Outcome Eviction::FreeOne() {
  if (KeyspaceTier* const tier = keyspace_->tier()) {
    const Spiller::Freed freed = tier->spiller().SpillOne();
    if (freed == Spiller::Freed::kOne) return Outcome::kFits;
    const bool evicts_cold = tier->reads().evicts() && tier->spiller().IsCrowdedOut();
    if (freed == Spiller::Freed::kStalled || evicts_cold) return Outcome::kBehind;
  }
  if (suspended_ || !may_evict()) return Outcome::kFull;
  if (others_ == nullptr) return EvictOne() ? Outcome::kFits : Outcome::kFull;
  if (keyspace_->tier() == nullptr) return EvictEither() ? Outcome::kFits : Outcome::kFull;
  if (others_->EvictCold()) return Outcome::kBehind;
  return EvictOne() ? Outcome::kFits : Outcome::kFull;
}

bool Eviction::Shed(size_t bytes) {
  const int64_t target = budget_->staying_bytes() - static_cast<int64_t>(bytes);
  const bool is_packing = packing_.PackUntil(
      may_make_room() ? Instead::kEviction : Instead::kRefusal, target, SliceNs());
  if (is_packing || (keyspace_->tier() == nullptr && (suspended_ || !may_evict()))) {
    if (is_packing) budget_->Renew(0, false);
    NoteWeight();
    return is_packing;
  }
  constexpr int kEvictionsMax = 1000;  // a slice: who asked asks again
  const size_t weight_min = WeightLeftBySlice(*this);
  int evictions = 0;
  Outcome outcome = Outcome::kFits;
  while (budget_->staying_bytes() > target && evictions < kEvictionsMax && Weigh() >= weight_min) {
    outcome = ReclaimsGarbage(keyspace_) ? Outcome::kFits : FreeOne();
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
  if (keyspace_->tier() == nullptr)
    return pool_limits_.Weight() + (others_ == nullptr ? 0 : others_->bytes());
  // With a tier a shard also makes room by spilling its copies, and available keys.
  const Keyspace* const twin = keyspace_->partitions().twin();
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

std::pair<Eviction::Outcome, PackingProgress> Eviction::FreeBest() {
  if (ReclaimsGarbage(keyspace_)) return {Outcome::kFits, PackingProgress::kRests};
  PackingProgress packing = PackingProgress::kRests;
  if (may_make_room()) packing = packing_.PackSome(Instead::kEviction);
  if (packing == PackingProgress::kFreed) return {Outcome::kFits, packing};
  if (const Outcome outcome = FreeOne(); outcome != Outcome::kFull) return {outcome, packing};
  packing = packing_.PackSome(Instead::kRefusal);
  return {packing == PackingProgress::kFreed ? Outcome::kFits : Outcome::kFull, packing};
}

Eviction::Outcome Eviction::WorkSlice(size_t wanted_bytes, int64_t begin_ns) {
  constexpr int kEvictionsPerLook = 8;
  const int64_t slice_ns = SliceNs();
  const size_t weight_min = peers_ == nullptr ? 0 : WeightLeftBySlice(*this);
  for (int round = 1; budget_->ExcessBytes(wanted_bytes) > 0; ++round) {
    if (round > 1 && weight_min > 0 && Weigh() < weight_min) {
      NoteWeight();
      break;
    }
    const auto [outcome, packing] = FreeBest();
    // No write is refused while the sweep may yet find something, unless it has looked in vain for long.
    const bool searches = outcome == Outcome::kFull && packing == PackingProgress::kWorked &&
                          (!budget_->IsFarExceeded() || clock_->MonoNs() - begin_ns <= slice_ns);
    if (outcome != Outcome::kFits && !searches) {
      behind_ |= packing == PackingProgress::kWorked;
      NoteExceeded(true);
      return outcome;
    }
    if (round % kEvictionsPerLook != 0 && packing == PackingProgress::kRests) continue;
    budget_->Renew(wanted_bytes, false);  // others may have made room meanwhile
    // Writers that outrun packing, where nothing else makes room, wait for it.
    if (packing != PackingProgress::kRests && packing_.IsOutrun()) continue;
    if (clock_->MonoNs() - begin_ns > slice_ns) break;
  }
  const bool is_exceeded = budget_->ExcessBytes() > 0;
  behind_ |= is_exceeded;
  NoteExceeded(is_exceeded);
  return budget_->ExcessBytes(wanted_bytes) > 0 ? Outcome::kBehind : Outcome::kFits;
}

// --- Victims

bool Eviction::MayEvictAny() const {
  if (keyspace_->pools().active()) return pool_limits_.MayAllGive();
  return may_evict() && ScopeOf(options_->policy) == KeyScope::kAll;
}

bool Eviction::MayTake(const SampledKey& key) const {
  const KeyspacePools& pools = keyspace_->pools();
  const PoolId pool = pools.active() ? pools.IdOf(key.db, key.entry->key()) : kDefaultPool;
  if (pools.active())
    return taken_from_.value_or(pool) == pool && pool_limits_.MayGive(pool, *key.entry);
  return MayEvictUnder(options_->policy, key.entry->has_expiry());
}

uint64_t Eviction::Score(const SampledKey& key) const {
  const KeyspacePools& pools = keyspace_->pools();
  return picker_.Score(pools.active() ? pool_limits_.PolicyOf(pools.IdOf(key.db, key.entry->key()))
                                      : options_->policy,
                       key);
}

void Eviction::Evict(const Victim& victim) {
  if (!is_sparing_ || !spares_(victim.key.partition))
    keyspace_->sampler().Evict(victim.key, victim.hash);
}

std::optional<Victim> Eviction::Pick(PoolLimits::Purpose purpose) {
  const KeyspacePools& pools = keyspace_->pools();
  uint32_t tried = 0;
  while (pools.active() && pools.is_counted()) {
    const std::optional<VictimScope> scope = pool_limits_.DrawGivers(purpose, tried);
    if (!scope) break;
    if (const std::optional<Victim> victim = picker_.Pick(*scope)) return victim;
    tried |= BitOf(scope->policy);
  }
  // A spill loses no key, so floors yield to it when nothing else is left.
  if (purpose == PoolLimits::Purpose::kSpill)
    return picker_.Pick({.policy = OverAllKeys(options_->policy), .only_spillable = true});
  return pools.active() ? std::nullopt : picker_.Pick({.policy = options_->policy});
}

bool Eviction::ShowVictim(const TakeVictim& take, std::optional<PoolId> pool) {
  constexpr auto kSpill = PoolLimits::Purpose::kSpill;
  const std::optional<Victim> victim =
      pool ? picker_.Pick(pool_limits_.ScopeOfPool(*pool, kSpill)) : Pick(kSpill);
  if (victim) take(victim->key, victim->hash);
  return victim.has_value();
}

bool Eviction::EvictOne() {
  constexpr size_t kCountedPerStep = 256;
  KeyspacePools& pools = keyspace_->pools();
  if (!pools.is_counted()) [[unlikely]] {
    pools.CountSome(kCountedPerStep);
    return true;
  }
  const std::optional<Victim> victim = Pick(PoolLimits::Purpose::kEviction);
  if (victim) Evict(*victim);
  return victim || ListsMore(pools);
}

bool Eviction::EvictEither() {
  // Where scores do not decide, each side gives in proportion to its bytes.
  const bool prefers_others = keyspace_->rng().Below(RationedBytes() + 1) < others_->bytes();
  const std::optional<Victim> best = keyspace_->pools().active()
                                         ? std::nullopt
                                         : picker_.PickByScore({.policy = options_->policy});
  if (!best) return (prefers_others && others_->Evict(0)) || EvictOne() || others_->Evict(0);
  if (!others_->Evict(Score(best->key) + (prefers_others ? 0 : 1))) Evict(*best);
  return true;
}

// --- Pools

bool Eviction::EvictOneOf(PoolId pool) {
  if (suspended_ || pool_limits_.PolicyOf(pool) == EvictionPolicy::kNoEviction) return false;
  const std::optional<Victim> victim =
      picker_.Pick(pool_limits_.ScopeOfPool(pool, PoolLimits::Purpose::kEviction));
  if (!victim) return ListsMore(keyspace_->pools());
  if (!MayEvictFrom(victim->key.partition)) return false;
  Evict(*victim);
  return true;
}

bool Eviction::FreeOneOf(PoolId pool) {
  const KeyspacePools::Pool& own = keyspace_->pools().all()[pool];
  if (KeyspaceTier* const tier = keyspace_->tier()) {
    const auto fair_bytes = own.ceiling_bytes / static_cast<int64_t>(tier->shared().shard_count());
    return tier->spiller().SpillOneOf(pool, fair_bytes) == Spiller::Freed::kOne;
  }
  const int64_t shared_bytes = own.ceiling_bytes - keyspace_->pools().TotalOf(pool).outsized_bytes;
  const double fair_bytes = static_cast<double>(std::max<int64_t>(shared_bytes, 0)) * fair_share_;
  if (static_cast<double>(own.own.weighed_bytes()) > fair_bytes) return EvictOneOf(pool);
  if (suspended_ || others_ == nullptr || others_->bytes() == 0) return false;
  taken_from_ = pool;
  const bool has_evicted = others_->Evict(0);
  taken_from_.reset();
  return has_evicted;
}

bool Eviction::MeetCeilings() {
  constexpr int kEvictionsPerLook = 8;
  pool_limits_.Follow();
  int64_t begin_ns = 0;  // most writes evict a key or two
  int freed_count = 0;
  bool is_pressed = false;
  for (const PoolId pool : pool_limits_.bounded()) {
    while (pool_limits_.IsAboveCeiling(pool)) {
      const bool has_packed = packing_.PackSome(Instead::kEviction) == PackingProgress::kFreed;
      if (!has_packed && !FreeOneOf(pool)) break;
      if (++freed_count % kEvictionsPerLook != 0 && !has_packed) continue;
      if (begin_ns == 0) begin_ns = clock_->MonoNs();
      if (clock_->MonoNs() - begin_ns >= SliceNs()) return true;
    }
    is_pressed |= pool_limits_.IsAboveCeiling(pool);
  }
  keyspace_->pools().set_pressed(is_pressed);
  return false;
}

bool Eviction::MakeRoomIn(PoolId pool, size_t wanted_bytes) {
  constexpr int kEvictionsMax = 1000;
  const int64_t& bytes = keyspace_->pools().all()[pool].own.bytes;
  const int64_t target = bytes - static_cast<int64_t>(wanted_bytes);
  if (keyspace_->tier() != nullptr) return false;
  // Other shards may hold all of the floor. This one then needs a first key to replace.
  if (target < 0) {
    constexpr int64_t kFirstKeysInFloor = 64;
    const EvictionPolicy policy = pool_limits_.PolicyOf(pool);
    return !suspended_ && MayEvictUnder(policy, false) &&
           static_cast<int64_t>(wanted_bytes) <= pool_limits_.FloorBytes(pool) / kFirstKeysInFloor;
  }
  for (int i = 0; i < kEvictionsMax && bytes > target; ++i) {
    const int64_t before = bytes;
    if (!EvictOneOf(pool)) return false;
    if (bytes == before) return true;  // its keys are being listed, which may take long
  }
  return bytes <= target;
}

}  // namespace torc
