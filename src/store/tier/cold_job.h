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
#include "ds/table.h"
#include "store/access_clock.h"
#include "store/pool/pool_table.h"
#include "store/tier/cold_row.h"
#include "store/tier/cold_store.h"

namespace torc {

// A walk's position is the beginning of a hash.
inline constexpr int kColdPositionShift = 64 - kTablePositionBits;
inline constexpr uint64_t kColdEndPosition = uint64_t{1} << kTablePositionBits;

struct ColdPlace {
  DbIndex db;
  PartitionId partition;
  uint64_t table = 0;  // the id of the ColdTable that was there when the job began
};

// How much of a key is fetched. The value of a small row comes with its head.
enum class FetchPart : uint8_t { kValue, kHead };

enum class FetchCause : uint8_t {
  kOther,
  kRead,       // a client's
  kElsewhere,  // it is in use at another node
};

struct ColdJob {
  enum class Purpose : uint8_t {
    kCommand,   // the keys that a command names
    kExpiry,    // a table's keys that are due
    kEviction,  // those that it would miss least
    kWalk,      // the rows ahead of a walk (cold_windows.h)
    kRecall,    // some copies that go back into memory, for the disk's sake
    kRoom,      // nothing but a wait for the disk
  };
  struct Item {
    RowName name() const { return {place.table, hash, key}; }

    ColdPlace place;
    uint64_t hash = 0;
    std::string key{};
    RowSize likely = RowSize::kSmall;
    FetchCause cause = FetchCause::kOther;
    bool needs_value = true;  // else its head is enough
    Status status{};
    std::string bytes{};  // the row's head or body
  };

  EvictionPolicy PolicyOf(std::string_view key) const {
    return pools == nullptr ? policy : pools->PolicyOf(pools->PoolOf(place.db, key), policy);
  }

  Purpose purpose = Purpose::kCommand;
  uint64_t began = 0;  // the count of erased rows at that time
  std::vector<Item> items{};

  uint64_t likely_bytes = 0;  // of their rows

  // For expiry, eviction, walks and recalls, which look for their items first.
  ColdPlace place{};
  bool needs_values = true;  // else a head is enough, unless only parts of its value are due
  int64_t earliest_ms = 0;   // of the table's deadlines; afterwards, of those that are no items
  UnixMs now{};
  EvictionPolicy policy = EvictionPolicy::kNoEviction;
  std::shared_ptr<const PoolTable> pools{};  // null: `policy` holds for all keys
  AccessClockOptions clock{};
  uint64_t first_hash = 0;
  size_t rows_goal = 0;
  uint64_t end_position = kColdEndPosition;  // of the first row that a walk's job has not read
  Status status{};

  std::atomic<size_t> unread{0};
};

// Where jobs come back. It outlives the shard if they do.
class ColdMailbox {
 public:
  explicit ColdMailbox(std::function<void()> wake) : wake_(std::move(wake)) {}

  void Put(std::shared_ptr<ColdJob> job);
  std::vector<std::shared_ptr<ColdJob>> Take();
  // The next Put or FreeSpent frees the job. A block that a shard frees becomes its next entry, so
  // entries would spread over the arenas of all reading threads, and leave holes in the shard's.
  void GiveBack(std::shared_ptr<ColdJob> job);
  void FreeSpent();
  bool has_jobs() const { return has_jobs_.load(std::memory_order_relaxed); }

 private:
  std::function<void()> wake_;
  std::mutex mutex_;
  std::vector<std::shared_ptr<ColdJob>> jobs_;
  std::vector<std::shared_ptr<ColdJob>> spent_;
  std::atomic<bool> has_jobs_{false};
};

// The store must outlive the job.
void StartColdJob(std::shared_ptr<ColdJob> job, ColdStore* store,
                  std::shared_ptr<ColdMailbox> mailbox);

}  // namespace torc
