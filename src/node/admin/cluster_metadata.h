#pragma once

// ClusterMetadata: replicates this process's changes to users, function libraries and indexes through
// the topology, which brings them to all nodes. A change is applied here first, and acknowledged to the
// client once the topology has committed it. Other nodes' changes go to the first shard.
//
// Commands that build on what is there run under MetadataLock. Of other changes the last one wins.
//
// Edits of the configured users (user_edits.h) apply here from startup. They are proposed once the
// node knows that its topology is current, so that they are never merged with an outdated user.
//
// Pure. Runs on the consensus thread.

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
#include "node/shared/shard_link.h"

namespace torc::cluster {

class ClusterMetadata {
 public:
  // A change that is not committed within this time fails, and is not acknowledged. One that is
  // still queued does not time out as long as others are being committed.
  static constexpr int64_t kKeepUs = 10'000'000;
  // The most changes proposed at a time: TopologyProposer drops proposals beyond its capacity.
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
    std::vector<SharedChange> changes{};  // for this process to apply
  };

  // Call it before Begin.
  void SetEdits(UserEdits edits) { edits_ = std::move(edits); }
  // Queues the edits for proposal. Call it once, with a current topology. Returns the log lines.
  UserEdits::Outcome ShareEdits(const TopologyState& topology, MonoUs now);
  // Whether the topology has all changes that ShareEdits queued.
  bool has_shared_edits() const;

  // After a restart the node's topology may be older than before, or than the cluster's. Returns
  // the metadata of the newest known topology; Look never goes back to an older one.
  std::vector<SharedChange> Begin(const TopologyState& newest);
  // Lets Look go back to older topologies: the one given to Begin may never have been committed.
  void ForgetBeginning() { first_epoch_ = Epoch(); }
  // `ticket`: that of the lock under which it was made; 0: none.
  void Change(SharedChange change, Waiting waiting, MonoUs now, uint64_t ticket = 0);
  // Call it before Look. Fails the changes of a lock that the node has lost: its next holder may not
  // have seen them.
  void FailUnlessUnder(uint64_t ticket, const TopologyState& topology, Output* output);
  bool has_locked_changes() const;
  // Completes, proposes or fails pending changes, and collects other nodes' changes from the
  // topology.
  void Look(const TopologyState& topology, MonoUs now, Output* output);
  // Whether Look may have work even if the topology has not changed.
  bool busy() const { return !pending_.empty(); }

 private:
  struct Pending {
    std::optional<std::string> text{};
    uint64_t version = 0;  // as it was proposed; 0: not yet
    std::vector<Waiting> waiting{};
    MonoUs until{};
    bool is_edit = false;  // no client waits for it; retried until it is committed
    uint64_t ticket = 0;
  };

  // The caller erases it.
  void Fail(const std::string& name, const Pending& pending, const TopologyState& topology,
            Output* output);
  void TakeKept(const TopologyState& topology, MonoUs now, Output* output);
  void Follow(const TopologyState& topology, std::vector<SharedChange>* changes);

  std::map<std::string, Pending> pending_;
  // Hashes of the records applied here. Versions would not do: an uncommitted one can recur with
  // another text.
  std::map<std::string, uint64_t> followed_;
  Epoch first_epoch_;
  Epoch followed_epoch_;
  MonoUs progress_until_{INT64_MIN};  // kKeepUs after the last committed change
  std::optional<UserEdits> edits_;    // until they are shared
};

}  // namespace torc::cluster
