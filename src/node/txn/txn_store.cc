#include "node/txn/txn_store.h"

#include <array>

#include "base/bytes.h"
#include "base/check.h"
#include "node/txn/trial.h"

namespace torc::cluster {

std::string TxnStore::KeyOf(PartitionId partition, TxnId id) {
  std::string& tag = tags_[partition];
  for (uint32_t number = 0; tag.empty(); ++number) {
    const std::string tried = "{" + std::to_string(number) + "}";
    if (state_->parts.shard->keyspace().Ref(tried).partition == partition) tag = tried;
  }
  std::string key = tag;
  ByteWriter writer(&key);
  writer.U64(id.origin);
  writer.U64(id.number);
  return key;
}

void TxnStore::Flush(PartitionId partition, const KeptEffect& flush) {
  Keyspace& keyspace = state_->parts.shard->keyspace();
  const bool is_all = flush.args[0] == "FLUSHALL";
  for (const DbIndex db : is_all ? keyspace.NonEmptyDatabases() : std::vector{flush.db}) {
    keyspace.partitions().Flush(db, partition);
  }
  TrackingTable& tracking = *state_->parts.shard->services().process->tracking;
  if (tracking.client_count() == 0) return;
  tracking.InvalidateIf(
      [&](std::string_view key) { return keyspace.Ref(key).partition == partition; });
}

void TxnStore::Apply(PartitionId partition, const KeptEffect& effect) {
  const std::vector<std::string_view> argv = ViewsOf(effect.args);
  if (const auto swapped = SwappedBy(argv)) {
    state_->parts.shard->keyspace().partitions().Swap(swapped->first, swapped->second, partition);
  } else if (IsFlush(effect.args[0])) {
    Flush(partition, effect);
  } else {
    replayer_.Apply(effect.db, argv);
  }
  EmitKept(&state_->parts.shard->feed(), effect);
}

void TxnStore::Write(PartitionId partition, std::span<const KeptEffect> effects,
                     const TxnRecord* record, std::span<const TxnId> erased) {
  Shard& shard = *state_->parts.shard;
  state_->slot = state_->GroupOf(partition).first_slot;
  state_->write_copies = WriteCopies::kMost;
  state_->flushed_alone = partition;
  shard.feed().BeginUnit();
  for (const KeptEffect& effect : effects) Apply(partition, effect);
  if (record != nullptr) {
    Apply(partition, {.db = kSystemDb,
                      .args = {"SET", KeyOf(partition, record->id), EncodeTxnRecord(*record)}});
  }
  KeptEffect erasure{.db = kSystemDb, .args = {"DEL"}};
  for (const TxnId id : erased) erasure.args.push_back(KeyOf(partition, id));
  if (!erased.empty()) Apply(partition, erasure);
  shard.feed().EndUnit();
  state_->flushed_alone.reset();
  shard.eviction().EndCommand();
}

std::vector<TxnRecord> TxnStore::RecordsOf(PartitionId partition) {
  Words keys;
  const PartitionTable* const table = state_->parts.shard->keyspace().TableOf(kSystemDb, partition);
  if (table != nullptr)
    table->ForEach([&](const Entry* entry) { keys.emplace_back(entry->key()); });
  std::ranges::sort(keys);
  std::vector<TxnRecord> records;
  for (const std::string& key : keys) {
    const std::array<std::string_view, 2> get = {"GET", key};
    const std::string_view bulk = replayer_.Apply(kSystemDb, get);
    const size_t from = bulk.find('\n') + 1;
    std::optional<TxnRecord> record = DecodeTxnRecord(bulk.substr(from, bulk.size() - from - 2));
    TORC_CHECK(record.has_value(), "a record that is committed can be read");
    records.push_back(std::move(*record));
  }
  return records;
}

}  // namespace torc::cluster
