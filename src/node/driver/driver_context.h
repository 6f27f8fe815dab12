#pragma once

// DriverContext: what Consensus and its parts have in common. The consensus thread changes it
// only while it holds all shards (shard_drivers.h). In its own turns a shard reads it, changes what
// belongs to its partitions, and appends to the log.

#include <algorithm>
#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "bus/secret_authenticator.h"
#include "cluster/node.h"
#include "node/admin/user_edits.h"
#include "node/available/available_files.h"
#include "node/available/available_node.h"
#include "node/driver/cluster_clock.h"
#include "node/driver/disk_watch.h"
#include "node/driver/driver_host.h"
#include "node/driver/log_damage.h"
#include "node/link_proof.h"
#include "node/shared/cluster_options.h"
#include "node/shared/proposal_tracker.h"
#include "node/shared/shard_link.h"
#include "node/shared/shared_node_state.h"
#include "wal/write_ahead_log.h"

namespace torc::cluster {

// All of these outlive Consensus.
struct ConsensusParts {
  DriverHost* host = nullptr;
  const ClusterOptions* options = nullptr;
  std::vector<std::string> bind{};  // as the directive has it
  uint16_t client_port = 0;
  uint16_t client_tls_port = 0;
  const TlsContext* tls = nullptr;  // for the bus; null: none
  std::string directory{};
  Disk* disk = nullptr;
  Disk* plain_disk = nullptr;  // the same without encryption, for NodeFolder
  Entropy* entropy = nullptr;
  ClusterClock* clock = nullptr;     // the shards' clock, which Consensus sets
  std::vector<ShardPort*> shards{};  // by index
  SharedNodeState* shared_state = nullptr;
  LinkProof* link_proof = nullptr;
  AvailableNode* available = nullptr;
  UserMemory* users = nullptr;  // null: nothing counts as edited
};

struct DriverContext : ConsensusParts {
  explicit DriverContext(ConsensusParts parts);

  MonoUs Mono() const { return host->Mono(); }
  GossipNow Now() const { return {host->Mono(), host->Wall()}; }
  ProposalTracker& Tracker(GroupId group) { return trackers[group.value()]; }
  // The messages for the partition's shard, which gets them at the end of the turn.
  std::vector<ToShard>* Messages(PartitionId partition) {
    return &messages[trackers[partition.value()].shard()];
  }
  void Tell(ToShard message) { Messages(message.partition)->push_back(std::move(message)); }
  // For a message that needs no order with those of replicas. The shard need not be held.
  void Note(size_t shard, ToShard message) { notes[shard].push_back(std::move(message)); }
  // Asks for a turn in which all shards are held. Thread-safe.
  void AskForTurn();
  // As the host's, but all shards are held while a `then` runs.
  std::unique_ptr<WorkQueue> NewQueue(bool is_awaited);
  // As WriteAheadLog::Append. Shards may call them at the same time.
  bool Append(const EntryBatch& entries);
  bool Append(const std::vector<Write>& writes);
  // Returns the position that the log has to reach for them.
  uint64_t AppendAvailable(std::string_view records);
  // The next turn comes at that time at the latest.
  void TickBy(MonoUs at) { tick_at = std::min(tick_at, at); }
  // A frame outside of any group (messages.h) to every other node that is up, or to one of them.
  void Forward(std::string_view payload, Lane lane) const;
  void ForwardTo(NodeId to, std::string_view payload) const;

  LiveSettings settings;                       // as of the last look at the shared state
  std::vector<ProposalTracker> trackers;       // by partition
  std::vector<std::vector<ToShard>> messages;  // by shard
  std::vector<std::vector<ToShard>> notes;     // likewise
  ClusterMap cluster_map;                      // the last that shards were given
  bool routes_changed = false;                 // since `cluster_map` was built
  MonoUs tick_at{INT64_MAX};
  std::atomic<bool> wants_turn = false;
  bool holds_shards = true;
  std::function<void()> hold_shards;
  // The node waits for something that a shard's turn may bring about, and wants a turn after each.
  bool follows_groups = false;
  MonoUs started_at;
  std::mutex log_mutex;  // between shards: guards the log's end and disk_watch
  DiskWatch disk_watch;
  std::string boot_id;  // of this run of the machine
  uint64_t boot = 0;    // its hash; 0: not known

  AvailableFiles available_files{available};

  // Made by Consensus::Recover. Each may use those before it.
  std::unique_ptr<WorkQueue> log_queue;
  std::unique_ptr<WorkQueue> vote_queue;
  std::unique_ptr<NodeFolder> folder;
  std::unique_ptr<WriteAheadLog> log;
  std::unique_ptr<DamageNote> damage;
  // Made by Consensus::Start.
  std::unique_ptr<Node> node;
  std::unique_ptr<SecretAuthenticator> authenticator;  // null: there is no secret
  std::unique_ptr<Transport> bus;
};

}  // namespace torc::cluster
