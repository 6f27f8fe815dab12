#include "node/shared/proposal_tracker.h"

#include "node/driver_bug.h"
#include "node/wire/unit_codec.h"

#include <algorithm>
#include <utility>

namespace torc::cluster {

void ProposalTracker::Send(ToShard message, std::vector<ToShard>* out) {
  message.partition = partition_;
  (stopping_ ? &waiting_ : out)->push_back(std::move(message));
}

// Another primary's entries took the place of ours from `index` on.
void ProposalTracker::Lost(LogIndex index) {
  while (!units_.empty() && units_.back().index >= index) units_.pop_back();
  store_index_ = std::min(store_index_, index - 1);
  due_index_ = std::min(due_index_, index - 1);
  taken_back_ = std::min(taken_back_, index - 1);
}

SharedBytes ProposalTracker::Followed(LogIndex index, const LogEntry& entry) {
  if (entry.kind == LogEntry::Kind::kMembership) return {};
  // A unit whose primary was deposed never ends: a new term says so. Any unit frees its parts.
  if (entry.kind == LogEntry::Kind::kNoOp)
    return std::exchange(has_parts_, false) ? kUnitWithoutEffects : "";
  const bool has_more = HasMoreParts(entry.payload);
  if (has_more && !has_parts_) whole_index_ = index - 1;
  has_parts_ = has_more;
  return entry.payload;
}

void ProposalTracker::Replaced(LoadedPartition* loaded) {
  units_.clear();
  long_units_.clear();
  has_parts_ = loaded != nullptr && loaded->units().OpenBytes() > 0;
  whole_index_ = LogIndex(0);
}

void ProposalTracker::StoreStep(const cluster::StoreStep& step, const Replica* replica,
                                std::unique_ptr<LoadedPartition> loaded,
                                std::vector<ToShard>* out) {
  using Kind = cluster::StoreStep::Kind;
  switch (step.kind) {
    case Kind::kClear:
      Replaced(nullptr);
      is_whole_ = false;
      is_dropped_ = replica != nullptr && replica->state().is_dropped;
      store_index_ = due_index_ = taken_back_ = LogIndex(0);
      return Send({.kind = ToShard::Kind::kClear}, out);
    case Kind::kInstall:
      Replaced(loaded.get());
      is_dropped_ = false;
      store_index_ = due_index_ = taken_back_ = step.checkpoint.index;
      return Send({.kind = ToShard::Kind::kInstall, .loaded = std::move(loaded)}, out);
    case Kind::kReload:
      if (IsPlanted(DriverBug::kAppliedAgainAfterUndo)) store_index_ = step.checkpoint.index;
      return UndoLost(step.first, replica, out);
    case Kind::kApply:
      break;
  }
  if (is_dropped_) return;
  // The log may have been cut since the step.
  due_index_ = std::min(step.last, replica->state().applied);
  ApplyCommitted(*replica, out);
}

// Until another leader's entry at `first` is committed, a third leader may bring ours back, or
// overwrite earlier ones too (Ongaro 2014, figure 3.7). The replica reports only this first loss.
void ProposalTracker::UndoLost(LogIndex first, const Replica* replica, std::vector<ToShard>* out) {
  if (replica != nullptr && (replica->committed() < first || replica->log().Matches(first, term_)))
    return TakeBack(*replica, out);
  long_units_.clear();
  Send({.kind = ToShard::Kind::kUndoAfter, .number = units_.empty() ? 0 : units_.back().number},
       out);
}

void ProposalTracker::TakeBack(const Replica& replica, std::vector<ToShard>* out) {
  Committed(replica.committed(), out);
  units_.clear();
  taken_back_ = std::max(taken_back_, store_index_);
  due_index_ = std::max(due_index_, taken_back_);
  store_index_ = std::min(store_index_, replica.committed());
  ToShard undo{.kind = ToShard::Kind::kUndoAfter};
  for (const std::vector<LogIndex>& parts : std::exchange(long_units_, {})) {
    if (store_index_ < parts.front() || store_index_ >= parts.back()) continue;
    has_parts_ = true;
    whole_index_ = parts.front() - 1;
    undo.committed_parts =
        static_cast<uint32_t>(std::ranges::upper_bound(parts, store_index_) - parts.begin());
  }
  Send(std::move(undo), out);
}

// Only committed entries are applied, with one exception. A leader that is elected again while its
// own units are uncommitted also takes the entries without effects that follow them, up to its new
// no-op: a snapshot must be committed, or of the leader's term (MaySendState). Another leader's
// effects never follow such units, because that leader would have committed them.
LogIndex ProposalTracker::LastToApply(const Replica& replica) const {
  if (IsPlanted(DriverBug::kInheritedTailApplied)) return due_index_;
  if (store_index_ <= replica.committed()) return std::min(due_index_, replica.committed());
  LogIndex last = store_index_;
  while (last < due_index_ && replica.log().Has(last + 1) &&
         replica.log().At(last + 1).kind != LogEntry::Kind::kEffects) {
    ++last;
  }
  return last;
}

void ProposalTracker::ApplyCommitted(const Replica& replica, std::vector<ToShard>* out) {
  const LogIndex last = LastToApply(replica);
  for (LogIndex i = store_index_ + 1; i <= last; ++i) {
    if (!replica.log().Has(i)) continue;
    SharedBytes unit = Followed(i, replica.log().At(i));
    if (!unit.empty())
      Send({.kind = ToShard::Kind::kApply, .index = i, .unit = std::move(unit)}, out);
  }
  store_index_ = std::max(store_index_, last);
}

void ProposalTracker::Committed(LogIndex index, std::vector<ToShard>* out) {
  UnitNumber number = 0;
  LogIndex last;
  for (; !units_.empty() && units_.front().index <= index; units_.pop_front()) {
    number = units_.front().number;
    last = units_.front().index;
  }
  if (number > 0) Send({.kind = ToShard::Kind::kCommitted, .number = number, .index = last}, out);
}

void ProposalTracker::Lead(Term term, std::vector<ToShard>* out) {
  if (leading_) return;
  leading_ = true;
  term_ = term;
  Send({.kind = ToShard::Kind::kLead, .term = term}, out);
}

void ProposalTracker::Pause(bool pause, std::vector<ToShard>* out) {
  if (!leading_) return;
  Send({.kind = pause ? ToShard::Kind::kPause : ToShard::Kind::kResume,
        .term = term_,
        .number = pause ? ++pause_count_ : 0},
       out);
}

void ProposalTracker::Yield(std::vector<ToShard>* out) {
  if (!leading_) return;
  leading_ = false;
  awaited_by_all_.clear();
  Send({.kind = ToShard::Kind::kFollow}, out);
  stopping_ = true;
}

void ProposalTracker::TakeBackUncommitted(const Replica& replica, std::vector<ToShard>* out) {
  if (leading_ || stopping_ || settled() || replica.role() == Role::kPrimary) return;
  const LogIndex first = units_.front().index;
  // The beginning of a long unit may be committed, and gone from the log.
  if (first <= replica.committed() || !replica.log().Has(first) ||
      IsLaterPart(replica.log().At(first).payload))
    return;
  TakeBack(replica, out);
}

void ProposalTracker::NoteMembers(const Replica& replica, std::vector<ToShard>* out) {
  if (is_whole_ || !HasCopy(replica)) return;
  if (!replica.state().IsVoter() &&
      !replica.log().MembershipAt(replica.committed()).Contains(replica.self()))
    return;
  is_whole_ = true;
  Send({.kind = ToShard::Kind::kCurrent}, out);
}

void ProposalTracker::Current(MonoUs as_of, std::vector<ToShard>* out) {
  if (leading_ || !is_whole_) return;
  Send({.kind = ToShard::Kind::kCurrent, .number = static_cast<uint64_t>(as_of.value())}, out);
}

bool ProposalTracker::TakeUnrecorded(const Replica& replica, size_t bytes_max) {
  constexpr uint64_t kEntriesMax = 256;
  constexpr size_t kMuchBytes = size_t{4} << 10;
  const bool has_many = replica.committed() >= replica.state().recorded + kEntriesMax;
  if (unrecorded_bytes_ < bytes_max && !has_many) return false;
  const ReplicatedLog& log = replica.log();
  // The record leaves out what is not committed. If that is much, the next commit brings another.
  const bool leaves_much = replica.committed() < log.last_index() &&
                           log.At(log.last_index()).payload.size() >= kMuchBytes;
  if (!leaves_much) unrecorded_bytes_ = 0;
  return true;
}

void ProposalTracker::AwaitAll(UnitNumber number, LogIndex committed) {
  // It is one of the last, as a rule.
  size_t first = units_.size();
  while (first > 0 && units_[first - 1].number >= number) --first;
  awaited_by_all_.push_back({number, first == units_.size() ? committed : units_[first].index});
}

void ProposalTracker::KeptByAll(LogIndex index, std::vector<ToShard>* out) {
  UnitNumber number = 0;
  for (; awaits_all() && awaited_by_all_.front().index <= index; awaited_by_all_.pop_front()) {
    number = awaited_by_all_.front().number;
  }
  if (number > 0) Send({.kind = ToShard::Kind::kKeptByAll, .number = number}, out);
}

void ProposalTracker::NotePart(std::string_view payload, const Replica& replica) {
  if (!IsLaterPart(payload)) {
    std::erase_if(long_units_,
                  [&](const auto& parts) { return parts.back() <= replica.committed(); });
    long_units_.emplace_back();
  }
  TORC_CHECK(!long_units_.empty(), "a long unit begins with its first part");
  long_units_.back().push_back(replica.log().last_index() + 1);
}

void ProposalTracker::Appended(UnitNumber number, LogIndex index) {
  has_parts_ = false;  // the shard gives all parts of a unit at once
  units_.push_back({number, index});
  appended_ = number;
  store_index_ = index;
}

void ProposalTracker::Stopped(std::vector<ToShard>* out) {
  stopping_ = false;
  // Units that came too late were never appended.
  Send({.kind = ToShard::Kind::kUndoAfter, .number = appended_}, out);
  // A leadership may have begun and ended meanwhile: what follows its end waits for the next stop.
  for (ToShard& message : std::exchange(waiting_, {})) {
    const bool ends_leadership = message.kind == ToShard::Kind::kFollow;
    Send(std::move(message), out);
    stopping_ |= ends_leadership;
  }
}

}  // namespace torc::cluster
