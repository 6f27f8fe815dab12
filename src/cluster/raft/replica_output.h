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
  bool is_dropped = false;  // the receiver has dropped its copy, and kept its log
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

// Encodes messages as they are sent, so that the Output need not hold them. Each Add returns false if
// it does not take the message.
class MessageSink {
 public:
  virtual bool Add(const RaftMessage& message) = 0;
  // The entries are the `count` after append.index in `log`.
  virtual bool AddAppend(const RaftMessage& append, const ReplicatedLog& log, size_t count) = 0;

 protected:
  ~MessageSink() = default;
};

// The same for writes of entries. The driver writes these before Output::writes.
class EntrySink {
 public:
  // The entries are those from `first` to the end of `log`.
  virtual bool Add(GroupId group, WriteSeq seq, const ReplicatedLog& log, LogIndex first) = 0;

 protected:
  ~EntrySink() = default;
};

struct Output {
  // Null: all goes into the vectors below. Both outlive the Output.
  MessageSink* message_sink = nullptr;
  EntrySink* entry_sink = nullptr;

  std::vector<Write> writes{};
  std::vector<RaftMessage> messages{};
  std::vector<StoreStep> store_steps{};
  std::vector<CommitAdvance> commits{};
  std::vector<RequestOutcome> outcomes{};
  std::vector<SnapshotSend> snapshot_sends{};
  std::vector<LostEntry> lost{};
  std::vector<GroupId> elected{};  // became primary in this turn
  // Was primary, or invited another to take over: reads by lease must stop before any message of
  // this turn leaves.
  std::vector<GroupId> yielded{};
  std::vector<HandOver> hand_overs{};
  // A primary counts on entries that a replica had acknowledged and does not have: the disk is an old one.
  bool has_forgotten = false;
  // A leader has committed its first entry or a membership, which the node gossips.
  bool has_committed_change = false;
  bool has_sent = false;  // through message_sink

  void Send(const RaftMessage& message) {
    if (message_sink != nullptr && message_sink->Add(message)) {
      has_sent = true;
    } else {
      messages.push_back(message);
    }
  }
  bool empty() const {
    return !has_sent && writes.empty() && store_steps.empty() && commits.empty() &&
           outcomes.empty() && IsRoutine();
  }
  // Whether it has at most writes, steps for stores, commits and outcomes.
  bool IsRoutine() const {
    return messages.empty() && snapshot_sends.empty() && lost.empty() && elected.empty() &&
           yielded.empty() && hand_overs.empty() && !has_forgotten && !has_committed_change;
  }
  // These leave the sinks as they are.
  void Clear();
  void ReleaseRoom() { *this = {message_sink, entry_sink}; }
  // Appends everything to `to`, and leaves this one empty.
  void MoveTo(Output* to);
};

}  // namespace torc::cluster
