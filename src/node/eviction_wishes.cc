#include "node/eviction_wishes.h"

#include <algorithm>
#include <numeric>

#include "base/memory.h"
#include "node/shared_eviction.h"

namespace torc::cluster {

std::map<NodeId, uint64_t> WantedEvictions(const GroupTable& groups, const NodeBoard& board,
                                           const LiveSettings& settings) {
  if (settings.memory_limit_bytes == 0 || !settings.may_evict) return {};
  const size_t mark = settings.memory_limit_bytes / 100 * kNearlyFullPercent;
  const size_t used = AllocatedBytes();
  if (used <= mark) return {};
  std::map<NodeId, Holding> holdings;
  for (const auto& [group, replica] : groups.replicas()) {
    if (group == kTopologyGroup || IsWitness(*replica) || !replica->primary().has_value()) continue;
    Holding& holding = holdings[replica->primary()->node];
    holding.bytes += board.partition_bytes[group.value()];
    ++holding.partition_count;
  }
  // Half, and no more than a fiftieth: what was asked for the last time may not have gone yet, and
  // a large buffer may be gone by the next.
  return ShareOutEviction(holdings, std::min((used - mark + 1) / 2, used / 50));
}

void DealEviction(uint64_t bytes, std::span<const GroupDesk> desks, const NodeBoard& board,
                  std::span<std::vector<ToShard>> letters) {
  std::vector<double> served(letters.size());
  for (size_t i = 0; i < desks.size(); ++i) {
    if (desks[i].leading())
      served[i % letters.size()] += static_cast<double>(board.partition_bytes[i]);
  }
  const double all = std::accumulate(served.begin(), served.end(), 1.0);
  const double share = std::min(1.0, static_cast<double>(bytes) / all);
  for (size_t shard = 0; shard < letters.size(); ++shard) {
    letters[shard].push_back(
        {.kind = ToShard::Kind::kEvict, .number = static_cast<uint64_t>(served[shard] * share)});
  }
}

}  // namespace torc::cluster
