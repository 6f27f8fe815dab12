#pragma once

// What a replica answers to an event, and what it is asked for. One Output may gather the answers
// of many replicas over one turn; the driver then does, in this order: writes, messages, applies
// and the rest.

#include <cstdint>
#include <vector>

#include "cluster/ids.h"
#include "cluster/raft/membership.h"
#include "cluster/raft/replica_message.h"
#include "cluster/raft/replica_storage.h"

namespace torc::cluster {

// Names a read of the driver.
using Token = StrongId<struct TokenTag, uint64_t>;

// Any but kOk: the request has no effect.
enum class Result : uint8_t {
  kOk,
  kNotPrimary,
  kNotReady,      // a new primary that has committed nothing yet, a change is under way, or too few
                  // of the voters that it would leave have answered of late
  kTransferring,  // another takes over
  kTooMany,       // a limit on what may wait
  kNotCaughtUp,
  kStaleEpoch,  // made for an older topology than the group's last change
  kNoSuchMember,
};

// How a strong read makes sure that the primary still is one.
enum class ReadBy : uint8_t { kLease, kRound };

struct MembershipChange {
  enum class Kind : uint8_t { kAddLearner, kPromote, kRemove };
  Kind kind{};
  NodeId node;
  Incarnation incarnation;  // kAddLearner only
  Epoch epoch;
  bool is_witness = false;  // kAddLearner only
};

struct RequestOutcome {
  GroupId group;
  Token token;
  Result result{};
  Term term;              // of the replica that answers
  bool by_lease = false;  // a read that must still pass LeaseStillHolds
};

// What the store of a group has to do next. The order of steps matters.
struct StoreStep {
  enum class Kind : uint8_t {
    kClear,  // a replica begins here, empty: whatever an earlier one left is void
    kApply,  // entries first..last of the replica's log, which this replica did not execute itself
    kInstall,  // a received state takes the place of the store's
    kReload,   // the store holds effects of truncated entries, and has to discard them
  };
  Kind kind{};
  GroupId group;
  LogIndex first;  // kApply; kReload: the first entry that was given up, with effects or without
  LogIndex last;
  Checkpoint checkpoint;  // kInstall, kReload
};

struct SnapshotSend {
  GroupId group;
  Member from;
  Member to;
  Term term;
  Checkpoint checkpoint;
};

// An entry this replica held and gives up: to lost-and-found, because it may have been acknowledged
// at W = 1.
struct LostEntry {
  GroupId group;
  LogIndex index;
  LogEntry entry;
  bool replaced = false;  // another entry took its place; else a snapshot did, and may contain it
};

// Everything up to `committed` is committed: effects up to there may be published.
struct CommitAdvance {
  GroupId group;
  LogIndex committed;
};

// A leadership transfer goes on as soon as the driver, which executes no more commands on the group's
// data, has said PausedForHandOver. `stays`: the transfer was given up, and commands may run again.
struct HandOver {
  GroupId group;
  bool stays = false;
};

struct Output {
  std::vector<Write> writes;
  std::vector<RaftMessage> messages;
  std::vector<StoreStep> store_steps;
  std::vector<CommitAdvance> commits;
  std::vector<RequestOutcome> outcomes;
  std::vector<SnapshotSend> snapshot_sends;
  std::vector<LostEntry> lost;
  std::vector<GroupId> elected;  // became primary in this turn
  // Was primary, or invited another to take over: reads by lease must stop before any message of
  // this turn leaves.
  std::vector<GroupId> yielded;
  std::vector<HandOver> hand_overs;
  // A primary counts on entries that a replica had acknowledged and does not have: the disk is an old one.
  bool has_forgotten = false;

  bool empty() const {
    return writes.empty() && messages.empty() && store_steps.empty() && commits.empty() &&
           outcomes.empty() && snapshot_sends.empty() && lost.empty() && elected.empty() &&
           yielded.empty() && hand_overs.empty();
  }
  void Clear() {
    writes.clear();
    messages.clear();
    store_steps.clear();
    commits.clear();
    outcomes.clear();
    snapshot_sends.clear();
    lost.clear();
    elected.clear();
    yielded.clear();
    hand_overs.clear();
    has_forgotten = false;
  }
};

}  // namespace torc::cluster
