#pragma once

// What the whole cluster agrees on: its nodes with zones and weights, where partitions should be,
// and policies (named values). It is the topology group's state machine: every node applies the
// same commands in the same order and arrives at the same epoch. A command that changes nothing, or
// is stale, returns that result and leaves the epoch alone.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/ids.h"

namespace torc::cluster {

enum class NodeStatus : uint8_t {
  kJoining,  // known, not yet given partitions
  kActive,
  kDraining,  // keeps its copies until they have moved
  kDead,      // declared dead; its copies are rebuilt elsewhere
};

struct TopologyNode {
  NodeId id{};
  Incarnation incarnation{};
  std::string address{};
  std::string zone{};
  uint32_t weight = 1;
  NodeStatus status = NodeStatus::kJoining;
  bool operator==(const TopologyNode&) const = default;
};

struct TopologyCommand {
  enum class Kind : uint8_t {
    kFound,         // cluster_id, section_hash, partition_count, copies, nodes and, in bytes, the
                    // first placement: the first command, once
    kJoin,          // nodes[0]: a new node, or a known one with a new incarnation, address or zone
    kSetStatus,     // nodes[0].id and .status
    kSetWeight,     // nodes[0].id and .weight
    kRemove,        // nodes[0].id: a drained or dead node that owns nothing any more
    kSetPlacement,  // bytes: the table; based_on: the epoch it was computed from
    kSetPolicy,     // name, bytes; empty bytes remove it
    kSetCopies,     // copies
  };
  Kind kind{};
  uint64_t cluster_id = 0;
  uint64_t section_hash = 0;
  uint32_t partition_count = 0;
  uint32_t copies = 0;
  std::vector<TopologyNode> nodes{};
  Epoch based_on{};
  std::string name{};
  std::string bytes{};
};

enum class TopologyResult : uint8_t {
  kOk,
  kUnchanged,       // the command changes nothing
  kAlreadyFounded,  // a cluster exists, and cannot be bootstrapped again
  kNotFounded,
  kNoSuchNode,
  kFormerLife,  // the node is known with a later incarnation
  kStale,       // the nodes changed since the epoch this was computed from
  kInvalid,     // outside the limits
};

class TopologyState {
 public:
  static constexpr size_t kNodesMax = 4096;
  static constexpr uint32_t kCopiesMax = 16;
  static constexpr size_t kNameBytesMax = 512;
  static constexpr size_t kPlacementBytesMax = 16 * 1024 * 1024;

  TopologyResult Apply(const TopologyCommand& command);

  bool founded() const { return cluster_id_ != 0; }
  uint64_t cluster_id() const { return cluster_id_; }
  uint64_t section_hash() const { return section_hash_; }  // as HashSection, of the founders
  uint32_t partition_count() const { return partition_count_; }
  // How many copies each partition should have, if there are enough nodes.
  uint32_t copies() const { return copies_; }
  // Grows by one with each change of anything here.
  Epoch epoch() const { return epoch_; }
  const std::map<NodeId, TopologyNode>& nodes() const { return nodes_; }
  const TopologyNode* Find(NodeId id) const;
  const std::string& placement() const { return placement_; }
  const std::map<std::string, std::string>& policies() const { return policies_; }

  // The generation of the topology group (generation.h).
  uint64_t generation() const;
  // Starts a new generation from this state. The epoch jumps past any that the lost voters reached.
  void BeginGeneration(uint64_t next);
  // By partition, the generation below which no replica may lead; partitions past the end have 0.
  // Announcements do not outlive a restart of all nodes; this does.
  std::vector<uint64_t> PartitionGenerations() const;
  static TopologyCommand SetPartitionGenerations(const std::vector<uint64_t>& generations);

  std::string Encode() const;
  static std::optional<TopologyState> Decode(std::string_view bytes);
  bool operator==(const TopologyState&) const = default;

 private:
  TopologyResult Found(const TopologyCommand& command);
  TopologyResult Join(const TopologyNode& node);
  TopologyResult Edit(const TopologyCommand& command);
  TopologyResult SetPlacement(const TopologyCommand& command);
  TopologyResult SetPolicy(const TopologyCommand& command);
  TopologyResult SetCopies(uint32_t copies);

  uint64_t cluster_id_ = 0;
  uint64_t section_hash_ = 0;
  uint32_t partition_count_ = 0;
  uint32_t copies_ = 0;
  Epoch epoch_;
  Epoch nodes_epoch_;  // of the last change of nodes or copies: an earlier placement is stale
  std::map<NodeId, TopologyNode> nodes_;
  std::string placement_;
  std::map<std::string, std::string> policies_;
};

// The payload of a topology log entry, and back; nothing if the bytes are not exactly one command.
std::string EncodeTopologyCommand(const TopologyCommand& command);
std::optional<TopologyCommand> DecodeTopologyCommand(std::string_view bytes);

}  // namespace torc::cluster
