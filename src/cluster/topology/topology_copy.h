#pragma once

// TopologyCopy: the state machine of the topology group's local replica: a TopologyState, its last
// checkpoint, and the applied index. It is to that group what a store is to a data group. A leader
// applies commands before they are committed, so check IsCommitted before acting on the state.

#include <string>

#include "cluster/raft/replica.h"
#include "cluster/topology/topology_state.h"

namespace torc::cluster {

class TopologyCopy {
 public:
  // Entries between two checkpoints. Entries are rare, and a lost state has to be fetched again.
  static constexpr uint64_t kCheckpointEvery = 16;

  // `checkpoint`: the state found on disk, as of `index`; empty for a new copy.
  TopologyCopy(std::string checkpoint, LogIndex index);

  const TopologyState& state() const { return state_; }
  const std::string& checkpoint() const { return checkpoint_; }

  // Carries out a step that the replica requests. Steps come in order, and before any proposal.
  void Do(const StoreStep& step, const ReplicatedLog& log);
  // Stores the bytes of a snapshot that the replica is about to install, or has just installed.
  void ReplaceCheckpoint(std::string bytes) { checkpoint_ = std::move(bytes); }

  // The state after all entries of the replica's log, committed or not.
  TopologyState StateAtEnd(const Replica& replica) const;

  // Whether all applied entries are committed.
  bool IsCommitted(const Replica& replica) const { return applied_ <= replica.committed(); }
  // Whether the whole log is applied and committed.
  bool IsSettled(const Replica& replica) const {
    return IsCommitted(replica) && applied_ == replica.log().last_index();
  }
  // Executes a command at the primary and appends it if it changes anything.
  TopologyResult Propose(const TopologyCommand& command, Replica* replica, MonoUs now, Output* out);
  // Takes a checkpoint if one is due. The resulting write takes its bytes from checkpoint().
  void MaybeCheckpoint(Replica* replica, MonoUs now, Output* out);

 private:
  void Load(LogIndex index);

  TopologyState state_;
  std::string checkpoint_;
  LogIndex applied_;
};

}  // namespace torc::cluster
