#include "cluster/topology/version_record.h"

#include <algorithm>
#include <string>

#include "cluster/topology/node_metadata.h"

namespace torc::cluster {
namespace {

std::string VersionPolicyName(ClusterVersion version) {
  return "version/" + std::to_string(static_cast<int>(version));
}

struct VersionOffers {
  ClusterVersion lowest = ClusterVersion::kNewest;
  bool are_complete = true;  // every member has published one
};

// Dead nodes do not count: they are refused if they return too old.
VersionOffers OffersOf(const TopologyState& topology) {
  VersionOffers offers;
  for (const auto& [id, node] : topology.nodes()) {
    if (node.status == NodeStatus::kDead) continue;
    offers.are_complete &= HasNodeMetadata(topology, id);
    offers.lowest = std::min(offers.lowest, NodeMetadataOf(topology, id).version);
  }
  return offers;
}

}  // namespace

ClusterVersion RecordedVersion(const TopologyState& topology) {
  auto version = ClusterVersion::kNewest;
  while (version > ClusterVersion::kOldest &&
         !topology.policies().contains(VersionPolicyName(version)))
    version = static_cast<ClusterVersion>(static_cast<int>(version) - 1);
  return version;
}

ClusterVersion VersionOf(const TopologyState& topology) {
  const ClusterVersion recorded = RecordedVersion(topology);
  if (recorded == ClusterVersion::kNewest) return recorded;
  return std::max(recorded, OffersOf(topology).lowest);
}

std::optional<TopologyCommand> RaiseVersion(const TopologyState& topology) {
  const ClusterVersion recorded = RecordedVersion(topology);
  if (recorded == ClusterVersion::kNewest) return std::nullopt;
  const VersionOffers offers = OffersOf(topology);
  if (!offers.are_complete || offers.lowest <= recorded) return std::nullopt;
  return TopologyCommand{.kind = TopologyCommand::Kind::kSetPolicy,
                         .name = VersionPolicyName(offers.lowest),
                         .bytes = "1"};
}

}  // namespace torc::cluster
