#include "node/driver/log_damage.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/small_file.h"
#include "cluster/topology/topology_codec.h"

namespace torc::cluster {
namespace {

constexpr const char* kDamageNoteName = "damaged";
// A folder that was last used longer ago may be a whole one from a snapshot of the disk.
constexpr int64_t kLongAgoMs = 3'600'000;

}  // namespace

DamageNote::DamageNote(Disk* disk, std::string directory)
    : disk_(disk),
      directory_(std::move(directory)),
      exists_(disk->Open(directory_ + "/" + kDamageNoteName, Disk::Mode::kRead).ok()) {}

Status DamageNote::Write(const std::string& found) {
  Log(LogLevel::kWarning,
      "Cluster: clusterdir is damaged: %s. This node gets what it lacks from the others, and until "
      "then votes only for the longest log of all copies. Check its disk",
      found.c_str());
  if (exists_) return Status::Ok();
  exists_ = true;
  return ReplaceWholeFile(disk_, directory_, kDamageNoteName, found + "\n");
}

void DamageNote::Remove() {
  if (std::exchange(exists_, false)) (void)disk_->Remove(directory_ + "/" + kDamageNoteName);
}

std::string SuspicionOf(const RecoveredLog& log, const std::optional<EndMark>& mark, UnixMs now) {
  if (log.is_new) return "";
  if (!log.is_whole) {
    return "this machine went down before its disk had all of the log (cluster-durability was "
           "below disk)";
  }
  if (log.cut_bytes > 0 && log.demise == Demise::kProcess) return "the log ends inside a write";
  if (!mark.has_value()) {
    return log.was_closed ? "" : "nothing says where the log ended when this node was killed";
  }
  return now - mark->at > kLongAgoMs ? "this node's folder was last used more than an hour ago"
                                     : "";
}

std::vector<Write> BearLostAgain(RecoveredLog* log) {
  std::vector<Write> writes;
  for (GroupState& group : log->groups) {
    if (!std::ranges::binary_search(log->lost_births, group.group)) continue;
    // A founder's first replicas need their first members, which the record of the bootstrap has.
    group.state.has_lost_birth = group.state.self.birth == 0;
    if (group.state.has_lost_birth) continue;
    group.state.retired = false;
    Write& birth = writes.emplace_back();
    birth.kind = Write::Kind::kBirth;
    birth.group = group.group;
    birth.self = group.state.self;
    birth.term = group.state.term;
    birth.vote = group.state.vote;
  }
  return writes;
}

std::optional<NodeState> IdentityInLog(const NodeState& filed, const RecoveredLog& log,
                                       TopologyState topology) {
  if (log.groups.empty()) return std::nullopt;
  const GroupState& last = log.groups.back();
  for (const LogEntry& entry : last.state.entries) {
    if (last.group != kTopologyGroup || topology.founded()) break;
    if (const auto command = DecodeTopologyCommand(entry.payload)) topology.Apply(*command);
  }
  const Member& self = last.state.self;
  const bool is_right = filed.node == self.node && filed.incarnation == self.incarnation &&
                        (filed.cluster_id != 0 || !topology.founded());
  if (is_right) return std::nullopt;
  BootstrapState bootstrap;
  bootstrap.cluster_id = topology.founded() ? topology.cluster_id() : filed.cluster_id;
  return NodeState{.node = self.node,
                   .incarnation = self.incarnation,
                   .cluster_id = bootstrap.cluster_id,
                   .bootstrap = EncodeBootstrapState(bootstrap)};
}

}  // namespace torc::cluster
