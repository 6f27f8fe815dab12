#include "types/search/run/query_jobs.h"

#include <utility>

namespace torc {
namespace {

// Queries, expressions and documents nest at most 128 deep.
constexpr size_t kQueryStackBytes = size_t{2} << 20;

}  // namespace

QueryJob* QueryJobs::Find(const Key& key) {
  const auto found = jobs_.find(key);
  return found == jobs_.end() ? nullptr : found->second.get();
}

QueryJob& QueryJobs::Add(const Key& key, std::unique_ptr<QueryJob> job, QueryJob::Body body) {
  Remove(key);
  job->Begin(spare_ != nullptr ? std::move(spare_) : std::make_unique<Fiber>(kQueryStackBytes),
             std::move(body));
  ++*count_;
  ++added_count_;
  return *(jobs_[key] = std::move(job));
}

void QueryJobs::Remove(const Key& key) {
  auto removed = jobs_.extract(key);
  if (removed.empty()) return;
  if (removed.mapped()->has_returned()) return Recycle(std::move(removed.mapped()));
  stopped_.push_back(std::move(removed.mapped()));
}

QueryJobs::Wait* QueryJobs::FindWait(const Key& key) {
  const auto found = waits_.find(key.id);
  return found == waits_.end() || found->second.which != key.which ? nullptr : &found->second;
}

void QueryJobs::Recycle(std::unique_ptr<QueryJob> job) {
  spare_ = job->TakeFiber();
  --*count_;
}

void QueryJobs::RemoveIdle(int64_t before_ns) {
  for (auto at = jobs_.begin(); at != jobs_.end();) {
    const auto& [key, job] = *at++;
    if (job->last_run_ns() < before_ns) Remove(Key(key));
  }
}

bool QueryJobs::WindUp(int64_t slice_us) {
  // Not in Remove: other shards look at the views.
  for (const auto& job : stopped_) job->Stop();
  // Those that need less than their share of a slice go at once.
  const int64_t share_us = (slice_us + 3) / 4;
  for (int turns = 0; turns < 4 && !stopped_.empty(); ++turns) {
    stopped_.front()->RunSlice(share_us);
    if (!stopped_.front()->has_returned()) continue;
    Recycle(std::move(stopped_.front()));
    stopped_.erase(stopped_.begin());
  }
  return !stopped_.empty();
}

}  // namespace torc
