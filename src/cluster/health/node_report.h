#pragma once

// NodeReport: what a node tells all others about its disk and its groups. Each node judges the
// cluster's health from all reports (health_watch.h). The bytes are in FORMAT.md, section 5.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/ids.h"

namespace torc::cluster {

enum class Ailment : uint8_t { kNone, kSlowDisk, kCutLink, kFullDisk, kFailedDisk };
// A failing node cannot persist writes.
constexpr bool IsFailing(Ailment ailment) {
  return ailment >= Ailment::kFullDisk;
}

// What happens to a partition that has lost its quorum (self_healing.h); the most cautious first.
enum class OnQuorumLoss : uint8_t { kWait, kEmpty, kBestCopy };

// A group without a leader, as far as the reporting node knows, and that node's copy of it.
struct UnservedGroup {
  enum class Copy : uint8_t { kNone, kSound, kDamaged };
  GroupId group;
  uint64_t generation = 0;  // the highest that the node has heard of
  Copy copy = Copy::kNone;
  // The end of the copy's log. For the topology group: term 0, and the node's newest epoch.
  Term last_term{};
  LogIndex last_index{};
  bool operator==(const UnservedGroup&) const = default;
};

// How busy and how full a node is. It changes only in steps, so that an idle node sends no reports.
struct ReportedLoad {
  static constexpr uint32_t kThreadsMax = 1024;
  static constexpr uint64_t kBytesMax = uint64_t{1} << 50;

  uint32_t threads = 1;          // its shards
  uint32_t cpu_percent = 0;      // of one core, all shards together
  uint32_t evictions_per_s = 0;  // that cost a hit; earlier releases count all
  uint64_t limit_bytes = 0;      // maxmemory, or else the machine's memory; 0: not known
  uint64_t used_bytes = 0;       // without the logs' tails
  uint64_t data_bytes = 0;       // part of that: the keys of its partitions
  bool evicts = false;           // by its maxmemory-policy
  bool balances = true;          // cluster-balance
  bool is_moving = false;        // some partition that it leads is not where the placement wants it
  bool operator==(const ReportedLoad&) const = default;
};

// A replica of the reporting node that has a CopyFault.
struct FaultyCopy {
  GroupId group;
  uint64_t birth = 0;
  auto operator<=>(const FaultyCopy&) const = default;
};

// What is amiss in a node's stores without concerning a certain partition; bits.
enum StoreTrouble : uint8_t { kTierTakesNoKeys = 32, kIndexBuildStalls = 64 };

// All lists are sorted in ascending order.
struct NodeReport {
  Ailment ailment = Ailment::kNone;
  bool is_whole = false;    // all its replicas have caught up since it started
  bool is_damaged = false;  // some replica has lost entries, and has not got them back yet
  bool is_diskless = false;
  bool is_fenced = false;  // it would give up any lead at once (self_healing.h)
  OnQuorumLoss on_quorum_loss = OnQuorumLoss::kWait;
  // The groups that it leads with a quorum: those with all their copies, and the others.
  std::vector<GroupId> safe{};
  std::vector<GroupId> at_risk{};
  std::vector<NodeId> voters{};  // the voters of all these groups
  std::vector<NodeId> needed{};  // nodes without which a group at risk would be down
  std::vector<UnservedGroup> unserved{};
  Epoch epoch{};                       // of its topology; set only if self-healing is enabled
  std::optional<ReportedLoad> load{};  // earlier releases report none
  std::vector<FaultyCopy> faulty{};    // likewise
  uint8_t store_troubles = 0;
  bool operator==(const NodeReport&) const = default;
};

// Returns null if the report does not list the group as unserved.
const UnservedGroup* FindUnserved(const NodeReport& report, GroupId group);

// Identifies one report of one process.
struct ReportStamp {
  uint64_t run = 0;  // random; 0: there is no report
  uint64_t number = 0;
  bool operator==(const ReportStamp&) const = default;
};

struct ReportMessage {
  ReportStamp own{};                   // the sender's present report
  ReportStamp held{};                  // the receiver's report that the sender has
  std::optional<NodeReport> report{};  // nothing: the message only acknowledges
};

void EncodeReport(const ReportMessage& message, std::string* out);
std::optional<ReportMessage> DecodeReport(std::string_view bytes);

// Orders the receiver to recover a group as its only voter, from the copy that it has reported.
struct RecoveryOrder {
  UnservedGroup from;
  uint64_t generation = 0;  // the new generation
  bool drops_copy = false;  // the group restarts empty, even if there is a copy
  bool operator==(const RecoveryOrder&) const = default;
};

inline bool BeginsEmpty(const RecoveryOrder& order) {
  return order.drops_copy || order.from.copy == UnservedGroup::Copy::kNone;
}

void EncodeRecoveryOrders(const std::vector<RecoveryOrder>& orders, std::string* out);
std::optional<std::vector<RecoveryOrder>> DecodeRecoveryOrders(std::string_view bytes);

}  // namespace torc::cluster
