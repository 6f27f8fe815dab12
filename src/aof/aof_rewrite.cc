// Rewriting the append-only log: a new increment and a snapshot of the same instant, which becomes
// the base.

#include <algorithm>
#include <limits>
#include <utility>

#include "aof/aof.h"
#include "base/log.h"
#include "base/text.h"

namespace torc {
namespace {

// After a failure a rewrite is tried again by itself so much later.
constexpr int64_t kRetryMs = 10000;

}  // namespace

void Aof::OnLogThread(std::function<Status(AofDirectory&)> work, Then then) {
  if (thread_ == nullptr) return then(work(*directory_));
  thread_->RunBeside(
      [this, work = std::move(work), then = std::move(then)] { Answer(then, work(*directory_)); });
}

void Aof::Answer(const Then& then, const Status& status) {
  parts_.loop->Post([this, then, status] { parts_.run_alone([then, status] { then(status); }); });
}

StatusOr<std::string> Aof::Rewrite(BackgroundStart start) {
  if (rewrites()) {
    return Status::Unavailable("Background append only file rewriting already in progress");
  }
  if (parts_.snapshots->job_under_way() || start == BackgroundStart::kLater) {
    scheduled_ = true;
    return std::string("Background append only file rewriting scheduled");
  }
  if (!SyncsFirst()) TORC_RETURN_IF_ERROR(BeginRewrite());
  return std::string("Background append only file rewriting started");
}

// While the log changes its file all writes wait, and the old one is synced then. So what is much,
// with `appendfsync no` gigabytes, is synced before, beside them.
bool Aof::SyncsFirst() {
  constexpr uint64_t kUnsyncedBytesMax = 256 << 10;
  if (thread_ == nullptr || thread_->state() != AofState::kWriting) return false;
  if (!first_sync_.has_value()) {
    const uint64_t durable_position = thread_->figures().durable_position;
    if (thread_->figures().position < durable_position + kUnsyncedBytesMax) return false;
    first_sync_ = thread_->handed();
  } else if (thread_->durable() >= *first_sync_) {
    return false;
  }
  scheduled_ = true;
  thread_->RequestSync();
  return true;
}

Status Aof::BeginRewrite() {
  scheduled_ = false;
  first_sync_.reset();
  last_try_ms_ = parts_.clock->WallMs();
  if (thread_ == nullptr) {
    TORC_RETURN_IF_ERROR(OpenDirectory());
  } else {
    HandOverAll();
  }
  Log(LogLevel::kNotice, "Background append only file rewriting started");
  rewriting_ = std::make_unique<Rewriting>();
  rewriting_->began_ms = last_try_ms_;
  rewriting_->number = ++rewrites_begun_;
  if (thread_ == nullptr) {
    rewriting_->rotated = true;
    rewriting_->first_kept = std::numeric_limits<uint64_t>::max();
  } else {
    thread_->SuspendSync(parts_.options->no_sync_on_rewrite);
    RotateIncrement();
  }
  // The instant: what was handed over lies before it, in the old increment.
  auto options = parts_.snapshots->JobOptions(AofDirectory::kNextBaseName, "", true);
  options.file.directory = parts_.options->directory_name;
  options.file.stays_cached = false;
  options.is_for_start = parts_.options->enabled;
  rewriting_->job =
      std::make_unique<SnapshotJob>(parts_.shard->services().process->dataset->shards(),
                                    parts_.disk, parts_.queue, std::move(options));
  parts_.snapshots->set_other_job(rewriting_->job.get());
  return Status::Ok();
}

void Aof::RotateIncrement() {
  const auto listing =
      needs_base_ ? AofDirectory::Listing::kUnlisted : AofDirectory::Listing::kListed;
  const uint64_t id = parts_.entropy->Seed();
  const uint64_t old_file_bytes = thread_->figures().file_bytes;
  const Then then = [this, old_file_bytes, number = rewriting_->number](const Status& status) {
    if (rewriting_ == nullptr || rewriting_->number != number) return;
    rewriting_->rotated = true;
    rewriting_->failure = status;
    if (!status.ok()) {
      rewriting_->job->Cancel();
      return;
    }
    earlier_bytes_ += old_file_bytes;
    rewriting_->first_kept = directory_->last_increment();
  };
  thread_->RunInOrder([this, listing, id, then](AofWriter& writer) {
    auto file = directory_->AddIncrement(listing);
    if (!file.ok()) return Answer(then, file.status());
    const Status rotated = writer.Rotate(std::move(file).value(), id);
    if (!rotated.ok() && !directory_->DropIncrement().ok()) {
      writer.GiveUp();  // the manifest names a file that the log does not go on in
    }
    Answer(then, rotated);
  });
}

bool Aof::StepRewrite() {
  Rewriting& rewriting = *rewriting_;
  // Writes wait while the log changes its file: that thread is not to wait for this one's core.
  if (rewriting.adopting || !rewriting.rotated) return false;
  const bool more = rewriting.job->Step();
  if (!rewriting.job->done()) return more;
  if (!rewriting.failure.ok()) {
    FinishRewrite(rewriting.failure);
  } else if (!rewriting.job->status().ok()) {
    FinishRewrite(rewriting.job->status());
  } else {
    AdoptBase();
  }
  return false;
}

void Aof::AdoptBase() {
  rewriting_->adopting = true;
  const uint64_t first_kept = rewriting_->first_kept;
  OnLogThread(
      [first_kept](AofDirectory& directory) {
        return directory.AdoptBase(BaseForm::kSnapshot, first_kept);
      },
      [this, number = rewriting_->number](const Status& status) {
        if (rewriting_ != nullptr && rewriting_->number == number) FinishRewrite(status);
      });
}

void Aof::FinishRewrite(const Status& status) {
  const std::unique_ptr<Rewriting> rewriting = std::move(rewriting_);
  parts_.snapshots->set_other_job(nullptr);
  if (thread_ != nullptr) thread_->SuspendSync(false);
  const int64_t elapsed_ms = parts_.clock->WallMs() - rewriting->began_ms;
  last_rewrite_s_ = elapsed_ms / 1000;
  last_rewrite_ok_ = status.ok();
  if (!status.ok()) {
    ++failures_in_row_;
    Log(LogLevel::kWarning,
        "Background append only file rewriting failed: %s. Check space and permissions in dir",
        status.message().c_str());
  } else {
    ++rewrites_;
    failures_in_row_ = 0;
    if (std::exchange(needs_base_, false)) Mark().Write(LogMark::State::kCurrent);
    base_bytes_ = earlier_bytes_ = rewriting->job->file_bytes();
    bytes_at_rewrite_ = CurrentBytes();
    Log(LogLevel::kNotice,
        "Background AOF rewrite finished successfully: %llu keys, %s, %.3f seconds",
        static_cast<unsigned long long>(rewriting->job->key_count()),
        HumanBytes(base_bytes_).c_str(), static_cast<double>(elapsed_ms) / 1000);
    // The log's thread may be changing the manifest for the next rewrite by the time of the answer.
    const auto history = std::make_shared<std::vector<std::string>>();
    OnLogThread(
        [history](AofDirectory& directory) {
          *history = directory.History();
          return Status::Ok();
        },
        [this, history](const Status&) {
          if (directory_ != nullptr) DeleteHistory(std::move(*history));
        });
  }
  if (!status.ok()) ReleaseDirectory();
  if (std::exchange(begins_, false)) {
    parts_.shard->gate().loading = false;
    parts_.loaded(Status(status).WithContext("The append only file cannot be begun"));
  }
}

// Deleting a large file takes long: the disk's thread does it, and the manifest forgets it then.
void Aof::DeleteHistory(std::vector<std::string> paths) {
  parts_.queue->Run(
      [disk = parts_.disk, paths = std::move(paths)] {
        for (const std::string& path : paths) (void)disk->Remove(path);
      },
      [this] {
        if (directory_ == nullptr) return;
        OnLogThread([](AofDirectory& directory) { return directory.ForgetHistory(); },
                    [this](const Status& status) {
                      if (!status.ok()) {
                        Log(LogLevel::kWarning,
                            "The AOF manifest still names deleted files: %s. Check space and "
                            "permissions in dir",
                            status.message().c_str());
                      }
                      ReleaseDirectory();
                    });
      });
}

// A rewrite that is being adopted is past stopping; its outcome is not waited for.
void Aof::CancelRewrite() {
  if (std::exchange(first_sync_, std::nullopt)) scheduled_ = false;
  if (rewriting_ == nullptr) return;
  SnapshotJob& job = *rewriting_->job;
  if (!job.done()) job.Cancel();
  job.StepToEnd();
  rewriting_.reset();
  parts_.snapshots->set_other_job(nullptr);
  if (thread_ != nullptr) thread_->SuspendSync(false);
}

uint64_t Aof::CurrentBytes() const {
  return thread_ == nullptr ? earlier_bytes_ : earlier_bytes_ + thread_->figures().file_bytes;
}

bool Aof::RewriteIsDue() const {
  if (scheduled_) return true;
  if (thread_ == nullptr || thread_->state() != AofState::kWriting) return false;
  const bool may_try = last_rewrite_ok_ || parts_.clock->WallMs() - last_try_ms_ >= kRetryMs;
  if (needs_base_) return may_try;
  const AofOptions& options = *parts_.options;
  const uint64_t bytes = CurrentBytes();
  if (!may_try || options.rewrite_percentage == 0) return false;
  if (bytes < static_cast<uint64_t>(options.rewrite_bytes_min)) return false;
  const uint64_t before = std::max<uint64_t>(bytes_at_rewrite_, 1);
  return bytes > before &&
         (bytes - before) * 100 / before >= static_cast<uint64_t>(options.rewrite_percentage);
}

Progress Aof::RewriteProgress() const {
  return rewriting_->job->ProgressAfter(parts_.clock->WallMs() - rewriting_->began_ms);
}

bool Aof::WaitsForTime() const {
  return loading() || rewriting_ != nullptr || scheduled_ || needs_base_ || !last_rewrite_ok_;
}

void Aof::EveryTick() {
  NoteLatency();
  if (rewriting_ != nullptr) rewriting_->log.Note("Rewriting the AOF", RewriteProgress());
  if (loading() || rewriting_ != nullptr || parts_.snapshots->job_under_way()) return;
  if (!RewriteIsDue() || SyncsFirst()) return;
  const Status begun = BeginRewrite();
  if (begun.ok()) return;
  last_rewrite_ok_ = false;
  ++failures_in_row_;
  Log(LogLevel::kWarning,
      "The append only file cannot be rewritten: %s. Check space and permissions in dir",
      begun.message().c_str());
}

}  // namespace torc
