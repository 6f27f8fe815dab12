#include "types/search/index/shard_indexes.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "store/tier/keyspace_tier.h"
#include "types/search/index/index_view.h"

namespace torc {

// The table owns it too, and may keep it long after it has ended: then it does nothing.
class ShardIndexes::Watch final : public TableObserver {
 public:
  Watch(const Keyspace* keyspace, Database* database, PartitionId partition, uint32_t serial)
      : keyspace_(keyspace), database_(database), partition_(partition), serial_(serial) {}

  uint32_t serial() const { return serial_; }
  void End() { database_ = nullptr; }

  void OnWriting(const Entry& entry) override {
    ForEachCovering(entry, [&](ShardIndex& index) { index.NoteChange(entry); });
  }
  void OnWritten(const Entry& entry) override {
    ForEachCovering(entry,
                    [&](ShardIndex& index) { index.Update(partition_, entry, keyspace_->now()); });
  }
  void OnRemoved(const Entry& entry) override {
    ForEachCovering(entry, [&](ShardIndex& index) {
      index.NoteChange(entry);
      index.Remove(entry.key());
    });
  }
  void OnRemovedUnread(std::string_view key) override {
    if (database_ == nullptr) return;
    for (const auto& index : database_->indexes) {
      for (IndexView* view : index->views()) {
        if (index->Find(key)) view->Lose();
      }
      index->Remove(key);
    }
  }
  bool NeedsValues() const override {
    const auto is_read = [](const auto& index) { return !index->views().empty(); };
    return database_ != nullptr && std::ranges::any_of(database_->indexes, is_read);
  }

 private:
  template <typename Visit>
  void ForEachCovering(const Entry& entry, const Visit& visit) {
    if (database_ == nullptr) return;
    for (const auto& index : database_->indexes) {
      if (index->spec().Covers(entry)) visit(*index);
    }
  }

