// CoordinatedCommand: its life in a queue of writes (write_queues.h).

#include <algorithm>

#include "command/index_control.h"
#include "node/coordinator/coordinated_command.h"
#include "node/driver_bug.h"

namespace torc::cluster {
namespace {

// Of a write's arguments. A larger one gains little by a batch, and would hold it up.
constexpr size_t kQueuedBytesMax = size_t{64} << 10;

bool MayChangeKeys(const Command& command) {
  return command.Has(kWrite) || command.Has(kMayReplicate) ||
         (RunsScript(command) && !command.Has(kReadonly));
}

}  // namespace

// Only a write that needs nothing but the locks on its keys.
bool CoordinatedCommand::MayQueue() const {
  if (request_.watches != nullptr || request_.interest != 0 || deletion_ != nullptr ||
      needs_metadata_lock_ || kept_.has_value() || client_->tracking != nullptr)
    return false;
  const ShardAvailable& available = parts_->link->state().available;
  size_t bytes = 0;
  bool writes = false;
  for (const TxnRequest::Item& item : request_.items) {
    const Way way = item.row.way;
    if ((way != Way::kKeys && way != Way::kScript && way != Way::kLocal) ||
        !item.row.refusal.empty() || ChangesSharedText(*item.command) ||
        (available.in_use() && !available.AreAllStrong(item.db, *item.command, ViewsOf(item.args))))
      return false;
    for (const std::string& arg : item.args) bytes += arg.size();
    writes |= MayChangeKeys(*item.command);
  }
  return writes && bytes <= kQueuedBytesMax;
}

bool CoordinatedCommand::JoinsQueue() {
  using IfNone = WriteQueues::IfNone;
  if (queueing_ != Queueing::kMay || (!has_conflicted_ && parts_->queues->empty()) || !MayQueue())
    return false;
  // Before its first attempt it knows only the keys that its commands name.
  const bool knows_none = known_.partitions.empty();
  const Keyspace& keyspace = parts_->link->state().keyspace();
  for (size_t i = 0; knows_none && i < request_.items.size(); ++i) {
    const TxnRequest::Item& item = request_.items[i];
    const LockMode mode = MayChangeKeys(*item.command) ? LockMode::kExclusive : LockMode::kShared;
    for (const CallKey& key : KeysOfCall(*item.command, item.db, ViewsOf(item.args)))
      known_.partitions[keyspace.Ref(key.text).partition].keys.emplace_back(key.text, mode);
  }
  if (!parts_->queues->Admit(this, has_conflicted_ ? IfNone::kOpenOne : IfNone::kStayOut)) {
    if (knows_none) known_ = {};
    return false;
  }
  queueing_ = Queueing::kQueued;
  Postpone();
  return true;
}

QueuedWrite::Progress CoordinatedCommand::RunOn() {
  if (HasLostRights()) return Progress::kFailed;
  const TxnProgram::Progress progress = program_->Advance();
  if (GivesUpOn(progress)) return Progress::kFailed;
  if (progress == TxnProgram::Progress::kNeedsAllShards) return Progress::kNeedsAllShards;
  if (progress == TxnProgram::Progress::kAsks)
    return program_->has_asked_last() || IsPlanted(DriverBug::kBatchInterleaved)
               ? Progress::kAsksLast
               : Progress::kAsks;
  // A script may turn out to flush, and then needs the lock on indexes.
  const bool has_indexes = !parts_->link->state().services().process->indexes->empty();
  return has_indexes && program_->DropsIndexes() ? Progress::kFailed : Progress::kDone;
}

void CoordinatedCommand::Leave(Outcome outcome) {
  queueing_ = outcome == Outcome::kCommitted ? Queueing::kCommitted : Queueing::kAlone;
  due_ = parts_->link->now();
  parts_->ready->insert(number_);
  if (outcome == Outcome::kUnknown) return EndInDoubt();
  if (outcome == Outcome::kCommitted) return;
  EndAttempt();
  has_conflicted_ = true;
}

}  // namespace torc::cluster
