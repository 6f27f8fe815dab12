#pragma once
// KeyspacePools: a keyspace's side of the pools. It counts what each pool has here, exactly, and gives
// each the kind of access clock that its policy needs.
//
// An entry does not store its pool: that would cost a byte, and a pass over all keys for each new rule.
// Instead each table has a census, which moves with it. When prefixes change or a table arrives without
// one, its keys are counted in hash order, in slices; a write counts only if the walk has passed its key.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "store/access_clock.h"
#include "store/database.h"
#include "store/pool/pool_table.h"
#include "store/workload/workload.h"

namespace torc {

class FillLeases;
class KeyspacePools;
class PoolRosters;
class S3Fifo;

// What INFO pools shows of a pool's past. CONFIG RESETSTAT clears it.
struct PoolStats {
  int64_t hits = 0;
  int64_t misses = 0;
  int64_t expired_keys = 0;
  int64_t evicted_keys = 0;
  int64_t rejected_writes = 0;  // because the pool was full
  int64_t fill_leases = 0;
  int64_t fill_waits = 0;
  int64_t grace_hits = 0;
};

struct PoolCounter {
  std::string_view name;
  int64_t PoolStats::*field;
};
inline constexpr PoolCounter kPoolCounters[] = {{"hits", &PoolStats::hits},
                                                {"misses", &PoolStats::misses},
                                                {"expired_keys", &PoolStats::expired_keys},
                                                {"evicted_keys", &PoolStats::evicted_keys},
                                                {"rejected_writes", &PoolStats::rejected_writes},
                                                {"fill_leases", &PoolStats::fill_leases},
                                                {"fill_waits", &PoolStats::fill_waits},
                                                {"grace_hits", &PoolStats::grace_hits}};

// The counts of one PartitionTable.
struct PoolCensus {
  // The entry has come or gone, or its value has grown or shrunk.
  void Count(const Entry& entry, const PoolUsage& change);

  std::shared_ptr<PoolLayout> layout;
  DbIndex db;
  PartitionId partition;
  uint64_t hash_seed = 0;
  KeyspacePools* keeper = nullptr;  // null while the table is in no keyspace
  bool is_complete = false;
  uint64_t counted_below = 0;        // until it is complete: only keys with a lower hash count
  std::vector<PoolUsage> by_pool{};  // as far as pools have had keys in the table
};

class KeyspacePools {
 public:
  struct Pool {
    const PoolRule* rule = nullptr;
    AccessClock* clock = nullptr;
    PoolStats stats;
    PoolUsage own;                      // in this keyspace
    PoolUsage published;                // the part of that which the layout's totals have
    int64_t ceiling_bytes = INT64_MAX;  // set by PoolLimits
  };

  // The others are parts of the keyspace.
  KeyspacePools(Keyspace* keyspace, AccessClock* server_clock, S3Fifo* s3_fifo);
  ~KeyspacePools();
  KeyspacePools(const KeyspacePools&) = delete;
  KeyspacePools& operator=(const KeyspacePools&) = delete;

  // Whether there are rules. Most functions below need some.
  bool active() const { return table_ != nullptr; }
  // Takes up the table of the keyspace's options, and the keyspace's time.
  void Follow();
  // The same without waiting for the next Keyspace::SetNow.
  void FollowAtOnce();
  const PoolTable& table() const { return *table_; }
  // Another number for each table that it has followed.
  uint64_t version() const { return version_; }

  // Replaces the rows of the cluster's policy. They change only by this call, not with the pools'.
  void SetPolicyRows(std::vector<RuleTable::Row> rows);
  // Those rows and the pools'. Needs active() or that call, and dies with the next change of either.
  const RuleTable& rules() const { return *rules_; }

  PoolId IdOf(DbIndex db, std::string_view key) const { return rules_->Find(db, key).pool; }
  Pool& Of(DbIndex db, std::string_view key) { return pools_[rules_->Find(db, key).pool]; }
  std::span<Pool> all() { return pools_; }
  std::span<const Pool> all() const { return pools_; }

