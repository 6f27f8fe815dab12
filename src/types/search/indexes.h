#pragma once

// Indexes: the catalog of the process, and each shard's part of every index (README.md).
//
// The catalog changes only while all shards are borrowed, so any shard may read it.

#include <array>
#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "command/context.h"
#include "command/index_control.h"
#include "types/search/aggregate/cursor_table.h"
#include "types/search/dictionaries.h"
#include "types/search/index/matcher.h"
#include "types/search/index/shard_indexes.h"
#include "types/search/run/query_jobs.h"
#include "types/search/vectors/graph_backlog.h"

namespace torc {

inline PartitionSet AllPartitionsOf(const Services& services) {
  return PartitionSet::All(static_cast<size_t>(services.process->dataset->partition_count()));
}

class Indexes final : public IndexControl {
 public:
  static constexpr size_t kIndexesMax = 1024;
  static constexpr size_t kNameBytesMax = 256;
  struct Record {
    std::shared_ptr<const IndexSpec> spec;
    std::vector<std::string> aliases{};
    std::shared_ptr<Synonyms> synonyms{};  // null: none
  };
  using Records = std::map<std::pair<DbIndex, std::string>, Record>;

  // The process must outlive it.
  explicit Indexes(const ProcessServices* process) : process_(process) {}
  static Indexes& Of(const Services& services) {
    return *static_cast<Indexes*>(services.process->indexes);
  }

  const Records& records() const { return records_; }
  // By its name, else by an alias; null if there is none.
  const Record* Find(DbIndex db, std::string_view name) const;
  // The index of a call, if its user may use all keys that this can have as `use` says (KeyUse).
  StatusOr<const Record*> Open(const Session& session, const Command& command, Argv argv,
                               std::string_view name, uint16_t use = kKeyAccess) const;
  Dictionaries& dictionaries() { return dictionaries_; }
  size_t cursor_count() const { return cursors_ ? cursors_->size() : 0; }
  GraphBacklog& backlog(size_t shard) { return backlogs_[shard]; }
  // These two once there has been an index.
  CursorTable& cursors() { return *cursors_; }
  QueryJobs& jobs(const Services& services) { return jobs_[services.keyspace->shard_index()]; }

  // --- With all shards borrowed. In a cluster these tell the other nodes.
  // Adds an index, or takes the place of the one of its name.
  void Put(const Services& services, Record record,
           ShardIndexes::Existing existing = ShardIndexes::Existing::kScanned);
  void Drop(const Services& services, const IndexSpec& spec);

  // --- With the shards of the mask borrowed
  // Brings the index up to date for the mask, and returns the shards that have a part of it.
  // kUnavailable, only with kOneSlice: it is to be asked again. Other messages are for the client.
  enum class Patience : uint8_t { kOneSlice, kToTheEnd };
  StatusOr<std::vector<ShardIndexes*>> CatchUp(const Services& services, const IndexSpec& spec,
                                               const PartitionSet& mask, Patience patience);
  // A job with views of the index. Null if it has to be asked for again: the index is not up to date
  // after a slice of work on that, or the shard has too many jobs. Never so with a slice of 0.
  StatusOr<std::unique_ptr<QueryJob>> NewJob(const Services& services,
                                             const std::shared_ptr<const IndexSpec>& spec,
                                             Argv argv, PartitionSet mask, int64_t slice_us);
  std::vector<ShardIndexes*> ShardsOf(const PartitionSet& mask) const;

  std::vector<std::string> Save() const override;
  Status Load(std::string_view saved) override;
  void Unload(std::string_view shared_name) override;
  void Flush(const Services& services, std::optional<DbIndex> db) override;
  bool Work(const Services& services) override;
  bool MustWait(const Session& session, const Command& command, Argv argv) override;
  // Works on a client's query for a slice. True if its handler may run: it has the reply then.
  bool Advance(const Services& services, const Session& session, const Command& command, Argv argv);
  void Forget(const Services& services, const Session& session) override;
  bool Tick() override;
  void NoteMoved(PartitionId partition) override;
  void EndQueries() override;
  bool empty() const override { return records_.empty() && dictionaries_.all().empty(); }
  bool needs_tick() const override { return has_waiting_ || job_count_ > 0; }
  std::string StalledBuild() const override;

 private:
  void Install(Record record, ShardIndexes::Existing existing);
  void Erase(Records::iterator record);
  // `stalled`: null if no build of that shard is.
  void NoteStalled(size_t shard, const IndexSpec* stalled);

  const ProcessServices* process_;
  Records records_;
  Dictionaries dictionaries_;
  std::vector<std::unique_ptr<ShardIndexes>> shards_;  // none until there is an index
  std::optional<CursorTable> cursors_;
  std::deque<QueryJobs> jobs_;  // by shard
  std::atomic<size_t> job_count_ = 0;
  std::array<GraphBacklog, ShardSet::kShardsMax> backlogs_;
  std::atomic<bool> has_waiting_ = false;
  mutable std::mutex stalled_mutex_;
  // For StalledBuild, whose threads may not read the catalog. By shard; whoever has the shard reads its
  // name without the mutex.
  std::array<std::string, ShardSet::kShardsMax> stalled_names_;
};

// Whether the session's user may use every key with one of the definition's prefixes so.
bool MayUseDocuments(const Session& session, const Command& command, Argv argv,
                     const IndexDefinition& definition, uint16_t use);
inline constexpr std::string_view kNoRightsToIndex =
    "NOPERM User does not have the required permissions to use all keys of the index";

// A record as snapshots and the cluster's topology keep it (FORMAT.md).
std::string SavedRecord(const Indexes::Record& record);
struct SavedIndex {
  DbIndex db{};
  std::string name{};
  std::vector<std::string> words{};  // as IndexSpec's
  std::vector<std::string> aliases{};
  std::shared_ptr<Synonyms> synonyms{};  // null: none
};
StatusOr<SavedIndex> ReadSavedIndex(std::string_view saved, uint32_t database_count);

}  // namespace torc
