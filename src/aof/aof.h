#pragma once

// Aof: the append-only log of the process, on the shard's thread: loads it at start, switches
// it on and off, tells commands how it is, and rewrites it. The files are AofDirectory's, which the
// log's thread works on while there is one.
//
// A rewrite goes on in a new increment and takes a snapshot at the same instant; when the snapshot
// is durable it becomes the base, and everything older is deleted. Nothing waits for it.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "aof/aof_loader.h"
#include "aof/aof_options.h"
#include "aof/aof_thread.h"
#include "aof/log_mark.h"
#include "aof/logged_shard.h"
#include "command/persistence.h"
#include "engine/background_work.h"
#include "engine/snapshots.h"
#include "net/event_loop.h"
#include "persist/aof_directory.h"
#include "persist/snapshot_job.h"
#include "persist/work_queue.h"
#include "torc/env.h"

namespace torc {

class Aof final : public AofControl, public BackgroundWork {
 public:
  struct Parts {
    const AofOptions* options;
    Disk* disk;
    Clock* clock;
    Entropy* entropy;
    EventLoop* loop;
    Shard* shard;
    const std::vector<LoggedShard*>* logged_shards;  // by index
    Snapshots* snapshots;
    WorkQueue* queue;
    // Runs what came back from another thread between commands, with all shards to itself.
    std::function<void(std::function<void()>)> run_alone;
    // Called from a turn when what BeginLoad began has come to its end.
    std::function<void(const Status&)> loaded;
  };
  // All parts must outlive it.
  explicit Aof(Parts parts);
  ~Aof() override;
  Aof(const Aof&) = delete;
  Aof& operator=(const Aof&) = delete;

  // At start: begins to load the newer of log and snapshot. If that is the snapshot and the log is
  // switched on, whoever hears of its end calls BeginWithDataSet.
  Status BeginAtStart(const LogMark::Start& start);
  // Begins a log with what there is. Until its base is durable nobody is served: what was written
  // meanwhile would stand on nothing.
  Status BeginWithDataSet();
  bool loading() const { return loader_ != nullptr || begins_; }
  // Switched on while clients are served, and of no use to a start yet.
  bool lacks_base() const { return enabled() && needs_base_ && !begins_; }
  // The same, unless the last try has failed.
  bool awaits_base() const { return lacks_base() && (rewriting_ != nullptr || last_rewrite_ok_); }
  // CONFIG SET appendonly, appendfsync.
  Status Switch();
  Status ApplyPolicy();
  // Writes and syncs what is left; nothing is logged any more.
  void Close();
  // Bytes of all shards that wait for the log's thread.
  uint64_t waiting_bytes() const { return thread_ == nullptr ? 0 : thread_->waiting_bytes(); }
  // So long the log's thread has been writing.
  uint64_t write_us() const { return thread_ == nullptr ? 0 : thread_->figures().write_us.load(); }

  // --- BackgroundWork ---
  bool Step() override;
  bool HasStep() const override;
  void EveryTick() override;
  bool WaitsForTime() const override;

  // --- AofControl ---
  bool enabled() const override { return thread_ != nullptr; }
  void WriteInfo(InfoWriter& out) const override;
  StatusOr<std::string> Rewrite(BackgroundStart start) override;
  uint64_t Appended() override;
  uint64_t Durable() override;
  void RequestSync() override;
  Status ReloadNow() override;

 private:
  // Takes the directory and begins to load the log.
  Status BeginLoad();
  LogMark Mark() const { return {parts_.disk, parts_.options}; }
  struct EarlySync {
    bool done = false;
    Status status;
  };
  // A rewrite under way. What the log's thread has found out comes back by a posted call.
  struct Rewriting {
    std::unique_ptr<SnapshotJob> job;
    uint64_t first_kept = 0;  // increment that goes on behind the snapshot
    bool rotated = false;
    bool adopting = false;
    Status failure;
    int64_t began_ms = 0;
    ProgressLog log;
    uint64_t number = 0;  // tells a late answer to an earlier one apart
  };

  bool LoadSlice();
  void Look();
  // Tells the latency monitor of the log's thread: its slow writes, and with `always` its syncs,
  // hold replies back. Redis's events that this log cannot have: aof-write-pending-fsync (a sync
  // does not stop who writes), aof-fstat, aof-rename.
  void NoteLatency();
  bool LookIsDue() const;
  void SetTrouble(AofState state);
  Status OpenDirectory();
  // Unless it is in use: by the log's thread, a load or a rewrite.
  void ReleaseDirectory();
  // After a crash much of the last file may be in memory only, or of the one before it if the log was
  // changing its file. That must be on disk before anything is written behind it, and takes as long
  // as the disk does, so it goes on beside loading.
  void SyncBeside(std::vector<std::string> paths);
  // Goes on in the last increment, or in a first one.
  Status BeginWriting();
  Status StartThread(std::unique_ptr<File> file, AofFileState state);
  void FinishLoading(const Status& status);

  // --- Rewriting (aof_rewrite.cc) ---
  Status BeginRewrite();
  void RotateIncrement();
  bool StepRewrite();
  void AdoptBase();
  void FinishRewrite(const Status& status);
  void CancelRewrite();
  void DeleteHistory(std::vector<std::string> paths);
  bool RewriteIsDue() const;
  // Whether a rewrite that is to begin has to wait for a sync; it is scheduled then.
  bool SyncsFirst();
  bool rewrites() const { return rewriting_ != nullptr || first_sync_.has_value(); }
  Progress RewriteProgress() const;
  // Runs `work` where the directory is worked on, and `then` on this thread with what it returns.
  // The log is written meanwhile.
  using Then = std::function<void(const Status&)>;
  void OnLogThread(std::function<Status(AofDirectory&)> work, Then then);
  // From the log's thread.
  void Answer(const Then& then, const Status& status);
  uint64_t CurrentBytes() const;
  void WriteLoadInfo(InfoWriter& out) const;

  ShardAof& FirstLog() const { return parts_.logged_shards->front()->log(); }
  // All that has changed so far is before what comes.
  void HandOverAll();
  void ReleaseOrDrop(bool complete);
  void WakeWriters();

  Parts parts_;
  std::unique_ptr<AofDirectory> directory_;
  std::unique_ptr<AofLoader> loader_;
  std::shared_ptr<const EarlySync> early_sync_;  // of this load; null if there was none
  std::unique_ptr<AofThread> thread_;
  std::unique_ptr<Rewriting> rewriting_;
  std::optional<uint64_t> first_sync_;  // so many batches are to be durable before a rewrite
  std::string trouble_;                 // the error that writes get; the gate views it
  AofState told_state_ = AofState::kWriting;
  bool load_failed_ = false;  // the last one
  bool needs_base_ = false;   // switched on: what is logged stands on nothing yet
  bool begins_ = false;       // and nobody is served before it does
  bool was_loaded_ = false;   // the start has found a log that was in use to the end
  bool scheduled_ = false;    // a rewrite, behind the snapshot under way
  bool last_rewrite_ok_ = true;
  int64_t last_rewrite_s_ = -1;
  int64_t last_try_ms_ = 0;
  uint64_t rewrites_ = 0;
  uint64_t rewrites_begun_ = 0;
  uint64_t failures_in_row_ = 0;
  uint64_t base_bytes_ = 0;        // of the last base
  uint64_t earlier_bytes_ = 0;     // of base and increments, but for the one being written
  uint64_t bytes_at_rewrite_ = 0;  // CurrentBytes after the last one, or at start
};

}  // namespace torc
