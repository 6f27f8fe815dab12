#include "command/cluster/available_keys.h"

#include <algorithm>

namespace torc {

AvailableCounts CountAvailable(const ClusterInterface* cluster, DbIndex db,
                               std::optional<PartitionId> partition) {
  AvailableCounts counts;
  if (cluster == nullptr) return counts;
  cluster->VisitAvailable(db, partition, [&](const Keyspace& values, PartitionId each) {
    const PartitionTable& table = *values.TableOf(db, each);
    counts.keys += table.key_count();
    counts.expiries += table.expiry_count + table.cold_counts.expiries;
  });
  return counts;
}

int64_t AvailableAverageTtlMs(const ClusterInterface* cluster, DbIndex db, UnixMs now) {
  constexpr size_t kPartitionSamples = 8;
  constexpr int64_t kSamplesGoal = 64;
  if (cluster == nullptr) return 0;
  Rng rng(static_cast<uint64_t>(now.value()));
  __extension__ __int128 sum_ms = 0;
  int64_t count = 0;
  cluster->VisitAvailable(db, {}, [&](const Keyspace& values, PartitionId each) {
    const PartitionTable& table = *values.TableOf(db, each);
    if (table.expiry_count == 0 || count >= kSamplesGoal) return;
    table.SampleRanked(rng, kPartitionSamples, [&](const Entry* entry) {
      if (!entry->has_expiry() || entry->ExpiredAt(now)) return true;
      sum_ms += entry->expiry_ms() - now.value();
      return ++count < kSamplesGoal;
    });
  });
  return count == 0 ? 0 : static_cast<int64_t>(sum_ms / count);
}

std::optional<std::string> RandomAvailableKey(const ClusterInterface* cluster, DbIndex db, Rng& rng,
                                              UnixMs now) {
  constexpr int kTriesMax = 8;
  constexpr uint64_t kRunKeys = 32;
  std::optional<std::string> key;
  for (int tries = 0; tries < kTriesMax && !key; ++tries) {
    std::optional<PartitionId> chosen;
    uint64_t total = 0;
    cluster->VisitAvailable(db, {}, [&](const Keyspace& values, PartitionId each) {
      const size_t count = values.partitions().KeyCount(db, each);
      if (count > 0 && rng.Below(total += count) < count) chosen = each;
    });
    if (!chosen) break;
    // One of a run of neighbours, some of which may be on disk.
    cluster->VisitAvailable(db, chosen, [&](const Keyspace& values, PartitionId each) {
      const uint64_t run = std::min(kRunKeys, values.partitions().KeyCount(db, each));
      uint64_t position = run < kRunKeys ? 0 : rng.Below(uint64_t{1} << kTablePositionBits);
      uint64_t seen = 0;
      uint64_t alive = 0;
      const auto look = [&](const Entry& entry) {
        ++seen;
        if (!entry.ExpiredAt(now) && rng.Below(++alive) == 0) key = entry.key();
      };
      for (int ends = 0; seen < run && ends < 2; ends += position == 0 ? 1 : 0)
        position =
            values.partitions().ScanPartition(db, each, position, look, {.reads_values = false});
    });
  }
  return key;
}

// Both tables are in the order of the same hash. A step ends where the shorter of their steps does.
uint64_t ScanBothKinds(const ClusterInterface* cluster, const Keyspace& strong, DbIndex db,
                       PartitionId partition, uint64_t position,
                       const std::function<void(const Entry&)>& visit, const ColdWalk& walk,
                       ScanHint* hint) {
  constexpr uint64_t kEnd = uint64_t{1} << kTablePositionBits;
  const auto end_of = [](uint64_t next) { return next == 0 ? kEnd : next; };
  uint64_t end = 0;
  if (cluster != nullptr) {
    cluster->VisitAvailable(db, partition, [&](const Keyspace& values, PartitionId /*each*/) {
      if (values.partitions().KeyCount(db, partition) == 0) return;
      end = end_of(values.partitions().ScanPartition(
          db, partition, position, [](const Entry&) {}, walk));
    });
  }
  if (end == 0)
    return strong.partitions().ScanPartition(db, partition, position, visit, walk, hint);
  const auto visit_some = [&](const Entry& entry) {
    if (strong.HashOf(entry.key()) >> (64 - kTablePositionBits) < end) visit(entry);
  };
  const uint64_t next =
      strong.partitions().ScanPartition(db, partition, position, visit_some, walk);
  end = std::min(end, end_of(next));
  cluster->VisitAvailable(db, partition, [&](const Keyspace& values, PartitionId /*each*/) {
    while (position < end)
      position =
          end_of(values.partitions().ScanPartition(db, partition, position, visit_some, walk));
  });
  return end % kEnd;
}

}  // namespace torc
