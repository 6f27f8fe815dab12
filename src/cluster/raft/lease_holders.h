#pragma once

// LeaseHolders: the followers of a group that may answer strong reads, as their leader knows them
// (quorum leases: Moraru, Andersen and Kaminsky 2014). An entry commits only when each holder has it, has
// returned its lease, or has let it lapse. node/reads/README.md has the whole protocol.

#include <cstdint>
#include <vector>

#include "cluster/raft/peer_progress.h"
#include "cluster/raft/replica_state.h"

namespace torc::cluster {

class LeaseHolders {
 public:
  // The longest lease, and so the longest that a dead holder delays a write.
  static constexpr int64_t kLeaseUsMax = 200'000;
  // A holder that delays a commit for longer is slow.
  static constexpr int64_t kSlowUs = 50'000;

  bool empty() const { return holders_.empty(); }
  void Clear() { holders_.clear(); }

  // Returns the lease's id.
  uint64_t Grant(const Member& member, MonoUs until);
  // Does nothing if a later lease has been granted since.
  void Return(const Member& member, uint64_t id);
  // Whether the member is slow now, or has been since the last call.
  bool TakeSlow(const Member& member, MonoUs now);
  // Asks holders to return their leases. Returns whether any of those leases still holds.
  enum class Whom : bool { kFormerMembers, kAll };
  bool Recall(Whom whom, const ReplicaState& leader, MonoUs now, Output* out);

  // The highest index, at most `index`, that all holders have.
  LogIndex Limit(LogIndex index, const PeerList& peers, MonoUs now);
  // Whether all holders have the log up to `index`. One that Limit has not yet seen lapse counts.
  bool AllHave(LogIndex index, const PeerList& peers) const;

 private:
  struct Holder {
    Member member;
    uint64_t id = 0;
    MonoUs until{INT64_MIN};  // INT64_MIN: it has lapsed, and is kept only for `was_slow`
    LogIndex owed{};          // a majority has this entry, and the holder does not; 0: none
    MonoUs owed_since{};
    bool was_slow = false;
    bool is_recalled = false;
  };

  std::vector<Holder> holders_;
  uint64_t last_id_ = 0;
};

}  // namespace torc::cluster
