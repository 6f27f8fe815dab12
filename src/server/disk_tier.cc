#include "server/disk_tier.h"

#include <string>
#include <utility>

#include "base/log.h"
#include "base/text.h"
#include "command/cluster/cluster_interface.h"
#include "lsm/tier_folder.h"
#include "persist/cold_codec.h"
#include "persist/kept_tier.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

constexpr ConfigChoice kForcedSpillChoices[] = {
    {"no", static_cast<int>(TierOptions::Forced::kNone)},
    {"all", static_cast<int>(TierOptions::Forced::kAll)},
    {"random", static_cast<int>(TierOptions::Forced::kRandom)}};

struct TierTotals {
  // A node's copies count, as their bytes do.
  void Add(const Keyspace& keyspace) {
    for (const DbIndex db : keyspace.NonEmptyDatabases()) keys += keyspace.KeyCount(db);
    hot_keys += keyspace.usage().key_count();
    reads.hits += keyspace.stats().hits;
    reads.cold_hits += keyspace.stats().cold_hits;
    reads.misses += keyspace.stats().misses;
    const TierStats& own = keyspace.tier()->stats();
    stats.spills += own.spills;
    stats.drops += own.drops;
    stats.loads += own.loads;
    stats.blocking_reads += own.blocking_reads;
    stats.stalls += own.stalls;
  }

  uint64_t keys = 0;
  uint64_t hot_keys = 0;
  KeyspaceStats reads;
  TierStats stats;
};

}  // namespace

DiskTier::DiskTier(ConfigRegistry& config, EngineOptions* engine) : engine_(engine) {
  config.Memory({.name = "maxdisk"}, &options_.disk_bytes_max, [this] { return ApplyLimit(); });
  config.Text({.name = "tier-dir", .immutable = true}, &options_.directory);
  config.Memory({.name = "tier-max-value-size", .min = 1 << 10, .max = 256 << 20},
                &options_.value_bytes_max);
  config.Integer({.name = "tier-read-threads", .min = 1, .max = 256, .immutable = true},
                 &options_.read_threads);
  config.Integer({.name = "tier-max-listed-keys", .min = 0}, &options_.listed_keys_max);
  config.YesNo({.name = "tier-skip-damaged-keys"}, &options_.skips_damaged);
  config.Enum({.name = "tier-debug-spill", .hidden = true}, kForcedSpillChoices, &options_.forced);
}

Status DiskTier::ApplyLimit() const {
  if ((options_.disk_bytes_max > 0) == tier_.has_value()) return Status::Ok();
  return Status::InvalidArgument(
      "The disk tier is switched on or off by a restart. Without it, all keys of the snapshot or "
      "log "
      "are loaded into memory");
}

Status DiskTier::Check() const {
  if (options_.disk_bytes_max == 0) return Status::Ok();
  if (options_.directory.empty()) return Status::InvalidArgument("maxdisk needs a tier-dir");
  if (engine_->memory_max != 0) return Status::Ok();
  return Status::InvalidArgument("maxdisk needs maxmemory: keys go to disk when memory is full");
}

LsmOptions DiskTier::StoreOptions() const {
  return {.directory = options_.directory,
          .memory_bytes = MemoryLimitBytes(*engine_),
          .disk_bytes = static_cast<uint64_t>(options_.disk_bytes_max),
          .read_threads = static_cast<size_t>(options_.read_threads)};
}

int64_t DiskTier::descriptor_count() const {
  return options_.disk_bytes_max == 0 ? 0 : StoreOptions().OpenFilesMax();
}

Status DiskTier::Open(EncryptedDisk* disk, uint64_t seed) {
  TORC_RETURN_IF_ERROR(Check());
  const std::string& directory = options_.directory;
  if (options_.disk_bytes_max == 0) {
    if (!directory.empty() && disk->List(directory + "/live").ok()) {
      Log(LogLevel::kNotice,
          "maxdisk is 0, so all keys are kept in memory. The folder '%s' of the disk tier is not "
          "needed, and can be deleted",
          directory.c_str());
    }
    return Status::Ok();
  }
  const std::string context = "The disk tier cannot use tier-dir '" + directory + "'";
  TORC_RETURN_IF_ERROR(disk->MakeDirectory(directory).WithContext(context));
  auto lock = disk->Lock(directory + "/torc.lock");
  if (lock.status().code() == StatusCode::kAlreadyExists) {
    return Status::AlreadyExists(context + ": another server is using it");
  }
  if (!lock.ok()) return Status(lock.status()).WithContext(context);
  lock_ = std::move(*lock);
  LsmOptions store_options = StoreOptions();
  store_options.keys = disk->keys();
  auto store = LsmStore::Open(std::move(store_options));
  if (!store.ok()) return Status(store.status()).WithContext(context);
  store_ = std::move(*store);
  Tier& tier = tier_.emplace(store_.get(), RdbColdCodec(), &options_, seed);
  tier.SetSpool(disk, TierFolder(directory).live());
  Log(LogLevel::kNotice, "Keys that do not fit into maxmemory go to '%s', up to %s",
      directory.c_str(), HumanBytes(static_cast<uint64_t>(options_.disk_bytes_max)).c_str());
  if (store_->kept_directory().empty()) return Status::Ok();
  if (const Status kept = LoadKeptTier(disk, store_->kept_directory(), &tier); !kept.ok()) {
    Log(LogLevel::kWarning, "What the disk tier has kept cannot be used: %s",
        kept.message().c_str());
  }
  if (const auto& kept = tier.kept()) engine_->keyspace.hash_seed = kept->hash_seed;
  return Status::Ok();
}

