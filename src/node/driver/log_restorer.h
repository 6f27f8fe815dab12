#pragma once

// LogRestorer: opens the write-ahead log at the start and replays it: the partitions' data goes to the
// shards, and the replicas' states are collected for the Node. It deals with damage that it finds.

#include <functional>
#include <optional>
#include <string>

#include "base/progress.h"
#include "node/driver/driver_context.h"
#include "node/driver/log_compactor.h"

namespace torc::cluster {

class LogRestorer final : private RecoverySink {
 public:
  // Loads the log's base: the snapshot of all partitions that precedes its first entry.
  using LoadBase = std::function<Status(const std::string& path, DamagedKeys damaged)>;
  using Restore = std::function<void(ToShard)>;

  LogRestorer(DriverContext* context, LogCompactor* compactor)
      : context_(context), compactor_(compactor) {}

  // Makes the context's log. `mark`: where the log is known to have ended. The message of an error
  // is for the operator.
  Status Run(const LoadBase& load, const Restore& restore, const std::optional<EndMark>& mark);

  NodeRecovered& recovered() { return recovered_; }
  const TopologyState& topology() const { return recovered_topology_; }
  // Some replica may lack what it has acknowledged.
  bool may_have_lost_tail() const { return in_doubt_; }

 private:
  // --- RecoverySink
  Status OnClear(GroupId group) override;
  Status OnState(GroupId group, std::string_view bytes) override;
  Status OnInstall(GroupId group, const Checkpoint& checkpoint) override;
  Status OnEntry(GroupId group, LogIndex index, const LogEntry& entry) override;
  bool OnAvailable(uint64_t boot, std::string_view records) override;
  void OnProgress(uint64_t read_bytes, uint64_t total_bytes) override;

  Status CheckKeyTags() const;
  bool HasOtherCopies() const;
  StatusOr<RecoveredLog> ReadLog(const LoadBase& load, const std::optional<EndMark>& mark);
  Status SetLogAside(const Status& why);
  void TakeGroups(RecoveredLog* recovered, const std::optional<EndMark>& mark);
  Status Identify(const RecoveredLog& recovered);

  DriverContext* context_;
  LogCompactor* compactor_;
  Restore restore_;
  uint64_t base_bytes_ = 0;
  uint64_t received_bytes_ = 0;  // bytes of installed snapshots since the base
  bool in_doubt_ = false;
  MonoUs replay_began_at_;
  ProgressLog replay_log_;
  PartitionState recovered_state_;
  TopologyState recovered_topology_;
  std::string recovered_topology_bytes_;
  NodeRecovered recovered_;
};

}  // namespace torc::cluster
