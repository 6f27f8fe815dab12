#include "node/integrity/copy_comparer.h"

#include <algorithm>
#include <cinttypes>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "base/text.h"
#include "store/tier/keyspace_tier.h"

namespace torc::cluster {
namespace {

// The size of one compared range.
constexpr size_t kComparedKeysGoal = 1500;
constexpr size_t kComparedBytesGoal = size_t{512} << 10;
// The rate at which one leading shard compares.
constexpr uint64_t kComparedKeysPerS = 50'000;
constexpr uint64_t kComparedBytesPerS = uint64_t{8} << 20;
// A comparison wakes its group, so a partition without keys takes part only in one of so many passes.
constexpr uint64_t kPassesOfEmpty = 16;
constexpr int64_t kCompareRestUsMax = 1'000'000;
constexpr int64_t kCompareRetryUs = 20'000;
constexpr int64_t kUnusedAfterUs = 120'000'000;
constexpr int64_t kUnusedIntervalUs = 3'600'000'000;

// A digest takes about a millisecond at these sizes.
bool IsTooLargeToCompare(const Entry& entry, size_t bytes) {
  return bytes > (entry.type() == ValueType::kString ? size_t{16} << 20 : size_t{1} << 20);
}

}  // namespace

MonoUs CopyComparer::due() const {
  if (interval_us() == 0 || !pass_began_at_) return MonoUs(INT64_MAX);
  if (is_in_pass_) return step_at_;
  return std::max(step_at_, *pass_began_at_ + interval_us() / (pass_count_ == 0 ? 4 : 1));
}

bool CopyComparer::TakeUse() {
  const auto& stats = state_->keyspace().stats();
  // A new lead counts too.
  const uint64_t count = stats.changes + stats.hits + stats.misses + state_->groups.role_changes();
  bool is_used = std::exchange(use_count_, count) != count;
  for (size_t i = 0; i < state_->groups.size() && !is_used; ++i)
    is_used = reads_->HasHolders(PartitionId(static_cast<uint16_t>(i)));
  return is_used;
}

// Whether the comparer pauses between two passes.
bool CopyComparer::Rests(MonoUs now) {
  if (TakeUse()) used_at_ = now;
  return pass_count_ > 0 && used_at_ <= *pass_began_at_ && now >= used_at_ + kUnusedAfterUs &&
         now < *pass_began_at_ + kUnusedIntervalUs;
}

void CopyComparer::Work(MonoUs now) {
  if (!pass_began_at_) pass_began_at_ = used_at_ = now;
  if (now < due()) return;
  step_at_ = now + kCompareRestUsMax;
  if (!is_in_pass_ && Rests(now)) return;
  step_at_ = now + kCompareRetryUs;
  // The keys must be what the units so far have made them.
  Shard& shard = state_->shard();
  if (shard.keyspace().locks().locks_keys() || !shard.services().process->gate.busy.empty() ||
      shard.pause().ActiveAt(shard.now()))
    return;
  if (!std::exchange(is_in_pass_, true)) {
    pass_began_at_ = now;
    ++pass_count_;
  }
  is_in_pass_ = FindPlace();
  std::optional<ComparedRange> range = is_in_pass_ ? NextRange() : std::nullopt;
  if (range) step_at_ = now + Compare(*std::move(range));
}

bool CopyComparer::FindPlace() {
  const Keyspace& served = state_->keyspace();
  const std::vector<DbIndex> databases = served.NonEmptyDatabases();
  // With one copy there is nothing to compare, but the disk tier's rows are still read.
  const bool is_useful = state_->map().copies > 1 || served.tier() != nullptr;
  for (; is_useful && partition_ < state_->groups.size(); ++partition_) {
    const PartitionId partition(static_cast<uint16_t>(partition_));
    if (state_->groups[partition].leading && !state_->groups.paused().Has(partition)) {
      for (const DbIndex db : databases) {
        if (db < db_ || served.partitions().KeyCount(db, partition) == 0) continue;
        if (std::exchange(db_, db) != db) position_ = 0;
        return true;
      }
      const bool is_due = (partition_ + pass_count_) % kPassesOfEmpty == 0;
      // If the loop has begun at the first database, the partition has no keys.
      if (is_due && db_ == DbIndex()) return true;
    }
    db_ = DbIndex();
    position_ = 0;
  }
  partition_ = 0;
  return false;
}

std::optional<ComparedRange> CopyComparer::NextRange() {
  const Keyspace& served = state_->keyspace();
  const PartitionId partition(static_cast<uint16_t>(partition_));
  std::vector<std::pair<uint64_t, size_t>> keys;  // hashes, and bytes in memory
  ComparedRange range{.seed_tag = SeedTagOf(served), .db = db_, .first = position_};
  size_t bytes = 0;
  const auto list = [&](const Entry& entry) {
    const uint64_t hash = served.HashOf(entry.key());
    // What stands for a cold key has no value. The rows that are read at a time are limited anyway.
    const bool is_cold = served.tier() != nullptr &&
                         PeekInMemory(served, db_, {entry.key(), hash, partition}).entry != &entry;
    const size_t own_bytes = is_cold ? 0 : served.usage().PlainBytes(entry);
    const bool is_large = IsTooLargeToCompare(entry, own_bytes);
    if (is_large) range.large.push_back(hash);
    bytes += keys.emplace_back(hash, is_large ? 0 : own_bytes).second;
  };
  const auto is_read = [&] {
    return served.tier() == nullptr ||
           !served.tier()->reads().AwaitsRows(db_, partition,
                                              {.position = range.end, .with_values = true});
  };
  for (range.end = range.first; range.end < kColdEndPosition && keys.size() < kComparedKeysGoal &&
                                bytes < kComparedBytesGoal && is_read();) {
    range.end =
        served.partitions().ScanPartition(db_, partition, range.end, list, {.reads_values = false});
    if (range.end == 0) range.end = kColdEndPosition;
  }
  if (range.end == range.first) return std::nullopt;
  std::ranges::sort(range.large);
  if (bytes < 2 * kComparedBytesGoal) return range;
  std::ranges::sort(keys);
  bytes = 0;
  for (const auto& [hash, own_bytes] : keys) {
    if (hash >> kColdPositionShift < range.first || (bytes += own_bytes) < kComparedBytesGoal)
      continue;
    range.end = (hash >> kColdPositionShift) + 1;
    break;
  }
  return range;
}

int64_t CopyComparer::Compare(ComparedRange range) {
  const Keyspace& served = state_->keyspace();
  const PartitionId partition(static_cast<uint16_t>(partition_));
  position_ = range.end % kColdEndPosition;
  if (position_ == 0) db_ = DbIndex(db_.value() + 1);
  const std::optional<RangeDigest> digest = DigestOfRange(served, partition, range);
  const RangeDigest own = digest.value_or(RangeDigest());
  state_->shared().keys_compared += own.key_count;
  const bool was_read = digest && (own.key_count > 0 || own.partition_key_count == 0);
  if (was_read && state_->map().copies > 1) {
    const uint64_t term =
        state_->groups[PartitionId(static_cast<uint16_t>(partition_))].term.value();
    range.number = HashBytes(
        Format("%zu %" PRIu64 " %" PRIu64, state_->index(), term, state_->post.last_number()), 0);
    state_->post.Send({ToConsensus::Kind::kDigest, partition, Term(own.digest), range.number});
    propose_(partition, EffectOf(range));
    state_->post.HandOver();
  }
  uint64_t led_keys = 1;
  for (const DbIndex db : served.NonEmptyDatabases()) led_keys += served.KeyCount(db);
  const double share = static_cast<double>(own.key_count) / static_cast<double>(led_keys);
  const uint64_t rest_us_min = std::max(own.key_count * 1'000'000 / kComparedKeysPerS,
                                        own.size_bytes * 1'000'000 / kComparedBytesPerS);
  return std::max(
      std::min(static_cast<int64_t>(share * static_cast<double>(interval_us())), kCompareRestUsMax),
      static_cast<int64_t>(rest_us_min));
}

}  // namespace torc::cluster
