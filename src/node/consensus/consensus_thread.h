#pragma once

// ConsensusThread: the server's DriverHost. It runs Consensus on a thread of its own, with the machine's
// clocks, TCP, and threads for the disk. So however long a command runs on a shard, heartbeats go on.

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "net/event_loop.h"
#include "net/timer.h"
#include "node/consensus/consensus.h"
#include "node/driver/driver_host.h"

namespace torc::cluster {

class ConsensusThread final : public DriverHost {
 public:
  // `loop` is the thread's. `fail` ends the process with an error, from any thread.
  ConsensusThread(std::unique_ptr<EventLoop> loop, std::function<void()> fail)
      : fail_(std::move(fail)), loop_(std::move(loop)) {}
  ConsensusThread(const ConsensusThread&) = delete;
  ConsensusThread& operator=(const ConsensusThread&) = delete;

  // `consensus` has started. It must be destroyed after Stop, and before its host.
  // Call it before the shards run.
  void Start(Consensus* consensus, LeaseTrust* lease_trust);
  // Joins the thread, tells the other nodes, and ends the log in order.
  void Stop();
  // The certificate was changed: the bus's new connections use another context. Thread-safe.
  void SetTls(const TlsContext* tls);
  // Thread-safe.
  void Wake() override { loop_->Wake(); }
  // Whether `fail` was called so that the process begins again.
  bool starts_anew() const { return starts_anew_; }

 private:
  // --- DriverHost
  MonoUs Mono() override;
  UnixMs Wall() override;
  std::string BootId() override;
  AllocatorStats ReadMemory() override { return ReadAllocatorStats(); }
  std::unique_ptr<WorkQueue> NewQueue(bool is_awaited) override;
  StatusOr<std::unique_ptr<NodeFolder>> OpenFolder(Disk* disk, const std::string& path) override;
  StatusOr<TopologyState> CheckBeforeJoining(const PreJoinQuery& query) override;
  StatusOr<std::unique_ptr<Transport>> Listen(const BusOptions& options,
                                              const FrameIdentity& identity,
                                              BusHandler* handler) override;
  StatusOr<std::unique_ptr<ShardStreams>> OpenStreams(const ShardStreamsParts& parts) override;
  void Fail() override;
  void StartAnew() override;

  void Main();
  void ArmTimer(MonoUs at);

  std::function<void()> fail_;
  std::unique_ptr<EventLoop> loop_;
  Consensus* consensus_ = nullptr;
  LeaseTrust* lease_trust_ = nullptr;
  Bus* bus_ = nullptr;  // consensus_ owns it
  std::unique_ptr<Timer> tick_;
  MonoUs armed_for_{INT64_MAX};
  std::atomic<bool> starts_anew_ = false;
  std::thread thread_;  // last: it uses the others
};

}  // namespace torc::cluster
