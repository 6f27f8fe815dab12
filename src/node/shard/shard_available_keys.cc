// ShardAvailable: scans, flushes, eviction and events. What must happen once in the cluster is done by
// the node that leads the key's partition.

#include <algorithm>
#include <utility>

#include "node/available/available_node.h"
#include "node/shard/shard_available.h"
#include "node/shard/shard_state.h"

namespace torc::cluster {

void ShardAvailable::Visit(DbIndex db, std::optional<PartitionId> partition,
                           const TableVisitor& visit) const {
  if (!in_use() || std::ranges::count(cluster_map_.policy->rules, db, &AvailableRule::db) == 0)
    return;
  const auto look = [&](PartitionId each) {
    TORC_DCHECK(state_.shard().exclusive() || state_.Holds(each),
                "available keys are read with their shard");
    const Keyspace& values = state_.Of(each).available.vnode().values().keyspace();
    if (values.KeyCount(db) > 0) visit(values, each);
  };
  if (partition.has_value()) return look(*partition);
  for (const PartitionId each : PartitionSet::All(state_.groups.size())) {
    if (state_.GroupOf(each).leading) look(each);
  }
}

void ShardAvailable::VisitAll(const std::function<void(const Keyspace&)>& visit) const {
  if (!in_use()) return;
  for (ShardState* shard : state_.shards()) visit(shard->available.vnode().values().keyspace());
}

int ShardAvailable::List(DbIndex db, int slot, size_t count_goal, std::vector<std::string>* keys) {
  constexpr size_t kItemsMax = 10'000;
  for (size_t items = 0; slot < kSlotCount && items < std::min(count_goal, kItemsMax); ++slot) {
    const Slot at(static_cast<uint16_t>(slot));
    Vnode& holder = state_.Of(state_.PartitionOfSlot(slot)).available.vnode();
    items += holder.coordinator().table().CountOf(at);
    holder.values().SetNow({holder.values().now().mono, state_.shard().now()});
    for (auto& [of, key] : holder.KeysIn(at)) {
      if (of == db.value() && holder.values().Has({key, of})) keys->push_back(std::move(key));
    }
  }
  return slot;
}

size_t ShardAvailable::ResidentBytes() const {
  return vnode_ == nullptr ? 0 : vnode_->values().keyspace().usage().data_bytes();
}

Spiller::Freed ShardAvailable::Spill() {
  if (ResidentBytes() == 0) return Spiller::Freed::kNone;
  const Spiller::Freed freed = vnode_->tier()->spiller().SpillOwn();
  vnode_->values().keyspace().graveyard().Reclaim(SIZE_MAX);
  return freed;
}

bool ShardAvailable::EvictCold() {
  return vnode_ != nullptr && vnode_->values().keyspace().tier()->reads().EvictForMemory();
}

// --- Removals

bool ShardAvailable::Flushes(std::optional<DbIndex> db) const {
  const auto is_flushed = [&](const AvailableRule& rule) { return !db || rule.db == *db; };
  return in_use() && std::ranges::any_of(cluster_map_.policy->rules, is_flushed);
}

int ShardAvailable::Flush(std::optional<DbIndex> db,
                          const std::function<bool(PartitionId)>& is_chosen, int slot,
                          WriteCopies copies) {
  constexpr size_t kItemsGoal = 1000;
  for (size_t items = 0; slot < kSlotCount && items < kItemsGoal; ++slot) {
    const Slot at(static_cast<uint16_t>(slot));
    Vnode& holder = state_.Of(state_.PartitionOfSlot(slot)).available.vnode();
    const size_t count = holder.coordinator().table().CountOf(at);
    if (count == 0 || !is_chosen(state_.PartitionOfSlot(slot))) continue;
    if (holder.values().copier().IsBusy(at)) break;
    items += count;
    holder.coordinator().Want(CopiesFor(copies, state_));
    for (const auto& [of, key] : holder.KeysIn(at)) {
      if (!db || of == db->value()) holder.values().Remove({key, of});
    }
  }
  for (ShardState* shard : state_.shards())
    waits_.Await({&shard->available.waits_, CopiesFor(copies, state_),
                  shard->available.vnode().values().copier().begun_count()});
  return slot;
}

size_t ShardAvailable::EvictableBytesOf(PartitionId partition) const {
  return vnode_ == nullptr ? 0 : vnode_->values().BytesOf(partition);
}

// Cluster clients read at the leader, so only it knows which keys are in use.
int64_t ShardAvailable::Recount() {
  if (vnode_ == nullptr) return 0;
  evictable_.clear();
  for (const PartitionId partition : PartitionSet::All(state_.groups.size())) {
    if (state_.groups[partition].leading && EvictableBytesOf(partition) > 0)
      evictable_.push_back(partition);
  }
  const size_t before = bytes();
  vnode_->values().Count(evictable_);
  return static_cast<int64_t>(bytes() - before);
}

bool ShardAvailable::Evict(uint64_t score_min) {
  if (ResidentBytes() == 0) return false;
  if (evictable_.empty() || state_.parts.available->is_broken()) return false;
  if (!vnode_->Evict(evictable_, score_min, state_.parts.shard)) return false;
  TellEvents(vnode_->values());
  return true;
}

// --- Events

bool HasKeyListeners(const ShardState& state) {
  return state.parts.options->notifications.any() ||
         state.services().process->tracking->client_count() > 0 || state.shared().has_key_listeners;
}

void ShardAvailable::Emit(KeyEvents events, ClientId client) {
  EffectFeed& feed = state_.shard().feed();
  if (events.empty()) return;
  ChangeRecord record;
  record.events = std::move(events);
  std::vector<std::string_view> parts;
  const std::vector<KeyEvent> told = record.ToldEvents(&parts);
  feed.EmitUnit({.db = told[0].db, .args = {}, .events = told, .client = client});
}

void ShardAvailable::TellEvents(AvailableValues& values) {
  if (!values.has_events()) return;
  KeyEvents events = values.TakeEvents();
  for (ChangeRecord::Event& event : events) {
    // A key expires on each of its owners.
    if (state_.map().PrimaryElsewhere(state_.keyspace().Ref(event.key).partition))
      event.event_class = EventClass::kUnannounced;
  }
  Emit(std::move(events), {});
}

}  // namespace torc::cluster
