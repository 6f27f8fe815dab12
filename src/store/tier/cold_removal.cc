// ColdReads: expiry and eviction of keys that are on disk. Both are effects, as in memory. A key is
// loaded first and goes the usual way if its value is needed: by a query that is running, or
// because only some of its fields are due.

#include <algorithm>
#include <utility>
#include <vector>

#include "store/eviction.h"
#include "store/keyspace.h"
#include "store/tier/cold_reads.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

constexpr size_t kExpiryJobsMax = 4;

struct TableWithRows {
  DbIndex db;
  PartitionId partition;
  const PartitionTable* table;
};

std::vector<TableWithRows> TablesWithColdKeys(const Keyspace& keyspace) {
  std::vector<TableWithRows> tables;
  for (const DbIndex db : keyspace.NonEmptyDatabases()) {
    for (int i = 0; i < keyspace.options().partition_count; ++i) {
      const PartitionId partition(static_cast<uint16_t>(i));
      const PartitionTable* const table = keyspace.TableOf(db, partition);
      if (table->cold_counts.keys > 0) tables.push_back({db, partition, table});
    }
  }
  return tables;
}

// Eviction goes on a little below maxdisk, or each new key would be a job.
bool IsDiskFull(const Tier& tier) {
  return tier.excess_bytes() > -tier.limit_bytes() / 256 || tier.needs_eviction();
}

// At most so many of a table's cold keys may be evicted.
size_t EvictableOf(const ColdCounts& counts, DbIndex db, const PoolTable* pools,
                   EvictionPolicy of_server) {
  const auto under = [&](EvictionPolicy policy) {
    if (MayEvictUnder(policy, false)) return counts.keys;
    return MayEvictUnder(policy, true) ? counts.expiries : 0;
  };
  if (pools == nullptr) return under(of_server);
  size_t count = under(pools->PolicyOf(pools->PoolOf(db, ""), of_server));
  for (const PoolRule& rule : pools->rules()) {
    if (rule.db == db && !rule.prefixes.empty())
      count = std::max(count, under(rule.policy.value_or(of_server)));
  }
  return count;
}

// Keys, since where they are and how many bytes they take there differs from node to node.
size_t KeysPerPartition(const Keyspace& keyspace, const std::function<bool(PartitionId)>& counts) {
  const std::vector<DbIndex> databases = keyspace.NonEmptyDatabases();
  size_t keys = 0;
  size_t partitions = 0;
  for (int i = 0; i < keyspace.options().partition_count; ++i) {
    if (!counts(PartitionId(static_cast<uint16_t>(i)))) continue;
    const size_t before = keys;
    for (const DbIndex db : databases) {
      keys += keyspace.partitions().KeyCount(db, PartitionId(static_cast<uint16_t>(i)));
    }
    if (keys > before) ++partitions;
  }
  return keys / std::max<size_t>(partitions, 1);
}

}  // namespace

std::shared_ptr<ColdJob> ColdReads::JobOfTable(ColdJob::Purpose purpose, DbIndex db,
                                               PartitionId partition, const PartitionTable& table) {
  auto job = std::make_shared<ColdJob>();
  job->purpose = purpose;
  job->place = {db, partition, table.cold->id};
  job->needs_values = !tier_->MayRemoveUnread(table);
  job->earliest_ms = table.cold->earliest_ms;
  job->now = tier_->keyspace().now();
  return job;
}

// --- Expiry

void ColdReads::Tick(bool expires) {
  Age();
  windows_.DropOld(tier_->keyspace().now());
  if (!has_jobs()) mailbox_->FreeSpent();
  expires_ = expires;
  has_no_victims_ = has_no_indexed_victims_ = false;
  if (tier_->shared().needs_eviction() || tier_->spiller().IsCrowdedOut()) StartEvicting();
  EvictWarmKeysIfStuck();
  if (!is_recalling_ && WantsRecall()) StartRecall();
  if (!expires_) return;
  const std::vector<TableWithRows> tables = TablesWithColdKeys(tier_->keyspace());
  for (size_t i = 0; i < tables.size() && expiring_tables_.size() < kExpiryJobsMax; ++i) {
    const TableWithRows& next = tables[++next_table_ % tables.size()];
    StartExpiry(next.db, next.partition);
  }
}

int64_t ColdReads::EarliestDeadlineMs() const {
  int64_t earliest_ms = kNoColdDeadline;
  for (const TableWithRows& each : TablesWithColdKeys(tier_->keyspace())) {
    earliest_ms = std::min(earliest_ms, each.table->cold->earliest_ms);
  }
  return earliest_ms;
}

void ColdReads::StartExpiry(DbIndex db, PartitionId partition) {
  const PartitionTable& table = *tier_->keyspace().TableOf(db, partition);
  ColdTable& cold = *table.cold;
  const bool is_due = cold.earliest_ms < tier_->keyspace().now().value();
  if (!is_due || !expiring_tables_.insert(cold.id).second) return;
  cold.earliest_new_ms = kNoColdDeadline;
  Start(JobOfTable(ColdJob::Purpose::kExpiry, db, partition, table));
}

