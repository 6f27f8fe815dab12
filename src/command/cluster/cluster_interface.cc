#include "command/cluster/cluster_interface.h"

#include <algorithm>
#include <utility>

#include "base/key_slot.h"
#include "base/text.h"
#include "command/session/session.h"

namespace torc {

uint16_t ClientPort(const ClusterNodeView& node, bool encrypted) {
  const uint16_t announced = encrypted ? node.client_tls_port : node.client_port;
  if (announced != 0) return announced;
  return encrypted ? node.tls_port : node.port;
}

uint16_t PortFor(const ClusterNodeView& node, bool encrypted) {
  const uint16_t port = ClientPort(node, encrypted);
  return port != 0 ? port : ClientPort(node, !encrypted);
}

const std::string& IpFor(const ClusterNodeView& node, const Session& client) {
  const std::string& announced = client.ipv6 ? node.client_ipv6 : node.client_ipv4;
  return announced.empty() ? node.host : announced;
}

std::string_view EndpointFor(const ClusterNodeView& node, const Session& client,
                             EndpointType type) {
  if (type == EndpointType::kUnknown) return "";
  // Redis says "?" of a node without a host name, by which no client gets anywhere.
  return type == EndpointType::kHostname && !node.hostname.empty() ? node.hostname
                                                                   : IpFor(node, client);
}

// Not formatted: each forwarded command with an available key comes here.
void WriteMoved(int slot, const ClusterNodeView& node, const Session& client, EndpointType type,
                std::string* out) {
  out->assign("MOVED ").append(DecimalText(slot).view()).append(" ");
  out->append(EndpointFor(node, client, type)).append(":");
  out->append(DecimalText(PortFor(node, client.encrypted)).view());
}

uint16_t ClusterMap::NearestCopy(PartitionId partition) const {
  if (primaries.empty()) return kNobody;
  const auto remoteness = [this](uint16_t place) {
    return std::pair(nodes[place].distance_us, nodes[place].zone != own_zone);
  };
  uint16_t nearest = kNobody;
  const auto consider = [&](uint16_t place) {
    if (place == kNobody || nodes[place].myself || nodes[place].failed) return;
    if (nearest == kNobody || remoteness(place) < remoteness(nearest)) nearest = place;
  };
  consider(primaries[partition.value()]);
  std::ranges::for_each(replicas[partition.value()], consider);
  return nearest;
}

std::vector<bool> ClusterMap::Leaders() const {
  std::vector<bool> leads(nodes.size());
  for (const uint16_t primary : primaries) {
    if (primary != kNobody) leads[primary] = true;
  }
  return leads;
}

bool ClusterMap::IsLedHere(int slot) const {
  if (primaries.empty()) return false;
  const PartitionId partition = PartitionOf(Slot(static_cast<uint16_t>(slot)), partition_count);
  const uint16_t primary = primaries[partition.value()];
  return primary != kNobody && nodes[primary].myself;
}

uint16_t ClusterMap::OwnPlace() const {
  const auto own = std::ranges::find_if(nodes, &ClusterNodeView::myself);
  return own == nodes.end() ? kNobody : static_cast<uint16_t>(own - nodes.begin());
}

uint16_t ClusterMap::PrimaryOf(PartitionId partition) const {
  if (primaries.empty()) return kNobody;
  const uint16_t primary = primaries[partition.value()];
  return primary != kNobody && !nodes[primary].failed ? primary : kNobody;
}

bool ClusterMap::PrimaryElsewhere(PartitionId partition) const {
  const uint16_t primary = PrimaryOf(partition);
  return primary != kNobody && !nodes[primary].myself;
}

size_t ClusterMap::SlotsWithoutPrimary() const {
  if (primaries.empty()) return kSlotCount;
  size_t count = 0;
  for (size_t i = 0; i < primaries.size(); ++i) {
    // One that is leaving serves until it has handed over.
    const ClusterNodeView* const primary = primaries[i] == kNobody ? nullptr : &nodes[primaries[i]];
    if (primary != nullptr && (!primary->failed || primary->leaving)) continue;
    count += static_cast<size_t>(
        SlotsOf(PartitionId(static_cast<uint16_t>(i)), partition_count).count());
  }
  return count;
}

std::vector<ClusterSlotRun> SlotRunsOf(const ClusterMap& cluster_map) {
  std::vector<ClusterSlotRun> runs;
  for (size_t i = 0; i < cluster_map.primaries.size(); ++i) {
    const uint16_t primary = cluster_map.primaries[i];
    if (primary == ClusterMap::kNobody) continue;
    const SlotRun slots =
        SlotsOf(PartitionId(static_cast<uint16_t>(i)), cluster_map.partition_count);
    const bool goes_on = !runs.empty() && runs.back().last + 1 == slots.first &&
                         runs.back().primary == primary &&
                         runs.back().replicas == cluster_map.replicas[i];
    if (goes_on) {
      runs.back().last = slots.end - 1;
    } else {
      runs.push_back({slots.first, slots.end - 1, primary, cluster_map.replicas[i]});
    }
  }
  return runs;
}

}  // namespace torc
