#include "types/search/indexes.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/key_slot.h"
#include "command/acl/access.h"
#include "command/cluster/cluster_interface.h"
#include "resp/errors.h"
#include "types/search/text/synonyms.h"

namespace torc {
namespace {

// The first byte of a saved record; Dictionaries has another.
constexpr uint8_t kSavedIndexKind = 1;
constexpr uint8_t kSavedIndexWithSynonymsKind = 3;
// Of scanning and tidying in one turn of a shard.
constexpr int64_t kIndexSliceNs = 300'000;

std::string SharedNameOf(const IndexSpec& spec) {
  return std::to_string(spec.db.value()) + "/" + spec.name;
}

std::shared_ptr<Synonyms> ReadSynonyms(ByteReader& reader) {
  auto synonyms = std::make_shared<Synonyms>();
  for (uint64_t left = reader.Varint(); left > 0 && reader.ok(); --left) {
    const std::string_view group = reader.Blob(Synonyms::kWordBytesMax);
    synonyms->Add(group, reader.Blob(reader.remaining()));
  }
  return synonyms;
}

// Libraries match these words before they create an index, and Redis has other ones for each command.
std::string UnknownIndexError(const Command& command, std::string_view name) {
  constexpr std::string_view kQueries[] = {"ft.search",  "ft.aggregate", "ft.hybrid",
                                           "ft.profile", "ft.explain",   "ft.explaincli"};
  if (std::ranges::count(kQueries, command.spec.name) > 0)
    return std::string(errors::ShownText(name, Indexes::kNameBytesMax)) + ": no such index";
  return command.spec.name == "ft.info" ? "Unknown index name" : "Unknown Index name";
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
  writer.U8(record.synonyms == nullptr ? kSavedIndexKind : kSavedIndexWithSynonymsKind);
  writer.U32(record.spec->db.value());
  writer.Blob(record.spec->name);
  for (const std::vector<std::string>* list : {&record.spec->words, &record.aliases}) {
    writer.Varint(list->size());
    for (const std::string& text : *list) writer.Blob(text);
  }
  if (record.synonyms == nullptr) return saved;
  writer.Varint(record.synonyms->pair_count());
  for (const auto& [group, words] : record.synonyms->words_by_group()) {
    for (const std::string& word : words) {
      writer.Blob(group);
      writer.Blob(word);
    }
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
  if (record == nullptr) return Status::NotFound(UnknownIndexError(command, name));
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
    jobs_.emplace_back(&job_count_);
  }
  if (!cursors_) cursors_.emplace(process_->entropy == nullptr ? 0 : process_->entropy->Seed());
  Record& place = records_[{record.spec->db, record.spec->name}];
  if (place.spec != record.spec) {
    for (const auto& shard : shards_) {
      shard->Add(record.spec, existing);
      if (place.spec != nullptr) shard->Drop(*place.spec);
    }
  }
  record.spec->definition.synonyms = record.synonyms;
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
  dictionaries_.Flush(services, db);
}

std::vector<std::string> Indexes::Save() const {
  std::vector<std::string> all;
  for (const auto& [key, record] : records_) all.push_back(SavedRecord(record));
  dictionaries_.Save(&all);
  return all;
}

Status Indexes::Load(std::string_view saved) {
  if (saved.starts_with(Dictionaries::kSavedKind))
    return dictionaries_.Load(saved, static_cast<uint32_t>(DatabasesOfNode(*process_->options)));
  ByteReader reader(saved);
  const uint8_t kind = reader.U8();
  if (kind != kSavedIndexKind && kind != kSavedIndexWithSynonymsKind)
    return Status::Corruption("the definition of an index is of a later release");
  const DbIndex db(reader.U32());
  const std::string name(reader.Blob(kNameBytesMax));
  std::vector<std::string> words;
  Record record;
  for (std::vector<std::string>* list : {&words, &record.aliases}) {
    for (uint64_t left = reader.Varint(); left > 0 && reader.ok(); --left)
      list->emplace_back(reader.Blob(saved.size()));
  }
  if (kind == kSavedIndexWithSynonymsKind) record.synonyms = ReadSynonyms(reader);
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
  dictionaries_.Unload(shared_name);
}

bool Indexes::Work(const Services& services) {
  const size_t shard = services.keyspace->shard_index();
  if (process_->gate.loading) return false;
  const bool has_backlog = backlogs_[shard].Work(*services.keyspace);
  if (shard >= shards_.size()) return has_backlog;
  Clock& clock = *process_->clock;
  if (shard == 0) cursors_->DropIdle(clock.MonoNs() / kNsPerMs);
  const int64_t end_ns = clock.MonoNs() + kIndexSliceNs;
  return shards_[shard]->Work([&] { return clock.MonoNs() >= end_ns; },
                              HasNoRoomForIndex(services)) ||
         has_backlog;
}

bool Indexes::MustWait(const Session& session, const Command& command, Argv argv) {
  if (!command.Has(kMayYield) || session.transaction != nullptr || process_->server == nullptr)
    return false;
  const Record* const record = Find(session.db, argv[1]);
  if (record == nullptr || record->spec->unbuilt_shard_count == 0) return false;
  has_waiting_ = true;
  return true;
}

bool Indexes::Tick() {
  // Who waits for a job asks for it in every turn, or after a round trip.
  constexpr int64_t kJobIdleNs = 3000 * kNsPerMs;
  for (QueryJobs& of_shard : jobs_) {
    of_shard.RemoveIdle(process_->clock->MonoNs() - kJobIdleNs);
    of_shard.WindUp(kIndexSliceNs / kNsPerUs);
  }
  return has_waiting_.exchange(false);
}

void Indexes::NoteMoved(PartitionId partition) {
  if (shards_.empty()) return;
  for (const auto& shard : shards_) shard->RemovePartition(partition);
  shards_[process_->dataset->Owner(partition).shard_index()]->AddPartition(partition);
}

void Indexes::EndQueries() {
  for (QueryJobs& of_shard : jobs_) {
    of_shard.RemoveIdle(INT64_MAX);
    while (of_shard.WindUp(0)) {
    }
  }
}

StatusOr<std::unique_ptr<QueryJob>> Indexes::NewJob(const Services& services,
                                                    const std::shared_ptr<const IndexSpec>& spec,
                                                    Argv argv, PartitionMask mask,
                                                    int64_t slice_us) {
  if (slice_us > 0 && jobs(services).is_full()) return std::unique_ptr<QueryJob>();
  Clock& clock = *process_->clock;
  std::optional<int64_t> end_ns;
  const auto shards = CatchUp(services, *spec, mask, [&] {
    if (!end_ns) end_ns = clock.MonoNs() + kIndexSliceNs;
    return slice_us == 0 || clock.MonoNs() < *end_ns;
  });
  if (shards.status().code() == StatusCode::kUnavailable) return std::unique_ptr<QueryJob>();
  if (!shards.ok()) return shards.status();
  return std::make_unique<QueryJob>(&clock, spec, argv, *shards, std::move(mask),
                                    services.keyspace->now());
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
    const bool is_done = steps < kStepsPerPass;
    for (ShardIndexes* shard : shards)
      is_done ? shard->Of(spec).NoteServed() : shard->Of(spec).NoteAwaited(now);
    if (is_done) return shards;
    if (!may_go_on()) return Status::Unavailable("the index is being built");
  }
}

}  // namespace torc
