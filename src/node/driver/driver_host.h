#pragma once

// DriverHost: the machine as Consensus sees it: clocks, memory, network and threads. The server's is
// ConsensusThread; a simulator plays its own. Files are reached through a Disk (torc/env.h).

#include <memory>
#include <string>

#include "base/memory.h"
#include "bus/bus.h"
#include "bus/shard_streams.h"
#include "node/driver/pre_join_check.h"
#include "persist/work_queue.h"
#include "wal/node_folder.h"

namespace torc::cluster {

class DriverHost {
 public:
  // The clock of leases and elections (boot_clock.h), and the time of day. Thread-safe.
  virtual MonoUs Mono() = 0;
  virtual UnixMs Wall() = 0;
  // Tells one run of the machine from the next; empty if that is not known.
  virtual std::string BootId() = 0;
  // The process's, as ReadAllocatorStats.
  virtual AllocatorStats ReadMemory() = 0;

  // `is_awaited`: clients wait for its work. Its `then` runs between two turns of Consensus.
  virtual std::unique_ptr<WorkQueue> NewQueue(bool is_awaited) = 0;
  virtual StatusOr<std::unique_ptr<NodeFolder>> OpenFolder(Disk* disk, const std::string& path) = 0;
  virtual StatusOr<TopologyState> CheckBeforeJoining(const PreJoinQuery& query) = 0;
  // The handler is called between two turns of Consensus.
  virtual StatusOr<std::unique_ptr<Transport>> Listen(const BusOptions& options,
                                                      const FrameIdentity& identity,
                                                      BusHandler* handler) = 0;
  // For each shard in order, after Listen.
  virtual StatusOr<std::unique_ptr<ShardStreams>> OpenStreams(const ShardStreamsParts& parts) = 0;

  // Another turn is wanted at once. Thread-safe.
  virtual void Wake() = 0;
  // The process has to end, with an error.
  virtual void Fail() = 0;
  // The process has to begin again, as a new node.
  virtual void StartAnew() = 0;

 protected:
  ~DriverHost() = default;
};

}  // namespace torc::cluster
