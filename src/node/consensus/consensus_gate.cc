// Consensus: which frames come from nodes of this cluster (cluster_gate.h).

#include <algorithm>

#include "base/log.h"
#include "cluster/topology/version_record.h"
#include "node/consensus/consensus.h"

namespace torc::cluster {

ClusterGate::Own Consensus::OwnCluster() const {
  return {context_.node->bootstrap().cluster_id, &context_.node->topology(), context_.Mono()};
}

void Consensus::OnFrame(NodeId from, const NodeAddress& source, FrameKind kind,
                        std::string_view payload) {
  if (gate_.Admits(from, context_.bus->PeerClusterId(from), source, kind, payload, OwnCluster())) {
    return OnAdmitted(from, source, kind, payload);
  }
  drivers_.HoldAll();  // so that the next turn looks at the gate
}

void Consensus::LookAtGate() {
  const ClusterGate::Own own = OwnCluster();
  if (!gate_.busy(own)) return;
  context_.node->FoundNotBefore(gate_.returns_until());
  const ClusterGate::Output output =
      gate_.Look(own, [this](NodeId peer) { return context_.bus->PeerClusterId(peer); });
  for (const NodeFrame& frame : output.sends) {
    context_.bus->Send(frame.to, frame.address, frame.kind, frame.payload);
  }
  for (const ClusterGate::Frame& frame : output.admitted) {
    OnAdmitted(frame.from, frame.source, frame.kind, frame.payload);
  }
  for (const std::string& complaint : output.complaints) {
    Log(LogLevel::kWarning, "Cluster: %s", complaint.c_str());
  }
}

// The founders have restarted while this node could not reach them. Their cluster takes the clients' writes.
void Consensus::OnForeign(const NodeAddress& address) {
  const std::vector<NodeAddress>& listed = addresses_.listed();
  if (!IsDiskless(*context_.options) || !gate_.HaveFoundersLeft(address, listed, context_.Mono()))
    return;
  Log(LogLevel::kWarning,
      "Cluster: the nodes of cluster-nodes have restarted and created another cluster. This node "
      "drops its keys, which may be stale, and starts anew to join them");
  context_.host->StartAnew();
}

void Consensus::PublishClusterId() {
  const uint64_t cluster_id = context_.node->bootstrap().cluster_id;
  context_.bus->SetClusterId(cluster_id);
  context_.bus->SetVersionMin(FrameVersionOf(RecordedVersion(context_.node->topology())));
  context_.link_proof->SetCluster(
      cluster_id, !context_.node->founded() ||
                      RecordedVersion(context_.node->topology()) >= kFeatureNodePasses.since);
}

}  // namespace torc::cluster
