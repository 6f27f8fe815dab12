#pragma once

// What the topology group's replica on this node replicates: a TopologyState, its last checkpoint,
// and how far it has come. To that group it is what a store is to a data group. A primary's copy
// runs ahead of what is agreed on, so whoever acts on it asks IsCommitted first.

#include <string>

#include "cluster/raft/replica.h"
#include "cluster/topology/topology_state.h"

namespace torc::cluster {

class TopologyCopy {
 public:
  // Entries between two checkpoints: they are few, and what is lost with a state costs a fetch.
  static constexpr uint64_t kCheckpointEvery = 16;

  // `checkpoint`: the bytes found on disk at `index`; none for a copy that begins.
  TopologyCopy(std::string checkpoint, LogIndex index);

  const TopologyState& state() const { return state_; }
  const std::string& checkpoint() const { return checkpoint_; }

  // Does a step that the replica asks for. Steps come in order and before anything is proposed.
  void Do(const StoreStep& step, const ReplicatedLog& log);
  // The bytes of a received state that the replica is about to install, or has.
  void ReplaceCheckpoint(std::string bytes) { checkpoint_ = std::move(bytes); }

  // With all entries of the replica's log, agreed on or not.
  TopologyState StateAtEnd(const Replica& replica) const;

  // The group has agreed on the state.
  bool IsCommitted(const Replica& replica) const { return applied_ <= replica.committed(); }
  // Nor is anything else under way: the state is that of the end of the log.
  bool IsSettled(const Replica& replica) const {
    return IsCommitted(replica) && applied_ == replica.log().last_index();
  }
  // Executes a command at the primary and appends it if it changes anything.
  TopologyResult Propose(const TopologyCommand& command, Replica* replica, MonoUs now, Output* out);
  // Takes a checkpoint if it is time. The write that asks for it goes with checkpoint().
  void MaybeCheckpoint(Replica* replica, MonoUs now, Output* out);

 private:
  void Load(LogIndex index);

  TopologyState state_;
  std::string checkpoint_;
  LogIndex applied_;
};

}  // namespace torc::cluster
