#include "node/shard/shard_checkpoint.h"

#include <utility>

#include "base/progress.h"
#include "command/index_control.h"
#include "command/services.h"
#include "features/scripting/scripting.h"
#include "node/driver_bug.h"
#include "node/shared/boot_clock.h"
#include "persist/cold_import.h"
#include "persist/rdb_file.h"
#include "persist/rdb_loader.h"
#include "persist/rdb_reader.h"
#include "wal/log_folder.h"

namespace torc::cluster {
namespace {

constexpr size_t kKeysAtATime = 4000;

}  // namespace

ShardCheckpoint::~ShardCheckpoint() {
  if (job_ == nullptr) return;
  job_->Cancel();
  job_->StepToEnd();
  End();
}

bool ShardCheckpoint::Begin(std::span<Keyspace* const> all, const std::string& path) {
  if (job_ != nullptr || parts_.snapshots->save_in_progress()) return false;
  const size_t slash = path.rfind('/');
  SnapshotJob::Options options =
      parts_.snapshots->JobOptions("temp-base", path.substr(slash + 1), false);
  options.file.directory = path.substr(0, slash);
  options.file.checksum = true;
  // A checkpoint is rewritten as often as every 64 MB of log; compressing it costs 4 % of a busy
  // node's time.
  options.snapshot.compress = false;
  options.snapshot.with_system = true;
  options.is_for_start = true;
  options.cold_archive = std::string(path).append(LogFolder::kArchiveSuffix);
  job_ = std::make_unique<SnapshotJob>(all, parts_.disk, parts_.queue, std::move(options));
  parts_.snapshots->set_other_job(job_.get());
  return true;
}

bool ShardCheckpoint::Step() {
  return job_ != nullptr && job_->Step();
}

void ShardCheckpoint::End() {
  parts_.snapshots->set_other_job(nullptr);
  job_.reset();
}

std::optional<StatusOr<uint64_t>> ShardCheckpoint::TakeResult() {
  if (job_ == nullptr || !job_->done()) return std::nullopt;
  StatusOr<uint64_t> result = job_->file_bytes();
  if (!job_->status().ok()) result = job_->status();
  unfinished_count_ = result.ok() ? 0 : unfinished_count_ + 1;
  End();
  return result;
}

Status LoadCheckpoint(Disk* disk, const std::string& path, const Services& services,
                      const std::function<Keyspace&(PartitionId)>& owner,
                      const OpenColdArchive& open_archive, uint64_t* lost_count) {
  auto file = disk->Open(path, Disk::Mode::kRead);
  if (!file.ok()) return file.status();
  const auto size_bytes = (*file)->Size();
  if (!size_bytes.ok()) return size_bytes.status();
  RdbFileSource source(file->get());
  RdbReader reader(&source, *size_bytes);
  std::string archived;
  // Indexes come from the topology: a table has one observer, which is that of the node's catalog.
  RdbLoader loader(&reader, services.process->types, &owner(PartitionId(0)), owner,
                   {.keep_expired = true,
                    .databases = DatabasesOfNode(*services.process->options),
                    .with_system = true,
                    .now = UnixMs(services.process->clock->WallMs()),
                    .add_function = FunctionAdder(services),
                    .add_index = IsPlanted(DriverBug::kIndexFromCheckpoint)
                                     ? IndexAdder(services.process->indexes)
                                     : nullptr,
                    .cold_archive = &archived});
  const MonoUs began_at = BootNow();
  ProgressLog log;
  while (loader.Step(kKeysAtATime)) {
    log.Note("Cluster: loading the checkpoint", {.done = reader.offset(),
                                                 .total = *size_bytes,
                                                 .elapsed_ms = (BootNow() - began_at) / 1000});
  }
  if (!loader.status().ok() || archived.empty()) return Status(loader.status()).WithContext(path);
  const ColdImport cold{.listed = archived,
                        .path = std::string(path).append(LogFolder::kArchiveSuffix),
                        .open = open_archive,
                        .types = services.process->types,
                        .owner_of = owner,
                        .databases = DatabasesOfNode(*services.process->options),
                        .note_progress =
                            [&](uint64_t done, uint64_t total) {
                              log.Note("Cluster: loading the checkpoint's cold keys",
                                       {.unit = Progress::Unit::kKeys,
                                        .done = done,
                                        .total = total,
                                        .elapsed_ms = (BootNow() - began_at) / 1000});
                            },
                        .lost_count = lost_count};
  return ImportColdKeys(cold).WithContext(cold.path);
}

}  // namespace torc::cluster
