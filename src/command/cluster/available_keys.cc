#include "command/cluster/available_keys.h"

#include <algorithm>

namespace torc {

AvailableCounts CountAvailable(const ClusterInterface* cluster, DbIndex db,
                               std::optional<PartitionId> partition) {
  AvailableCounts counts;
  if (cluster == nullptr) return counts;
  cluster->VisitAvailable(db, partition, [&](const PartitionTable& table) {
    counts.keys += table.size();
    counts.expiries += table.expiry_count;
  });
  return counts;
}

std::optional<std::string> RandomAvailableKey(const ClusterInterface* cluster, DbIndex db, Rng& rng,
                                              UnixMs now) {
  std::optional<std::string> key;
  uint64_t seen = 0;
  cluster->VisitAvailable(db, {}, [&](const PartitionTable& table) {
    const Entry* const entry = table.Sample(rng);
    if (entry == nullptr || entry->ExpiredAt(now)) return;
    seen += table.size();
    if (rng.Below(seen) < table.size()) key = entry->key();
  });
  return key;
}

// Both tables are in the order of the same hash. A step ends where the shorter of their steps does.
uint64_t ScanBothKinds(const ClusterInterface* cluster, const Keyspace& strong, DbIndex db,
                       PartitionId partition, uint64_t position,
                       const std::function<void(const Entry&)>& visit, const ColdWalk& walk) {
  constexpr uint64_t kEnd = uint64_t{1} << kTablePositionBits;
  const auto end_of = [](uint64_t next) { return next == 0 ? kEnd : next; };
  uint64_t end = 0;
  if (cluster != nullptr) {
    cluster->VisitAvailable(db, partition, [&](const PartitionTable& table) {
      if (table.has_keys()) end = end_of(table.Scan(position, [](Entry*) {}));
    });
  }
  if (end == 0) return strong.partitions().ScanPartition(db, partition, position, visit, walk);
  const auto visit_some = [&](const Entry& entry) {
    if (strong.HashOf(entry.key()) >> (64 - kTablePositionBits) < end) visit(entry);
  };
  const uint64_t next =
      strong.partitions().ScanPartition(db, partition, position, visit_some, walk);
  end = std::min(end, end_of(next));
  cluster->VisitAvailable(db, partition, [&](const PartitionTable& table) {
    while (position < end)
      position = end_of(table.Scan(position, [&](Entry* entry) { visit_some(*entry); }));
  });
  return end % kEnd;
}

}  // namespace torc