void ColdReads::FinishExpiry(ColdJob* job) {
  Keyspace& keyspace = tier_->keyspace();
  const DbIndex db = job->place.db;
  expiring_tables_.erase(job->place.table);
  const PartitionTable* const table = TableAt(job->place);
  const bool may_expire = table != nullptr && job->status.ok() && job->began >= void_before_ &&
                          (!keyspace.expiry().is_suspended() || tier_->is_of_available()) &&
                          !keyspace.expiry().Spares(job->place.partition);
  int64_t earliest_ms = job->earliest_ms;
  bool is_stuck = false;
  for (ColdJob::Item& item : job->items) {
    const KeyRef key{item.key, item.hash, job->place.partition};
    // In any case, or a row that has gone meanwhile would be taken for a damaged one.
    const std::optional<ColdRow> row = RowOf(*job, &item);
    if (!row || !may_expire) continue;  // what is in memory is the sweep's
    const bool is_over = row->facts.has_expiry() && row->facts.expiry_ms < keyspace.now().value();
    if (is_over && tier_->MayRemoveUnread(*table) && !keyspace.locks().IsLocked(key.hash)) {
      tier_->RemoveUnread(db, key, row->facts);
      keyspace.expiry().EmitExpired(db, key.text);
    } else if (row->value.empty()) {
      earliest_ms = std::min(earliest_ms, row->facts.deadline_ms);
      is_stuck = true;
    } else if (Install(&item, *row) != nullptr && !tier_->is_of_available()) {
      keyspace.Find(db, key, keyspace.now());
      keyspace.usage().EndWrites();
    }
  }
  if (!may_expire) return;
  table->cold->earliest_ms = std::min(earliest_ms, table->cold->earliest_new_ms);
  if (!expires_ || is_stuck) return;
  // Other tables have their turn first: there may be a thousand with a few due keys each.
  const std::vector<TableWithRows> tables = TablesWithColdKeys(keyspace);
  for (size_t i = 0; i < tables.size() && expiring_tables_.size() < kExpiryJobsMax; ++i) {
    const TableWithRows& next = tables[++next_table_ % tables.size()];
    // What has become due in the last moments is left to the next tick, or each key would be a job.
    constexpr int64_t kGatherMs = 50;
    if (next.table->cold->earliest_ms < keyspace.now().value() - kGatherMs) {
      StartExpiry(next.db, next.partition);
    }
  }
}

// --- Eviction

// Most of a node's disk holds copies, which only their leaders evict. A full node asks them to
// (Tier::set_ration_bytes). The leaders of the largest partitions go first, and all stay level.
// Of strong and available keys, the kind that takes more of the disk goes.
bool ColdReads::IsTurnOfOthers() const {
  if (owed_victims_ == 0 && eviction_->MayEvictAny() &&
      tier_->is_of_available() != tier_->shared().is_mostly_available())
    return true;
  // Available keys are in one keyspace, whoever leads them.
  const Keyspace& own = tier_->keyspace();
  const Keyspace* const copies = tier_->is_of_available() ? &own : own.partitions().twin();
  if (copies == nullptr) return false;
  const auto is_led = [&](PartitionId each) {
    return copies != &own || eviction_->MayEvictFrom(each);
  };
  const size_t theirs =
      KeysPerPartition(*copies, [&](PartitionId each) { return copies != &own || !is_led(each); });
  return KeysPerPartition(own, is_led) < theirs - theirs / 32;
}

bool ColdReads::LeavesEvictionToOthers() {
  if (!IsTurnOfOthers()) {
    patience_.Renew();
    return false;
  }
  const Tier& tier = tier_->shared();
  const bool is_overdue = tier.is_above_ration() || tier.excess_bytes() > tier.limit_bytes() / 16;
  return !is_overdue || !patience_.HasEnded(tier.cold_bytes(), tier_->keyspace().now());
}

// A key that is on the disk of a full node may be in its leader's memory. While that leader spills, it
// will soon have cold keys to evict. Once it does not, only its keys in memory are left.
void ColdReads::EvictWarmKeysIfStuck() {
  const Tier& tier = tier_->shared();
  if (std::exchange(put_count_, tier.put_count()) != tier.put_count()) warm_patience_.Renew();
  // Where some keys may not go, those could be all that the full disk has.
  if (!tier.is_rationed() || tier_->is_of_available() || !eviction_->MayEvictAny()) return;
  warm_patience_.RenewIfUnasked(tier_->keyspace().now());
  if (warm_patience_.HasEnded(tier.cold_bytes(), tier_->keyspace().now()))
    eviction_->EvictHundredth();
}

bool ColdReads::NeedsRoom(const PartitionTable& table) const {
  return owed_victims_ > 0 || IsDiskFull(tier_->shared()) ||
         (table.observer != nullptr && tier_->spiller().IsCrowdedOut());
}

bool ColdReads::EvictForMemory() {
  constexpr int kVictimsAtOnce = 8;
  if (!is_evicting_) owed_victims_ = kVictimsAtOnce;
  if (StartEvicting()) return true;
  owed_victims_ = 0;
  return false;
}

