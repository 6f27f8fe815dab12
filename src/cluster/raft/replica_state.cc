#include "cluster/raft/replica_state.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace torc::cluster {
namespace {

ReplicatedLog LogOf(Recovered* recovered) {
  const Checkpoint& checkpoint = recovered->checkpoint;
  ReplicatedLog log(checkpoint.index, checkpoint.term, checkpoint.membership, recovered->self);
  for (LogEntry& entry : recovered->entries) log.Append(std::move(entry));
  return log;
}

// What an entry takes in memory.
size_t BytesOf(const LogEntry& entry) {
  return sizeof(LogEntry) + entry.payload.size();
}

}  // namespace

ReplicaState::ReplicaState(GroupId group_id, const ReplicaOptions* settings, Recovered recovered)
    : options(*settings),
      group(group_id),
      self(recovered.self),
      committed(recovered.checkpoint.index),
      applied(recovered.checkpoint.index),
      verified(recovered.checkpoint.index),
      term(recovered.term),
      recorded(recovered.checkpoint.index),
      disk(settings->durability, recovered.last_seq, recovered.last_index()),
      log(LogOf(&recovered)),
      checkpoint(recovered.checkpoint),
      vote(recovered.vote),
      lost_tail(recovered.lost_tail_until) {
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
  TORC_CHECK(!has_caught_up || !lost_tail.has_value(),
             "a replica that has caught up lacks nothing");
}

void ReplicaState::AdoptTerm(Term next) {
  term = next;
  vote.reset();
  disk.VoteChanged();
  verified = committed;
}

RaftMessage ReplicaState::Reply(const RaftMessage& to, RaftMessage::Kind kind) const {
  RaftMessage reply = NewMessage(kind, to.from);
  reply.round = to.round;
  return reply;
}

void ReplicaState::SendAck(Round round, LogIndex index, Output* out) const {
  RaftMessage reply = NewMessage(RaftMessage::Kind::kAppendReply, primary.value());
  reply.yes = true;
  reply.round = round;
  reply.index = index;
  out->Send(reply);
}

void ReplicaState::HearCommitNotice(const RaftMessage& message, Output* out) {
  if (message.term != term || role != Role::kFollower || primary != message.from) {
    return;
  }
  needed = message.index;
  Verified(verified, message.index, out);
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
  const LogIndex first = disk.written() + 1;
  // The sink's writes are done first, so it takes none that must follow one of `writes`.
  if (out->entry_sink != nullptr && out->writes.empty() &&
      out->entry_sink->Add(group, disk.last_seq() + 1, log, first)) {
    return disk.EntriesWritten(disk.NextSeq(), last);
  }
  Write& write = AddWrite(Write::Kind::kEntries, out);
  write.first = first;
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
  if (role == Role::kPrimary)
    out->has_committed_change |=
        log.TermAt(committed) != term || log.membership_index() > committed;
  committed = index;
  out->commits.push_back({group, index});
}

void ReplicaState::MoveCheckpoint(LogIndex index) {
  const bool has_latest = checkpoint.index >= log.membership_index();
  checkpoint.index = index;
  checkpoint.term = log.TermAt(index);
  if (has_latest) return;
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
  if (bytes < 2 * kept || role == Role::kPrimary || !membership().Contains(self)) return;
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