  const Keyspace* keyspace_;
  Database* database_;
  PartitionId partition_;
  uint32_t serial_;
};

ShardIndexes::ShardIndexes(Keyspace* keyspace, PartitionSet partitions)
    : keyspace_(keyspace), partitions_(std::move(partitions)) {}

ShardIndexes::~ShardIndexes() {
  for (auto& [db, database] : databases_) {
    for (const PartitionId partition : partitions_) Attach(database, partition, nullptr);
  }
}

void ShardIndexes::Add(const std::shared_ptr<const IndexSpec>& spec, Existing existing) {
  const KeyspaceOptions& options = keyspace_->options();
  Database& database = databases_[spec->db];
  database.places.resize(static_cast<size_t>(options.partition_count));
  FindTables(spec->db, partitions_);
  auto index = std::make_unique<ShardIndex>(spec, database.places.size(), options.hash_seed);
  for (const PartitionId partition : partitions_) {
    if (const Watch* const watch = database.places[partition.value()].watch.get())
      index->Follow(partition, watch->serial(), existing == Existing::kLeftOut);
  }
  database.indexes.push_back(std::move(index));
}

void ShardIndexes::Drop(const IndexSpec& spec) {
  Database& database = databases_.at(spec.db);
  for (auto& index : database.indexes) {
    if (&index->spec() != &spec) continue;
    for (IndexView* view : index->views()) view->Lose();
    dropped_.push_back(std::move(index));
  }
  std::erase(database.indexes, nullptr);
  if (!database.indexes.empty()) return;
  for (const PartitionId partition : partitions_) Attach(database, partition, nullptr);
  databases_.erase(spec.db);
}

void ShardIndexes::AddPartition(PartitionId partition) {
  partitions_.Add(partition);
  for (const auto& [db, database] : databases_) FindTables(db, partitions_);
}

void ShardIndexes::RemovePartition(PartitionId partition) {
  if (!partitions_.Has(partition)) return;
  partitions_.Remove(partition);
  for (auto& [db, database] : databases_) Attach(database, partition, nullptr);
}

ShardIndex& ShardIndexes::Of(const IndexSpec& spec) {
  auto& indexes = databases_.at(spec.db).indexes;
  const auto found =
      std::ranges::find_if(indexes, [&](auto& one) { return &one->spec() == &spec; });
  TORC_CHECK(found != indexes.end(), "each shard has every index");
  return **found;
}

void ShardIndexes::Attach(Database& database, PartitionId partition, PartitionTable* table) {
  std::shared_ptr<Watch>& watch = database.places[partition.value()].watch;
  if (watch != nullptr) std::exchange(watch, nullptr)->End();
  if (table != nullptr) {
    if (++last_serial_ == 0) ++last_serial_;
    table->observer = watch =
        std::make_shared<Watch>(keyspace_, &database, partition, last_serial_);
  }
  for (const auto& index : database.indexes)
    index->Follow(partition, watch ? watch->serial() : 0, table == nullptr || !table->has_keys());
}

// A partition's keys are in the keyspace that clients see or in its twin, never in both.
void ShardIndexes::FindTable(DbIndex db, Database& database, PartitionId partition) {
  Keyspace* const twin = keyspace_->partitions().twin();
  Place& place = database.places[partition.value()];
  place.keyspace = keyspace_;
  PartitionTable* table = keyspace_->TableOf(db, partition);
  if (twin != nullptr && (table == nullptr || !table->has_keys())) {
    if (PartitionTable* const copy = twin->TableOf(db, partition); copy && copy->has_keys()) {
      place.keyspace = twin;
      table = copy;
    }
  }
  const bool is_same = table == nullptr ? place.watch == nullptr
                                        : place.watch != nullptr && table->observer == place.watch;
  if (!is_same) Attach(database, partition, table);
}

void ShardIndexes::FindTables(DbIndex db, const PartitionSet& partitions) {
  Database& database = databases_.at(db);
  for (const PartitionId partition : partitions_) {
    if (partitions.Has(partition)) FindTable(db, database, partition);
  }
}

bool ShardIndexes::IsScanned(ShardIndex& index, PartitionId partition, UnixMs now) {
  if (index.part(partition).is_scanned) return true;
  // The scan leaves room in the backlog for the large documents that it finds next.
  if (index.WriteSome()) {
    index.NoteAwaited(now);
    return false;
  }
  const DbIndex db = index.spec().db;
  const Keyspace& holder = *databases_.at(db).places[partition.value()].keyspace;
  index.ScanSome(partition, holder, now);
  return false;
}

const Entry* ShardIndexes::EntryOf(DbIndex db, PartitionId partition, std::string_view key) const {
  const Keyspace& holder = *databases_.at(db).places[partition.value()].keyspace;
  return holder.Peek(db, {key, holder.HashOf(key), partition}).entry;
}

EntryTable::Sought ShardIndexes::Seek(DbIndex db, PartitionId partition,
                                      std::string_view key) const {
  const Keyspace& holder = *databases_.at(db).places[partition.value()].keyspace;
  return holder.Seek(db, {key, holder.HashOf(key), partition});
}

bool ShardIndexes::IsRefreshed(ShardIndex& index, UnixMs now) {
  if (index.WriteSome()) return false;
  const std::optional<std::string> due = index.DueKey(now);
  if (!due) return true;
  const PartitionId partition = keyspace_->Ref(*due).partition;
  const DbIndex db = index.spec().db;
  // The key may be outside the partitions whose tables the caller has found.
  if (partitions_.Has(partition)) FindTable(db, databases_.at(db), partition);
  const Entry* const entry = EntryOf(db, partition, *due);
  const bool is_covered = entry != nullptr && index.spec().Covers(*entry);
  is_covered ? index.Update(partition, *entry, now) : index.Remove(*due);
  return false;
}

bool ShardIndexes::WorkOn(ShardIndex& index, const std::function<bool()>& is_over, bool is_full) {
  for (const PartitionId partition : partitions_) {
    while (!is_full && !index.part(partition).is_scanned) {
      const WantedRows next{.position = index.part(partition).scan_position, .with_values = true};
      const KeyspaceTier* const tier = keyspace_->tier();
      if (tier != nullptr && tier->reads().AwaitsRows(index.spec().db, partition, next))
        return true;
      IsScanned(index, partition, keyspace_->now());
      if (is_over()) return true;
    }
  }
  index.NoteBuilt();
  while (index.WriteSome() || index.TidySome()) {
    if (is_over()) return true;
  }
  return false;
}

bool ShardIndexes::Work(const std::function<bool()>& is_over, bool is_full) {
  bool has_more = false;
  while (!has_more && !dropped_.empty() && dropped_.back()->views().empty()) {
    if (!dropped_.back()->FreeSome()) dropped_.pop_back();
    has_more = is_over();
  }
  // Each index gets a step at least, so that a large one does not starve those after it.
  for (auto& [db, database] : databases_) {
    FindTables(db, partitions_);
    for (const auto& index : database.indexes) has_more |= WorkOn(*index, is_over, is_full);
  }
  return has_more;
}

bool ShardIndexes::LookAtBuild(ShardIndex& index, int64_t now_ms) {
  const bool is_stalled = index.LookAtBuild(now_ms);
  const uint64_t own_bit = uint64_t{1} << keyspace().shard_index();
  std::atomic<uint64_t>& stalled_shards = index.spec().stalled_shards;
  if (((stalled_shards & own_bit) != 0) != is_stalled) stalled_shards ^= own_bit;
  return is_stalled;
}

const IndexSpec* ShardIndexes::LookAtBuilds(int64_t now_ms) {
  const IndexSpec* stalled = nullptr;
  for (auto& [db, database] : databases_) {
    for (const auto& index : database.indexes) {
      if (LookAtBuild(*index, now_ms) && stalled == nullptr) stalled = &index->spec();
    }
  }
  return stalled;
}

uint64_t ShardIndexes::size_bytes() const {
  uint64_t bytes = 0;
  for (const auto& [db, database] : databases_) {
    for (const auto& index : database.indexes)
      bytes += index->terms().size_bytes() + index->document_bytes() + index->vector_bytes();
  }
  return bytes;
}

}  // namespace torc
