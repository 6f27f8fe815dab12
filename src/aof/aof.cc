#include "aof/aof.h"

#include <utility>

#include "base/log.h"
#include "base/text.h"
#include "command/stats/latency_monitor.h"
#include "features/scripting/scripting.h"
#include "resp/errors.h"

namespace torc {

Aof::Aof(Parts parts) : parts_(std::move(parts)) {
  parts_.shard->services().process->aof = this;
  parts_.shard->AddBackground(this);
}

Aof::~Aof() {
  Close();
  parts_.shard->RemoveBackground(this);
  parts_.shard->services().process->aof = nullptr;
}

Status Aof::OpenDirectory() {
  const AofOptions& options = *parts_.options;
  directory_ = std::make_unique<AofDirectory>(
      parts_.disk, AofDirectory::Names{options.directory_name, options.file_name});
  Status opened = directory_->Open();
  if (opened.ok()) opened = directory_->Load();
  if (opened.code() == StatusCode::kNotFound) opened = Status::Ok();
  for (const std::string& name : directory_->lost_files()) {
    Log(LogLevel::kWarning,
        "%s/%s belongs to a log, but the manifest %s that should name it is missing: it is not "
        "read, and left as it is. Restore the manifest, or delete the file",
        options.directory_name.c_str(), name.c_str(), directory_->ManifestPath().c_str());
  }
  if (!opened.ok()) directory_.reset();
  return opened;
}

void Aof::ReleaseDirectory() {
  if (thread_ == nullptr && loader_ == nullptr && rewriting_ == nullptr) directory_.reset();
}

Status Aof::BeginAtStart(const LogMark::Start& start) {
  const AofOptions& options = *parts_.options;
  const AofDirectory unopened(parts_.disk, {options.directory_name, options.file_name});
  const auto manifest = parts_.disk->Open(unopened.ManifestPath(), Disk::Mode::kRead);
  const bool has_manifest = manifest.status().code() != StatusCode::kNotFound;
  if (!options.enabled && (!has_manifest || !Mark().PrefersLog(start))) {
    if (has_manifest) Mark().Write(LogMark::State::kLeft);
    return parts_.snapshots->BeginLoad();
  }
  if (Status opened = OpenDirectory(); !opened.ok()) {
    if (start.is_log_asked_for || has_manifest) return opened;
    return std::move(opened).WithContext(
        "A server keeps a log unless it has 'appendonly no', and needs a dir of its own for that");
  }
  if (start.is_log_asked_for) {
    const auto taken_over = directory_->TakeOverSingleFile(".");
    if (!taken_over.ok()) return taken_over.status();
    if (*taken_over) {
      Log(LogLevel::kNotice,
          "The append only file '%s' of an older Redis is taken over: it was moved into '%s'",
          options.file_name.c_str(), options.directory_name.c_str());
    }
  }
  const bool has_log = directory_->has_log();
  if (!has_log || !Mark().PrefersLog(start)) {
    TORC_RETURN_IF_ERROR(parts_.snapshots->BeginLoad());
    if (parts_.snapshots->loading()) {
      Log(LogLevel::kNotice, "%s: the snapshot is loaded, and the log begins with it",
          has_log ? "The append only file is older than the snapshot"
                  : "There is no append only file yet");
      directory_.reset();
      return Status::Ok();
    }
  }
  was_loaded_ = has_log && Mark().Read() != LogMark::State::kLeft;
  if (!options.enabled) {
    Log(LogLevel::kWarning,
        "'appendonly' is 'no', but the append only file in %s has the latest changes: it is "
        "loaded, and not written to",
        options.directory_name.c_str());
  }
  return BeginLoad();
}

Status Aof::BeginLoad() {
  std::vector<std::string> paths;
  const AofManifest& manifest = directory_->manifest();
  if (manifest.base) paths.push_back(directory_->PathOf(*manifest.base));
  for (const AofFileEntry& entry : manifest.increments) paths.push_back(directory_->PathOf(entry));
  Log(LogLevel::kNotice, "Loading DB in memory...");
  loader_ = std::make_unique<AofLoader>(
      parts_.shard, parts_.disk, paths,
      AofLoader::Options{.load_truncated = parts_.options->load_truncated});
  parts_.shard->gate().loading = true;
  if (parts_.options->enabled && !paths.empty()) SyncBeside(std::move(paths));
  return Status::Ok();
}

Status Aof::BeginWithDataSet() {
  TORC_RETURN_IF_ERROR(Switch());
  begins_ = parts_.shard->gate().loading = true;
  return Status::Ok();
}

void Aof::SyncBeside(std::vector<std::string> paths) {
  auto sync = std::make_shared<EarlySync>();
  parts_.queue->Run(
      [disk = parts_.disk, paths = std::move(paths), sync] {
        for (size_t i = 0; i < paths.size() && sync->status.ok(); ++i) {
          const auto file = disk->Open(paths[i], Disk::Mode::kRead);
          sync->status = file.ok() ? (*file)->Sync() : file.status();
        }
      },
      [sync] { sync->done = true; });
  early_sync_ = std::move(sync);
}

Status Aof::StartThread(std::unique_ptr<File> file, AofFileState state) {
  if (state.id == 0) state.id = parts_.entropy->Seed();
  auto writer = std::make_unique<AofWriter>(&parts_.options->writer);
  TORC_RETURN_IF_ERROR(writer->Open(std::move(file), state));
  const std::vector<LoggedShard*>& shards = *parts_.logged_shards;
  thread_ = std::make_unique<AofThread>(std::move(writer), parts_.options->fsync, parts_.clock,
                                        shards.size(),
                                        [&shards](size_t shard) { shards[shard]->Wake(); });
  for (LoggedShard* shard : shards) shard->log().Attach(thread_.get());
  return Status::Ok();
}

Status Aof::BeginWriting() {
  AofFileState state = loader_->end();
  const AofManifest& manifest = directory_->manifest();
  const bool is_first = manifest.increments.empty() || loader_->ends_behind_snapshot();
  base_bytes_ = manifest.base ? loader_->base_bytes() : 0;
  earlier_bytes_ = loader_->progress().total_bytes - (is_first ? 0 : state.size_bytes);
  bytes_at_rewrite_ = loader_->progress().total_bytes;
  if (is_first) state = {.position = state.position};
  if (!manifest.history.empty()) DeleteHistory(directory_->History());
  auto file = is_first ? directory_->AddIncrement()
                       : parts_.disk->Open(directory_->PathOf(manifest.increments.back()),
                                           Disk::Mode::kAppend);
  if (!file.ok()) return file.status();
  if (const auto sync = std::exchange(early_sync_, nullptr)) {
    while (!sync->done) parts_.queue->Wait();
    TORC_RETURN_IF_ERROR(sync->status);
  }
  return StartThread(std::move(file).value(), state);
}

bool Aof::Step() {
  if (loader_ != nullptr) return LoadSlice();
  if (thread_ != nullptr) Look();
  return rewriting_ != nullptr && StepRewrite();
}

bool Aof::HasStep() const {
  return loader_ != nullptr || rewriting_ != nullptr || (thread_ != nullptr && LookIsDue());
}

bool Aof::LookIsDue() const {
  if (thread_->state() != told_state_) return true;
  const auto waiting_bytes = static_cast<int64_t>(thread_->waiting_bytes());
  const int64_t limit_bytes = parts_.options->backlog_bytes_max;
  return parts_.shard->gate().writes_wait ? waiting_bytes <= limit_bytes / 2
                                          : waiting_bytes > limit_bytes;
}

void Aof::HandOverAll() {
  for (LoggedShard* shard : *parts_.logged_shards) shard->log().HandOver();
}

void Aof::ReleaseOrDrop(bool complete) {
  for (LoggedShard* shard : *parts_.logged_shards)
    complete ? shard->ReleaseHeld() : shard->DropHeld();
}

void Aof::WakeWriters() {
  parts_.shard->services().process->server->WakeParked(WaitCause::kLog);
}

bool Aof::LoadSlice() {
  switch (loader_->Next()) {
    case AofLoader::Step::kMore:
      return true;
    case AofLoader::Step::kFailed:
      FinishLoading(loader_->status());
      return false;
    case AofLoader::Step::kDone:
      break;
  }
  const LoadProgress progress = loader_->progress();
  const double elapsed_s = static_cast<double>(parts_.clock->MonoNs() - progress.started_ns) / 1e9;
  const Status begun = parts_.options->enabled ? BeginWriting() : Status::Ok();
  if (begun.ok()) {
    Mark().Write(parts_.options->enabled ? LogMark::State::kCurrent : LogMark::State::kLeft);
    Log(LogLevel::kNotice,
        "DB loaded from append only file: %.3f seconds, %llu commands and keys, %s", elapsed_s,
        static_cast<unsigned long long>(progress.commands),
        HumanBytes(progress.total_bytes).c_str());
  }
  FinishLoading(begun);
  return false;
}

void Aof::FinishLoading(const Status& status) {
  const std::unique_ptr<AofLoader> loader = std::move(loader_);
  parts_.shard->gate().loading = false;
  ReleaseDirectory();
  load_failed_ = !status.ok();
  parts_.loaded(status);
}

void Aof::SetTrouble(AofState state) {
  told_state_ = state;
  CommandGate& gate = parts_.shard->gate();
  gate.log_failure = {};
  trouble_.clear();
  if (state == AofState::kWriting) return;
  trouble_ = errors::LogMisconf(thread_->trouble());
  gate.log_failure = trouble_;
  if (state == AofState::kFailed) ReleaseOrDrop(false);
}

void Aof::NoteLatency() {
  if (thread_ == nullptr) return;
  constexpr int64_t kUsPerMs = 1000;
  const AofThread::Longest longest = thread_->TakeLongest();
  LatencyMonitor& monitor = *parts_.shard->services().process->latency;
  const int64_t now_s = parts_.clock->WallMs() / 1000;
  const bool rewrites = rewriting_ != nullptr || parts_.snapshots->save_in_progress();
  monitor.Note("aof-write", longest.write_us / kUsPerMs, now_s);
  monitor.Note(rewrites ? "aof-write-active-child" : "aof-write-alone", longest.write_us / kUsPerMs,
               now_s);
  if (thread_->policy() == FsyncPolicy::kAlways) {
    monitor.Note("aof-fsync-always", longest.sync_us / kUsPerMs, now_s);
  }
}

// Once a turn: is the log well, and does the disk keep up?
void Aof::Look() {
  const AofState state = thread_->state();
  if (state != told_state_) SetTrouble(state);
  CommandGate& gate = parts_.shard->gate();
  const auto waiting_bytes = static_cast<int64_t>(thread_->waiting_bytes());
  const int64_t limit_bytes = parts_.options->backlog_bytes_max;
  if (!gate.writes_wait && waiting_bytes <= limit_bytes) return;
  const bool wait = state == AofState::kWriting &&
                    waiting_bytes > (gate.writes_wait ? limit_bytes / 2 : limit_bytes);
  if (wait) thread_->AwaitRoom();
  if (gate.writes_wait && !wait) WakeWriters();
  gate.writes_wait = wait;
}

Status Aof::Switch() {
  if (loading()) return Status::Unavailable("The append only file is being loaded");
  if (parts_.options->enabled == enabled()) return Status::Ok();
  if (!parts_.options->enabled) {
    Close();
    Mark().Write(LogMark::State::kLeft);
    return Status::Ok();
  }
  CancelRewrite();
  TORC_RETURN_IF_ERROR(OpenDirectory());
  auto file = directory_->AddIncrement(AofDirectory::Listing::kUnlisted);
  Status started = file.ok() ? StartThread(std::move(file).value(), {}) : file.status();
  if (!started.ok()) {
    directory_.reset();
    return started;
  }
  needs_base_ = true;
  earlier_bytes_ = base_bytes_ = bytes_at_rewrite_ = 0;
  if (parts_.snapshots->job_under_way()) return Status::Ok();  // the next tick begins
  return BeginRewrite();
}

// Whether the log is in use or not: what it has is loaded, and it goes on, or rests, as before.
Status Aof::ReloadNow() {
  if (loading()) return Status::Unavailable("it is being loaded");
  if (thread_ == nullptr) {
    CancelRewrite();
    TORC_RETURN_IF_ERROR(OpenDirectory());
    const AofManifest& manifest = directory_->manifest();
    if (!manifest.base && manifest.increments.empty()) {
      directory_.reset();
      parts_.snapshots->EmptyDataSet();  // nothing is what there is to load
      return Status::NotFound("there is no log");
    }
  }
  if (needs_base_) return Status::Unavailable("the log's base is still being written");
  Close();
  parts_.snapshots->EmptyDataSet();
  if (directory_ == nullptr) TORC_RETURN_IF_ERROR(OpenDirectory());
  TORC_RETURN_IF_ERROR(BeginLoad());
  while (loading()) LoadSlice();
  return load_failed_ ? Status::Unavailable("the log could not be loaded") : Status::Ok();
}

Status Aof::ApplyPolicy() {
  if (thread_ != nullptr) thread_->SetPolicy(parts_.options->fsync);
  return Status::Ok();
}

void Aof::Close() {
  CancelRewrite();
  if (thread_ == nullptr) return;
  HandOverAll();
  const bool complete = thread_->Stop();
  for (LoggedShard* shard : *parts_.logged_shards) shard->log().Detach();
  if (!complete) {
    Log(LogLevel::kWarning,
        "The append only file is closed without what could not be written: %s. Repair the disk "
        "before the next start",
        thread_->trouble().c_str());
  }
  ReleaseOrDrop(complete);
  SetTrouble(AofState::kWriting);
  thread_.reset();
  directory_.reset();
  needs_base_ = scheduled_ = false;
  if (std::exchange(parts_.shard->gate().writes_wait, false)) WakeWriters();
}

uint64_t Aof::Appended() {
  return FirstLog().appended();
}

uint64_t Aof::Durable() {
  return FirstLog().durable();
}

void Aof::RequestSync() {
  if (thread_ == nullptr) return;
  HandOverAll();
  thread_->RequestSync();
}

}  // namespace torc
