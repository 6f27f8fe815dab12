#include "types/search/indexes.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/key_slot.h"
#include "base/log.h"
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
// Where keys can make room, an excess that the indexes are too small to explain passes by itself.
bool HasNoRoomForIndex(const Services& services, const ShardIndexes& shard) {
  const MemoryBudget& budget = services.eviction->budget();
  const size_t tolerated_bytes = budget.limit_bytes() / 10;
  return budget.ExcessBytes() > tolerated_bytes &&
         (!services.eviction->may_make_room() ||
          shard.size_bytes() > tolerated_bytes / services.process->shards.size());
}

// What some steps of work have left of the wait for an index.
enum class IndexLag : uint8_t { kNone, kWork, kRoom };

IndexLag CatchUpSome(const Services& services, const IndexSpec& spec, const PartitionSet& mask,
                     const std::vector<ShardIndexes*>& shards) {
  constexpr int kStepsMax = 8;
  const UnixMs now = services.keyspace->now();
  int steps = 0;
  for (ShardIndexes* shard : shards) {
    shard->keyspace().usage().EndWrites();
    shard->FindTables(spec.db, mask);
    ShardIndex& index = shard->Of(spec);
    for (const PartitionId partition :
         index.is_scanned() ? PartitionSet() : shard->partitions() & mask) {
      if (index.part(partition).is_scanned) continue;
      if (HasNoRoomForIndex(services, *shard)) return IndexLag::kRoom;
      while (steps < kStepsMax && !shard->IsScanned(index, partition, now)) ++steps;
    }
    while (steps < kStepsMax && !shard->IsRefreshed(index, now)) ++steps;
  }
  return steps < kStepsMax ? IndexLag::kNone : IndexLag::kWork;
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

StatusOr<SavedIndex> ReadSavedIndex(std::string_view saved, uint32_t database_count) {
  ByteReader reader(saved);
  const uint8_t kind = reader.U8();
  if (kind != kSavedIndexKind && kind != kSavedIndexWithSynonymsKind)
    return Status::Corruption("the definition of an index is of a later release");
  SavedIndex index{.db = DbIndex(reader.U32())};
  index.name = reader.Blob(Indexes::kNameBytesMax);
  for (std::vector<std::string>* list : {&index.words, &index.aliases}) {
    for (uint64_t left = reader.Varint(); left > 0 && reader.ok(); --left)
      list->emplace_back(reader.Blob(saved.size()));
  }
  if (kind == kSavedIndexWithSynonymsKind) index.synonyms = ReadSynonyms(reader);
  if (!reader.done() || index.db.value() >= database_count)
    return Status::Corruption("the definition of an index is malformed, or beyond 'databases'");
  return index;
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
    PartitionSet partitions;
    for (int i = 0; i < dataset.partition_count(); ++i) {
      const PartitionId partition(static_cast<uint16_t>(i));
      if (&dataset.Owner(partition) == keyspace) partitions.Add(partition);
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
  const auto database_count = static_cast<uint32_t>(DatabasesOfNode(*process_->options));
  if (saved.starts_with(Dictionaries::kSavedKind)) return dictionaries_.Load(saved, database_count);
  StatusOr<SavedIndex> index = ReadSavedIndex(saved, database_count);
  if (!index.ok()) return index.status();
  Record record{nullptr, std::move(index->aliases), std::move(index->synonyms)};
  const auto known = records_.find({index->db, index->name});
  if (known != records_.end() && known->second.spec->words == index->words) {
    record.spec = known->second.spec;
  } else {
    auto spec = IndexSpec::Make(index->db, index->name, std::move(index->words));
    if (!spec.ok())
      return Status(spec.status()).WithContext("index '" + Escaped(index->name) + "'");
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
  if (shard == 0) {
    cursors_->DropIdle(clock.MonoNs() / kNsPerMs);
    cursors_->ShareMemory(services.eviction->budget().limit_bytes());
  }
  const int64_t end_ns = clock.MonoNs() + kIndexSliceNs;
  ShardIndexes& indexes = *shards_[shard];
  const bool has_more =
      indexes.Work([&] { return clock.MonoNs() >= end_ns; }, HasNoRoomForIndex(services, indexes));
  NoteStalled(shard, indexes.LookAtBuilds(end_ns / kNsPerMs));
  return has_more || has_backlog;
}

void Indexes::NoteStalled(size_t shard, const IndexSpec* stalled) {
  std::string name;
  if (stalled != nullptr) name = stalled->name.empty() ? "\"\"" : Escaped(stalled->name);
  if (name == stalled_names_[shard]) return;
  if (!name.empty() && name != StalledBuild()) {
    Log(LogLevel::kWarning,
        "The build of the index '%s' makes no progress, and its queries fail. If memory is full, "
        "raise 'maxmemory' or drop an index",
        name.c_str());
  }
  const std::lock_guard lock(stalled_mutex_);
  stalled_names_[shard] = std::move(name);
}

std::string Indexes::StalledBuild() const {
  const std::lock_guard lock(stalled_mutex_);
  const auto found =
      std::ranges::find_if_not(stalled_names_, [](const auto& name) { return name.empty(); });
  return found == stalled_names_.end() ? "" : *found;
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
                                                    Argv argv, PartitionSet mask,
                                                    int64_t slice_us) {
  if (slice_us > 0 && jobs(services).is_full()) return std::unique_ptr<QueryJob>();
  Clock& clock = *process_->clock;
  const auto shards =
      CatchUp(services, *spec, mask, slice_us == 0 ? Patience::kToTheEnd : Patience::kOneSlice);
  if (shards.status().code() == StatusCode::kUnavailable) return std::unique_ptr<QueryJob>();
  if (!shards.ok()) return shards.status();
  return std::make_unique<QueryJob>(&clock, spec, argv, *shards, std::move(mask),
                                    services.keyspace->now());
}

std::vector<ShardIndexes*> Indexes::ShardsOf(const PartitionSet& mask) const {
  std::vector<ShardIndexes*> shards;
  for (const auto& shard : shards_) {
    if (shard->partitions().Intersects(mask)) shards.push_back(shard.get());
  }
  return shards;
}

StatusOr<std::vector<ShardIndexes*>> Indexes::CatchUp(const Services& services,
                                                      const IndexSpec& spec,
                                                      const PartitionSet& mask, Patience patience) {
  const std::vector<ShardIndexes*> shards = ShardsOf(mask);
  const bool may_wait = patience == Patience::kOneSlice;
  std::optional<int64_t> end_ns;
  while (true) {
    const IndexLag lag = CatchUpSome(services, spec, mask, shards);
    if (lag == IndexLag::kNone) break;
    const int64_t now_ns = process_->clock->MonoNs();
    if (!end_ns) end_ns = now_ns + kIndexSliceNs;
    if (lag == IndexLag::kWork && (!may_wait || now_ns < *end_ns)) continue;
    bool is_stalled = false;
    for (ShardIndexes* shard : shards) {
      shard->Of(spec).NoteAwaited(services.keyspace->now());
      is_stalled |= shard->LookAtBuild(shard->Of(spec), now_ns / kNsPerMs);
    }
    if (lag == IndexLag::kRoom && (is_stalled || !may_wait || !services.eviction->may_make_room()))
      return Status::ResourceExhausted("OOM The index does not fit into 'maxmemory'");
    if (is_stalled)
      return Status::ResourceExhausted("TRYAGAIN The build of the index makes no progress");
    return Status::Unavailable("the index is being built");
  }
  for (ShardIndexes* shard : shards) shard->Of(spec).NoteServed();
  return shards;
}

}  // namespace torc
