#pragma once

// CoordinatedCommand: one command of a client of the standalone port, from its arrival to its reply.
// It makes attempts until one commits, and between them waits for keys if the command blocks.
// A DELMATCH does so for each of its calls in turn. A write of contended keys joins a queue instead
// (write_queues.h).

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "features/keys/match_deletion.h"
#include "node/coordinator/admission.h"
#include "node/coordinator/blocked_commands.h"
#include "node/coordinator/conclusion.h"
#include "node/coordinator/txn_program.h"
#include "node/coordinator/write_queues.h"
#include "node/reads/one_round_read.h"

namespace torc::cluster {

// What the commands of one shard share. All of it outlives them.
struct CoordinatorParts {
  CallLink* link = nullptr;
  Scratch* scratch = nullptr;
  const CommandTable* table = nullptr;
  ScriptCommons* scripts = nullptr;
  Rng* rng = nullptr;
  uint64_t origin = 0;
  WriteQueues* queues = nullptr;
  std::set<uint64_t>* ready = nullptr;  // the numbers of the commands that are to advance
  LocalReads* reads = nullptr;
  Admissions* admissions = nullptr;
  BlockedCommands* blocked = nullptr;
};

class CoordinatedCommand final : private QueuedWrite {
 public:
  // `number`: a multiple of kAttemptNumbers.
  CoordinatedCommand(const CoordinatorParts* parts, uint64_t number, Session* client,
                     TxnRequest request);
  CoordinatedCommand(const CoordinatedCommand&) = delete;
  CoordinatedCommand& operator=(const CoordinatedCommand&) = delete;

  void Receive(CallMessage&& message);
  // The client has gone. What is being decided goes on; anything else is given up.
  void Abandon();
  // CLIENT UNBLOCK: the wait ends with this error, or as by its timeout if that is empty.
  void Unblock(std::string_view error);

  enum class Next : uint8_t { kWait, kAllShards, kOver };
  // Does all that can be done now.
  Next Advance();
  // Call after kOver. It is no destructor's work: at a shutdown other shards may be gone by then.
  void EndWait();
  // Then at the latest it is to advance again.
  MonoUs due() const { return due_; }

 private:
  // False if the attempt cannot begin yet, or never.
  bool TakeMetadataLock(MonoUs now);
  void BeginQueueRead();
  // Whether it may begin, or go on with, what needs a place there. If not, it is advanced when it has one.
  bool IsAdmitted(Admission* admission, MonoUs now);
  bool MayBeginAttempt(MonoUs now);
  void LeaveAdmission();
  void Postpone();
  void BeginAttempt();
  void EndAttempt();
  void EndInDoubt();
  // Each returns nothing if there is more to do at once.
  std::optional<Next> AdvanceRead(MonoUs now);
  std::optional<Next> AdvanceAttempt(MonoUs now);
  std::optional<Next> AdvanceProgram();
  // With all replies: commits, unless it has to begin again with the metadata lock.
  std::optional<Next> Commit();
  bool HasLostRights() const;
  std::optional<Next> Committed(MonoUs now);
  std::optional<Next> Failed(MonoUs now);
  // Without effect. A blocking command that has waited goes on waiting unless `is_final`.
  void GiveUp(std::string_view error, bool is_final);
  // `due`: it tries again then, even if nobody wakes it.
  void BeginWait(MonoUs due);
  // Makes the deletion's next call the request, or at its end the DELMATCH itself.
  void FollowDeletion();
  // Messages and invalidations follow the reply, as on a single server, unless that takes long.
  void EndPostponing();
  Next Conclude();
  Next ConcludeAside();
  // Its conclusion has changed users, libraries or indexes: the request becomes one that waits for the other nodes.
  void AwaitSharedTexts();
  // Gives the client the error, unless the program can go on. Returns whether it has.
  bool GivesUpOn(TxnProgram::Progress progress);

  // --- coordinated_command_queued.cc
  bool MayQueue() const;
  bool JoinsQueue();
  bool has_client() const override { return client_ != nullptr; }
  WriteCopies copies() const override { return copies_; }
  const KnownLocks& known_locks() const override { return known_; }
  void BeginIn(Attempt* attempt) override;
  Progress RunOn() override;
  void Leave(Outcome outcome) override;

  bool is_wait_over(MonoUs now) const { return unblocked_.has_value() || now >= wait_until_; }

  const CoordinatorParts* parts_;
  uint64_t number_;
  uint64_t attempt_count_ = 0;
  Session* client_;                       // null: it has gone
  const AclUser* user_;                   // the client's when the command came; only compared
  std::optional<std::string> user_name_;  // of that user, if the command needs the metadata lock
  WriteCopies copies_;
  TxnRequest request_;
  KnownLocks known_;
  std::optional<OneRoundRead> read_;  // comes before any attempt
  std::optional<int64_t> removed_;    // Stage::removed
  std::unique_ptr<Attempt> attempt_;  // null: the next begins at `due_`
  std::unique_ptr<TxnProgram> program_;
  Admission* admission_ = nullptr;   // where it has a place, or queues for one
  std::optional<MonoUs> queued_at_;  // it queues there
  bool is_large_read_ = false;
  bool needs_metadata_lock_ = false;
  bool has_metadata_lock_ = false;
  bool has_conflicted_ = false;
  // kCommitted: its batch has, and it is yet to conclude.
  enum class Queueing : uint8_t { kMay, kQueued, kCommitted, kAlone };
  Queueing queueing_ = Queueing::kMay;
  int64_t silence_us_;
  MonoUs began_at_;  // since the last wait
  MonoUs due_;
  MonoUs postponed_until_;
  std::optional<std::string> reply_;  // of a command that has had no effect
  std::optional<KeptReply> kept_;     // during that wait
  // Of a client that tracks: the keys it has read, and how many invalidations it had got by then.
  Words tracked_;
  uint64_t invalidation_count_ = 0;
  // Of a blocking command.
  MonoUs wait_until_{INT64_MAX};
  bool takes_ = false;       // BlockingCall::takes
  bool is_waiting_ = false;  // from the end of an attempt that has found nothing until the next
  bool is_woken_ = false;
  std::optional<std::string> unblocked_;
  // Of a DELMATCH, until it is over.
  std::unique_ptr<MatchDeletion> deletion_;
  TxnRequest::Item deletion_item_{};
};

}  // namespace torc::cluster