bool ColdReads::StartEvicting() {
  if (is_evicting_) return !finds_no_victims_;
  const bool is_disk_full = IsDiskFull(tier_->shared());
  bool& has_none = is_disk_full ? has_no_victims_ : has_no_indexed_victims_;
  if (has_none || !eviction_->may_evict() || eviction_->is_suspended()) return false;
  Keyspace& keyspace = tier_->keyspace();
  const EvictionPolicy policy = eviction_->options().policy;
  const auto weight_of = [&](const TableWithRows& each) {
    if (tier_->is_of_available() && !eviction_->MayEvictFrom(each.partition)) return size_t{0};
    if (!is_disk_full && owed_victims_ == 0 && each.table->observer == nullptr) return size_t{0};
    const ColdCounts& counts = each.table->cold_counts;
    return EvictableOf(counts, each.db, keyspace.options().pools.get(), policy);
  };
  const std::vector<TableWithRows> tables = TablesWithColdKeys(keyspace);
  uint64_t total = 0;
  for (const TableWithRows& each : tables) total += weight_of(each);
  has_none = total == 0 || LeavesEvictionToOthers();
  if (has_none) return false;
  auto chosen = tables.begin();
  for (uint64_t at = keyspace.rng().Below(total); at >= weight_of(*chosen); ++chosen) {
    at -= weight_of(*chosen);
  }
  auto job = JobOfTable(ColdJob::Purpose::kEviction, chosen->db, chosen->partition, *chosen->table);
  job->policy = policy;
  job->pools = keyspace.options().pools;
  job->clock = keyspace.options().access;
  job->first_hash = keyspace.rng().Next();
  is_evicting_ = true;
  Start(std::move(job));
  has_none = finds_no_victims_;  // it looks again at the next tick
  return !finds_no_victims_;
}

void ColdReads::FinishEviction(ColdJob* job) {
  Keyspace& keyspace = tier_->keyspace();
  const auto [db, partition, id] = job->place;
  is_evicting_ = false;
  evicted_none_ = true;
  const PartitionTable* const table = TableAt(job->place);
  const bool may_evict = table != nullptr && eviction_->MayEvictFrom(partition) &&
                         job->policy == eviction_->options().policy &&
                         job->pools == keyspace.options().pools;
  for (ColdJob::Item& item : job->items) {
    const KeyRef key{item.key, item.hash, partition};
    const std::optional<ColdRow> row = RowOf(*job, &item);
    if (!row || !may_evict || !NeedsRoom(*table) || keyspace.locks().IsLocked(key.hash)) continue;
    if (!MayEvictUnder(job->PolicyOf(key.text), row->facts.has_expiry())) continue;
    if (tier_->MayRemoveUnread(*table)) {
      tier_->RemoveUnread(db, key, row->facts);
      keyspace.sampler().EmitEvicted(db, key.text);
    } else if (Entry* const entry = row->value.empty() ? nullptr : Install(&item, *row)) {
      tier_->Evict({db, partition, entry}, key);
    } else {
      continue;
    }
    evicted_none_ = false;
    owed_victims_ = std::max(owed_victims_ - 1, 0);
  }
  owed_victims_ = 0;
  // The counts of a table do not tell of which pools its cold keys are. Only the jobs find that out.
  constexpr int kVainJobsMax = 16;
  vain_job_count_ = evicted_none_ && job->pools != nullptr ? vain_job_count_ + 1 : 0;
  finds_no_victims_ = vain_job_count_ >= kVainJobsMax;
  if (may_evict && !evicted_none_ && NeedsRoom(*table)) StartEvicting();
}

// --- Recall

// A node cannot evict its copies. But the keys that their leaders evict may be those in its memory, and
// cold ones can then take their place.
bool ColdReads::WantsRecall() const {
  const MemoryBudget& budget = eviction_->budget();
  return tier_->shared().excess_bytes() > 0 && tier_->keyspace().partitions().twin() != nullptr &&
         budget.used_bytes() < budget.limit_bytes() - budget.limit_bytes() / 16;
}

void ColdReads::StartRecall() {
  constexpr size_t kRowsPerJob = 1024;
  Rng& rng = tier_->keyspace().rng();
  const std::vector<TableWithRows> tables =
      TablesWithColdKeys(*tier_->keyspace().partitions().twin());
  if (tables.empty()) return;
  const TableWithRows& chosen = tables[rng.Below(tables.size())];
  auto job = JobOfTable(ColdJob::Purpose::kRecall, chosen.db, chosen.partition, *chosen.table);
  job->needs_values = true;
  job->first_hash = rng.Next();
  job->rows_goal = kRowsPerJob;
  is_recalling_ = true;
  Start(std::move(job));
}

void ColdReads::FinishRecall(ColdJob* job) {
  is_recalling_ = false;
  for (ColdJob::Item& item : job->items) {
    const std::optional<ColdRow> row = RowOf(*job, &item);
    if (row && WantsRecall()) Install(&item, *row);
  }
}

}  // namespace torc