void DiskTier::Serve(Shard* shard, std::function<void()> wake) {
  if (!tier_) return;
  KeyspaceTier::Attach(std::make_unique<KeyspaceTier>(&shard->keyspace(), &shard->eviction(),
                                                      &*tier_, std::move(wake)));
  tier_->AddShard();
  if (shard->index() > 0) return;
  shard->info().Add(
      "tier", InfoSections::Shown::kByDefault,
      [this, process = shard->services().process](InfoWriter& out) { WriteInfo(out, *process); });
}

void DiskTier::NoteLoaded() {
  if (tier_) tier_->kept().reset();
}

void DiskTier::EverySecond() {
  if (!tier_) return;
  store_->Tidy(tier_->row_bytes());
  tier_->FitInto(MemoryLimitBytes(*engine_));
  // Eviction keeps it just below the limit.
  const int64_t margin_bytes = tier_->limit_bytes() / (was_full_ ? 10 : 100);
  const bool is_full = tier_->excess_bytes() > -margin_bytes;
  if (std::exchange(was_full_, is_full) || !is_full) return;
  const bool evicts = engine_->eviction.policy != EvictionPolicy::kNoEviction ||
                      (engine_->keyspace.pools != nullptr && engine_->keyspace.pools->evicts());
  Log(evicts ? LogLevel::kNotice : LogLevel::kWarning,
      "Keys on disk take %s, and %s %s: beyond it %s", HumanBytes(tier_->cold_bytes()).c_str(),
      tier_->limit_bytes() < options_.disk_bytes_max ? "maxmemory can keep track of" : "maxdisk is",
      HumanBytes(static_cast<uint64_t>(tier_->limit_bytes())).c_str(),
      evicts ? "keys are evicted, as maxmemory-policy says"
             : "writes get OOM. Raise that limit, delete keys, or set a maxmemory-policy");
}

void DiskTier::StopThreads() {
  if (store_ != nullptr) store_->StopThreads();
}

void DiskTier::WriteInfo(InfoWriter& out, const ProcessServices& process) const {
  TierTotals totals;
  for (const Keyspace* keyspace : process.dataset->shards()) {
    totals.Add(*keyspace);
    if (const Keyspace* const copies = keyspace->partitions().twin()) totals.Add(*copies);
  }
  if (const ClusterInterface* const cluster = process.shards[0]->cluster)
    cluster->VisitAllAvailable([&](const Keyspace& values) { totals.Add(values); });
  const ColdStoreStats store = store_->stats();
  out.Field("tier_status", store.is_failing               ? "failing"
                           : tier_->damaged().count() > 0 ? "damaged"
                           : tier_->excess_bytes() > 0    ? "full"
                                                          : "ok");
  out.Field("tier_failing", store.is_failing ? 1 : 0);
  out.Field("maxdisk", options_.disk_bytes_max);
  out.Field("tier_limit_bytes", tier_->limit_bytes());
  out.Field("tier_keys_in_memory", totals.hot_keys);
  out.Field("tier_keys_on_disk", totals.keys - totals.hot_keys);
  out.Field("tier_used_bytes", tier_->cold_bytes());
  out.Field("tier_file_bytes", store.file_bytes);
  out.Field("tier_lsm_memory_bytes", store.memory_bytes);
  out.Field("tier_spilled_keys", totals.stats.spills);
  out.Field("tier_dropped_keys", totals.stats.drops);
  out.Field("tier_loaded_keys", totals.stats.loads);
  out.Field("tier_disk_reads", store.disk_reads);
  out.Field("tier_blocking_reads", totals.stats.blocking_reads);
  out.Field("tier_read_errors", tier_->damaged().read_errors());
  out.Field("tier_damaged_keys", tier_->damaged().count());
  out.Field("tier_write_stalls", totals.stats.stalls);
  out.Field("tier_spilled_bytes", store.put_bytes);
  out.Field("tier_written_bytes", store.written_bytes);
  const KeyspaceStats& reads = totals.reads;
  const uint64_t disk_hits = std::min(reads.cold_hits, reads.hits);
  out.Field("tier_disk_hits", disk_hits);
  out.Decimal("tier_memory_hit_ratio", Ratio(reads.hits - disk_hits, reads.hits + reads.misses));
  out.Decimal("tier_disk_hit_ratio", Ratio(disk_hits, reads.hits + reads.misses));
  out.Decimal("tier_reads_per_load", Ratio(store.disk_reads, totals.stats.loads));
  out.Decimal("tier_write_amplification", Ratio(store.written_bytes, store.put_bytes));
}

}  // namespace torc
