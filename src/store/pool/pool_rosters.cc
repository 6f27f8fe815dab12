#include "store/pool/pool_rosters.h"

#include <algorithm>

namespace torc {

Entry* PoolRosters::EntryOf(const Listed& listed, PoolId pool, KeyScope scope) const {
  Entry* const entry = keyspace_->sampler().EntryOfHash(listed.db, listed.partition, listed.hash);
  if (entry == nullptr || (scope == KeyScope::kVolatile && !entry->has_expiry())) return nullptr;
  return keyspace_->pools().IdOf(listed.db, entry->key()) == pool ? entry : nullptr;
}

size_t PoolRosters::Sample(PoolId pool, KeyScope scope, std::span<SampledKey> out) {
  constexpr size_t kListedPerSample = 512;
  if (pool >= rosters_.size()) rosters_.resize(pool + size_t{1});
  if (rosters_[pool] == nullptr || rosters_[pool]->scope != scope) {
    rosters_[pool] = std::make_unique<Roster>(Roster{.scope = scope});
    NoteUnlisted();
  }
  ListSome(kListedPerSample);
  Roster& roster = *rosters_[pool];
  roster.used_at = keyspace_->now();
  size_t count = 0;
  auto next = roster.keys.lower_bound({.hash = keyspace_->rng().Next()});
  for (size_t left = roster.keys.size(); left > 0 && count < out.size(); --left) {
    if (next == roster.keys.end()) next = roster.keys.begin();
    Entry* const entry = EntryOf(*next, pool, scope);
    if (entry == nullptr) {
      next = roster.keys.erase(next);
      continue;
    }
    if (!keyspace_->locks().IsLocked(next->hash)) out[count++] = {next->db, next->partition, entry};
    ++next;
  }
  return count;
}

void PoolRosters::Weed(PoolId pool, Roster* roster) {
  constexpr int kLookedAt = 4;
  auto next = roster->keys.lower_bound({.hash = keyspace_->rng().Next()});
  for (int i = 0; i < kLookedAt && next != roster->keys.end(); ++i)
    next = EntryOf(*next, pool, roster->scope) == nullptr ? roster->keys.erase(next) : ++next;
}

void PoolRosters::Add(PoolId pool, DbIndex db, const KeyRef& key, const Entry& entry) {
  constexpr int64_t kGoneMin = 64;
  Roster& roster = *rosters_[pool];
  if (roster.scope == KeyScope::kVolatile && !entry.has_expiry()) return;
  const int64_t key_count = keyspace_->pools().all()[pool].own.KeysIn(roster.scope);
  if (static_cast<int64_t>(roster.keys.size()) > 2 * key_count + kGoneMin) Weed(pool, &roster);
  roster.keys.insert({key.hash, db, key.partition});
}

// A walk under way has passed some keys already.
void PoolRosters::NoteUnlisted() {
  if (!rosters_.empty()) laps_left_ = is_listing() ? 2 : 1;
}

bool PoolRosters::ListSome(size_t entries_max) {
  if (!is_listing()) return false;
  const auto list = [this](DbIndex db, Entry* entry) {
    const PoolId pool = keyspace_->pools().IdOf(db, entry->key());
    if (Has(pool)) Add(pool, db, keyspace_->Ref(entry->key()), *entry);
    return entry;
  };
  if (!keyspace_->partitions().WalkSome(&place_, entries_max, list)) --laps_left_;
  return is_listing();
}

void PoolRosters::DropUnused() {
  constexpr int64_t kKeptMs = 60'000;
  for (std::unique_ptr<Roster>& roster : rosters_) {
    if (roster != nullptr && keyspace_->now() - roster->used_at > kKeptMs) roster.reset();
  }
  if (std::ranges::all_of(rosters_, [](const auto& roster) { return roster == nullptr; }))
    rosters_.clear();
}

}  // namespace torc
