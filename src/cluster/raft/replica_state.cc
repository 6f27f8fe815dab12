#include "cluster/raft/replica_state.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace torc::cluster {
namespace {

ReplicatedLog LogOf(Recovered* recovered) {
  const Checkpoint& checkpoint = recovered->checkpoint;
  ReplicatedLog log(checkpoint.index, checkpoint.term, checkpoint.membership);
  for (LogEntry& entry : recovered->entries) log.Append(std::move(entry));
  return log;
}

// What an entry takes in memory.
size_t BytesOf(const LogEntry& entry) {
  return sizeof(LogEntry) + entry.payload.size();
}

}  // namespace

ReplicaState::ReplicaState(GroupId group_id, const ReplicaOptions& settings, Recovered recovered)
    : group(group_id),
      options(settings),
      self(recovered.self),
      lost_tail(recovered.lost_tail_until),
      term(recovered.term),
      vote(recovered.vote),
      log(LogOf(&recovered)),
      checkpoint(recovered.checkpoint),
      recorded(recovered.checkpoint.index),
      disk(settings.durability, recovered.last_seq, log.last_index()),
      committed(recovered.checkpoint.index),
      applied(recovered.checkpoint.index),
      verified(recovered.checkpoint.index) {
  // A log may have outlived the record of its term (a torn tail of votes): it proves the term
  // anyway.
  if (log.last_term() > term) AdoptTerm(log.last_term());
}

void ReplicaState::CheckInvariants() const {
  TORC_CHECK(log.base_index() <= checkpoint.index, "base <= checkpoint");
  TORC_CHECK(checkpoint.index <= committed, "checkpoint <= committed");
  TORC_CHECK(committed <= log.last_index(), "committed <= last");
  TORC_CHECK(applied <= log.last_index(), "applied <= last");
  TORC_CHECK(disk.written() <= log.last_index(), "written <= last");
  TORC_CHECK(disk.durable() <= disk.written(), "durable <= written");
  TORC_CHECK(disk.kept_seq() <= disk.last_seq(), "only writes of this replica are kept");
}

void ReplicaState::AdoptTerm(Term next) {
  term = next;
  vote.reset();
  disk.VoteChanged();
  verified = committed;
}

// An acknowledgement also promises never to follow an earlier leader again, so it waits until the
// term is durable. Else, after a restart here, an earlier leader could overwrite what was
// acknowledged.
LogIndex ReplicaState::Kept() const {
  return disk.TermIsKept() ? std::min(verified, disk.durable()) : LogIndex(0);
}

RaftMessage ReplicaState::NewMessage(RaftMessage::Kind kind, const Member& to) const {
  RaftMessage message;
  message.kind = kind;
  message.group = group;
  message.from = self;
  message.to = to;
  message.term = term;
  return message;
}

RaftMessage ReplicaState::Reply(const RaftMessage& to, RaftMessage::Kind kind) const {
  RaftMessage reply = NewMessage(kind, to.from);
  reply.round = to.round;
  return reply;
}

Write& ReplicaState::AddWrite(Write::Kind kind, Output* out) {
  Write& write = out->writes.emplace_back();
  write.kind = kind;
  write.group = group;
  write.seq = disk.NextSeq();
  write.self = self;
  write.term = term;
  write.vote = vote;
  return write;
}

void ReplicaState::FlushVote(Output* out) {
  if (!disk.vote_is_dirty()) return;
  disk.VoteIsClean();
  if (Has(PlantedBug::kVoteNotDurable)) return;
  disk.VoteWritten(AddWrite(Write::Kind::kVote, out).seq);
}

void ReplicaState::FlushEntries(Output* out) {
  const LogIndex last = log.last_index();
  if (disk.written() >= last) return;
  Write& write = AddWrite(Write::Kind::kEntries, out);
  write.first = disk.written() + 1;
  for (LogIndex i = write.first; i <= last; ++i) write.entries.push_back(log.At(i));
  disk.EntriesWritten(write.seq, last);
}

void ReplicaState::EmitApplies(Output* out) {
  const LogIndex target = role == Role::kPrimary ? log.last_index() : committed;
  if (applied >= target) return;
  if (IsWitness()) {
    applied = target;
    return;
  }
  out->store_steps.push_back({StoreStep::Kind::kApply, group, applied + 1, target, {}});
  applied = target;
}

