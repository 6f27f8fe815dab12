#pragma once

// DriverProcess: a node of the server's own ShardThreads and ClusterMember, on a simulated host. No thread is
// started: they take their turns as events, and each can be held up by itself.

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "command/index_control.h"
#include "loop/shard/cluster_member.h"
#include "loop/shard/shard_threads.h"
#include "sim/driver/sim_host.h"
#include "sim/driver/sim_socket.h"
#include "sim/driver/sim_tier.h"
#include "support/test_shard.h"
#include "wal/null_disk.h"

namespace torc::cluster::sim {

class DriverProcess {
 public:
  // Starts from the machine's disk.
  DriverProcess(DriverWorld* world, size_t machine);
  // As kill -9 does.
  ~DriverProcess();
  DriverProcess(const DriverProcess&) = delete;
  DriverProcess& operator=(const DriverProcess&) = delete;

  SimHost& host() { return host_; }
  const Node& node() const { return member_->consensus().node(); }
  // A new connection to the port of clients, or to standalone-port.
  void Accept(SimSocket socket, bool is_standalone);
  // As SIGTERM does. `stopped` is called when the log is closed, and has to end the process.
  void Leave(std::function<void()> stopped);

  // Threads are numbered as the shards are; the last one is the consensus thread.
  size_t thread_count() const { return threads_.size(); }
  // As the balancer of threads orders it. A shard that does not lead the partition ignores it.
  void MoveToShard(PartitionId partition, size_t shard);
  void HoldUp(size_t thread, int64_t for_us);

  // Of the key's value here, served or a copy; nothing if there is none.
  std::optional<uint64_t> DigestOf(const std::string& key);
  // Whether a lock, an intent or a decision is left here.
  bool HasTransactions();
  bool HasLongCommand() const { return std::ranges::any_of(loops_, &ShardLoop::has_long_command); }
  bool HasStalledIndex() {
    return !first_shard_.shard().services().process->indexes->StalledBuild().empty();
  }
  // What the process would have allocated by itself: keys, logs and snapshots, and a constant for the rest.
  size_t UsedBytes() const;
  // Of the partition's keys in that database; 0 unless it is served here.
  size_t ServedBytesOf(DbIndex db, PartitionId partition);
  uint64_t snapshot_bytes() const { return member_->consensus().snapshot_bytes(); }
  size_t hint_bytes() { return member_->available().items().hint_bytes; }
  const SharedNodeState& shared_state() const { return member_->shared_state(); }
  std::shared_ptr<const ClusterHealth> health() const { return shared_state().health.Get(); }

 private:
  struct Thread {
    SimTime turn_at = kNever;
    SimTime held_until{0};
  };

  size_t ShardOwning(PartitionId partition);
  void MakeShards();
  ClusterMember::Parts PartsOfMember();
  void Wake(size_t thread) { TurnAt(thread, world_->now() + world_->Delay(30)); }
  void TurnAt(size_t thread, SimTime at);
  SimTime TimerFor(MonoUs due);
  void ConsensusTurn();
  void ShowTurn();
  void DropStaleCopies();
  void ShardTurn(size_t index);

  DriverWorld* world_;
  size_t machine_;
  std::vector<Thread> threads_;
  SimHost host_;
  ClusterClock clock_{&host_, [this] { return host_.Mono(); }};
  NullDisk null_disk_;
  Disk* disk_;
  std::unique_ptr<SimTier> tier_ =
      world_->has_tier ? std::make_unique<SimTier>(world_, machine_) : nullptr;
  TestShard first_shard_;
  SnapshotSettings snapshot_settings_;
  InlineWorkQueue snapshot_queue_;
  Snapshots snapshots_;
  ServerOptions server_options_;
  std::unique_ptr<EventLoop> first_events_;
  std::unique_ptr<ShardLoop> first_loop_;
  std::unique_ptr<ShardThreads> other_shards_;  // null: there is one shard
  std::vector<ShardLoop*> loops_;
  std::vector<std::unique_ptr<AllClients>> clients_;
  std::unique_ptr<ClusterMember> member_;
  size_t next_shard_ = 0;
  uint64_t last_client_ = 0;
  bool is_leaving_ = false;
};

}  // namespace torc::cluster::sim
