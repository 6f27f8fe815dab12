#pragma once

// ClusterWatch: sees the replicas of all nodes after each turn, and checks what no client could see
// so soon: one leader in a term, one committed entry at an index, no voter that could be elected without
// it, none of an earlier term committed by counting, leases that do not overlap. It also notes where a partition's history breaks, and what must
// survive there (check_losses.h).

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/node.h"
#include "node/wire/call_message.h"
#include "sim/check_losses.h"
#include "sim/driver/driver_world.h"

namespace torc::cluster::sim {

class ClusterWatch {
 public:
  explicit ClusterWatch(DriverWorld* world) : world_(world) {}

  // After a turn of that machine's consensus thread.
  void Look(size_t machine);
  const std::vector<Break>& BreaksOf(PartitionId partition) {
    return breaks_[GroupId(partition.value())];
  }

 private:
  struct CommittedEntry {
    uint64_t hash = 0;
    Term term;
    Term committed_by;                                   // in this term, or an earlier one
    std::vector<std::pair<uint32_t, uint32_t>> appends;  // key and value
  };
  struct Group {
    uint64_t generation = 0;
    std::set<NodeId> knowers;  // of a commit in that generation
    LogIndex commit_max;       // that any replica has had
    std::map<Term, NodeId> leaders;
    std::map<LogIndex, CommittedEntry> committed;
    std::map<std::pair<NodeId, uint64_t>, LogIndex> compared;  // by node and birth
    std::map<std::string, LockRequest> read_locks;  // as of the last entry, by their record
  };

  // False if the node belongs to a cluster that another has taken the place of.
  bool IsOfPresentCluster(const Node& node);
  void CheckLeader(size_t machine, const Replica& replica);
  std::vector<const Replica*> SoundVoters(const Replica& leader) const;
  void CheckVoters(const Replica& leader);
  void CheckHolders(const Replica& leader, bool holds_lease);
  bool HoldsLease(size_t machine, const Replica* replica) const;
  void CheckCommitted(const Node& node, const Replica& replica);
  bool BeginsGeneration(const Replica& replica, const Group& group) const;
  void NoteRecovery(const Node& node, GroupId id);

  DriverWorld* world_;
  int64_t extension_us_ = 0;           // of leases, once a node has seemed far
  std::vector<uint64_t> cluster_ids_;  // the last is the present one
  std::map<GroupId, Group> groups_;
  std::map<GroupId, std::vector<Break>> breaks_;
};

}  // namespace torc::cluster::sim
