#include "command/pool/pool_figures.h"

#include "command/cluster/cluster_interface.h"
#include "command/pool/pool_rules.h"

namespace torc {
namespace {

// Calls `visit(pools, is_of_copies)` for each keyspace that follows the current rules.
template <typename Visit>
void ForEachKeyspacePools(const Services& services, const Visit& visit) {
  const auto show = [&](Keyspace* keyspace, bool is_of_copies) {
    if (keyspace == nullptr) return;
    keyspace->pools().FollowAtOnce();
    if (keyspace->pools().active() &&
        &keyspace->pools().table() == services.process->pools->table())
      visit(keyspace->pools(), is_of_copies);
  };
  for (const Services* shard : services.process->shards) {
    show(shard->keyspace, false);
    show(shard->keyspace->partitions().twin(), true);
  }
}

}  // namespace

std::vector<PoolFigures> FiguresOfPools(const Services& services) {
  const PoolTable* const table = services.process->pools->table();
  if (table == nullptr) return {};
  std::vector<PoolFigures> all(table->rules().size());
  ForEachKeyspacePools(services, [&](const KeyspacePools& pools, bool is_of_copies) {
    for (size_t id = 0; id < all.size(); ++id) {
      const KeyspacePools::Pool& pool = pools.all()[id];
      all[id].usage.Add(
          is_of_copies ? PoolUsage{.bytes = pool.own.bytes, .saved_bytes = pool.own.saved_bytes}
                       : pool.own);
      for (const PoolCounter& counter : kPoolCounters)
        all[id].stats.*counter.field += pool.stats.*counter.field;
    }
  });
  if (services.cluster == nullptr) return all;
  // Their counters have gone to the shards' keyspaces.
  services.cluster->VisitAllAvailable([&](const Keyspace& keyspace) {
    const KeyspacePools& pools = keyspace.pools();
    for (size_t id = 0; pools.active() && &pools.table() == table && id < all.size(); ++id)
      all[id].usage.Add(pools.all()[id].own);
  });
  return all;
}

void ResetPoolStats(const Services& services) {
  ForEachKeyspacePools(services, [](KeyspacePools& pools, bool /*is_of_copies*/) {
    for (KeyspacePools::Pool& pool : pools.all()) pool.stats = {};
  });
}

}  // namespace torc
