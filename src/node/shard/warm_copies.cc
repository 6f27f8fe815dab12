#include "node/shard/warm_copies.h"

#include <map>
#include <utility>

#include "node/shard/txn_link.h"
#include "store/tier/keyspace_tier.h"

namespace torc::cluster {

void TellReadKeys(ShardState* state) {
  const KeyspaceTier* const tier = state->copies().tier();
  const ClusterMap& cluster_map = state->cluster_map;
  if (tier == nullptr || tier->shared().cold_bytes() == 0 || cluster_map.primaries.empty()) return;
  std::map<PartitionId, std::vector<Step>> told;
  for (ReadSample::Key& key : tier->reads().sample().Take()) {
    std::vector<Step>& steps = told[key.partition];
    if (steps.empty() || steps.back().db != key.db) steps.push_back({.db = key.db});
    steps.back().args.push_back(std::move(key.text));
  }
  for (const auto& [partition, steps] : told) {
    for (const uint16_t place : cluster_map.replicas[partition.value()]) {
      const ClusterNodeView& node = cluster_map.nodes[place];
      if (node.myself || node.failed) continue;
      PostTxnMessage(state, {NodeId(node.id), partition.value()},
                     {.kind = TxnMessage::Kind::kReadKeys, .partition = partition, .steps = steps});
    }
  }
}

void WarmReadKeys(const ShardState& state, const TxnMessage& message) {
  const KeyspaceTier* const tier = state.copies().tier();
  if (tier == nullptr) return;
  for (const Step& step : message.steps) {
    for (const std::string& key : step.args) tier->reads().Warm(step.db, state.copies().Ref(key));
  }
  tier->reads().Submit();
}

}  // namespace torc::cluster
