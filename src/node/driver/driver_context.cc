#include "node/driver/driver_context.h"

#include <utility>

namespace torc::cluster {

DriverContext::DriverContext(ConsensusParts parts)
    : ConsensusParts(std::move(parts)), messages(shards.size()) {
  for (int64_t i = 0; i < options->partitions; ++i) {
    trackers.emplace_back(PartitionId(static_cast<uint16_t>(i)));
  }
}

void DriverContext::Forward(std::string_view payload, Lane lane) const {
  for (const NodeView& view : node->Nodes()) {
    if (view.id == node->id() || view.state >= MemberState::kDead) continue;
    bus->Send(view.id, view.address, FrameKind::kForward, payload, lane);
  }
}

void DriverContext::ForwardTo(NodeId to, std::string_view payload) const {
  bus->Send(to, node->AddressOf(to).value_or(NodeAddress()), FrameKind::kForward, payload);
}

}  // namespace torc::cluster
