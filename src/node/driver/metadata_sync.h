#pragma once

// MetadataSync: carries the cluster's metadata, users, libraries and indexes, between the shards
// and the topology. ClusterMetadata and MetadataLock decide what is to be done.

#include <utility>
#include <vector>

#include "node/admin/cluster_metadata.h"
#include "node/admin/metadata_lock.h"
#include "node/driver/driver_context.h"

namespace torc::cluster {

// See NodePasses. Empty if there is none yet.
std::string_view MemberKeyOf(const TopologyState& topology);

class MetadataSync {
 public:
  explicit MetadataSync(DriverContext* context) : context_(context) {}

  // Returns the records that the node starts with. `heard`: the topology as another node has it.
  std::vector<SharedChange> Begin(const TopologyState& heard);
  // A client of that shard has changed a record.
  void Change(ToConsensus& message, size_t shard) {
    records_.Change(std::move(*message.change), {shard, message.number}, context_->Mono(),
                    message.term.value());
    epoch_ = Epoch();
  }
  MetadataLock& lock() { return lock_; }
  // Once a turn: sees whether the end of the log that the node started with is committed by now.
  void NoteCommitted();
  // Whether Look has something to do.
  bool has_new_topology() const { return epoch_ != context_->node->epoch(); }
  bool busy() const { return records_.busy() || lock_.busy(); }
  // Returns whether it has proposed a change of the topology.
  bool Look(MonoUs now);
  // Shares the users that were edited in files, once this node's topology is current.
  void LookAtUserEdits(MonoUs now);

 private:
  // After the changes of this topology have gone to the first shard. True if it has proposed one.
  bool LookAtLock(uint64_t ticket, MonoUs now);
  // Whether most members are connected, and nobody is known to have a newer topology.
  bool HasCurrentTopology() const;
  void PublishUserNote(MonoUs now);
  void ProposeMemberKey(MonoUs now);

  DriverContext* context_;
  ClusterMetadata records_;
  MetadataLock lock_;
  Epoch epoch_;             // of the last topology that Look has seen
  Epoch counted_epoch_;     // of the last topology whose metadata bytes were summed
  bool is_unsure_ = false;  // the records come from uncommitted entries
  int current_looks_ = 0;   // consecutive looks that found the topology current
  bool has_shared_edits_ = false;
  MonoUs note_at_{INT64_MIN};  // when the note may be proposed again
  MonoUs key_at_{INT64_MIN};   // likewise the members' key
};

}  // namespace torc::cluster