void ReplicaState::Commit(LogIndex index, Output* out) {
  if (index <= committed) return;
  committed = index;
  out->commits.push_back({group, index});
}

void ReplicaState::MoveCheckpoint(LogIndex index) {
  checkpoint.index = index;
  checkpoint.term = log.TermAt(index);
  const Membership& then = log.MembershipAt(index);
  if (then.version != checkpoint.membership.version) checkpoint.membership = then;
}

void ReplicaState::TakeCheckpoint(LogIndex index, Output* out) {
  FlushVote(out);
  FlushEntries(out);
  MoveCheckpoint(index);
  recorded = index;
  AddWrite(Write::Kind::kCheckpoint, out).checkpoint = checkpoint;
}

bool ReplicaState::Install(const Checkpoint& state, Output* out) {
  checkpoint = state;
  patience = kPatience;
  is_dropped = false;
  recorded = verified = committed = applied = state.index;
  if (!IsWitness()) out->store_steps.push_back({StoreStep::Kind::kInstall, group, {}, {}, state});
  out->commits.push_back({group, committed});
  Write& write = AddWrite(Write::Kind::kInstall, out);
  write.checkpoint = state;
  return disk.StateWritten(write.seq, log.last_index());
}

// What a witness has dropped it cannot give to anybody, so it keeps what a member that can be
// reached may need, within the bound for any log, and always the last witness_bytes_kept.
void ReplicaState::TrimWitness(Output* out) {
  const auto count = static_cast<size_t>(log.last_index() - log.base_index());
  size_t bytes = log.size_bytes() + count * sizeof(LogEntry);
  // Each compaction costs a write, so the log may grow to twice this size first.
  const size_t kept = options.witness_bytes_kept;
  // A witness that leads needs its whole log, to pass it on.
  if (role == Role::kPrimary || bytes < 2 * kept || !membership().Contains(self)) return;
  LogIndex cut = log.base_index();
  while (cut < committed) {
    const size_t left = bytes - BytesOf(log.At(cut + 1));
    const bool may_go = cut < needed ? left >= kept : bytes > options.log_bytes_kept_max;
    if (!may_go) break;
    bytes = left;
    ++cut;
  }
  if (cut == log.base_index()) return;
  TakeCheckpoint(cut, out);
  log.TrimTo(cut);
}

void ReplicaState::Verified(LogIndex index, LogIndex primary_committed, Output* out) {
  verified = std::max(verified, index);
  const LogIndex limit = Has(PlantedBug::kCommitPastVerified) ? log.last_index() : verified;
  Commit(std::min(primary_committed, limit), out);
}

void ReplicaState::TakeEntries(LogIndex before, const std::vector<LogEntry>& entries, Output* out) {
  LogIndex index = before;
  for (const LogEntry& entry : entries) {
    ++index;
    if (index <= log.base_index()) continue;
    if (log.Has(index)) {
      const bool is_conflict = log.At(index).term != entry.term;
      if (!is_conflict && !Has(PlantedBug::kTruncateWithoutConflict)) continue;
      if (!is_conflict && index <= committed) continue;
      Truncate(index, out);
    }
    log.Append(entry);
  }
}

void ReplicaState::Truncate(LogIndex first, Output* out) {
  TORC_CHECK(first > committed, "committed entries stay");
  const bool effects_are_lost = applied >= first;
  ReportLost(first, true, out);
  log.TruncateFrom(first);
  const LogIndex last = log.last_index();
  disk.Truncated(last);
  if (!effects_are_lost) return;
  if (IsWitness()) {
    applied = last;
    return;
  }
  applied = checkpoint.index;
  if (Has(PlantedBug::kTailNotReloaded)) {
    applied = last;
  } else {
    out->store_steps.push_back({StoreStep::Kind::kReload, group, first, {}, checkpoint});
  }
}

// Reports overwritten effects for lost-and-found. A restart forgets whether this replica
// acknowledged them as leader, so all are reported.
void ReplicaState::ReportLost(LogIndex first, bool replaced, Output* out) {
  for (LogIndex index = first; index <= log.last_index(); ++index) {
    if (log.At(index).kind != LogEntry::Kind::kEffects) continue;
    out->lost.push_back({group, index, log.At(index), replaced});
  }
}

}  // namespace torc::cluster
