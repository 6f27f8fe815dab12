#include "node/warming/warm_copies.h"

#include <map>
#include <utility>

#include "node/wire/typed_calls.h"
#include "store/tier/keyspace_tier.h"

namespace torc::cluster {

void TellReadKeys(ShardState* state) {
  const KeyspaceTier* const tier = state->copies().tier();
  const ClusterMap& cluster_map = state->map();
  if (tier == nullptr || tier->shared().cold_bytes() == 0 || cluster_map.primaries.empty()) return;
  std::map<PartitionId, std::vector<WarmKeys::Database>> told;
  for (ReadSample::Key& key : tier->reads().sample().Take()) {
    std::vector<WarmKeys::Database>& databases = told[key.partition];
    if (databases.empty() || databases.back().db != key.db) databases.push_back({key.db});
    databases.back().keys.push_back(std::move(key.text));
  }
  for (const auto& [partition, databases] : told) {
    for (const uint16_t place : cluster_map.replicas[partition.value()]) {
      const ClusterNodeView& node = cluster_map.nodes[place];
      if (node.myself || node.failed) continue;
      PostCall(state, {NodeId(node.id), partition.value()}, Pack(WarmKeys{partition, databases}));
    }
  }
}

void ServeWarmKeys(CallLink* link) {
  link->Serve<WarmKeys>({.is_for_partition = true}, [link](ShardAddress /*from*/, WarmKeys&& warm) {
    const Keyspace& copies = link->state().copies();
    const KeyspaceTier* const tier = copies.tier();
    if (tier == nullptr) return;
    for (const auto& [db, keys] : warm.databases) {
      for (const std::string& key : keys) tier->reads().Warm(db, copies.Ref(key));
    }
    tier->reads().Submit();
  });
}

}  // namespace torc::cluster
