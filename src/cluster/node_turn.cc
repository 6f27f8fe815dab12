#include "cluster/node_turn.h"

#include <optional>
#include <utility>

namespace torc::cluster {
namespace {

constexpr size_t kComplaintsMax = 64;

}  // namespace

void NodeTurn::Send(NodeId to, const NodeAddress& address, std::string payload) {
  output_.frames.push_back({to, address, FrameKind::kReplication, std::move(payload)});
}

void NodeTurn::SendTo(NodeId to, std::string payload) {
  const std::optional<NodeAddress> address = view_->AddressOf(to);
  if (address.has_value() && to != view_->self()) Send(to, *address, std::move(payload));
}

void NodeTurn::Complain(std::string complaint) {
  const bool is_new = complained_.size() < kComplaintsMax && complained_.insert(complaint).second;
  if (is_new) output_.complaints.push_back(std::move(complaint));
}

}  // namespace torc::cluster
