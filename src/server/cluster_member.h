#pragma once

// ClusterMember: what the server adds to be a cluster's node: the consensus thread, and each shard's
// side of its groups.

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "node/available/available_node.h"
#include "node/consensus/consensus_thread.h"
#include "node/groups/shard_groups.h"
#include "node/link_proof.h"
#include "node/shared/cluster_options.h"
#include "node/shared/shard_link.h"
#include "node/shared/shared_node_state.h"

namespace torc {

class ClusterMember {
 public:
  struct Parts {
    const cluster::ClusterOptions* options = nullptr;
    struct ShardParts {
      cluster::ShardGroups::Parts groups{};  // as far as the server knows them
      EventLoop* loop = nullptr;
    };
    std::vector<ShardParts> shards{};  // by index
    std::function<void()> fail = {};   // ends the process with an error; any thread
    Disk* disk = nullptr;
    Disk* plain_disk = nullptr;
    Entropy* entropy = nullptr;
    cluster::ClusterClock* clock = nullptr;  // the shards'
    std::string directory{};                 // the server's working directory
    std::vector<std::string> bind{};
    uint16_t port = 0;
    uint16_t tls_port = 0;
    const TlsContext* tls = nullptr;  // for connections to other nodes; null: none
    cluster::UserMemory* users = nullptr;
  };
  // All parts must outlive it.
  explicit ClusterMember(Parts parts);

  // Reads what the disk has, and begins to take part. The message of an error is for the operator.
  Status Start();
  // Hands over what this node leads, and ends the shard's loop then. A second call ends it at once.
  void Leave();
  // Takes up the secrets that the options have now.
  Status ApplySecrets();
  void SetTls(const TlsContext* tls) { consensus_.SetTls(tls); }
  // Tells the others, and ends the log in order.
  void Stop() { consensus_.Stop(); }
  cluster::ShardGroups& groups(size_t shard) { return *groups_[shard]; }
  const cluster::LinkProof& link_proof() const { return link_proof_; }
  std::atomic<uint64_t>* commands_forwarded() { return &shared_state_.commands_forwarded; }
  const cluster::AvailableNode& available() const { return available_; }

  // Any thread.
  std::shared_ptr<const ClusterHealth> health() const { return shared_state_.health.Get(); }

 private:
  cluster::ConsensusParts PartsOfConsensus();

  Parts parts_;
  cluster::SharedNodeState shared_state_;
  cluster::LinkProof link_proof_;
  cluster::AvailableNode available_;
  std::vector<std::unique_ptr<cluster::ShardPort>> ports_;
  std::vector<std::unique_ptr<cluster::ShardGroups>> groups_;
  cluster::ConsensusThread consensus_;
  bool leaving_ = false;
};

}  // namespace torc
