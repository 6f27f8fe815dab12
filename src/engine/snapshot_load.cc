// Loading the snapshot's file: at start in slices, with progress for those who ask, and at once for
// DEBUG RELOAD.

#include "engine/snapshot_load.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/text.h"
#include "command/blocking.h"
#include "command/index_control.h"
#include "command/observers/tracking.h"
#include "command/pool/pool_rules.h"
#include "engine/snapshots.h"
#include "features/scripting/scripting.h"

namespace torc {

Status Snapshots::BeginLoad(bool replace) {
  copy_loaded_ = {};
  const Status begun =
      BeginLoadOf(parts_.disk, parts_.directory + "/" + parts_.settings->file_name, replace, false);
  return begun.code() == StatusCode::kNotFound ? Status::Ok() : begun;
}

Status Snapshots::BeginLoadOfCopy(Disk* disk, const std::string& path, CopyLoaded loaded) {
  copy_loaded_ = std::move(loaded);
  return BeginLoadOf(disk, path, false, true);
}

void Snapshots::AdoptCopy(const std::string& path) {
  Disk* const disk = parts_.disk;
  if (!HasSavePoints()) {
    return parts_.queue->Run([disk, path] { (void)disk->Remove(path).ok(); }, [] {});
  }
  const std::string directory = parts_.directory;
  const std::string own = directory + "/" + parts_.settings->file_name;
  parts_.queue->Run(
      [disk, path, own, directory] {
        const auto file = disk->Open(path, Disk::Mode::kRead);
        Status kept = file.ok() ? (*file)->Sync() : file.status();
        if (kept.ok()) kept = disk->Rename(path, own);
        if (kept.ok()) kept = disk->SyncDirectory(directory);
        if (kept.ok()) return;
        Log(LogLevel::kWarning,
            "The primary's copy cannot take the place of %s: %s. Check space and permissions in "
            "dir, then BGSAVE",
            own.c_str(), kept.message().c_str());
      },
      [] {});
}

void Snapshots::TellLoaded() {
  if (copy_loaded_) {
    std::exchange(copy_loaded_, {})(load_status_, last_load_);
  } else if (parts_.loaded) {
    parts_.loaded(load_status_);
  }
}

Status Snapshots::BeginLoadOf(Disk* disk, const std::string& path, bool replace,
                              bool keep_expired) {
  load_status_ = Status::Ok();
  auto file = disk->Open(path, Disk::Mode::kRead);
  if (!file.ok()) return file.status();
  auto size = (*file)->Size();
  if (!size.ok()) return size.status();
  load_ = std::make_unique<Load>(path, std::move(file).value(), *size);
  load_->began_ms = NowMs();
  Services& services = *parts_.services;
  const auto owner_of = [&services](PartitionId partition) -> Keyspace& {
    return services.process->dataset->Owner(partition);
  };
  load_->loader = std::make_unique<RdbLoader>(
      &load_->reader, services.process->types, services.process->dataset->shards()[0], owner_of,
      RdbLoader::Options{
          .verify_checksum = parts_.settings->checksum,
          .keep_expired = keep_expired,
          .replace = replace,
          .databases = services.process->options->databases,
          .now = UnixMs(NowMs()),
          .add_function = FunctionAdder(services, replace ? FunctionLibraries::Existing::kReplace
                                                          : FunctionLibraries::Existing::kRefuse),
          .add_index = IndexAdder(services.process->indexes),
          .set_pools = PoolRulesLoader(services)});
  services.process->gate.loading = true;
  return Status::Ok();
}

void Snapshots::StepLoad(size_t keys_max) {
  Load& load = *load_;
  const bool more = load.loader->Step(keys_max);
  const RdbLoadStats& stats = load.loader->stats();
  if (!load.told_origin && stats.keys_loaded > 0) {
    load.told_origin = true;
    Log(LogLevel::kNotice, "RDB version %d, age %lld seconds, memory usage when created %s",
        stats.version,
        static_cast<long long>(std::max<int64_t>(NowMs() / 1000 - stats.created_unix_s, 0)),
        HumanBytes(stats.used_memory_bytes).c_str());
  }
  if (!more) FinishLoad();
}

void Snapshots::FinishLoad() {
  const std::unique_ptr<Load> load = std::move(load_);
  parts_.services->process->gate.loading = false;
  const RdbLoadStats& stats = load->loader->stats();
  load_status_ = Status(load->loader->status()).WithContext(load->path);
  if (!load_status_.ok()) return;
  last_load_ = stats;
  changes_at_last_save_ = TotalChanges();
  if (stats.functions_skipped > 0) {
    Log(LogLevel::kWarning,
        "The file holds %llu libraries of functions, which Torc does not have: they were left out",
        static_cast<unsigned long long>(stats.functions_skipped));
  }
  if (load->reader.remaining() > 0) {
    Log(LogLevel::kWarning, "%llu bytes behind the end of %s are passed over",
        static_cast<unsigned long long>(load->reader.remaining()), load->path.c_str());
  }
  Log(LogLevel::kNotice,
      "DB loaded from disk: %.3f seconds, keys loaded: %llu, keys expired: %llu, empty keys "
      "skipped: %llu",
      static_cast<double>(NowMs() - load->began_ms) / 1000,
      static_cast<unsigned long long>(stats.keys_loaded),
      static_cast<unsigned long long>(stats.keys_expired),
      static_cast<unsigned long long>(stats.keys_empty));
}

void Snapshots::WriteLoadInfo(InfoWriter& out) const {
  const Load& load = *load_;
  const Progress progress = load.ProgressAt(NowMs());
  out.Field("loading_start_time", load.began_ms / 1000);
  out.Field("loading_total_bytes", load.total_bytes);
  out.Field("loading_rdb_used_mem", load.loader->stats().used_memory_bytes);
  out.Field("loading_loaded_bytes", progress.done);
  out.Decimal("loading_loaded_perc", progress.Percent().value_or(100));
  out.Field("loading_eta_seconds", progress.SecondsLeft().value_or(1));
  out.Field("progress_load", progress.InfoValue());
}

void Snapshots::EmptyDataSet() {
  Services& services = *parts_.services;
  services.process->scripting->functions().Flush();
  if (services.cluster == nullptr) services.process->indexes->Flush(services, std::nullopt);
  if (const auto set_pools = PoolRulesLoader(services))
    (void)set_pools({}).ok();  // the config file's rules have been accepted before
  for (Keyspace* shard : services.process->dataset->shards()) {
    shard->pools().NoteAllCleared();
    for (const DbIndex db : shard->NonEmptyDatabases()) {
      shard->Flush(db, Keyspace::FlushMode::kNow);
    }
    shard->watches().NoteFlushAll();
  }
  services.process->tracking->InvalidateAll();
  services.process->blocking->MakeAllReady(std::nullopt);
}

Status Snapshots::ReloadNow(const Reload& reload) {
  if (loading()) return Status::Unavailable("it is loading already");
  CancelSave();
  if (reload.save) TORC_RETURN_IF_ERROR(Save());
  if (reload.flush) EmptyDataSet();
  TORC_RETURN_IF_ERROR(BeginLoad(reload.merge));
  while (loading()) StepLoad(kLoadKeysPerStep);
  return load_status_;
}

}  // namespace torc
