#pragma once

// ClusterMetadata: between the commands of this process that change users and libraries of functions,
// and the topology, which brings them to all nodes. A change is done here first; it counts once the
// topology has it, and the client hears so. What other nodes changed goes to the first shard.
//
// Edits of the configured users (user_edits.h) hold here from the start. They go to the topology once
// the node knows that its own is current, so that they are merged with no outdated user.
//
// Pure. On the consensus thread.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "cluster/topology/metadata_record.h"
#include "node/admin/user_edits.h"
#include "node/shard_link.h"

namespace torc::cluster {

class ClusterMetadata {
 public:
  // After so long a change has failed: its client is not told that it was done. One that waits for
  // its turn has time for as long as others are kept.
  static constexpr int64_t kKeepUs = 10'000'000;
  // Changes that are proposed at a time: TopologyProposer drops what is too much for it.
  static constexpr size_t kProposedMax = 128;

  // The client of a shard that waits for a change.
  struct Waiting {
    size_t shard = 0;
    UnitNumber number = 0;
  };
  struct Output {
    std::vector<TopologyCommand> proposals{};
    std::vector<Waiting> kept{};
    std::vector<Waiting> failed{};
    std::vector<SharedChange> changes{};  // for this process to follow
  };

  // Before Begin.
  void SetEdits(UserEdits edits) { edits_ = std::move(edits); }
  // Once, with a topology that is current. Returns the lines for the log.
  UserEdits::Outcome ShareEdits(const TopologyState& topology, MonoUs now);
  // Whether the topology has all that ShareEdits had for it.
  bool has_shared_edits() const;

  // After a start the node's topology may be older than what it had, or than the cluster's. These are
  // the texts of the newest that is known; Look goes back to no older one.
  std::vector<SharedChange> Begin(const TopologyState& newest);
  // What Begin was given was never agreed on.
  void ForgetBeginning() { first_epoch_ = Epoch(); }
  void Change(SharedChange change, Waiting waiting, MonoUs now);
  // What follows from the topology as it is now.
  void Look(const TopologyState& topology, MonoUs now, Output* output);
  // Whether Look may have something to do though the topology is the same.
  bool busy() const { return !pending_.empty(); }

 private:
  struct Pending {
    std::optional<std::string> text{};
    uint64_t version = 0;  // as it was proposed; 0: not yet
    std::vector<Waiting> waiting{};
    MonoUs until{};
    bool is_edit = false;  // nobody waits for it, and it is tried until it is kept
  };

  void TakeKept(const TopologyState& topology, MonoUs now, Output* output);
  void Follow(const TopologyState& topology, std::vector<SharedChange>* changes);

  std::map<std::string, Pending> pending_;
  // Hashes of what this process has: a version that was not agreed on comes again with another text.
  std::map<std::string, uint64_t> followed_;
  Epoch first_epoch_;
  Epoch followed_epoch_;
  MonoUs progress_until_{INT64_MIN};  // kKeepUs after the last change that was kept
  std::optional<UserEdits> edits_;    // until they are shared
};

}  // namespace torc::cluster
