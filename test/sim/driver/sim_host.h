#pragma once

// SimHost: a simulated machine as Consensus sees it. Frames and finished work wait in an inbox until
// the consensus thread has its next turn, as they wait in the event loop of a server.

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/driver/driver_host.h"
#include "sim/driver/driver_world.h"

namespace torc::cluster::sim {

class SimStreams;
class SimTransport;

class SimHost final : public DriverHost, public Clock, public Entropy {
 public:
  // `wake` asks for a turn of the consensus thread.
  SimHost(DriverWorld* world, size_t machine, std::function<void()> wake,
          std::function<size_t()> used_bytes)
      : world_(world),
        machine_(machine),
        wake_(std::move(wake)),
        used_bytes_(std::move(used_bytes)) {}

  void Post(std::function<void()> event) {
    inbox_.push_back(std::move(event));
    wake_();
  }
  // At the beginning of a turn.
  void Deliver();
  // The process has ended, and its peers' connections are reset.
  void ResetPeers();
  // Whether a shard's replicas have had a turn since the last call.
  bool TakeShardTurn() { return std::exchange(has_streamed_, false); }
  // Between these two the shards' clock runs ahead by DriverWorld::work_step_us for each look. Returns how far.
  void BeginWork() { worked_us_ = 0; }
  int64_t EndWork() { return std::exchange(worked_us_, std::nullopt).value_or(0); }

  // --- DriverHost
  MonoUs Mono() override { return world_->machines[machine_].clock.Mono(world_->now()); }
  UnixMs Wall() override { return world_->machines[machine_].clock.Wall(world_->now()); }
  std::string BootId() override { return std::to_string(world_->machines[machine_].boot + 1); }
  AllocatorStats ReadMemory() override { return {.counted_bytes = used_bytes_()}; }
  std::unique_ptr<WorkQueue> NewQueue(bool is_awaited) override;
  StatusOr<std::unique_ptr<NodeFolder>> OpenFolder(Disk* disk, const std::string& path) override;
  // Nobody answers in time, which is no objection.
  StatusOr<TopologyState> CheckBeforeJoining(const PreJoinQuery& /*query*/) override {
    return TopologyState();
  }
  StatusOr<std::unique_ptr<Transport>> Listen(const BusOptions& options,
                                              const FrameIdentity& identity,
                                              BusHandler* handler) override;
  StatusOr<std::unique_ptr<ShardStreams>> OpenStreams(const ShardStreamsParts& parts) override;
  void Wake() override { wake_(); }
  void Fail() override { world_->Violate(HostOf(machine_) + " ends by itself"); }
  void StartAnew() override { world_->Violate(HostOf(machine_) + " meets a second cluster"); }

  // --- Clock and Entropy
  int64_t WallMs() override { return Wall().value(); }
  int64_t WallUs() override { return Wall().value() * 1000; }
  int64_t MonoNs() override {
    if (worked_us_.has_value()) *worked_us_ += world_->work_step_us;
    return (Mono().value() + worked_us_.value_or(0)) * 1000;
  }
  uint64_t Seed() override { return world_->rng.Next(); }

 private:
  friend class SimQueue;
  friend class SimStreams;
  friend class SimTransport;

  DriverWorld* world_;
  size_t machine_;
  std::function<void()> wake_;
  std::function<size_t()> used_bytes_;
  std::deque<std::function<void()>> inbox_;
  SimTransport* transport_ = nullptr;  // Consensus owns it
  std::vector<SimStreams*> streams_;   // likewise; by shard
  bool has_streamed_ = false;
  std::optional<int64_t> worked_us_;
};

}  // namespace torc::cluster::sim
