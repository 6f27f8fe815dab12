// Consensus: which frames come from nodes of this cluster (cluster_gate.h).

#include <algorithm>

#include "base/log.h"
#include "node/driver/boot_clock.h"
#include "node/driver/consensus.h"

namespace torc::cluster {

ClusterGate::Own Consensus::OwnCluster() const {
  return {node_->bootstrap().cluster_id, &node_->topology(), BootNow()};
}

void Consensus::OnFrame(NodeId from, const NodeAddress& source, FrameKind kind,
                        std::string_view payload) {
  if (gate_.Admits(from, bus_->PeerClusterId(from), source, kind, payload, OwnCluster())) {
    OnAdmitted(from, source, kind, payload);
  }
}

void Consensus::LookAtGate() {
  const ClusterGate::Own own = OwnCluster();
  if (!gate_.busy(own)) return;
  const ClusterGate::Output output =
      gate_.Look(own, [this](NodeId peer) { return bus_->PeerClusterId(peer); });
  for (const NodeFrame& frame : output.sends) {
    bus_->Send(frame.to, frame.address, frame.kind, frame.payload);
  }
  for (const ClusterGate::Frame& frame : output.admitted) {
    OnAdmitted(frame.from, frame.source, frame.kind, frame.payload);
  }
  for (const std::string& complaint : output.complaints) {
    Log(LogLevel::kWarning, "Cluster: %s", complaint.c_str());
  }
}

void Consensus::PublishClusterId() {
  const uint64_t cluster_id = node_->bootstrap().cluster_id;
  const auto tells_id = [this](const NodeView& view) {
    const bool is_peer =
        view.id != node_->id() && view.status.has_value() && view.state < MemberState::kDead;
    return !is_peer || bus_->PeerClusterId(view.id).has_value();
  };
  bus_->SetClusterId(cluster_id);
  parts_.link_proof->SetCluster(cluster_id,
                                node_->founded() && std::ranges::all_of(node_->Nodes(), tells_id));
}

}  // namespace torc::cluster
