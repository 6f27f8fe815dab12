#pragma once

// Participant: a shard's part in the transactions that touch partitions which it leads (README.md).
// participant.cc grants locks and tries steps; participant_commit.cc is two-phase commit.

#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "node/calls/call_link.h"
#include "node/txn/key_interests.h"
#include "node/txn/trial.h"
#include "node/txn/txn_store.h"

namespace torc::cluster {

class Participant {
 public:
  // Both must outlive it.
  Participant(CallLink* link, Scratch* scratch);

  // The shard leads the partition now: its intents get their locks back, its decisions are sent on.
  void Lead(PartitionId partition);
  // It is about to hand the partition over, and writes nothing more to it.
  void HandOver(PartitionId partition);
  void Follow(PartitionId partition);

  void Receive(CallMessage&& message);
  // Lets requests run that need wait no longer.
  void GrantWaiting();
  // The partition's interests, encoded for LocalGroup::handed_interests.
  std::string InterestsToHand(PartitionId partition) {
    return interests_.InterestsToHand(partition);
  }
  void NoteUnlocked(PartitionId partition) { changed_.insert(partition); }
  // Reads of the disk tier have ended.
  void NoteColdReads() { changed_.merge(std::exchange(awaiting_tier_, {})); }
  // Expires locks and interests, and repeats what has not been answered.
  void Look();
  bool Serves(PartitionId partition) const;
  bool has_work() const { return !changed_.empty(); }
  bool is_idle() const {
    return holds_.empty() && queues_.empty() && decisions_.empty() && changed_.empty() &&
           state().locks.empty();
  }
  bool HasWaiting(PartitionId partition) const { return queues_.contains(partition); }
  bool has_interests() const { return !interests_.empty(); }

 private:
  using Name = std::pair<PartitionId, TxnId>;
  // A transaction that has locks in a partition.
  struct Hold {
    UnixMs now;
    MonoUs due;  // it is given up then; once it is prepared, the primary is asked
    std::vector<PendingEffect> effects{};
    std::optional<PartitionId> primary{};  // it is prepared
    LockRequest asked{};                   // all its locks, by name, until it is prepared
    std::unique_ptr<TriedKeys> tried{};    // by the first of `effects`; may be null
    // It has read keys with uncommitted changes, and no answer has waited for those.
    bool has_read_tail = false;
  };
  struct Request {
    CallMessage message;
    LockSet locks;
    MonoUs until;
    std::optional<MonoUs> waits_since{};  // for a lock
  };
  // A transaction that has committed with this partition as its primary.
  struct Decision {
    std::set<PartitionId> unapplied;
    MonoUs due;                       // of the next kCommit
    MonoUs kept_until;                // for the coordinator
    std::set<PartitionId> carried{};  // secondaries whose effects its record has
  };

  ShardState& state() const { return link_->state(); }
  WriteCopies CopiesOf(const CallMessage& request) const;
  void Answer(const CallMessage& request, CallMessage::Verdict verdict);
  void AnswerWhenSafe(const CallMessage& request, CallMessage&& answer);
  static CallMessage AnswerTo(const CallMessage& request, CallMessage::Verdict verdict);

  LockSet LockSetOf(const LockRequest& request) const;
  void Enqueue(CallMessage&& message);
  void Keep(const CallMessage& message);
  void Grant(PartitionId partition);
  bool IsPaused(bool writes) const;
  bool MustHoldBack(const CallMessage& request);
  // Begins to read what the request needs of the disk tier.
  bool AwaitsTier(const CallMessage& request);
  bool IsFull();
  void ExpireKeysOf(const CallMessage& request);
  void Run(const CallMessage& request, const LockSet& locks);
  // Whether an uncommitted unit may have changed what the request locks.
  bool MayReadTail(const CallMessage& request) const;
  void EndRun(const CallMessage& request, CallMessage&& answer, bool awaits_commit);
  // Gives up the transaction's locks and requests in the partition.
  void Unlock(const Name& name);
  void EraseHold(const Name& name);
  static void Void(const CallMessage& request, Hold* hold);

  // --- participant_commit.cc
  static std::vector<KeptEffect> TakeEffects(Hold* hold);
  LockSet LocksOfEffects(const Hold& hold) const;
  // Shared locks on what the transaction has locked here and does not change.
  LockRequest TakeReads(Hold* hold) const;
  // `answer`: what it says if all goes well.
  void Prepare(const CallMessage& request, CallMessage answer);
  void Decide(const CallMessage& request);
  void Commit(const CallMessage& message);
  void Abort(const CallMessage& message);
  void AnswerAsk(const CallMessage& message);
  void NoteForDecision(const CallMessage& message);
  void AddDecision(PartitionId partition, const TxnRecord& record);
  static CallMessage CommitFor(PartitionId secondary, const Name& name, const Decision& decision);
  void SendCommits(const Name& name, Decision* decision);
  // Serves clients that are blocked on keys which a commit has changed.
  void ServeBlocked();
  // Forgets the partition's decisions that nobody needs any more, and returns them for erasing.
  std::vector<TxnId> TakeSettled(PartitionId partition, MonoUs now);
  void LookAtDecisions(MonoUs now);

  CallLink* link_;
  Scratch* scratch_;
  TxnStore store_;
  KeyInterests interests_;
  std::map<Name, Hold> holds_;
  std::map<PartitionId, std::list<Request>> queues_;  // in order of arrival; none is empty
  std::set<PartitionId> changed_;                     // their queues are to be looked at
  std::set<PartitionId> awaiting_tier_;
  std::map<Name, Decision> decisions_;
  MonoUs interests_at_{INT64_MIN};
};

}  // namespace torc::cluster
