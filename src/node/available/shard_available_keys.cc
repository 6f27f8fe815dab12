// ShardAvailable: scans, flushes, eviction and events. What must happen once in the cluster is done by
// the node that leads the key's partition.

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "node/available/available_node.h"
#include "node/available/shard_available.h"
#include "node/shard/shard_state.h"
#include "node/txn/remote_listeners.h"

namespace torc::cluster {

void ShardAvailable::Visit(DbIndex db, std::optional<PartitionId> partition,
                           const TableVisitor& visit) const {
  if (!in_use() || std::ranges::count(cluster_map_.policy->rules, db, &AvailableRule::db) == 0)
    return;
  state_.parts.available->Read([&](const Keyspace& values) {
    if (values.KeyCount(db) == 0) return;
    if (partition.has_value()) return visit(values, *partition);
    for (size_t i = 0; i < state_.groups.size(); ++i) {
      const PartitionId each(static_cast<uint16_t>(i));
      if (state_.GroupOf(each).leading) visit(values, each);
    }
  });
}

void ShardAvailable::VisitAll(const std::function<void(const Keyspace&)>& visit) const {
  if (in_use()) state_.parts.available->Read(visit);
}

Spiller::Freed ShardAvailable::Spill() {
  return ShareOfBytes() == 0 ? Spiller::Freed::kNone : state_.parts.available->Spill();
}

// --- Removals

bool ShardAvailable::MayRemoveKeys() const {
  if (state_.parts.live->available_removable) return true;
  if (state_.parts.available->TakeFirstWarning()) {
    Log(LogLevel::kWarning,
        "Cluster: FLUSHALL, FLUSHDB and eviction leave available keys alone. Set "
        "cluster-available-removable yes to have them removed like other keys");
  }
  return false;
}

bool ShardAvailable::Flushes(std::optional<DbIndex> db) const {
  const auto is_flushed = [&](const AvailableRule& rule) { return !db || rule.db == *db; };
  return in_use() && std::ranges::any_of(cluster_map_.policy->rules, is_flushed) && MayRemoveKeys();
}

int ShardAvailable::Flush(std::optional<DbIndex> db,
                          const std::function<bool(PartitionId)>& is_chosen, int slot,
                          WriteCopies copies) {
  const AvailableNode::Ran ran =
      state_.parts.available->Flush(db, is_chosen, &slot, CopiesFor(copies));
  Await(ran.batch, CopiesFor(copies));
  if (ran.wakes) state_.parts.wake_consensus();
  return slot;
}

size_t ShardAvailable::ShareOfBytes() const {
  return in_use() ? state_.parts.available->meter().total_bytes / state_.shards.size() : 0;
}

size_t ShardAvailable::EvictableBytesOf(PartitionId partition) const {
  const bool may_evict = in_use() && state_.parts.live->available_removable;
  return may_evict ? state_.parts.available->meter().partitions[partition.value()].bytes.load() : 0;
}

// Cluster clients read at the leader, so only it knows which keys are in use.
int64_t ShardAvailable::Recount() {
  if (!in_use()) return 0;
  ValueMeter& meter = state_.parts.available->meter();
  const size_t shard = state_.parts.shard->index();
  evictable_.clear();
  int64_t sum = 0;
  for (size_t i = 0; i < state_.groups.size(); ++i) {
    const PartitionId partition(static_cast<uint16_t>(i));
    if (&state_.Of(partition) != &state_) continue;
    const size_t bytes = state_.groups[i].leading ? EvictableBytesOf(partition) : 0;
    meter.partitions[i].evicting_shard = bytes > 0 ? shard : ValueMeter::kNobody;
    if (bytes > 0) evictable_.push_back(partition);
    sum += static_cast<int64_t>(bytes);
  }
  return sum - std::max<int64_t>(meter.shard_bytes[shard].exchange(sum), 0);
}

size_t ShardAvailable::bytes() const {
  const int64_t sum = state_.parts.available->meter().shard_bytes[state_.parts.shard->index()];
  return static_cast<size_t>(std::max<int64_t>(sum, 0));
}

bool ShardAvailable::Evict(uint64_t score_min) {
  if (ShareOfBytes() == 0 || !MayRemoveKeys()) return false;
  if (evictable_.empty() || state_.parts.available->is_broken()) return false;
  AvailableNode::Ran ran = state_.parts.available->Evict(evictable_, score_min, state_.parts.shard);
  if (ran.events.empty()) return false;
  ++state_.parts.shard->keyspace().stats().evicted_keys;
  if (ran.wakes) state_.parts.wake_consensus();
  Emit(std::move(ran.events), {});
  return true;
}

// --- Events

// The feed itself always wants events, for the log of strong keys.
bool ShardAvailable::HasListeners() const {
  return state_.parts.options->notifications.any() ||
         state_.parts.shard->services().process->tracking->client_count() > 0 ||
         (state_.listeners != nullptr && state_.listeners->wants_keys());
}

void ShardAvailable::Emit(KeyEvents events, ClientId client) {
  EffectFeed& feed = state_.parts.shard->feed();
  if (events.empty() || !HasListeners()) return;
  ChangeRecord record;
  record.events = std::move(events);
  std::vector<std::string_view> parts;
  const std::vector<KeyEvent> told = record.ToldEvents(&parts);
  feed.BeginUnit();
  feed.Emit({.db = told[0].db, .args = {}, .events = told, .client = client});
  feed.EndUnit();
}

void ShardAvailable::ListenForEvents() {
  if (HasListeners()) state_.parts.available->WantEvents(true);
}

void ShardAvailable::TellEvents() {
  KeyEvents events = state_.parts.available->TakeEvents();
  for (ChangeRecord::Event& event : events) {
    // A key expires on each of its owners.
    if (state_.PrimaryElsewhere(state_.parts.shard->keyspace().Ref(event.key).partition))
      event.event_class = EventClass::kUnannounced;
  }
  Emit(std::move(events), {});
}

void ShardAvailable::EveryTick() {
  if (state_.parts.available == nullptr) return;
  Shard& shard = *state_.parts.shard;
  state_.parts.available->Follow(*state_.parts.options, state_.parts.live->available_removable,
                                 &shard.keyspace().stats());
  state_.parts.available->WantEvents(HasListeners());
}

}  // namespace torc::cluster
