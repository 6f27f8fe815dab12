#pragma once

// ColdJob: reads that the store's threads do for a shard, and that come back together. Between Start
// and the mailbox it belongs to those threads, and refers to nothing of the shard's.

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/ids.h"
#include "store/access_clock.h"
#include "store/tier/cold_row.h"
#include "store/tier/cold_store.h"

namespace torc {

struct ColdPlace {
  DbIndex db;
  PartitionId partition;
  uint64_t table = 0;  // the id of the ColdTable that was there when the job began
};

struct ColdJob {
  enum class Purpose : uint8_t {
    kCommand,   // the keys that a command names
    kExpiry,    // a table's keys that are due
    kEviction,  // those that it would miss least
    kRoom,      // nothing but a wait for the disk
  };
  struct Item {
    RowName name() const { return {place.table, hash, key}; }

    ColdPlace place;
    uint64_t hash = 0;
    std::string key{};
    RowSize likely = RowSize::kSmall;
    Status status{};
    std::string bytes{};  // the row's head or body
  };

  Purpose purpose = Purpose::kCommand;
  uint64_t began = 0;  // the count of erased rows at that time
  std::vector<Item> items{};

  // For expiry and eviction, which look for their items first.
  ColdPlace place{};
  bool needs_values = true;  // else a head is enough, unless only parts of its value are due
  int64_t earliest_ms = 0;   // of the table's deadlines; afterwards, of those that are no items
  UnixMs now{};
  EvictionPolicy policy = EvictionPolicy::kNoEviction;
  AccessClockOptions clock{};
  uint64_t first_hash = 0;
  Status status{};

  std::atomic<size_t> unread{0};
};

// Where jobs come back. It outlives the shard if they do.
class ColdMailbox {
 public:
  explicit ColdMailbox(std::function<void()> wake) : wake_(std::move(wake)) {}

  void Put(std::shared_ptr<ColdJob> job);
  std::vector<std::shared_ptr<ColdJob>> Take();
  bool has_jobs() const { return has_jobs_.load(std::memory_order_relaxed); }

 private:
  std::function<void()> wake_;
  std::mutex mutex_;
  std::vector<std::shared_ptr<ColdJob>> jobs_;
  std::atomic<bool> has_jobs_{false};
};

// The store must outlive the job.
void StartColdJob(std::shared_ptr<ColdJob> job, ColdStore* store,
                  std::shared_ptr<ColdMailbox> mailbox);

}  // namespace torc
