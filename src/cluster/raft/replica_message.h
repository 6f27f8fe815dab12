#pragma once

// What replicas of a group say to one another. One flat struct: which fields a kind uses is said
// beside it; the others stay zero. The bytes are described in FORMAT.md.

#include <cstdint>
#include <vector>

#include "cluster/ids.h"
#include "cluster/raft/membership.h"
#include "cluster/raft/replicated_log.h"

namespace torc::cluster {

struct RaftMessage {
  enum class Kind : uint8_t {
    kPreVoteRequest,  // term: the term it would stand in; index, index_term: end of its log;
                      // hint: the version of its membership
    kPreVoteReply,    // yes; term: as asked if yes, else the voter's own
    kVoteRequest,     // index, index_term: end of its log; hint: likewise; transfer
    kVoteReply,       // yes
    kAppend,  // index, index_term: what precedes `entries`; commit, round; hint: up to here all
              // members have the log, or for a witness all that can be reached
    kAppendReply,  // yes: index is the durable matchIndex; no: index is what was
                   // asked, hint is where to try, transfer: only a snapshot helps, and
                   // commit, index_term are its last committed entry; round
    kHeartbeat,  // commit, round; index, index_term: how far the receiver is known to be; hint: as in
                 // kAppend; quiesce: the leader proposes quiescence
    kHeartbeatReply,  // index: as in kAppendReply; round; quiesce: the follower is quiescent
    kTimeoutNow,      // stand for election at once: the last step of a leadership transfer
    kBegin,           // to a witness: "your log begins after index, index_term", which
                      // is committed; entries[0]: the membership there; commit, round.
                      // Answered by kAppendReply
    kCommit,          // a commit notice: all members have the log up to index. Not answered, and
                      // only sent through a MessageSink
    // Copy leases (lease_holders.h), likewise only sent through a MessageSink. commit: a lease's id
    kLeaseAsk,    // round: names the ask
    kLeaseGrant,  // round: of the ask; hint: microseconds, 0 if refused; index: the end of the log;
                  // transfer: the receiver has been slow
    kLeaseRecall,
    kLeaseReturn,
  };
  Kind kind{};
  GroupId group{};
  Member from{};
  Member to{};
  Term term{};  // the sender's, except in pre-votes
  LogIndex index{};
  Term index_term{};
  LogIndex commit{};
  LogIndex hint{};
  Round round{};
  bool yes = false;
  bool transfer = false;
  bool quiesce = false;
  std::vector<LogEntry> entries{};
  bool operator==(const RaftMessage&) const = default;
};

}  // namespace torc::cluster
