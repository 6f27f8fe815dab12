#include "cluster/distances.h"

#include <algorithm>
#include <set>
#include <string_view>

#include "cluster/raft/coalesced_heartbeat.h"

namespace torc::cluster {
namespace {

// More than a round trip across the Earth takes.
constexpr int64_t kRemoteUs = 500'000;
// A first ping includes the connecting, so a far site may look remote at its start and must get back.
constexpr int64_t kNotRemoteUs = 450'000;

}  // namespace

ReplicaOptions AtDistance(ReplicaOptions near, const ClusterView& view, const Gossip& gossip) {
  near.distance_us = gossip.members().FarthestUs();
  if (near.distance_us == 0) return near;
  int64_t voters_us = 0;
  for (const auto& [id, node] : view.topology().nodes()) {
    if (!view.IsAlive(id) || view.roles().Of(id) == NodeRole::kReader) continue;
    voters_us = std::max(voters_us, gossip.members().DistanceUs(id));
  }
  near.retransmit_us += 2 * near.distance_us;
  near.election_us += 3 * voters_us;
  near.stagger_us += 2 * std::min(voters_us, kRemoteUs);
  near.transfer_us += 4 * voters_us;
  // A quiescent group has no lease, so its next read would wait for a round trip.
  if (voters_us > 0) near.quiesce_us = INT64_MAX / 4;
  return near;
}

int64_t LeaseExtensionUs(NodeId node, const Gossip& gossip) {
  const int64_t distance_us = gossip.members().DistanceUs(node);
  if (distance_us == 0) return 0;
  return std::min(4 * distance_us, CoalescedHeartbeat::kExtensionUsMax);
}

bool IsRemote(const ClusterView& view, const Gossip& gossip, bool was_remote) {
  const TopologyNode* const self = view.topology().Find(view.self());
  if (self == nullptr || view.roles().Of(self->id) != NodeRole::kFull) return false;
  std::set<std::string_view> zones;
  for (const auto& [id, node] : view.topology().nodes()) {
    const bool votes = view.IsAlive(id) && view.roles().Of(id) != NodeRole::kReader;
    if (!votes || node.zone == self->zone) continue;
    if (gossip.members().DistanceUs(id) < (was_remote ? kNotRemoteUs : kRemoteUs)) return false;
    if (!NodeMetadataOf(view.topology(), id).rests) zones.insert(node.zone);
  }
  // It takes two other zones to make a quorum that is any quicker.
  return zones.size() >= 2;
}

}  // namespace torc::cluster
