#include "node/txn/txn_store.h"

#include <algorithm>
#include <array>

#include "base/bytes.h"
#include "base/check.h"
#include "node/txn/trial.h"
#include "node/wire/record_keys.h"

namespace torc::cluster {
namespace {

std::string RecordName(TxnId id) {
  std::string name;
  ByteWriter writer(&name);
  writer.U64(id.origin);
  writer.U64(id.number);
  return name;
}

std::string NameOfReads(TxnId id) {
  return RecordName(id) + 'r';
}

}  // namespace

const std::string& TxnStore::TagOf(PartitionId partition) {
  tags_.resize(state_->groups.size());
  std::string& tag = tags_[partition.value()];
  for (uint32_t number = 0; tag.empty(); ++number) {
    const std::string tried = "{" + std::to_string(number) + "}";
    if (state_->keyspace().Ref(tried).partition == partition) tag = tried;
  }
  return tag;
}

Words TxnStore::NamesOf(PartitionId partition, size_t name_bytes) {
  const PartitionTable* const table = state_->keyspace().TableOf(kSystemDb, partition);
  if (table == nullptr) return {};
  Words names;
  table->ForEach([&](const Entry* entry) {
    const std::string_view name = NameInKey(entry->key());
    if (name.size() == name_bytes) names.emplace_back(name);
  });
  std::ranges::sort(names);
  return names;
}

bool TxnStore::Has(PartitionId partition, std::string_view name) {
  const Keyspace& keyspace = state_->keyspace();
  return keyspace.Peek(kSystemDb, keyspace.Ref(key_.assign(TagOf(partition)).append(name))).entry !=
         nullptr;
}

std::string_view TxnStore::Get(PartitionId partition, std::string_view name) {
  const std::array<std::string_view, 2> get = {"GET", key_.assign(TagOf(partition)).append(name)};
  const std::string_view bulk = replayer_.Apply(kSystemDb, get);
  const size_t from = bulk.find('\n') + 1;
  return bulk.substr(from, bulk.size() - from - 2);
}

void TxnStore::Put(PartitionId partition, std::string_view name, std::string_view value,
                   EffectFeed* feed) {
  const std::array<std::string_view, 3> set = {"SET", key_.assign(TagOf(partition)).append(name),
                                               value};
  replayer_.Apply(kSystemDb, set);
  state_->shard().eviction().EndCommand();
  feed->EmitUnit({.db = kSystemDb, .args = set, .events = {}});
}

void TxnStore::Erase(PartitionId partition, const Words& names) {
  KeptEffect erasure{.db = kSystemDb, .args = {"DEL"}};
  for (const std::string& name : names) erasure.args.push_back(TagOf(partition) + name);
  if (!names.empty()) Apply(partition, erasure);
}

void TxnStore::Flush(PartitionId partition, const KeptEffect& flush) {
  Keyspace& keyspace = state_->keyspace();
  const bool is_all = flush.args[0] == "FLUSHALL";
  for (const DbIndex db : is_all ? keyspace.NonEmptyDatabases() : std::vector{flush.db}) {
    keyspace.partitions().Flush(db, partition);
  }
  TrackingTable& tracking = *state_->services().process->tracking;
  if (tracking.client_count() == 0) return;
  tracking.InvalidateIf(
      [&](std::string_view key) { return keyspace.Ref(key).partition == partition; });
}

void TxnStore::Apply(PartitionId partition, const KeptEffect& effect) {
  const std::vector<std::string_view> argv = ViewsOf(effect.args);
  if (const auto swapped = SwappedBy(argv)) {
    state_->keyspace().partitions().Swap(swapped->first, swapped->second, partition);
  } else if (IsFlush(effect.args[0])) {
    Flush(partition, effect);
  } else {
    replayer_.Apply(effect.db, argv);
  }
  EmitKept(&state_->shard().feed(), effect, partition);
}

void TxnStore::Write(PartitionId partition, std::span<const KeptEffect> effects,
                     const TxnRecord* record, std::span<const TxnId> erased,
                     const LockRequest& reads) {
  Shard& shard = state_->shard();
  state_->replies.Want(WriteCopies::kMost);
  shard.feed().BeginUnit();
  for (const KeptEffect& effect : effects) Apply(partition, effect);
  if (record != nullptr)
    Put(partition, RecordName(record->id), EncodeTxnRecord(*record), &shard.feed());
  if (record != nullptr && !reads.empty())
    Put(partition, NameOfReads(record->id), EncodeLockRequest(reads), &shard.feed());
  Words names;
  for (const TxnId id : erased) {
    names.push_back(RecordName(id));
    if (std::string name = NameOfReads(id); Has(partition, name)) names.push_back(std::move(name));
  }
  Erase(partition, names);
  shard.feed().EndUnit();
  shard.eviction().EndCommand();
}

void TxnStore::LogHandedInterests(PartitionId partition, std::string_view interests) {
  EffectFeed& feed = state_->shard().feed();
  feed.BeginUnit();
  Put(partition, {}, interests, &feed);
  Erase(partition, {std::string()});
  feed.EndUnit();
}

std::vector<TxnRecord> TxnStore::RecordsOf(PartitionId partition) {
  std::vector<TxnRecord> records;
  for (const std::string& name : NamesOf(partition, kTxnNameBytes)) {
    std::optional<TxnRecord> record = DecodeTxnRecord(Get(partition, name));
    TORC_CHECK(record.has_value(), "a record that is committed can be read");
    records.push_back(std::move(*record));
  }
  return records;
}

LockRequest TxnStore::ReadsOf(PartitionId partition, TxnId id) {
  if (!Has(partition, NameOfReads(id))) return {};
  std::optional<LockRequest> reads = DecodeLockRequest(Get(partition, NameOfReads(id)));
  TORC_CHECK(reads.has_value(), "a record that is committed can be read");
  return *std::move(reads);
}

}  // namespace torc::cluster
