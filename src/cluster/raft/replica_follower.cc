// Replica: the follower's side of the log.

#include <algorithm>

#include "base/check.h"
#include "cluster/raft/generation.h"
#include "cluster/raft/replica.h"

namespace torc::cluster {
namespace {

// The reply to a message whose previous index and term do not match this log.
RaftMessage RefusalOf(const ReplicaState& state, const RaftMessage& message) {
  RaftMessage reply = state.Reply(message, RaftMessage::Kind::kAppendReply);
  reply.index = message.index;
  reply.hint = message.index > state.log.last_index() ? state.log.last_index() : state.committed;
  if (!state.is_dropped) return reply;
  reply.transfer = true;
  reply.hint = LogIndex(0);  // for a primary that does not read the flag
  reply.commit = state.committed;
  reply.index_term = state.log.TermAt(state.committed);
  return reply;
}

// A follower has caught up once its log has all that was committed before the message.
void NoteCaughtUp(const RaftMessage& message, ReplicaState* state) {
  if (state->has_caught_up) return;
  if (state->verified < message.commit || !state->log.Matches(state->verified, state->term)) return;
  state->has_caught_up = true;
  state->lost_tail.reset();
}

void NoteLack(const RaftMessage& message, ReplicaState* state) {
  if (message.commit > state->log.last_index() && state->patience > 0) --state->patience;
}

// Gives a dropped copy its data back from a snapshot that its log already covers. The log and the
// disk stay as they are.
void RestoreCopy(const Checkpoint& checkpoint, ReplicaState* state, Output* out) {
  state->is_dropped = false;
  state->patience = ReplicaState::kPatience;
  state->applied = checkpoint.index;
  out->store_steps.push_back({StoreStep::Kind::kInstall, state->group, {}, {}, checkpoint});
}

// Entries are acknowledged when they are durable. A message that adds none is answered at once.
void Acknowledge(const ReplicaState& state, Round round, bool needs_disk,
                 std::optional<OwedAck>* owed, Output* out) {
  const LogIndex kept = state.Has(PlantedBug::kAckBeforeDurable) ? state.verified : state.Kept();
  if (needs_disk && kept < state.verified) {
    *owed = {round, kept};
  } else {
    state.SendAck(round, kept, out);
  }
}

}  // namespace

// False if the sender is not the primary of the present term.
bool Replica::AcceptPrimary(const RaftMessage& message, MonoUs now, Output* out) {
  if (message.term < state_.term) {
    // The round is of the sender's former term. If it leads again by now, with rounds counted
    // anew, it must not take this for an answer to one of them.
    RaftMessage reply = state_.Reply(message, RaftMessage::Kind::kAppendReply);
    if (!state_.Has(PlantedBug::kRefusalEchoesRound)) reply.round = Round(0);
    out->Send(reply);
    return false;
  }
  TORC_CHECK(message.term > state_.term || !IsPrimary(), "one primary per term");
  if (message.term > state_.term) AdoptTerm(message.term);
  if (state_.role != Role::kFollower || state_.primary != message.from) {
    BecomeFollower(message.from, now, out);
  }
  HearPrimary(now);
  return true;
}

void Replica::HearPrimary(MonoUs now) {
  primary_lost_ = false;
  contact_at_ = now;
  if (stagger_for_ != state_.log.membership_index()) {
    stagger_for_ = state_.log.membership_index();
    stagger_us_ = Stagger(state_.options.stagger_us);
  }
  election_at_ = now + state_.options.election_us + stagger_us_;
}

bool Replica::HearCoalescedHeartbeat(NodeId node, Incarnation incarnation, Term term, MonoUs now) {
  const bool follows = state_.role == Role::kFollower && state_.term == term &&
                       state_.primary.has_value() && state_.primary->node == node &&
                       state_.primary->incarnation == incarnation;
  if (follows) HearPrimary(now);
  // Only a heartbeat tells whether all is here again.
  return follows && (state_.has_caught_up || !state_.lost_tail);
}

void Replica::HearCommit(LogIndex committed, MonoUs now, Output* out) {
  state_.Verified(state_.verified, committed, out);
  Flush(now, out);
}

void Replica::OnAppend(const RaftMessage& message, MonoUs now, Output* out) {
  if (!AcceptPrimary(message, now, out)) return;
  state_.quiescent = false;
  state_.needed = message.hint;
  // What this log has trimmed was committed, so it is the primary's too.
  const bool precedes_base = message.index < state_.log.base_index();
  if (state_.is_dropped ||
      (!precedes_base && !state_.log.Matches(message.index, message.index_term))) {
    NoteLack(message, &state_);
    out->Send(RefusalOf(state_, message));
    return;
  }
  state_.patience = ReplicaState::kPatience;
  state_.TakeEntries(message.index, message.entries, out);
  state_.Verified(message.index + message.entries.size(), message.commit, out);
  NoteCaughtUp(message, &state_);
  state_.FlushVote(out);
  state_.FlushEntries(out);
  Acknowledge(state_, message.round, !message.entries.empty(), &ack_owed_, out);
}

bool Replica::DropStaleCopy(Output* out) {
  // If this log begins at 0, the leader's may too, and earlier releases then send no snapshot.
  const bool may_drop = state_.IsStale() && !state_.is_dropped && !IsPrimary() &&
                        !state_.IsWitness() && state_.log.base_index() > LogIndex(0);
  if (!may_drop) return false;
  state_.is_dropped = true;
  out->store_steps.push_back({StoreStep::Kind::kClear, state_.group, {}, {}, {}});
  return true;
}

void Replica::OnHeartbeat(const RaftMessage& message, MonoUs now, Output* out) {
  if (!AcceptPrimary(message, now, out)) return;
  state_.needed = message.hint;
  NoteLack(message, &state_);
  const bool matches = state_.log.Matches(message.index, message.index_term);
  state_.Verified(matches ? message.index : state_.verified, message.commit, out);
  if (!matches && message.index > state_.log.base_index()) {
    // The leader's match index is beyond this log: entries that were acknowledged are lost.
    out->has_forgotten |= !state_.lost_tail;
    return out->Send(RefusalOf(state_, message));
  }
  NoteCaughtUp(message, &state_);
  // A follower becomes quiescent only if it has the leader's whole log, all of it committed. A
  // leader that was reported lost just now is not believed: this may be its last message, come
  // late.
  state_.quiescent = message.quiesce && now >= suspected_at_ + state_.options.election_us &&
                     state_.verified == state_.log.last_index() &&
                     state_.committed == state_.verified && state_.committed == message.commit;
  RaftMessage reply = state_.Reply(message, RaftMessage::Kind::kHeartbeatReply);
  reply.yes = true;
  reply.index = state_.Kept();
  reply.quiesce = state_.quiescent;
  out->Send(reply);
}

void Replica::SnapshotArrived(const Member& from, Term term, const Checkpoint& checkpoint,
                              MonoUs now, Output* out) {
  if (GenerationOf(term) < GenerationOf(state_.term)) return;
  RaftMessage arrival;
  arrival.from = from;
  arrival.term = term;
  if (!AcceptPrimary(arrival, now, out)) return;
  state_.quiescent = false;
  if (checkpoint.index <= state_.committed ||
      state_.log.Matches(checkpoint.index, checkpoint.term)) {
    if (state_.is_dropped && checkpoint.index >= state_.log.base_index()) {
      RestoreCopy(checkpoint, &state_, out);
    }
    state_.Verified(std::max(checkpoint.index, state_.committed), checkpoint.index, out);
    Acknowledge(state_, Round(0), state_.Kept() < checkpoint.index, &ack_owed_, out);
    Flush(now, out);
    return;
  }
  state_.FlushVote(out);
  state_.FlushEntries(out);
  state_.ReportLost(state_.committed + 1, false, out);
  if (!state_.Has(PlantedBug::kSnapshotKeepsLog)) {
    const Term kept =
        state_.Has(PlantedBug::kSnapshotTermLost) ? state_.log.last_term() : checkpoint.term;
    state_.log.Reset(checkpoint.index, kept, checkpoint.membership);
  } else {
    while (state_.log.last_index() < checkpoint.index)
      state_.log.Append(LogEntry{checkpoint.term, {}, {}, {}});
  }
  if (checkpoint.term == state_.term) state_.lost_tail.reset();
  const bool is_kept = state_.Install(checkpoint, out);
  ack_owed_.emplace();
  if (is_kept) Persisted(state_.disk.last_seq(), Durability::kMem, now, out);
  Flush(now, out);
}

}  // namespace torc::cluster
