#pragma once

// SnapshotJob: all shards' keys of one instant into one RDB file. Takes the snapshot when it is
// made; Step makes the bytes in slices, and a worker writes them. BGSAVE, SAVE and the base of a
// rewritten log are all this.
//
//   job = std::make_unique<SnapshotJob>(shards, disk, queue, options);   // this is the instant
//   each turn: job->Step();                                              // until done()
//   job->status();                                                       // how it ended
//
// The instant lies between two atomic units of the effect stream: whoever numbers effects reads its
// position when it makes the job, and replays what comes behind it on top of the file.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "base/progress.h"
#include "persist/rdb_file.h"
#include "persist/rdb_frame.h"
#include "persist/snapshot_producer.h"
#include "persist/work_queue.h"

namespace torc {

class ColdExport;

class SnapshotJob {
 public:
  struct Options {
    SnapshotOptions snapshot;
    RdbHeader header;
    RdbFileWriter::Options file;
    bool is_for_start = false;  // the next start loads it, so the disk tier keeps its state for it
    std::string
        cold_archive{};  // then: where cold keys go instead of into the file (cold_export.h)
  };
  // Bytes that may wait for the worker: beyond, Step makes no more. A disk that is slower than the
  // shards is not made faster by more.
  static constexpr size_t kUnwrittenBytesMax = 2 << 20;
  // What one Step makes: 0.1 to 0.2 ms of work. Twice as much saves no time and doubles the stalls.
  static constexpr size_t kStepBytes = 32 << 10;

  // All must outlive the job; one job at a time on these shards.
  SnapshotJob(std::span<Keyspace* const> shards, Disk* disk, WorkQueue* queue, Options options);
  // The job must be done(). One that is not, at the end of the process, is cancelled and stepped
  // until it is.
  ~SnapshotJob();
  SnapshotJob(const SnapshotJob&) = delete;
  SnapshotJob& operator=(const SnapshotJob&) = delete;

  // A slice. True if the next may follow at once; false while the worker must come first (it asks
  // for a turn when it has), and when all is done.
  bool Step();
  // All slices, waiting for the worker.
  void StepToEnd();
  // Gives up: the file does not come to be. Still to be stepped until done().
  void Cancel();

  // The file is there, durable, or there was an error.
  bool done() const { return phase_ == Phase::kDone; }
  // Once done: Ok, or what failed. kUnavailable: it was cancelled.
  const Status& status() const { return status_; }
  uint64_t key_count() const;
  // How many keys there were to save; key_count() comes to this.
  uint64_t key_count_expected() const { return key_count_expected_; }
  Progress ProgressAfter(int64_t elapsed_ms) const {
    return {.unit = Progress::Unit::kKeys,
            .done = key_count(),
            .total = key_count_expected_,
            .elapsed_ms = elapsed_ms};
  }
  // The size that the file will have, if the remaining keys are like those so far; 0: unknown.
  uint64_t EstimatedBytes() const;
  uint64_t file_bytes() const { return file_bytes_; }
  // So much of it is there already.
  uint64_t written_bytes() const { return written_bytes_; }
  // What commands have changed ahead of the walk, and no Step has taken yet.
  size_t untaken_bytes() const;
  // Made and not written yet, those included.
  size_t backlog_bytes() const { return untaken_bytes() + gathered_.size() + unwritten_bytes_; }

 private:
  enum class Phase : uint8_t { kProducing, kCopyingCold, kFinishing, kDone };

  void Gather(Buffer made);
  void Submit(Buffer bytes);
  void EndProducing();
  void CopyColdKeys();
  void Finish();
  void Fail(Status status);

  WorkQueue* queue_;
  std::vector<std::unique_ptr<SnapshotProducer>> producers_;
  size_t current_ = 0;                   // the producer whose turn it is
  std::unique_ptr<RdbFileWriter> file_;  // the worker's, while anything is unwritten
  std::unique_ptr<ColdExport> cold_;     // null: there is no disk tier
  Buffer gathered_;
  std::vector<Buffer> spares_;  // empty ones that the worker has given back
  Phase phase_ = Phase::kProducing;
  Status status_;
  size_t unwritten_bytes_ = 0;
  size_t in_flight_ = 0;  // pieces of work that have not come back
  uint64_t key_count_expected_ = 0;
  uint64_t file_bytes_ = 0;
  uint64_t written_bytes_ = 0;
};

}  // namespace torc
