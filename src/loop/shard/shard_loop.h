#pragma once

// ShardLoop: one thread's loop around one shard, in two phases. RunOnce collects what sockets and
// timers have; then the execute phase, outside libuv, parses every complete command of the
// connections that are ready, prefetches the whole batch, executes in order, and sends each
// connection's replies with one write.
//
// The loop keeps the turn, the list of who is ready, and closing; all else is done by its parts, which
// do not know it.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "aof/shard_aof.h"
#include "config/server_options.h"
#include "engine/exchange.h"
#include "engine/shard.h"
#include "engine/world.h"
#include "loop/client_limits.h"
#include "loop/client_table.h"
#include "loop/command_batch.h"
#include "loop/command_router.h"
#include "loop/deadline_timer.h"
#include "loop/fill_waits.h"
#include "loop/forward/node_forwarder.h"
#include "loop/held_replies.h"
#include "loop/idle_spin.h"
#include "loop/long_command.h"
#include "loop/loop_stats.h"
#include "loop/order/write_order.h"
#include "loop/output_account.h"
#include "loop/parked_clients.h"
#include "loop/remote_requests.h"
#include "loop/reply_sender.h"
#include "loop/shard_borrower.h"
#include "loop/shard_replication.h"
#include "loop/tick_timer.h"
#include "loop/turn_slices.h"
#include "loop/user_quotas.h"
#include "loop/wait_times.h"
#include "net/event_loop.h"
#include "node/groups/shard_groups.h"

namespace torc {

class ShardLoop;

// The shards of a process that has several.
struct ShardPool {
  ShardPool(size_t shard_count, bool spin)
      : world(shard_count, spin, [this](size_t shard) { Wake(shard); }) {}
  void Wake(size_t shard);

  World world;
  MemoryLedger ledger;
  std::shared_ptr<KeyHolds> holds = std::make_shared<KeyHolds>();
  std::vector<Exchange*> exchanges;  // by index, as the others
  std::vector<Shard*> shards;
  std::vector<ShardLoop*> loops;
};

class ShardLoop final : public ConnectionOwner, public BusyHost {
 public:
  // All must outlive the loop object.
  ShardLoop(EventLoop* loop, Shard* shard, const ServerOptions* options);
  ~ShardLoop();

  // A new connection, already admitted.
  void Serve(Stream stream, ClientId id, ClientProtocol protocol = ClientProtocol::kResp);
  // Until the event loop is asked to stop.
  void Run();
  // The parts of Run, for a simulator: whether the event loop may wait, and what follows its RunOnce.
  // Turn returns whether the thread has only background work, and should rest for a moment.
  EventLoop::Wait NextWait();
  bool Turn();
  EventLoop& loop() { return *loop_; }
  Shard& shard() { return *shard_; }
  // If set before Run, it is called between commands, at least once a second.
  std::function<void()> on_tick;

  // --- Several shards (shard_loop_peers.cc)
  // Before Run, when the group's shards and loops are there. The group must outlive the loop.
  void Join(ShardPool* group);
  // When no thread runs any more: sessions that the others know may end.
  void Part();
  // Runs `work` on this thread with all shards lent to it, soon. From this thread, at any time.
  void RunAlone(std::function<void()> work) { borrower_.RunAlone(std::move(work)); }
  const Exchange* exchange() const { return remote_.exchange(); }
  // Sends what clients still have to get, within a short while, and closes all.
  void CloseAll();

  ShardReplication& replication() { return replication_; }
  LoggedShard& logged() { return held_; }

  ClientTable& clients() { return clients_; }
  const LoopFigures& figures() const { return stats_.figures(); }
  // Clients whose command waits for the end of a pause.
  const ParkedClients& parked() const { return parked_; }
  // Whether replies leave through io_uring.
  bool uses_ring() const { return sender_.uses_ring(); }
  void Ready(Connection* connection) override;

  // From now on the shard's partitions are a cluster's; before Run. Must outlive the loop. `access`:
  // clients are answered for keys that other nodes lead, too; without it they are told where to go.
  void JoinCluster(cluster::ShardGroups* groups, std::optional<NodeAccess> access);

  // --- BusyHost: shard_loop_yield.cc
  void StopOthers() override;
  bool may_yield() const override { return long_command_.is_running(); }
  void Yield() override;
  bool stop_requested() const override;
  // A command has yielded, and needs further turns.
  bool has_long_command() const { return long_command_.is_paused(); }

