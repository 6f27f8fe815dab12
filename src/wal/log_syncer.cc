#include "wal/log_syncer.h"

#include <algorithm>
#include <utility>

namespace torc::cluster {

void LogSyncer::AddSegment(uint64_t position, std::unique_ptr<File> file) {
  segments_.push_back({position, std::move(file)});
}

void LogSyncer::Sync(uint64_t written, std::function<void()> work,
                     std::function<void(const Status&)> done) {
  struct Job {
    std::vector<std::shared_ptr<File>> files;
    bool has_new_name;
    std::function<void()> work;
    std::function<void(const Status&)> done;
    Status status;
  };
  auto job = std::make_shared<Job>();
  for (const Segment& segment : segments_) job->files.push_back(segment.file);
  // A segment's name is new as long as not all before its first byte is known to be synced.
  job->has_new_name = !segments_.empty() && segments_.back().position >= synced_;
  job->work = std::move(work);
  job->done = std::move(done);
  ++running_;
  queue_->Run(
      [this, job] {
        for (const auto& file : job->files) {
          if (outcome_.ok()) outcome_ = file->Sync();
        }
        if (outcome_.ok() && job->has_new_name)
          outcome_ = folder_->disk()->SyncDirectory(folder_->directory());
        job->status = outcome_;
        if (job->status.ok() && job->work) job->work();
      },
      [this, job, written] {
        --running_;
        if (job->status.ok()) {
          synced_ = std::max(synced_, written);
          // All but the last segment are complete: they were synced once and for all.
          while (segments_.size() > 1 && segments_[1].position <= synced_) {
            segments_.erase(segments_.begin());
          }
        }
        job->done(job->status);
      });
}

void LogSyncer::Wait() {
  while (running_ > 0) queue_->Wait();
}

}  // namespace torc::cluster