  bool has_s3_fifo() const { return has_s3_fifo_; }
  AccessClock& ClockOfKind(ClockKind kind);
  // With or without rules.
  AccessClock& ClockOf(DbIndex db, std::string_view key) {
    return has_own_clocks_ ? OwnClockOf(db, key) : *server_clock_;
  }
  S3Fifo& s3_fifo() { return *s3_fifo_; }
  // Gives a new entry its clock if S3-FIFO ranks it. `before`: the entry that it replaces, or null.
  void RankArrival(DbIndex db, const KeyRef& key, Entry* entry, const Entry* before);
  // Whether some rule may change the deadline of a string that is set.
  bool sets_deadlines() const { return sets_deadlines_; }

  // What the pools are asked for, with or without rules.
  Workload& workload() { return workload_; }

  // --- Fills (fill_leases.h)

  // Null unless some rule leases fills. A stand-in returns those of the keyspace that it stands in for.
  FillLeases* fills() const { return (served_ == nullptr ? this : served_)->fills_.get(); }
  // Ends all leases, and grants no more: the keys are not strong ones, or the keyspace ends.
  void ForgoFills();
  // The key is about to be removed because its deadline has passed.
  void NoteExpiring(DbIndex db, PartitionId partition, const Entry& entry);

  // The keyspace only holds copies of some of that one's keys for a moment, on the same thread.
  void StandInFor(KeyspacePools* served) { served_ = served; }
  bool is_stand_in() const { return served_ != nullptr; }
  // Adds the counters to those of another keyspace of this thread, and clears them.
  void MoveStats(KeyspacePools* to);

  // --- Counts

  // A table joins the keyspace, or leaves it. Call these whether or not there are rules.
  void Enter(DbIndex db, PartitionId partition, PartitionTable& table);
  void Leave(PartitionTable& table);
  // Keys of the partition, or of any, are removed or replaced wholesale: in one database, or in all.
  void NoteCleared(std::optional<DbIndex> db, PartitionId partition);
  void NoteAllCleared(std::optional<DbIndex> db = std::nullopt);

  bool is_counted() const { return uncounted_tables_ == 0; }
  // Counts about so many of the keys that are not counted yet.
  void CountSome(size_t entries_max);
  // Of the whole process.
  PoolUsage TotalOf(PoolId pool) const;
  // Whether a pool may be above its ceiling. PoolLimits clears it.
  bool is_pressed() const { return is_pressed_; }
  void set_pressed(bool is_pressed) { is_pressed_ = is_pressed; }
  PoolRosters& rosters() { return *rosters_; }

  // A slice of background work; true if there is more to do at once.
  bool Work(size_t entries_max);
  // Some times a second.
  void Tick();

 private:
  friend struct PoolCensus;

  void SetTable(std::shared_ptr<const PoolTable> table);
  void JoinRules();
  void ChooseClocks();
  AccessClock& OwnClockOf(DbIndex db, std::string_view key);
  template <typename Visit>
  void ForEachTable(const Visit& visit);
  void NoteUncounted(int64_t table_count);
  void Add(PoolId id, const PoolUsage& change, int64_t times);
  void Publish(PoolId id);
  // The key exists from now on, in a new entry.
  void NoteArrival(const PoolCensus& census, PoolId id, const Entry& entry);
  size_t CountSomeOf(PartitionTable& table, size_t entries_max);

  Keyspace* keyspace_;
  AccessClock* server_clock_;
  S3Fifo* s3_fifo_;
  const RuleTable* rules_ = nullptr;  // joint_rules_, or without a policy the layout's
  Workload workload_{keyspace_};
  std::vector<Pool> pools_;
  bool has_own_clocks_ = false;  // of another kind than the server's policy needs
  bool has_s3_fifo_ = false;
  bool sets_deadlines_ = false;
  bool is_pressed_ = false;
  bool may_lease_fills_ = true;
  ClockKind server_kind_ = ClockKind::kLru;  // that the pools' clocks were chosen for
  std::shared_ptr<const PoolTable> table_;
  std::vector<RuleTable::Row> policy_rows_;
  std::unique_ptr<RuleTable> joint_rules_;
  uint64_t version_ = 0;
  std::vector<AccessClock> clocks_;  // by ClockKind
  int64_t uncounted_tables_ = 0;
  size_t next_table_ = 0;  // to be counted: database × partition
  KeyspacePools* served_ = nullptr;
  std::unique_ptr<FillLeases> fills_;
  std::unique_ptr<PoolRosters> rosters_;
};

}  // namespace torc
