#pragma once

// DriverProcess: a node as the server puts it together, with Consensus, the write-ahead log, and
// ShardGroups on engine shards. Its threads take their turns as events, and each can be held up by
// itself. A call runs on the shard that has its key, without socket, parser or forwarder.

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/driver/consensus.h"
#include "node/shard/shard_groups.h"
#include "node/sim/sim_host.h"
#include "support/test_shard.h"

namespace torc::cluster::sim {

// Commands that a client sends together, on a connection of their own.
struct DriverCall {
  std::string key;
  std::vector<std::vector<std::string>> commands;
  // With the bytes of all replies; with nothing if the node closes the connection.
  std::function<void(std::optional<std::string>)> answer;
  bool is_standalone = false;  // it comes by standalone-port
  SimTime multi_at{0};         // the client sends no MULTI before
};

class DriverProcess {
 public:
  // Starts from the machine's disk.
  DriverProcess(DriverWorld* world, size_t machine);
  // As kill -9 does.
  ~DriverProcess();
  DriverProcess(const DriverProcess&) = delete;
  DriverProcess& operator=(const DriverProcess&) = delete;

  SimHost& host() { return host_; }
  void Receive(DriverCall call);
  // As SIGTERM does. `stopped` is called when the log is closed, and has to end the process.
  void Leave(std::function<void()> stopped);

  // Threads are numbered as the shards are; the last one is the consensus thread.
  size_t thread_count() const { return threads_.size(); }
  void HoldUp(size_t thread, int64_t for_us);

  // Of the key's value here, served or a copy; nothing if there is none.
  std::optional<uint64_t> DigestOf(const std::string& key);
  // Whether a lock, an intent or a decision is left here.
  bool HasTransactions();
  std::shared_ptr<const ClusterHealth> health() const { return shared_state_.health.Get(); }

 private:
  struct Thread {
    SimTime turn_at = kNever;
    SimTime held_until{0};
  };
  struct Running {
    DriverCall call;
    Session session;
    size_t next = 0;  // of the commands
    bool is_deferred = false;
    std::vector<uint64_t> tickets;
  };
  struct ShardSide {
    Shard* shard = nullptr;
    ShardPort port;
    std::unique_ptr<ShardGroups> groups;
    std::list<Running> calls;
    SimTime tick_at{0};
  };

  ConsensusParts PutTogether();
  Status Start();
  ShardSide& SideOf(const std::string& key);
  void Wake(size_t thread) { TurnAt(thread, world_->now() + world_->Delay(30)); }
  void TurnAt(size_t thread, SimTime at);
  SimTime TimerFor(MonoUs due);
  void ConsensusTurn();
  void ShardTurn(size_t index);
  void Execute(ShardSide& side, Running& running) const;
  // Whether the call is over.
  static bool Answer(ShardSide& side, Running& running);

  DriverWorld* world_;
  size_t machine_;
  std::vector<Thread> threads_;
  SimHost host_;
  ClusterClock clock_{&host_, [this] { return host_.Mono(); }};
  TestShard first_shard_;
  std::vector<std::unique_ptr<Shard>> other_shards_;
  SharedNodeState shared_state_;
  LinkProof link_proof_{"", "torc", &host_};
  AvailableNode available_{{}, "torc", first_shard_.commands()};
  SnapshotSettings snapshot_settings_;
  InlineWorkQueue snapshot_queue_;
  Snapshots snapshots_;
  std::vector<ShardSide> sides_;
  Consensus consensus_;
  uint64_t last_client_ = 0;
  bool is_leaving_ = false;
};

}  // namespace torc::cluster::sim
