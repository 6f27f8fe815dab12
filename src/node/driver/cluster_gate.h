#pragma once

// ClusterGate: keeps clusters apart that share a name and a secret. It stands between the bus and the
// node, and lets a frame through only if its sender is known to belong to this node's cluster.
//
// The bus refuses a peer whose hello has another cluster id. That leaves two kinds of peers:
//
//   Without a cluster   A new, wiped or bootstrapping node exchanges gossip only with others like it, so it
//                       has nothing that it could carry from one cluster to another. It gets its id by
//                       bootstrap, or from the topology of the nodes that it was told to join; a cluster
//                       that merely dials its address does not get it. But a node without a disk has
//                       forgotten the nodes that were added, so it also joins a cluster that dials it and
//                       was founded by its own configuration.
//   Of version 1        Their hellos have no id. Such a peer belongs here if the topology has it, or
//                       if its own topology, for which it is asked, has our id.
//
// Questions for the topology and the messages of bootstrap always pass. Other frames wait a short
// while for their sender to be recognized.
//
// Pure. On the consensus thread.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/node_types.h"
#include "cluster/topology/topology_state.h"

namespace torc::cluster {

// Which cluster the nodes of a list belong to, as far as they have answered.
class ClusterPoll {
 public:
  void Add(NodeId node, uint64_t cluster_id) { ids_[node] = cluster_id; }
  bool empty() const { return ids_.empty(); }
  // The id that more than half of `asked_count` nodes have; 0 if there is none.
  uint64_t Majority(size_t asked_count) const;
  // The id that more nodes have than any other; 0 if there is none.
  uint64_t Plurality() const;

 private:
  size_t CountOf(uint64_t cluster_id) const;

  std::map<NodeId, uint64_t> ids_;
};

class ClusterGate {
 public:
  static constexpr int64_t kHoldUs = 1'000'000;
  static constexpr size_t kHeldBytesMax = size_t{4} << 20;
  static constexpr int64_t kAskUs = 100'000;
  // How long a node waits for further answers when no cluster has most of its seeds.
  static constexpr int64_t kPollUs = 200'000;

  // This node's present state.
  struct Own {
    uint64_t cluster_id = 0;  // 0: none yet
    const TopologyState* topology = nullptr;
    MonoUs now;
  };
  struct Frame {
    NodeId from;
    NodeAddress source;
    FrameKind kind{};
    std::string payload;
  };
  struct Output {
    std::vector<NodeFrame> sends;
    std::vector<Frame> admitted;  // frames that were held until their sender was recognized
    std::vector<std::string> complaints;
  };

  // A node of the cluster that this one is to join: by the configuration, or by CLUSTER MEET.
  void AddSeed(const NodeAddress& address);
  // For a node without a disk. `section_hash`: of its configuration, as in TopologyState.
  void ReturnToClusterOf(uint64_t section_hash) { own_section_hash_ = section_hash; }
  // Until then the node is in touch with such a cluster, and must found none.
  MonoUs returns_until() const { return returns_until_; }
  // A node of another cluster answers at `address`. Returns whether that is so now at most of the addresses
  // of the founders in `listed`.
  bool HaveFoundersLeft(const NodeAddress& address, std::span<const NodeAddress> listed,
                        MonoUs now);
  // Whether the node may have the frame now. `told_id`: as Bus::PeerClusterId.
  bool Admits(NodeId from, std::optional<uint64_t> told_id, const NodeAddress& source,
              FrameKind kind, std::string_view payload, const Own& own);
  // Whether Look may have something to do.
  bool busy(const Own& own) const;
  Output Look(const Own& own, const std::function<std::optional<uint64_t>(NodeId)>& told_id_of);

 private:
  struct Held {
    Frame frame;
    MonoUs until;
  };
  // A peer whose hello has no id.
  struct Unproven {
    uint64_t cluster_id = 0;  // of the topology that it has sent; 0: none yet
    MonoUs ask_at{INT64_MIN};
  };

  bool IsOurs(NodeId peer, std::optional<uint64_t> told_id, const Own& own) const;
  bool AdmitsTopology(NodeId from, const NodeAddress& source, std::string_view payload,
                      const Own& own);
  void NoticeOutsider(NodeId from, bool has_cluster, const NodeAddress& source,
                      std::string_view gossip, MonoUs now);
  void AskForProof(NodeId peer, const NodeAddress& source, const Own& own);
  void AskSeeds(MonoUs now);
  void Hold(Frame frame, MonoUs now);
  void Complain(std::string complaint);

  std::vector<NodeAddress> seeds_;
  // Nodes that have sent CLUSTER MEET to this one, which has no seeds.
  std::set<NodeId> inviters_;
  std::optional<uint64_t> own_section_hash_;
  std::set<NodeId> dialers_;  // of some cluster; with own_section_hash_ they are asked which
  MonoUs returns_until_{INT64_MIN};
  std::map<size_t, MonoUs> foreign_until_;  // by place in cluster-nodes
  MonoUs ask_at_{INT64_MIN};
  // Since when the gate has ignored a cluster that no seed belongs to.
  std::optional<MonoUs> ignoring_since_;
  ClusterPoll poll_;
  MonoUs poll_ends_at_{INT64_MIN};
  std::map<NodeId, Unproven> unproven_;
  std::deque<Held> held_;
  size_t held_bytes_ = 0;
  std::set<std::string> complained_;
  Output output_;
};

}  // namespace torc::cluster
