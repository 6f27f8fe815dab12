// Vnode: what its shard does with its keys.
#include <array>

#include "node/available/available_call.h"
#include "node/available/vnode.h"

namespace torc::cluster {

KeyEvents Vnode::Run(const CommandContext& context, available::Copies copies) {
  const AvailableNode::Form& form = node_.FormOf(context.command);
  values_.SetNow({values_.now().mono, context.now});
  coordinator_.Want(copies);
  KeyEvents events = AvailableCall({&values_, node_.cluster_, form.command}, context).Run();
  if (tier_ != nullptr) tier_->spiller().Relieve();
  return events;
}

void Vnode::Prefetch(DbIndex db, std::span<const PreparedCommand> commands) {
  constexpr size_t kCountMax = available::ItemTable::kPrefetchedMax;
  constexpr size_t kNameBytesMax = 200;
  // More would push the first out of the cache.
  commands = commands.first(std::min<size_t>(commands.size(), 256));
  EntryTable::Prefetch(commands.size(),
                       [&](size_t i) { return values_.keyspace().Seek(db, commands[i].key); });
  std::array<std::string_view, kCountMax> views;
  size_t count = 0;
  for (const PreparedCommand& each : commands) {
    if (each.command == nullptr || !each.command->Has(kWrite) || each.key.text.data() == nullptr)
      continue;
    const AvailableSpec* const how = node_.FormOf(*each.command).how;
    if (how == nullptr || each.key.text.size() + each.part.size() > kNameBytesMax ||
        node_.items_->holders[each.key.partition.value()] != shard_)
      continue;
    views[count] = WriteName({each.key.text, db.value()}, KindOfParts(*each.command), each.part,
                             &prefetched_[count]);
    if (++count == kCountMax)
      coordinator_.table().Prefetch({views.data(), std::exchange(count, 0)});
  }
  if (count > 0) coordinator_.table().Prefetch({views.data(), count});
}

std::vector<std::pair<uint32_t, std::string>> Vnode::KeysIn(Slot slot) const {
  std::vector<std::pair<uint32_t, std::string>> keys;
  coordinator_.table().ForEach(slot, [&](const available::ItemTable::Entry& entry) {
    const available::KeyName key = available::PartsOf(entry.name).key;
    const bool is_known =
        !keys.empty() && keys.back().first == key.db && keys.back().second == key.text;
    if (!is_known && entry.item.live(available::kBeforeExpiry)) keys.emplace_back(key.db, key.text);
    return true;
  });
  return keys;
}

bool Vnode::Evict(std::span<const PartitionId> partitions, uint64_t score_min, Shard* shard) {
  // No candidates are kept from call to call, so it takes more samples than a shard does.
  constexpr size_t kSamplesGoal = 12;
  constexpr int kTriesMax = 32;
  values_.SetNow({values_.now().mono, shard->now()});
  const bool takes_any = ScopeOf(shard->eviction().options().policy) == KeyScope::kAll ||
                         shard->keyspace().pools().active();
  Keyspace& keyspace = values_.keyspace();
  const std::vector<DbIndex> databases = keyspace.NonEmptyDatabases();
  // The shard knows since when it leads a partition. Its clock must not be behind the keys'.
  const ClockKind clock = keyspace.access_clock().kind();
  const bool is_alike = shard->keyspace().access_clock().kind() == clock;
  if (is_alike) shard->keyspace().SetNow(keyspace.now(), clock);
  const Eviction& eviction = is_alike ? shard->eviction() : *values_.services().eviction;
  SampledKey best;
  size_t seen = 0;
  for (int tries = 0; tries < kTriesMax && seen < kSamplesGoal && !databases.empty(); ++tries) {
    const DbIndex db = databases[keyspace.rng().Below(databases.size())];
    const PartitionId partition = partitions[keyspace.rng().Below(partitions.size())];
    const auto look = [&](Entry* entry) {
      if (values_.copier().IsBusy({entry->key(), db.value()})) return true;
      if (!shard->eviction().MayTake({db, partition, entry})) return true;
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
  if (best.entry == nullptr) return false;
  values_.Evict({std::string(best.entry->key()), best.db.value()});
  return true;
}

void Vnode::MoveStats(Keyspace* served) {
  values_.keyspace().pools().MoveStats(&served->pools());
  KeyspaceStats* const to = &served->stats();
  KeyspaceStats& own = values_.keyspace().stats();
  to->hits += std::exchange(own.hits, 0);
  to->cold_hits += std::exchange(own.cold_hits, 0);
  to->misses += std::exchange(own.misses, 0);
  to->evicted_keys += std::exchange(own.evicted_keys, 0);
  to->expired_keys += std::exchange(own.expired_keys, 0);
  to->expired_parts += std::exchange(own.expired_parts, 0);
}

// The partition's next records must come behind these in the log, and the answers to a read must
// reach the shard that has asked.
bool Vnode::IsAtRest(PartitionId partition) {
  FollowOrders();
  const available::NodeItems& items = *node_.items_;
  const bool is_logged = items.holders[partition.value()] != shard_ ||
                         (items.partitions[partition.value()].last_batch <= port_.safe_batch &&
                          !coordinator_.has_reads());
  return is_logged && port_.safe_snapshots == orders_.snapshots && !values_.copier().is_busy() &&
         !values_.keyspace().graveyard().has_garbage();
}

void Vnode::Give(PartitionId partition, Vnode* to) {
  coordinator_.HandOver(partition, &to->coordinator_);
  to->values_.keyspace().partitions().PutPartition(
      partition, values_.keyspace().partitions().TakePartition(partition));
  if (const KeyspaceTier* const tier = values_.keyspace().tier()) tier->reads().VoidJobs();
}

}  // namespace torc::cluster
