#pragma once

// What all parts of one simulation share: the event queue, the network, the one source of chance,
// and everything that is on its way from one part to another.

#include <cstdint>
#include <string>
#include <vector>

#include "base/rng.h"
#include "cluster/health/node_report.h"
#include "cluster/raft/group_table.h"
#include "cluster/wire/wire_frame.h"
#include "sim/check_losses.h"
#include "sim/event_queue.h"
#include "sim/history.h"
#include "sim/sim_network.h"
#include "sim/sim_time.h"

namespace torc::cluster::sim {

// A request of the cluster itself: nobody waits for its answer.
inline constexpr uint32_t kNobody = UINT32_MAX;

// A node without a disk has a new id in each life, this much above the last.
inline constexpr uint32_t kNodeIdStride = 1024;
inline uint32_t IndexOf(NodeId id) {
  return static_cast<uint32_t>((id.value() - 1) % kNodeIdStride);
}

// How a client wants a read answered.
enum class Consistency : uint8_t { kLease, kRound, kSession };

struct Request {
  uint32_t client = 0;
  uint32_t operation = 0;  // its id in the history
  uint32_t attempt = 0;
  uint32_t group = 0;
  Acks acks = Acks::kMajority;
  Consistency consistency = Consistency::kLease;
  LogIndex known;  // what the client knows to be committed
  UnitId unit;
  std::vector<Access> accesses;
  uint64_t bootstrap_count = 0;  // no connection outlives all nodes
};

struct Response {
  uint32_t node = 0;
  uint32_t operation = 0;
  uint32_t attempt = 0;
  Result result{};
  LogIndex known;
  uint32_t hint = UINT32_MAX;  // the node that may be primary
  std::vector<Access> accesses;
};

// A partition's state on its way to another node.
struct StateTransfer {
  SnapshotSend send;
  std::string store;
};

// A payload of one node's machine on its way to another's.
struct SimFrame {
  NodeId from;
  NodeId to;                     // none: whoever is at the address
  uint32_t bootstrap_count = 0;  // as in World
  FrameKind kind{};
  std::string payload;
};

struct SimOptions {
  uint32_t nodes = 5;
  uint32_t groups = 8;
  uint32_t copies = 3;
  uint32_t clients = 8;
  Acks acks = Acks::kMajority;
  int64_t think_us_mean = 20'000;
  int64_t clock_ppm_max = 10'000;
  int64_t sync_us = 1'000;
  uint64_t checkpoint_every = 64;      // entries
  int64_t faults_us = 12'000'000;      // how long faults and load go on
  int64_t settle_us = 15'000'000;      // how long the healed cluster has to agree
  int64_t operate_us = 200'000;        // between two looks of the outside at what is wanted
  int64_t suspect_us_min = 1'000'000;  // until gossip tells of a silent node: at least …
  int64_t suspect_us_max = 3'000'000;  // … and at most
  uint64_t events_max = UINT64_MAX;    // more is a storm of messages, which is a violation
  bool cuts_lose_sent = false;         // a cut takes along what is on its way
  bool encodes = false;                // messages between nodes go through their bytes
  // As a full node does: it drops stale copies before their successors come, and sends its present
  // state, not its checkpoint.
  bool drops_stale_copies = false;
  // One of the copies is a witness; in a whole cluster it comes on top.
  bool has_witness = false;
  // A whole cluster: each node runs the machine that a server runs (cluster/node.h). The last group
  // is the topology's, and the first `founders` nodes are those of the config file and begin;
  // others may come later. Else nodes have replicas only, and SimCluster tells them what is wanted.
  bool whole = false;
  uint32_t founders = 0;
  uint32_t late_founders = 0;  // the last of them begin by errands, too
  bool paces_moves = false;    // every second node admits only a few learners at a time
  // Of a whole cluster that is a cache. One that heals gets faults that take quorums away.
  bool is_diskless = false;
  OnQuorumLoss on_quorum_loss = OnQuorumLoss::kWait;
  int64_t replace_after_us = 3'000'000;
  Weather weather;
  ReplicaOptions replica;

  bool heals() const { return on_quorum_loss != OnQuorumLoss::kWait; }
  uint32_t data_groups() const { return whole ? groups - 1 : groups; }
};

class SimNode;

struct World {
  World(const SimOptions& sim_options, uint64_t seed)
      : options(sim_options),
        rng(seed),
        network(sim_options.nodes),
        generations(sim_options.groups),
        breaks(sim_options.groups) {}

  SimOptions options;
  Rng rng;
  SimTime now;
  EventQueue queue;
  SimNetwork network;
  SlotPool<MessageBatch> batches;
  SlotPool<Request> requests;
  SlotPool<Response> responses;
  SlotPool<StateTransfer> transfers;
  SlotPool<SimFrame> frames;
  std::vector<const SimNode*> nodes;
  std::vector<std::pair<uint32_t, uint32_t>> elected;  // (group, node) in the present event
  std::vector<uint64_t> generations;       // [group]: the highest; above 0 a loss was confirmed
  std::vector<std::vector<Break>> breaks;  // [group]
  uint32_t bootstrap_count = 0;            // how often all nodes have forgotten their cluster
  uint64_t trace = 0;                      // hash of everything that happened
  uint64_t messages = 0;                   // batches sent
  uint64_t copies_dropped = 0;
  std::string violation;  // the first broken rule

  // The simulation numbers groups from 0; the topology's is the last of a whole cluster.
  GroupId IdOf(uint32_t group) const {
    return options.whole && group + 1 == options.groups ? kTopologyGroup : GroupId(group);
  }
  uint32_t PlaceOf(GroupId id) const {
    return id == kTopologyGroup ? options.groups - 1 : id.value();
  }
  void Trace(uint64_t value) {
    trace = (trace ^ value) * 0x9e3779b97f4a7c15ULL;
    trace ^= trace >> 29;
  }
  void Violate(std::string what) {
    if (violation.empty()) {
      violation = std::move(what) + " at " + std::to_string(now.value()) + " us";
    }
  }
  void After(int64_t delay_us, EventKind kind, uint32_t node, uint32_t arg, uint32_t life) {
    queue.Push(now + delay_us, kind, node, arg, life);
  }
};

}  // namespace torc::cluster::sim
