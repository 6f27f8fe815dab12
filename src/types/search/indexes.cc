#include "types/search/indexes.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/key_slot.h"
#include "command/acl/access.h"
#include "command/cluster/cluster_interface.h"

namespace torc {
namespace {

constexpr uint8_t kSavedIndexVersion = 1;
// Of scanning and tidying in one turn of a shard.
constexpr int64_t kIndexSliceNs = 300'000;

std::string SharedNameOf(const IndexSpec& spec) {
  return std::to_string(spec.db.value()) + "/" + spec.name;
}

// Eviction keeps a server near its limit, so only one that is well beyond it has no room for an index.
bool HasNoRoomForIndex(const Services& services) {
  const MemoryBudget& budget = services.eviction->budget();
  return budget.ExcessBytes() > budget.limit_bytes() / 10;
}

}  // namespace

bool MayUseDocuments(const Session& session, const Command& command, Argv argv,
                     const IndexDefinition& definition, uint16_t use) {
  if (MayDoEverything(session)) return true;
  AclCall call(command, argv, session.db);
  return std::ranges::any_of(session.user->selectors(), [&](const AclSelector& selector) {
    const auto allows = [&](std::string_view prefix) { return selector.AllowsPrefix(prefix, use); };
    return selector.Check(call).allowed() &&
           (definition.prefixes.empty() ? allows("")
                                        : std::ranges::all_of(definition.prefixes, allows));
  });
}

std::string SavedRecord(const Indexes::Record& record) {
  std::string saved;
  ByteWriter writer(&saved);
  writer.U8(kSavedIndexVersion);
  writer.U32(record.spec->db.value());
  writer.Blob(record.spec->name);
  for (const std::vector<std::string>* list : {&record.spec->words, &record.aliases}) {
    writer.Varint(list->size());
    for (const std::string& text : *list) writer.Blob(text);
  }
  return saved;
}

const Indexes::Record* Indexes::Find(DbIndex db, std::string_view name) const {
  const auto named = records_.find({db, std::string(name)});
  if (named != records_.end()) return &named->second;
  for (const auto& [key, record] : records_) {
    if (key.first == db && std::ranges::count(record.aliases, name) > 0) return &record;
  }
  return nullptr;
}

StatusOr<const Indexes::Record*> Indexes::Open(const Session& session, const Command& command,
                                               Argv argv, std::string_view name,
                                               uint16_t use) const {
  const Record* const record = Find(session.db, name);
  if (record == nullptr) return Status::NotFound(std::string(kUnknownIndex));
  if (MayUseDocuments(session, command, argv, record->spec->definition, use)) return record;
  return Status::InvalidArgument(std::string(kNoRightsToIndex));
}

void Indexes::Install(Record record, ShardIndexes::Existing existing) {
  const Dataset& dataset = *process_->dataset;
  while (shards_.size() < dataset.shards().size()) {
    Keyspace* const keyspace = dataset.shards()[shards_.size()];
    std::vector<PartitionId> partitions;
    for (int i = 0; i < dataset.partition_count(); ++i) {
      const PartitionId partition(static_cast<uint16_t>(i));
      if (&dataset.Owner(partition) == keyspace) partitions.push_back(partition);
    }
    shards_.push_back(std::make_unique<ShardIndexes>(keyspace, std::move(partitions)));
  }
  Record& place = records_[{record.spec->db, record.spec->name}];
  if (place.spec != record.spec) {
    for (const auto& shard : shards_) {
      shard->Add(record.spec, existing);
      if (place.spec != nullptr) shard->Drop(*place.spec);
    }
  }
  place = std::move(record);
}

void Indexes::Erase(Records::iterator record) {
  for (const auto& shard : shards_) shard->Drop(*record->second.spec);
  records_.erase(record);
}

void Indexes::Put(const Services& services, Record record, ShardIndexes::Existing existing) {
  if (services.cluster != nullptr)
    services.cluster->Share(ClusterText::kIndex, SharedNameOf(*record.spec), SavedRecord(record));
  Install(std::move(record), existing);
  // So that an index over few keys is ready at once.
  for (const Services* shard : process_->shards) Work(*shard);
}

void Indexes::Drop(const Services& services, const IndexSpec& spec) {
  if (services.cluster != nullptr)
    services.cluster->Share(ClusterText::kIndex, SharedNameOf(spec), std::nullopt);
  Erase(records_.find({spec.db, spec.name}));
}

void Indexes::Flush(const Services& services, std::optional<DbIndex> db) {
  for (auto at = records_.begin(); at != records_.end();) {
    const IndexSpec& spec = *(at++)->second.spec;
    if (!db || spec.db == *db) Drop(services, spec);
  }
}

std::vector<std::string> Indexes::Save() const {
  std::vector<std::string> all;
  for (const auto& [key, record] : records_) all.push_back(SavedRecord(record));
  return all;
}

Status Indexes::Load(std::string_view saved) {
  ByteReader reader(saved);
  if (reader.U8() != kSavedIndexVersion)
    return Status::Corruption("the definition of an index is of a later release");
  const DbIndex db(reader.U32());
  const std::string name(reader.Blob(kNameBytesMax));
  std::vector<std::string> words;
  Record record;
  for (std::vector<std::string>* list : {&words, &record.aliases}) {
    for (uint64_t left = reader.Varint(); left > 0 && reader.ok(); --left)
      list->emplace_back(reader.Blob(saved.size()));
  }
  const auto known = records_.find({db, name});
  if (!reader.done() || db.value() >= DatabasesOfNode(*process_->options))
    return Status::Corruption("the definition of an index is malformed, or beyond 'databases'");
  if (known != records_.end() && known->second.spec->words == words) {
    record.spec = known->second.spec;
  } else {
    auto spec = IndexSpec::Make(db, name, std::move(words));
    if (!spec.ok()) return Status(spec.status()).WithContext("index '" + Escaped(name) + "'");
    record.spec = std::move(*spec);
  }
  Install(std::move(record), ShardIndexes::Existing::kScanned);
  return Status::Ok();
}

void Indexes::Unload(std::string_view shared_name) {
  const auto found = std::ranges::find_if(
      records_, [&](const auto& named) { return SharedNameOf(*named.second.spec) == shared_name; });
  if (found != records_.end()) Erase(found);
}

bool Indexes::Work(const Services& services) {
  const size_t shard = services.keyspace->shard_index();
  if (shard >= shards_.size() || process_->gate.loading) return false;
  Clock& clock = *process_->clock;
  if (shard == 0) cursors_.DropIdle(clock.MonoNs() / kNsPerMs);
  const int64_t end_ns = clock.MonoNs() + kIndexSliceNs;
  return shards_[shard]->Work([&] { return clock.MonoNs() >= end_ns; },
                              HasNoRoomForIndex(services));
}

bool Indexes::MustWait(const Session& session, const Command& command, Argv argv) {
  if (!command.Has(kMayYield) || session.transaction != nullptr || process_->server == nullptr)
    return false;
  const Record* const record = Find(session.db, argv[1]);
  if (record == nullptr || record->spec->unbuilt_shard_count == 0) return false;
  has_waiting_ = true;
  return true;
}

std::vector<ShardIndexes*> Indexes::ShardsOf(const PartitionMask& mask) const {
  std::vector<ShardIndexes*> shards;
  for (const auto& shard : shards_) {
    if (std::ranges::any_of(shard->partitions(),
                            [&](PartitionId one) { return mask[one.value()]; }))
      shards.push_back(shard.get());
  }
  return shards;
}

// Others may run in `may_go_on`, so it ends only after a pass in which nothing was left to do.
StatusOr<std::vector<ShardIndexes*>> Indexes::CatchUp(const Services& services,
                                                      const IndexSpec& spec,
                                                      const PartitionMask& mask,
                                                      const std::function<bool()>& may_go_on) {
  constexpr int kStepsPerPass = 8;
  const std::vector<ShardIndexes*> shards = ShardsOf(mask);
  while (true) {
    int steps = 0;
    const UnixMs now = services.keyspace->now();
    for (ShardIndexes* shard : shards) {
      shard->keyspace().usage().EndWrites();
      shard->FindTables(spec.db);
      ShardIndex& index = shard->Of(spec);
      for (const PartitionId partition : shard->partitions()) {
        if (!mask[partition.value()] || index.part(partition).is_scanned) continue;
        if (HasNoRoomForIndex(services))
          return Status::ResourceExhausted("OOM The index does not fit into 'maxmemory'");
        while (steps < kStepsPerPass && !shard->IsScanned(index, partition, now)) ++steps;
      }
      while (steps < kStepsPerPass && !shard->IsRefreshed(index, now)) ++steps;
    }
    if (steps < kStepsPerPass) return shards;
    if (!may_go_on()) return Status::Unavailable("the index is being built");
  }
}

}  // namespace torc
