#pragma once

// QueryJobs: the jobs that one shard's thread has begun. Each is asked for again and again until it is
// done. One that nobody asks for any more is stopped, and wound up in slices.

#include <atomic>
#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "types/search/run/query_job.h"

namespace torc {

class QueryJobs {
 public:
  struct Key {
    enum class Kind : uint8_t { kClient, kPart, kMerge };
    Kind kind = Kind::kClient;
    uint64_t id = 0;     // a client's, or a round's
    uint64_t which = 0;  // of the client's commands; or a partition, counted from 1
    auto operator<=>(const Key&) const = default;
  };

  // A client's query that has found the index behind, or has lost its view.
  struct Wait {
    uint64_t which = 0;  // as in its key
    int64_t began_ns = 0;
    int64_t timeout_ms = 0;  // 0: none
    Status failure{};        // its reply, unless it is ok
  };

  // `count` is that of the whole process, and must outlive it.
  explicit QueryJobs(std::atomic<size_t>* count) : count_(count) {}

  // More would take memory, and be no sooner done.
  bool is_full() const { return jobs_.size() + stopped_.size() >= kJobsMax; }
  uint64_t added_count() const { return added_count_; }
  QueryJob* Find(const Key& key);
  QueryJob& Add(const Key& key, std::unique_ptr<QueryJob> job, QueryJob::Body body);
  // If there is one. Unless it is done, it stays until WindUp has finished with it.
  void Remove(const Key& key);
  // Null if there is none. A client has at most one.
  Wait* FindWait(const Key& key);
  Wait& BeginWait(const Key& key, Wait wait) { return waits_[key.id] = std::move(wait); }
  void EndWait(const Key& key) { waits_.erase(key.id); }

  // --- With all shards borrowed
  // Removes the jobs that were last run before that time.
  void RemoveIdle(int64_t before_ns);
  // A slice; true if more is left.
  bool WindUp(int64_t slice_us);

 private:
  static constexpr size_t kJobsMax = 64;

  void Recycle(std::unique_ptr<QueryJob> job);

  std::atomic<size_t>* count_;
  uint64_t added_count_ = 0;
  std::map<Key, std::unique_ptr<QueryJob>> jobs_;
  std::vector<std::unique_ptr<QueryJob>> stopped_;
  std::map<uint64_t, Wait> waits_;  // by client
  std::unique_ptr<Fiber> spare_;
};

}  // namespace torc
