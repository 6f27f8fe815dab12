#pragma once

// Attempt: one try of a transaction, as its coordinator drives it (README.md). Steps go to the
// partitions' leaders in rounds and take their locks there; Commit runs two-phase commit.
//
// No deadlock can arise: a request waits for locks only if it is the one request under way and its
// partition is above all that are held. Any other conflict fails the attempt, and the next one first
// takes all locks that are known by then, in the order of partitions.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/calls/call_link.h"

namespace torc::cluster {

// The locks that attempts of a transaction have asked for. A key may repeat.
struct KnownLocks {
  void Add(PartitionId partition, const LockRequest& locks);
  std::map<PartitionId, LockRequest> partitions;
};

// Whoever makes attempts has so many numbers for them, from a multiple of this on.
inline constexpr uint64_t kAttemptNumbers = uint64_t{1} << 20;
// A wait of many days comes round to old numbers, long after their messages have died.
inline TxnId AttemptIdOf(TxnId owner, uint64_t attempt_count) {
  return {owner.origin, owner.number + 1 + attempt_count % (kAttemptNumbers - 1)};
}

class Attempt {
 public:
  enum class State : uint8_t {
    kIdle,     // all steps have their answers
    kRunning,  // requests are under way; nothing has happened that Abort cannot take back
    kDeciding,
    kCommitted,
    kUnknown,  // the primary has not told whether it committed
    // --- It has aborted
    kConflict,
    kNoLeader,  // or the locks were lost with the leader
    kSilent,
    kTooLarge,
    kUnreadable,
    kNodeSilent,
    kAborted,  // by its owner
  };
  // What ends the wait for a node's answer. Each includes those behind it.
  enum class Wait : uint8_t { kUntilSilent, kUntilSuspected, kUntilFailed };
  struct Parts {
    CallLink* link = nullptr;
    TxnId id;
    KnownLocks* known = nullptr;
    bool locks_first = false;  // takes the known locks before it is idle
    // Locks last only as long as their steps: for reads that need not see one instant.
    bool holds_locks = true;
    WriteCopies copies = WriteCopies::kConfigured;
    int64_t silence_us = 0;
  };
  // The link and the known locks must outlive it.
  explicit Attempt(Parts parts);

  State state() const { return state_; }
  TxnId id() const { return parts_.id; }
  UnixMs time() const { return time_; }

  // --- While it is idle. `answer` is filled in when it is idle again, and must live until then.
  // Returns the number of the step's effects.
  uint64_t Add(PartitionId partition, Step step, LockRequest locks, std::string* answer);
  // The answer stays as it is if the wait ends first. Any other silence fails the attempt.
  void AddForNode(NodeId node, Step step, Wait wait, std::string* answer);
  // An idempotent step on available keys of that slot. If its node fails, another owner gets it.
  void AddForOwner(int slot, Step step, std::string* answer);
  // Others are served before the attempt is idle again. It counts as progress.
  void AddYield();
  // The step's effects do not count.
  void Void(PartitionId partition, uint64_t number);
  // It is long but not stuck, so the client's patience begins anew.
  void NoteProgress() { has_progressed_ = true; }
  bool TakeProgress() { return std::exchange(has_progressed_, false); }
  // Sends what was added. `is_last`: no step is added or voided after these.
  void Send(bool is_last);
  void Commit();

  // Gives its locks back. Does nothing once it is deciding, or has ended.
  void Abort();
  void Receive(CallMessage&& message);
  // Keeps locks alive, and notices what will not be answered.
  void Look();
  // Before work on much data, during which no kKeep leaves: asks for longer leases. True if it has, and
  // the turn has to end for that to be sent.
  bool ExtendsLeases();

 private:
  enum class Phase : uint8_t { kLocking, kSteps, kPreparing };
  struct Party {
    bool is_held = false;  // a request has been sent
    bool has_effects = false;
    bool may_write = false;
    CallMessage::Then then{};  // of its last steps
    uint64_t awaited = 0;      // the serial of a request
    NodeId leader;             // where that went
    MonoUs heard_at;
    CallMessage next;
    std::vector<std::string*> answers;
  };
  struct NodeCall {
    NodeId node;
    Wait wait;
    std::string* answer;
    Step step;
    int slot = kNoSlot;  // any owner of which may answer
    MonoUs sent_at{};
  };

  // False if the attempt has failed.
  bool Request(PartitionId partition, Party* party, CallMessage::Kind kind);
  bool RequestSteps(PartitionId partition, bool may_wait);
  // The partition to run first, so that the others can prepare along with their last steps.
  std::optional<PartitionId> ChooseEarlyPrimary() const;
  void RequestSecondaries();
  void LockNext();
  NodeId OwnerOf(int slot) const;
  void CallNode(NodeCall call);
  void TakeNodeAnswer(CallMessage* message);
  void TakeAnswer(CallMessage* message, Party* party);
  void EndRound();
  void Decide();
  void TakeDecision(const CallMessage& message);
  void Release(PartitionId partition, Party* party);
  void Fail(State why);
  void Keep(PartitionId partition);
  int64_t WorkUs() const;
  void LookAtNodes(MonoUs now);

  Parts parts_;
  // The instant of all its steps, so that no key expires between two of them.
  UnixMs time_;
  bool is_one_request_ = false;  // then the leader's clock says when that is
  State state_ = State::kIdle;
  Phase phase_ = Phase::kSteps;
  std::map<PartitionId, Party> parties_;
  std::vector<PartitionId> unsent_;
  std::map<uint64_t, NodeCall> node_calls_;  // by serial
  size_t awaited_count_ = 0;                 // of parties
  uint64_t last_serial_ = 0;
  size_t bytes_ = 0;
  bool has_progressed_ = false;
  MonoUs keep_at_;
  int64_t extended_us_ = 0;
  // kLocking: the partitions that are left, the lowest last; how many are asked for at once; and the
  // lowest that was taken.
  std::vector<PartitionId> unlocked_;
  size_t batch_count_ = 1;
  std::optional<PartitionId> conflict_;
  std::optional<PartitionId> primary_;
  std::optional<PartitionId> early_primary_;  // the others' last steps wait for its answer
  std::vector<TxnPart> prepared_;
  MonoUs decided_at_;
};

}  // namespace torc::cluster
