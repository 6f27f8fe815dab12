#pragma once

// NodeReport: what a node tells all others of its disk and its groups. Each node judges the cluster's
// health by the reports of all (health_watch.h). The bytes are in FORMAT.md, section 5.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/ids.h"

namespace torc::cluster {

enum class Ailment : uint8_t { kNone, kSlowDisk, kCutLink, kFullDisk, kFailedDisk };
// A failing node keeps no writes.
constexpr bool IsFailing(Ailment ailment) {
  return ailment >= Ailment::kFullDisk;
}

// What becomes of a partition that has lost its quorum (self_healing.h); the most careful choice first.
enum class OnQuorumLoss : uint8_t { kWait, kEmpty, kBestCopy };

// A group that no node leads, as far as the reporting node knows, and what that node has of it.
struct UnservedGroup {
  enum class Copy : uint8_t { kNone, kSound, kDamaged };
  GroupId group;
  uint64_t generation = 0;  // the highest that the node has heard of
  Copy copy = Copy::kNone;
  // The end of the copy's log. Of the topology: 0, and the newest epoch that the node has.
  Term last_term{};
  LogIndex last_index{};
  bool operator==(const UnservedGroup&) const = default;
};

// All lists ascend.
struct NodeReport {
  Ailment ailment = Ailment::kNone;
  bool is_whole = false;    // it has had all its copies since it started
  bool is_damaged = false;  // some replica has lost entries, and has not got them back yet
  bool is_diskless = false;
  OnQuorumLoss on_quorum_loss = OnQuorumLoss::kWait;
  // The groups that it leads with a quorum: those with all their copies, and the others.
  std::vector<GroupId> safe{};
  std::vector<GroupId> at_risk{};
  std::vector<NodeId> voters{};  // of any of these
  std::vector<NodeId> needed{};  // a group at risk would be down without one of them
  std::vector<UnservedGroup> unserved{};
  Epoch epoch{};  // of its topology; only of a node that is set to heal
  bool operator==(const NodeReport&) const = default;
};

// Null if the node does not find the group unserved.
const UnservedGroup* FindUnserved(const NodeReport& report, GroupId group);

// Names one report of one process.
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

// The receiver is to continue a group alone, from what it had reported.
struct RecoveryOrder {
  UnservedGroup from;
  uint64_t generation = 0;  // that it begins
  bool drops_copy = false;  // it begins empty, whatever it has
  bool operator==(const RecoveryOrder&) const = default;
};

inline bool BeginsEmpty(const RecoveryOrder& order) {
  return order.drops_copy || order.from.copy == UnservedGroup::Copy::kNone;
}

void EncodeRecoveryOrders(const std::vector<RecoveryOrder>& orders, std::string* out);
std::optional<std::vector<RecoveryOrder>> DecodeRecoveryOrders(std::string_view bytes);

}  // namespace torc::cluster
