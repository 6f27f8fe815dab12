#include "store/pool/keyspace_pools.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "store/keyspace.h"
#include "store/pool/fill_leases.h"
#include "store/pool/pool_rosters.h"

namespace torc {

void DropPoolCensus::operator()(PoolCensus* census) const {
  delete census;
}

[[gnu::noinline]] void PoolCensus::Count(const Entry& entry, const PoolUsage& change) {
  const PoolId id = layout->index.Find(db, entry.key()).pool;
  if (keeper != nullptr && change.keys > 0) keeper->NoteArrival(*this, id, entry);
  if (!is_complete && HashBytes(entry.key(), hash_seed) >= counted_below) return;
  if (id >= by_pool.size()) by_pool.resize(id + size_t{1});
  by_pool[id].Add(change);
  if (keeper != nullptr) keeper->Add(id, change, 1);
}

KeyspacePools::KeyspacePools(Keyspace* keyspace, AccessClock* server_clock, S3Fifo* s3_fifo)
    : keyspace_(keyspace), server_clock_(server_clock), s3_fifo_(s3_fifo) {}

KeyspacePools::~KeyspacePools() {
  if (!active()) return;
  NoteUncounted(-uncounted_tables_);
  for (PoolId id = 0; id < static_cast<PoolId>(pools_.size()); ++id) {
    pools_[id].own = {};
    Publish(id);
  }
}

// --- Rules

void KeyspacePools::Follow() {
  const AccessClock& clock = keyspace_->access_clock();
  const bool is_new = table_ != keyspace_->options().pools;
  if (is_new) SetTable(keyspace_->options().pools);
  if (std::exchange(server_kind_, clock.kind()) != clock.kind() || is_new) ChooseClocks();
  for (size_t kind = 0; has_own_clocks_ && kind < clocks_.size(); ++kind)
    clocks_[kind].SetNow(clock.now(), static_cast<ClockKind>(kind));
}

void KeyspacePools::FollowAtOnce() {
  keyspace_->SetNow(keyspace_->now(), keyspace_->access_clock().kind());
}

template <typename Visit>
void KeyspacePools::ForEachTable(const Visit& visit) {
  for (uint32_t db = 0; db < keyspace_->partitions().database_count(); ++db) {
    for (int i = 0; i < keyspace_->options().partition_count; ++i) {
      const PartitionId partition(static_cast<uint16_t>(i));
      PartitionTable* const table = keyspace_->TableOf(DbIndex(db), partition);
      if (table == nullptr) break;
      visit(DbIndex(db), partition, *table);
    }
  }
}

void KeyspacePools::SetTable(std::shared_ptr<const PoolTable> table) {
  ForEachTable([this](DbIndex, PartitionId, PartitionTable& each) { Leave(each); });
  for (PoolId id = 0; id < static_cast<PoolId>(pools_.size()); ++id) Publish(id);
  const std::shared_ptr<const PoolTable> before = std::exchange(table_, std::move(table));
  const std::vector<Pool> pools_before = std::exchange(pools_, {});
  ++version_;
  rules_ = active() ? &table_->layout()->index : nullptr;
  if (joint_rules_ != nullptr) JoinRules();
  sets_deadlines_ = false;
  bool leases_fills = false;
  for (size_t id = 0; active() && id < table_->rules().size(); ++id) {
    const PoolRule& rule = table_->rules()[id];
    const auto former = before == nullptr ? std::nullopt : before->Named(rule.name);
    Pool& pool = pools_.emplace_back();
    pool.rule = &rule;
    if (former) pool.stats = pools_before[*former].stats;
    leases_fills |= rule.leases_fills();
    sets_deadlines_ |= rule.changes_fills() || rule.ttl_s != 0 || rule.ttl_s_max != 0;
  }
  if (!leases_fills || !may_lease_fills_ || is_stand_in()) {
    fills_.reset();
  } else if (fills_ == nullptr) {
    fills_ = std::make_unique<FillLeases>(keyspace_);
  }
  if (before == nullptr || !active() || before->layout() != table_->layout()) {
    rosters_ = active() ? std::make_unique<PoolRosters>(keyspace_) : nullptr;
    s3_fifo_->EndTrials();
    NoteAllCleared();  // a DEL in a pool without leases leaves no mark
  }
  ForEachTable([this](DbIndex db, PartitionId partition, PartitionTable& each) {
    Enter(db, partition, each);
  });
}

void KeyspacePools::SetPolicyRows(std::vector<RuleTable::Row> rows) {
  policy_rows_ = std::move(rows);
  JoinRules();
}

void KeyspacePools::JoinRules() {
  std::vector<RuleTable::Row> rows;
  if (active()) rows = RowsOfPools(table_->rules());
  rows.insert(rows.end(), policy_rows_.begin(), policy_rows_.end());
  joint_rules_ = std::make_unique<RuleTable>(std::move(rows));
  rules_ = joint_rules_.get();
}

void KeyspacePools::ChooseClocks() {
  const KeyspaceOptions& options = keyspace_->options();
  while (clocks_.size() < kClockKindCount)
    clocks_.emplace_back(&options.access, options.hash_seed + clocks_.size());
  has_own_clocks_ = has_s3_fifo_ = false;
  for (Pool& pool : pools_) {
    const ClockKind kind = pool.rule->policy ? ClockKindOf(*pool.rule->policy) : server_kind_;
    pool.clock = &ClockOfKind(kind);
    has_own_clocks_ |= kind != server_kind_;
    has_s3_fifo_ |= kind == ClockKind::kS3Fifo;
  }
}

AccessClock& KeyspacePools::ClockOfKind(ClockKind kind) {
  return kind == server_kind_ ? keyspace_->access_clock() : clocks_[static_cast<size_t>(kind)];
}

[[gnu::noinline]] AccessClock& KeyspacePools::OwnClockOf(DbIndex db, std::string_view key) {
  return *Of(db, key).clock;
}

[[gnu::noinline]] void KeyspacePools::RankArrival(DbIndex db, const KeyRef& key, Entry* entry,
                                                  const Entry* before) {
  const PoolId pool = active() ? IdOf(db, key.text) : kDefaultPool;
  if (active() && pools_[pool].clock->kind() != ClockKind::kS3Fifo) return;
  entry->set_clock(before != nullptr ? before->clock()
                                     : s3_fifo_->Arrive(pool, db, key.partition, key.hash,
                                                        keyspace_->usage().key_count()));
}

// --- Fills and statistics

void KeyspacePools::ForgoFills() {
  may_lease_fills_ = false;
  fills_.reset();
}

void KeyspacePools::NoteExpiring(DbIndex db, PartitionId partition, const Entry& entry) {
  if (fills_ == nullptr || entry.type() != ValueType::kString) return;
  const PoolRule& rule = *Of(db, entry.key()).rule;
  if (rule.leases_fills())
    fills_->NoteExpiring(db, {entry.key(), keyspace_->HashOf(entry.key()), partition}, entry, rule);
}

void KeyspacePools::NoteCleared(std::optional<DbIndex> db, PartitionId partition) {
  workload_.NoteCleared(db, partition);
  if (FillLeases* const leases = fills()) leases->NoteCleared(db, partition);
}

void KeyspacePools::NoteAllCleared(std::optional<DbIndex> db) {
  workload_.NoteCleared(db, std::nullopt);
  for (int i = 0; fills() != nullptr && i < keyspace_->options().partition_count; ++i)
    fills()->NoteCleared(db, PartitionId(static_cast<uint16_t>(i)));
}

void KeyspacePools::MoveStats(KeyspacePools* to) {
  for (size_t id = 0; table_ == to->table_ && id < pools_.size(); ++id) {
    for (const PoolCounter& counter : kPoolCounters)
      to->pools_[id].stats.*counter.field += std::exchange(pools_[id].stats.*counter.field, 0);
  }
}

// --- Counts

void KeyspacePools::Enter(DbIndex db, PartitionId partition, PartitionTable& table) {
  if (!active() || db == kSystemDb) return table.census.reset();
  PoolCensus* census = table.census.get();
  if (census == nullptr || census->layout != table_->layout() || census->db != db) {
    census = new PoolCensus{table_->layout(), db, partition, keyspace_->options().hash_seed};
    table.census.reset(census);
  }
  census->keeper = this;
  census->is_complete |= table.empty();
  if (!census->is_complete) NoteUncounted(1);
  for (PoolId id = 0; id < static_cast<PoolId>(census->by_pool.size()); ++id)
    Add(id, census->by_pool[id], 1);
  if (!table.empty()) rosters_->NoteUnlisted();
}

void KeyspacePools::Leave(PartitionTable& table) {
  PoolCensus* const census = table.census.get();
  if (census == nullptr || census->keeper != this) return;
  census->keeper = nullptr;
  if (!census->is_complete) NoteUncounted(-1);
  for (PoolId id = 0; id < static_cast<PoolId>(census->by_pool.size()); ++id)
    Add(id, census->by_pool[id], -1);
}

void KeyspacePools::NoteUncounted(int64_t table_count) {
  uncounted_tables_ += table_count;
  table_->layout()->uncounted_tables += table_count;
}

void KeyspacePools::Add(PoolId id, const PoolUsage& change, int64_t times) {
  constexpr int64_t kUnpublishedBytesMax = 4096;
  Pool& pool = pools_[id];
  pool.own.Add(change, times);
  if (std::abs(pool.own.bytes - pool.published.bytes) > kUnpublishedBytesMax) Publish(id);
  if (pool.ceiling_bytes != INT64_MAX) is_pressed_ |= TotalOf(id).bytes > pool.ceiling_bytes;
}

void KeyspacePools::Publish(PoolId id) {
  Pool& pool = pools_[id];
  if (is_stand_in() || pool.own == pool.published) return;
  PoolLayout::Total& total = table_->layout()->totals[id];
  total.bytes.fetch_add(pool.own.bytes - pool.published.bytes, std::memory_order_relaxed);
  total.expiries.fetch_add(pool.own.expiries - pool.published.expiries, std::memory_order_relaxed);
  if (const int64_t change = pool.own.outsized_bytes - pool.published.outsized_bytes; change != 0)
    total.outsized_bytes.fetch_add(change, std::memory_order_relaxed);
  pool.published = pool.own;
}

PoolUsage KeyspacePools::TotalOf(PoolId id) const {
  const Pool& pool = pools_[id];
  const PoolLayout::Total& total = table_->layout()->totals[id];
  return {
      .expiries = total.expiries.load(std::memory_order_relaxed) + pool.own.expiries -
                  pool.published.expiries,
      .bytes = total.bytes.load(std::memory_order_relaxed) + pool.own.bytes - pool.published.bytes,
      .outsized_bytes = total.outsized_bytes.load(std::memory_order_relaxed) +
                        pool.own.outsized_bytes - pool.published.outsized_bytes};
}

void KeyspacePools::NoteArrival(const PoolCensus& census, PoolId id, const Entry& entry) {
  FillLeases* const leases = pools_[id].rule->leases_fills() ? fills() : nullptr;
  const bool is_listed = rosters_->Has(id);
  if (!is_listed && (leases == nullptr || leases->empty())) return;
  const KeyRef key{entry.key(), keyspace_->HashOf(entry.key()), census.partition};
  if (leases != nullptr) leases->NoteFilled(census.db, key, *pools_[id].rule);
  if (is_listed) rosters_->Add(id, census.db, key, entry);
}

size_t KeyspacePools::CountSomeOf(PartitionTable& table, size_t entries_max) {
  PoolCensus& census = *table.census;
  size_t seen = 0;
  while (!census.is_complete && seen < entries_max) {
    const EntryTable::SegmentView segment = table.SegmentAt(census.counted_below);
    // Segments may have merged, so that this one begins with keys that are counted.
    const bool is_all_new = !segment || segment.first_hash() == census.counted_below;
    const auto count = [&](const Entry* entry) {
      if (!is_all_new && keyspace_->HashOf(entry->key()) < census.counted_below) return;
      const size_t outside = entry->boxed() ? keyspace_->ops(*entry).outside_bytes(*entry) : 0;
      const PoolUsage usage{
          1, entry->has_expiry() ? 1 : 0, static_cast<int64_t>(entry->allocated_bytes() + outside),
          OutsizedPart(static_cast<int64_t>(outside)), keyspace_->usage().SavedBytes(*entry)};
      const PoolId id = IdOf(census.db, entry->key());
      if (id >= census.by_pool.size()) census.by_pool.resize(id + size_t{1});
      census.by_pool[id].Add(usage);
      Add(id, usage, 1);
    };
    if (segment) segment.ForEach(count);
    seen += segment ? segment.size() + 1 : 1;
    census.counted_below = segment ? segment.last_hash() + 1 : 0;
    census.is_complete = census.counted_below == 0;
    if (census.is_complete) NoteUncounted(-1);
  }
  return seen;
}

void KeyspacePools::CountSome(size_t entries_max) {
  keyspace_->usage().EndWrites();
  const auto partition_count = static_cast<size_t>(keyspace_->options().partition_count);
  for (size_t seen = 0; !is_counted() && seen < entries_max;) {
    next_table_ %= keyspace_->partitions().database_count() * partition_count;
    PartitionTable* const table =
        keyspace_->TableOf(DbIndex(static_cast<uint32_t>(next_table_ / partition_count)),
                           PartitionId(static_cast<uint16_t>(next_table_ % partition_count)));
    if (table == nullptr || table->census->is_complete) {
      ++next_table_;
    } else {
      seen += CountSomeOf(*table, entries_max - seen);
    }
  }
}

bool KeyspacePools::Work(size_t entries_max) {
  if (!active()) return false;
  if (!is_counted()) CountSome(entries_max);
  const bool lists = rosters_->ListSome(entries_max);
  return lists || !is_counted();
}

void KeyspacePools::Tick() {
  if (!active()) return;
  for (PoolId id = 0; id < static_cast<PoolId>(pools_.size()); ++id) Publish(id);
  rosters_->DropUnused();
  if (fills_ != nullptr) fills_->Tidy();
}

}  // namespace torc