  // The commands that are parked for these causes are tried again.
  void WakeParked(WaitCauses causes);

 private:
  using Work = CommandBatch::Work;

  // What a turn does between the event loop and the execute phase, and behind that.
  void BeginTurn();
  void EndTurn();
  void ExecuteReady();
  // Runs commands by `work`, and counts them and their time.
  template <typename Function>
  void Measure(const Function& work);
  // Tells tracking clients and the log what the commands of the batch have changed.
  void HandOverEffects() {
    if (pool_ == nullptr) shard_->SendBroadcasts();
    log_.HandOver();
  }
  // What follows once the commands of the batch have run.
  void FinishBatch();

  // --- Several shards
  // Between the event loop and the execute phase.
  void ReceiveBatches();
  // Requests of other shards' clients that were taken out of their batches.
  void RunLate();
  // Wakes the commands that any shard has parked for these causes, and serves blocked clients.
  void WakeEverywhere(WaitCauses causes);
  void WakeHere(WaitCauses causes);
  // Another shard may have this one for a while. Who is yet to be served is ready again then.
  void LendIfAsked();
  void RunBorrowed();
  void WatchProcess();
  // Whether nobody else knows the connection; if not, its end comes later.
  bool MayClose(Connection& connection);
  void CollectOutput();
  // Executes the batch's current work, on the stack of long commands if it may need that.
  void Execute() {
    const bool may_yield = batch_.current().may_yield && !has_long_command() && !serves_busy();
    may_yield ? ExecuteOnOwnStack() : ExecuteCurrent();
  }
  void ExecuteCurrent();
  // Runs the commands; returns how many were run.
  size_t RunCommands(const Work& work);
  // The same, also where a large request fills blocks of its own, which its values may keep.
  size_t RunWork(const Work& work);
  // Sends the replies of all connections just served.
  void SendReplies();
  void Finish(const Work& work);
  // Closes a connection whose client has ended it.
  void SeeOff(Connection& connection);
  void Close(Connection* connection);

  // --- Long commands: shard_loop_yield.cc
  void ExecuteOnOwnStack();
  // Runs a slice of the command that has yielded. Returns whether it has ended.
  bool ResumeLongCommand();
  void EndLongCommand();
  // Stands for a turn of each shard while this one's script is slow.
  void BusyTurn();
  void AnswerBusy();
  // Some shard's script is slow, and has all shards: only commands with kAllowBusy run.
  bool serves_busy() const { return !shard_->gate().busy.empty(); }
  // On the shard's own thread: that script is its own.
  bool has_slow_script() const { return has_long_command() && serves_busy(); }

  // --- shard_loop_tick.cc
  void OnTick();
  // How late the next tick may come while nothing happens.
  int64_t IdleWaitMs() const;
  void TickProcess(bool second_over);

  EventLoop* loop_;
  Shard* shard_;
  const ServerOptions* options_;
  ClientTable clients_;
  ClientLimits limits_;
  OutputAccount output_;
  TickTimer tick_;
  DeadlineTimer deadline_timer_;
  DeadlineTimer transaction_timer_;
  FillWaits fill_waits_;
  UserQuotas quotas_;
  LoopStats stats_;
  CommandBatch batch_;
  ReplySender sender_;
  ShardReplication replication_;
  ShardAof log_;
  HeldReplies held_{loop_, &log_, this};
  WaitTimes wait_times_{&shard_->services(), &log_, &batch_};
  LongCommand long_command_;
  CommandBatch long_batch_;       // has its work, from the first yield on
  ShardSet long_command_shards_;  // those that it had borrowed, if any
  ShardBorrower borrower_;
  RemoteRequests remote_;
  CommandRouter router_;
  WriteOrder order_;
  std::vector<Connection*> ready_;
  std::vector<Session*> noted_;  // with new output, from the outbox
  ParkedClients parked_;
  IdleSpin idle_spin_;
  TurnSlices slices_;             // of a cluster's node
  bool background_work_ = true;   // Tick has more to do, or has not run yet
  bool background_steps_ = true;  // StepBackground has, or was not asked yet

  cluster::ShardGroups* groups_ = nullptr;    // null: this is no cluster's node
  std::unique_ptr<NodeForwarder> forwarder_;  // null: its clients are told where to go
  ShardPool* pool_ = nullptr;                 // null: there is one shard
  bool process_work_asked_ = false;
  bool reborrowing_ = false;  // a command that yielded waits for the shards it had
};

}  // namespace torc
