#pragma once

// ClusterMember: what makes the shards of a process a cluster's node: Consensus, each shard's side of its
// groups, and its forwarder. The server and the simulator boot the same; they differ in the DriverHost, which
// also gives Consensus its turns.

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "loop/shard/shard_loop.h"
#include "node/available/available_node.h"
#include "node/consensus/consensus.h"
#include "node/groups/shard_groups.h"
#include "node/link_proof.h"
#include "node/shared/shard_link.h"
#include "node/shared/shared_node_state.h"

namespace torc {

class ClusterMember {
 public:
  struct Parts {
    // Without the shards and what they share with it, which are added here.
    cluster::ConsensusParts consensus{};
    std::vector<ShardLoop*> loops{};  // by index
    EngineOptions* engine_options = nullptr;
    Snapshots* snapshots = nullptr;
    WorkQueue* disk_queue = nullptr;  // for checkpoints
    OpenColdArchive open_archive = {};
    std::function<MonoUs()> now = {};  // as the host's Mono
    // The CPU time of a shard's thread; null: as the kernel has it.
    std::function<int64_t(Shard&)> cpu_us = {};
    std::function<StatusOr<const TlsContext*>()> peer_tls = {};  // for forwarding
    bool has_memcached_port = false;
  };
  // All parts must outlive it.
  explicit ClusterMember(Parts parts);

  // Reads what the disk has, and opens the bus. Then Consensus wants its first turn. The message of an
  // error is for the operator.
  Status Start();
  // Takes up the secrets that the options have now.
  Status ApplySecrets();

  // For a new client of the standalone port. One thread at a time.
  ClientId NextStandaloneClient() { return ClientId(++last_standalone_client_); }

  cluster::Consensus& consensus() { return *consensus_; }
  cluster::LeaseTrust& lease_trust() { return shared_state_.lease_trust; }
  cluster::ShardGroups& groups(size_t shard) { return *groups_[shard]; }
  cluster::ShardPort& port(size_t shard) { return ports_[shard]; }
  cluster::AvailableNode& available() { return available_; }
  // Thread-safe.
  const cluster::SharedNodeState& shared_state() const { return shared_state_; }

 private:
  const cluster::ClusterOptions& options() const { return *parts_.consensus.options; }
  cluster::ShardGroups::Parts PartsOfGroups(size_t shard);
  // Nothing: no client's commands are forwarded.
  std::optional<NodeAccess> AccessToNodes();

  Parts parts_;
  cluster::SharedNodeState shared_state_;
  cluster::LinkProof link_proof_;
  uint64_t last_standalone_client_;
  cluster::AvailableNode available_;
  std::vector<cluster::ShardPort> ports_;
  std::vector<std::unique_ptr<cluster::ShardGroups>> groups_;
  std::unique_ptr<cluster::Consensus> consensus_;
};

}  // namespace torc
