#pragma once

// AvailableFiles: how a node's available keys begin: from their records in the write-ahead log, from the
// log of an earlier release, and from the file with their policy.

#include <optional>
#include <string>
#include <vector>

#include "node/available/available_node.h"
#include "wal/write_ahead_log.h"

namespace torc::cluster {

class AvailableFiles final : private available::ItemLogReader {
 public:
  struct Parts {
    Disk* disk = nullptr;
    std::string directory{};
    WriteAheadLog* log = nullptr;  // it has been replayed
    // Tells one run of the machine from the next. 0: not known, or the log may lack records.
    uint64_t boot = 0;
    uint64_t former_bytes_min = 0;            // another file's word of the former log's size
    std::vector<std::string> prefixes{};      // as configured
    std::optional<AvailablePolicy> policy{};  // the topology's, should the file of it be lost
    uint64_t seed = 0;
    available::Now now{};
  };

  explicit AvailableFiles(AvailableNode* node) : node_(*node) {}

  // --- Before the shards run
  // As RecoverySink::OnAvailable.
  bool Replay(uint64_t boot, std::string_view records, available::Now now);
  // Then, and before frames. The message of an error is for the operator.
  Status Start(Parts parts);

  // --- On the node's thread, while nobody else uses the log
  // It is on the disk before it holds.
  Status Adopt(const AvailablePolicy& policy);

 private:
  void OnWriter(std::optional<PartitionId> partition, const available::Dot& last) override;
  void OnItem(std::string_view name, const available::Item& item) override;
  void OnDrop(std::string_view name) override;
  Vnode& HolderOf(Slot slot) { return node_.VnodeOf(node_.items().HolderOf(slot), parts_.now); }
  void MakeRoom();

  StatusOr<AvailablePolicy> ReadPolicy() const;
  StatusOr<AvailablePolicy> FindPolicy();
  Status WritePolicy(const AvailablePolicy& policy) const;
  Status CheckPrefixes(const AvailableRules& rules);
  void Begin(const AvailablePolicy& policy);
  Status Convert(const std::vector<std::string>& paths);

  AvailableNode& node_;
  Parts parts_;
  uint64_t last_boot_ = 0;  // of the last record
};

}  // namespace torc::cluster
