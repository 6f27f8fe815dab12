// AvailableNode: what the shards do with its keys.

#include <algorithm>
#include <array>
#include <utility>

#include "available/read_repair.h"
#include "base/key_slot.h"
#include "base/memory.h"
#include "command/key_extraction.h"
#include "net/clock.h"
#include "node/available/available_call.h"
#include "node/available/available_node.h"
#include "node/driver/boot_clock.h"

namespace torc::cluster {

void AvailableNode::BeginChanges(available::Now now) {
  values_->SetNow(now);
  values_->set_wants_events(wants_events_);
}

AvailableNode::Ran AvailableNode::EndChanges() {
  // A large value goes at once: its items have taken longer.
  constexpr size_t kElementsAtOnce = 1000;
  Keyspace& keyspace = values_->keyspace();
  if (tier_ != nullptr) {
    tier_->spiller().Relieve();
    meter_.total_bytes = keyspace.usage().data_bytes();
  }
  while (keyspace.graveyard().has_garbage()) keyspace.graveyard().Reclaim(kElementsAtOnce);
  has_events_.store(values_->has_events(), std::memory_order_relaxed);
  // What was changed before may be on its way yet.
  return {coordinator_->batch(), coordinator_->has_output() && !std::exchange(is_woken_, true)};
}

void AvailableNode::MoveStats(KeyspaceStats* to) {
  KeyspaceStats& own = values_->keyspace().stats();
  to->hits += std::exchange(own.hits, 0);
  to->cold_hits += std::exchange(own.cold_hits, 0);
  to->misses += std::exchange(own.misses, 0);
  to->evicted_keys += std::exchange(own.evicted_keys, 0);
  to->expired_keys += std::exchange(own.expired_keys, 0);
  to->expired_parts += std::exchange(own.expired_parts, 0);
}

void AvailableNode::Follow(const EngineOptions& options, bool is_removable, KeyspaceStats* stats) {
  // All shards would wait with it, so only a new seed cannot be left to the next call.
  const bool has_new_seed = options.keyspace.hash_seed != options_.keyspace.hash_seed;
  const auto lock =
      has_new_seed ? std::unique_lock(mutex_) : std::unique_lock(mutex_, std::try_to_lock);
  if (!lock) return;
  memory_limit_bytes_ = MemoryLimitBytes(options);
  is_removable_ = is_removable;
  if (tier_ != nullptr) tier_->Configure(memory_limit_bytes_, is_removable_);
  if (tier_ != nullptr && has_new_seed) tier_->LoadAll();
  options_.keyspace = options.keyspace;
  options_.command = options.command;
  options_.eviction = options.eviction;
  // Its queues need one place where all keys come and go.
  if (options.eviction.policy == EvictionPolicy::kAllkeysS3Fifo)
    options_.eviction.policy = EvictionPolicy::kAllkeysLru;
  if (values_ == nullptr) return;
  if (has_new_seed) values_->Rehash();
  MoveStats(stats);
}

// --- Commands

AvailableNode::Ran AvailableNode::Run(const CommandContext& context, available::Copies copies) {
  const Form& form = forms_[context.command.index];
  const std::lock_guard lock(mutex_);
  // Only changes need the time, and a read makes none but for expiry.
  BeginChanges({form.command->Has(kWrite) ? BootNow() : values_->now().mono, context.now});
  coordinator_->Want(copies);
  KeyEvents events =
      AvailableCall({values_.get(), &policy_->rules, cluster_, form.command, form.how}, context)
          .Run();
  MoveStats(&context.services.keyspace->stats());
  Ran ran = EndChanges();
  ran.events = std::move(events);
  return ran;
}

void AvailableNode::Prefetch(DbIndex db, std::span<const PreparedCommand> commands) {
  constexpr size_t kCountMax = available::ItemTable::kPrefetchedMax;
  constexpr size_t kNameBytesMax = 200;
  const std::unique_lock lock(mutex_, std::try_to_lock);
  if (!lock) return;
  EntryTable::Prefetch(commands.size(),
                       [&](size_t i) { return values_->keyspace().Seek(db, commands[i].key); });
  std::array<std::string, kCountMax> names;
  std::array<std::string_view, kCountMax> views;
  size_t count = 0;
  for (const PreparedCommand& each : commands) {
    if (each.command == nullptr || !each.command->Has(kWrite)) continue;
    const AvailableCommand* const how = HowOf(*each.command);
    if (how == nullptr || each.key.text.size() + each.part.size() > kNameBytesMax) continue;
    views[count] = names[count] = MakeName({each.key.text, db.value()}, how->kind, each.part);
    if (++count == kCountMax)
      coordinator_->table().Prefetch({views.data(), std::exchange(count, 0)});
  }
  coordinator_->table().Prefetch({views.data(), count});
}

ColdReads::Need AvailableNode::NeedOf(DbIndex db, const Command& command, Argv argv) {
  const std::lock_guard lock(mutex_);
  return tier_->NeedOf(db, command, argv);
}

Spiller::Freed AvailableNode::Spill() {
  const std::lock_guard lock(mutex_);
  const Spiller::Freed freed = tier_->spiller().SpillOwn();
  values_->keyspace().graveyard().Reclaim(SIZE_MAX);
  meter_.total_bytes = values_->keyspace().usage().data_bytes();
  return freed;
}

KeyEvents AvailableNode::TakeEvents() {
  if (!has_events_.load(std::memory_order_relaxed)) return {};
  const std::lock_guard lock(mutex_);
  has_events_ = false;
  return values_->TakeEvents();
}

uint64_t AvailableNode::Fetch(DbIndex db, const Command& command, Argv argv) {
  constexpr std::string_view kOfOnePart[] = {"hget",      "hmget",      "hexists", "hstrlen",
                                             "sismember", "smismember", "zscore",  "zmscore"};
  const bool is_of_part = argv.size() == 3 && std::ranges::count(kOfOnePart, command.full_name) > 0;
  const std::string_view field = is_of_part ? argv[2] : "";
  const auto keys = KeysOf(command, argv);
  const std::lock_guard lock(mutex_);
  for (const KeyArgument& key : *keys) {
    const available::KeyName name = {argv[key.position], db.value()};
    if (name.text.size() + field.size() > available::kNameBytesMax) continue;
    coordinator_->Fetch(field.empty() ? ScopeOfKey(name) : ScopeOfField(name, field));
  }
  return coordinator_->batch();
}

// --- All keys

void AvailableNode::Read(absl::FunctionRef<void(const Keyspace&)> read) {
  const std::lock_guard lock(mutex_);
  read(values_->keyspace());
}

std::vector<std::pair<uint32_t, std::string>> AvailableNode::KeysIn(Slot slot) const {
  std::vector<std::pair<uint32_t, std::string>> keys;
  coordinator_->table().ForEach(slot, [&](const available::ItemTable::Entry& entry) {
    const available::KeyName key = available::PartsOf(entry.name).key;
    const bool is_known =
        !keys.empty() && keys.back().first == key.db && keys.back().second == key.text;
    if (!is_known && entry.item.live(available::kBeforeExpiry)) keys.emplace_back(key.db, key.text);
    return true;
  });
  return keys;
}

int AvailableNode::List(DbIndex db, int slot, size_t count_goal, UnixMs now,
                        std::vector<std::string>* keys) {
  constexpr size_t kItemsMax = 10'000;  // others wait for the lock
  const std::lock_guard lock(mutex_);
  values_->SetNow({BootNow(), now});
  for (size_t items = 0; slot < kSlotCount && items < std::min(count_goal, kItemsMax); ++slot) {
    const Slot at(static_cast<uint16_t>(slot));
    items += coordinator_->table().CountOf(at);
    for (auto& [of, key] : KeysIn(at)) {
      if (of == db.value() && values_->Has({key, of})) keys->push_back(std::move(key));
    }
  }
  return slot;
}

AvailableNode::Ran AvailableNode::Flush(std::optional<DbIndex> db, IsChosen is_chosen, int* slot,
                                        available::Copies copies) {
  constexpr size_t kItemsGoal = 1000;
  const std::lock_guard lock(mutex_);
  BeginChanges({BootNow(), WallClockNow()});
  const Unmetered unmetered;  // most of it is allocated or freed by the consensus thread
  coordinator_->Want(copies);
  for (size_t items = 0; *slot < kSlotCount && items < kItemsGoal; ++*slot) {
    const Slot at(static_cast<uint16_t>(*slot));
    const size_t count = coordinator_->table().CountOf(at);
    if (count == 0 || !is_chosen(PartitionOf(at, options_.keyspace.partition_count))) continue;
    items += count;
    for (const auto& [of, key] : KeysIn(at)) {
      if (!db || of == db->value()) values_->Remove({key, of});
    }
  }
  return EndChanges();
}

AvailableNode::Ran AvailableNode::Evict(std::span<const PartitionId> partitions, uint64_t score_min,
                                        Shard* shard) {
  // No candidates are kept from call to call, so it takes more samples than a shard does.
  constexpr size_t kSamplesGoal = 12;
  constexpr int kTriesMax = 32;
  const std::lock_guard lock(mutex_);
  BeginChanges({BootNow(), shard->now()});
  const bool takes_any = ScopeOf(shard->eviction().options().policy) == KeyScope::kAll;
  Keyspace& keyspace = values_->keyspace();
  const std::vector<DbIndex> databases = keyspace.NonEmptyDatabases();
  // The shard knows since when it leads a partition. Its clock must not be behind the keys'.
  const ClockKind clock = keyspace.access_clock().kind();
  const bool is_alike = shard->keyspace().access_clock().kind() == clock;
  if (is_alike) shard->keyspace().SetNow(keyspace.now(), clock);
  const Eviction& eviction = is_alike ? shard->eviction() : *values_->services().eviction;
  SampledKey best;
  size_t seen = 0;
  for (int tries = 0; tries < kTriesMax && seen < kSamplesGoal && !databases.empty(); ++tries) {
    const DbIndex db = databases[keyspace.rng().Below(databases.size())];
    const PartitionId partition = partitions[keyspace.rng().Below(partitions.size())];
    const auto look = [&](Entry* entry) {
      if (!takes_any && !entry->has_expiry()) return true;
      if (const uint64_t score = eviction.Score({db, partition, entry}); score >= score_min) {
        best = {db, partition, entry};
        score_min = score;
      }
      return ++seen < kSamplesGoal;
    };
    const PartitionTable& table = *keyspace.TableOf(db, partition);
    if (takes_any) {
      table.SampleRun(keyspace.rng(), kSamplesGoal / 2, look);
    } else if (table.expiry_count > 0) {
      table.SampleRanked(keyspace.rng(), 4 * kSamplesGoal, look);
    }
  }
  if (best.entry == nullptr) return {};
  std::string key(best.entry->key());
  const Unmetered unmetered;
  coordinator_->Want(available::Copies::kOne);
  values_->Remove({key, best.db.value()});
  Ran ran = EndChanges();
  ran.events.push_back({EventClass::kEvicted, "evicted", std::move(key), best.db});
  return ran;
}

void AvailableNode::WeighPartitions() {
  const Keyspace& keyspace = values_->keyspace();
  const std::vector<DbIndex> databases = keyspace.NonEmptyDatabases();
  for (size_t i = 0; i < meter_.partitions.size(); ++i) {
    size_t bytes = 0;
    for (const DbIndex db : databases)
      bytes += keyspace.TableOf(db, PartitionId(static_cast<uint16_t>(i)))->data_bytes();
    meter_.partitions[i].bytes.store(bytes, std::memory_order_relaxed);
  }
}

}  // namespace torc::cluster
