#pragma once

// CopyLeaseDriver: asks for, grants and returns the copy leases of one shard's replicas
// (reads/README.md). While a copy has one, the shard is told of each entry before that is acknowledged.
// Whoever holds the shard's DriverLock may call it.

#include <array>
#include <span>
#include <vector>

#include "node/driver/driver_context.h"

namespace torc::cluster {

class CopyLeaseDriver {
 public:
  // A lease ends within the leader's own, of which at least twice this is left as a rule.
  static constexpr int64_t kRenewUs = 70'000;

  // `context` must outlive it.
  CopyLeaseDriver(DriverContext* context, size_t shard)
      : context_(context),
        out_(&context->messages[shard]),
        shared_(&context->shared_state->copy_leases) {}

  // Asks for leases on these partitions' copies. Returns how many hold now.
  size_t Renew(std::span<ProposalTracker* const> trackers, MonoUs now, MessageSink* sink);
  void ReturnAll(MonoUs now, MessageSink* sink);
  // Takes a message about a lease. `out` must have a MessageSink.
  void Receive(const RaftMessage& message, Replica* replica, MonoUs now, Output* out);

  // The group's log has changed. Call it before any acknowledgement is sent.
  void NoteLogged(GroupId group) {
    if (!leases_.empty() && leases_[group.value()].is_open) Follow(group);
  }
  // The group's copy is about to be replaced, or to undo units.
  void Close(GroupId group);

 private:
  struct OfGroup {
    // --- At a follower
    bool is_open = false;  // the shard has been told of all entries up to `told`
    Term term;
    LogIndex told;
    uint64_t id = 0;
    MonoUs returned_at{INT64_MIN};  // grants for earlier asks are void
    // --- At the leader
    UnitNumber early_unit = 0;  // as last seen
    MonoUs grants_from{INT64_MIN};
  };

  const Replica* Find(GroupId group) const { return context_->node->groups().Find(group); }
  bool MayHold(const Replica& replica) const;
  void OnAsk(const RaftMessage& ask, Replica* replica, MonoUs now, Output* out);
  void OnGrant(const RaftMessage& grant, const Replica& replica, MonoUs now);
  void Return(const Replica& replica, uint64_t id, MonoUs now, MessageSink* sink);
  void Follow(GroupId group);
  void NoteSlow(MonoUs now);

  DriverContext* context_;
  std::vector<ToShard>* out_;
  SharedLeases* shared_;
  std::vector<OfGroup> leases_;  // by partition; empty until the first message
  std::array<MonoUs, 2> asked_at_{MonoUs(INT64_MIN), MonoUs(INT64_MIN)};  // the last two renewals
  int slow_count_ = 0;  // of recent times that leaders have called this node slow
  MonoUs slow_at_{INT64_MIN};
  MonoUs suspended_until_{INT64_MIN};
};

}  // namespace torc::cluster
