#include "cluster/raft/leader_state.h"

#include <absl/container/inlined_vector.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "base/check.h"
#include "base/prefetch.h"

namespace torc::cluster {
namespace {

template <typename T>
using OfVoters = absl::InlinedVector<T, 8>;

// The largest value that at least `needed` of `values` reach; a default value if there are too few.
template <typename T>
T ReachedBy(OfVoters<T>* values, size_t needed) {
  if (values->size() < needed || needed == 0) return T{};
  std::sort(values->begin(), values->end(), std::greater<T>());
  return (*values)[needed - 1];
}

// How many appends may be on their way to one follower. A long link has room for many short ones.
size_t WindowOf(const ReplicaState& state) {
  constexpr size_t kShortAppendsMax = 4096;
  const ReplicaOptions& options = state.options;
  const bool is_wide =
      options.distance_us > 0 &&
      state.log.size_bytes() <= options.appends_in_flight_max * options.append_bytes_max;
  return is_wide ? kShortAppendsMax : options.appends_in_flight_max;
}

}  // namespace

void LeaderState::Begin(MonoUs now, Output* out) {
  transfer_ = {};
  round_wanted_ = resigns_ = false;
  noticed_ = LogIndex(0);
  lease_.Begin();
  peers_.Clear();
  began_at_ = busy_at_ = now;
  peers_.Follow(state_->membership(), state_->self, state_->log.last_index(), now);
  LogEntry leader_state;
  leader_state.term = state_->term;
  leader_state.kind = LogEntry::Kind::kNoOp;
  leader_state.epoch = state_->membership().epoch;
  state_->log.Append(std::move(leader_state));
  start_ = state_->log.last_index();
  out->elected.push_back(state_->group);
  Beat(now, out);
}

void LeaderState::End(Output* out) {
  out->yielded.push_back(state_->group);
  for (; !reads_.empty(); reads_.pop_front())
    out->outcomes.push_back(
        {state_->group, reads_.front().token, Result::kNotPrimary, state_->term});
  peers_.Clear();
  holders_.Clear();
  lease_.Begin();
  transfer_.to.reset();
}

void LeaderState::Flush(MonoUs now, Output* out) {
  SendAppends(now, out);
  AdvanceCommit(now, out);
  if (noticed_ < state_->committed && out->message_sink != nullptr) SendCommitNotices(out);
  if (state_->IsWitness()) HandToData(now);
  if (transfer_.to.has_value()) AdvanceTransfer(now, out);
  if (round_wanted_) StartRoundForReads(now, out);
  if (!reads_.empty()) ReleaseReads(now, out);
}

void LeaderState::CheckInvariants() const {
  for (const PeerProgress& peer : peers_) {
    TORC_CHECK(peer.match < peer.next, "match < next");
    TORC_CHECK(peer.round <= lease_.round(), "no round is answered before it has begun");
  }
}

void LeaderState::Prefetch() const {
  PrefetchBytes(this, static_cast<size_t>(reinterpret_cast<const char*>(&lease_) -
                                          reinterpret_cast<const char*>(this)));
  PrefetchLine(&lease_);
}

// --- What is known of the members

std::optional<LogIndex> LeaderState::MatchOf(const Member& member) const {
  if (member == state_->self) return OwnMatch();
  const PeerProgress* peer = peers_.Find(member);
  if (peer == nullptr) return std::nullopt;
  return peer->match;
}

bool LeaderState::Reachable(const Member& member, MonoUs now) const {
  if (member == state_->self) return true;
  const PeerProgress* peer = peers_.Find(member);
  return peer != nullptr &&
         (state_->quiescent || now < peer->heard_at + state_->options.election_us);
}

size_t LeaderState::VotersLacking(MonoUs now) const {
  size_t count = state_->IsVoter() ? 1 : 0;
  for (const PeerProgress& peer : peers_) {
    const bool follows = peer.flow != PeerProgress::Flow::kSnapshot && Reachable(peer.member, now);
    count += peer.is_voter && follows ? 1 : 0;
  }
  return std::max(state_->log.majority(), count) - count;
}

LogIndex LeaderState::OwnMatch() const {
  return std::min(state_->disk.durable(), state_->log.last_index());
}

LogIndex LeaderState::NeededFrom(LogIndex index, MonoUs now) const {
  for (const PeerProgress& peer : peers_) {
    const bool awaits_state = peer.AwaitsState(now, state_->options.snapshot_us);
    if (awaits_state) index = std::min(index, std::max(peer.state_sent, peer.match));
    if (!awaits_state && Reachable(peer.member, now)) index = std::min(index, peer.match);
  }
  return index;
}

LogIndex LeaderState::KnownToAll() const {
  LogIndex index = state_->committed;
  for (const PeerProgress& peer : peers_) index = std::min(index, peer.match);
  return index;
}

// A witness can drop only what the copies have too, so for it only that much counts as told.
bool LeaderState::HasUntoldCommit(MonoUs now) const {
  return std::any_of(peers_.begin(), peers_.end(), [&](const PeerProgress& peer) {
    return peer.told < std::min(peer.match, state_->committed) && Reachable(peer.member, now) &&
           (!peer.is_witness || peer.told < HintFor(peer, now));
  });
}

// --- Replies

void LeaderState::OnReply(const RaftMessage& message, MonoUs now) {
  PeerProgress* const peer = peers_.Find(message.from);
  if (peer == nullptr) return;
  const bool was_away = now >= peer->replied_at + state_->options.election_us;
  peer->heard_at = peer->answered_at = peer->replied_at = now;
  peer->quiesced = message.quiesce;
  if (message.round > peer->round) {
    peer->round = message.round;
    if (state_->Has(PlantedBug::kLeaseFromReplyTime) && peer->is_voter) lease_.Extend(now);
    ConfirmRounds();
  }
  const LogIndex reached = std::min(message.index, state_->log.last_index());
  if (message.kind == RaftMessage::Kind::kHeartbeatReply) {
    peer->Advance(reached, now);
    peer->HearBeat(message.round, was_away);
    if (!peer->quiesced || !MayQuiesce(now)) return;
    state_->quiescent = std::all_of(peers_.begin(), peers_.end(),
                                    [](const PeerProgress& other) { return other.quiesced; });
    if (state_->quiescent && state_->Has(PlantedBug::kLeaseKeptByQuiescent)) {
      lease_.Extend(now + 3'600'000'000);
    }
    return;
  }
  if (!message.yes && message.transfer) return peer->WantState();
  if (!message.yes) {
    peer->Refuse(message.index, message.hint);
    // A witness has no snapshot to send, so it tries from the base of its log, which may well
    // match.
    const LogIndex base = state_->log.base_index();
    if (state_->IsWitness() && peer->next <= base && message.index > base) peer->next = base + 1;
    return;
  }
  peer->Advance(reached, now);
  if (peer->flow != PeerProgress::Flow::kSnapshot || peer->next > state_->log.base_index()) {
    peer->ConfirmRound(message.round);
  }
}

void LeaderState::ConfirmRounds() {
  OfVoters<Round> rounds;
  for (const PeerProgress& peer : peers_) {
    if (peer.is_voter) rounds.push_back(peer.round);
  }
  if (state_->IsVoter()) rounds.push_back(lease_.round());
  lease_.Confirm(ReachedBy(&rounds, state_->log.majority()));
}

void LeaderState::OnCoalescedHeartbeat(const Member& by, MonoUs sent_at, MonoUs now) {
  PeerProgress* const answerer = peers_.Find(by);
  if (answerer == nullptr) return;
  answerer->heard_at = answerer->answered_at = now;
  answerer->coalesced_heartbeat_at = std::max(answerer->coalesced_heartbeat_at, sent_at);
  OfVoters<MonoUs> heard;
  for (const PeerProgress& peer : peers_) {
    if (peer.is_voter) heard.push_back(peer.coalesced_heartbeat_at);
  }
  if (state_->IsVoter()) heard.push_back(std::max(now, sent_at));
  const size_t needed = state_->log.majority();
  if (heard.size() >= needed) lease_.Prove(ReachedBy(&heard, needed));
}

// The commit index moves to what a majority of voters keeps, if that is of this term: an older
// entry may yet be replaced by another primary, however many copies it has.
void LeaderState::AdvanceCommit(MonoUs now, Output* out) {
  if (state_->committed == state_->log.last_index()) return;
  size_t needed = state_->log.majority();
  if (state_->Has(PlantedBug::kQuorumOfHalf)) needed = (state_->membership().voters.size() + 1) / 2;
  const LogIndex own = state_->IsVoter() ? OwnMatch() : LogIndex(0);
  LogIndex reached = state_->committed;
  const auto reach_if_held = [&](LogIndex index) {
    if (index <= reached) return;
    size_t holders = own >= index ? 1 : 0;
    for (const PeerProgress& peer : peers_) {
      const bool counts = peer.is_voter || state_->Has(PlantedBug::kLearnerCounted);
      holders += counts && peer.match >= index ? 1 : 0;
    }
    if (holders >= needed) reached = index;
  };
  reach_if_held(own);
  for (const PeerProgress& peer : peers_) reach_if_held(peer.match);
  if (!holders_.empty() && !state_->Has(PlantedBug::kCommitWithoutHolder)) {
    if (state_->log.membership_index() > state_->committed)
      holders_.Recall(LeaseHolders::Whom::kFormerMembers, *state_, now, out);
    reached = holders_.Limit(reached, peers_, now);
  }
  if (reached <= state_->committed) return;
  if (state_->log.TermAt(reached) != state_->term &&
      !state_->Has(PlantedBug::kCommitOldTermByCount))
    return;
  state_->Commit(reached, out);
}

// Once all members have the whole log, the copies are told, so that they apply and drop it while it is
// still in their CPU's cache. Until then the next append carries the commit index. A witness applies
// nothing, and needs no notice.
void LeaderState::SendCommitNotices(Output* out) {
  const LogIndex last = state_->log.last_index();
  if (KnownToAll() != last) return;
  for (const PeerProgress& peer : peers_) {
    if (peer.is_witness) continue;
    RaftMessage notice = state_->NewMessage(RaftMessage::Kind::kCommit, peer.member);
    notice.index = last;
    if (!out->message_sink->Add(notice)) return;
  }
  noticed_ = last;
}

LogIndex LeaderState::HintFor(const PeerProgress& peer, MonoUs now) const {
  if (!peer.is_witness) return KnownToAll();
  if (!state_->IsWitness()) return NeededFrom(state_->committed, now);
  // No copy may have the later entries, and then nobody could send a snapshot in their place.
  LogIndex in_a_copy(0);
  for (const PeerProgress& other : peers_) {
    if (!other.is_witness) in_a_copy = std::max(in_a_copy, other.match);
  }
  return NeededFrom(std::min(state_->committed, in_a_copy), now);
}

void LeaderState::SendBeginTo(PeerProgress* peer, LogIndex index, MonoUs now, Output* out) {
  // A witness's log begins only at a committed entry, and only once the witness has replied.
  if (index > state_->committed || peer->in_flight > 0 || peer->round == Round(0)) return;
  RaftMessage message = state_->NewMessage(RaftMessage::Kind::kBegin, peer->member);
  message.index = index;
  message.index_term = state_->log.TermAt(index);
  message.commit = state_->committed;
  message.round = lease_.round();
  message.entries.push_back(LogEntry{message.index_term,
                                     LogEntry::Kind::kMembership,
                                     {},
                                     EncodeMembership(state_->log.MembershipAt(index))});
  peer->BeginAnew(message.round, now);
  out->Send(message);
}

void LeaderState::SendAppends(MonoUs now, Output* out) {
  for (PeerProgress& peer : peers_) {
    const bool lacks_nothing = peer.next > state_->log.last_index() && !peer.wants_state;
    if (lacks_nothing && peer.flow != PeerProgress::Flow::kSnapshot) continue;
    const bool needs_state = peer.wants_state || peer.next <= state_->log.base_index();
    if (peer.is_witness) {
      const bool is_admitted = peer.next > state_->log.membership_index();
      const LogIndex begin =
          is_admitted ? state_->log.base_index() : state_->log.AdmissionOf(peer.member);
      if (peer.next <= begin) {
        SendBeginTo(&peer, begin, now, out);
        continue;
      }
    } else if (state_->IsWitness() && needs_state) {
      continue;  // only another member with data can help it
    }
    if (peer.flow == PeerProgress::Flow::kSnapshot) {
      if (peer.AwaitsState(now, state_->options.snapshot_us)) continue;
      peer.GiveUpState();
    }
    if (needs_state) {
      // A snapshot is sent only to a member that replies: a new one may not exist yet.
      if (peer.round == Round(0) || !Reachable(peer.member, now)) continue;
      out->snapshot_sends.push_back({state_->group, state_->self, peer.member, state_->term,
                                     state_->checkpoint, peer.wants_state});
      peer.BeginSnapshot(state_->checkpoint.index, now);
      continue;
    }
    if (peer.stride >= state_->options.append_entries_max) peer.stride = 0;
    const bool is_wary = peer.flow == PeerProgress::Flow::kProbe || peer.stride != 0;
    const size_t window = is_wary ? 1 : WindowOf(*state_);
    while (peer.next <= state_->log.last_index() && peer.in_flight < window) {
      SendAppendTo(&peer, now, out);
      if (peer.flow == PeerProgress::Flow::kProbe) break;
    }
  }
}

void LeaderState::SendAppendTo(PeerProgress* peer, MonoUs now, Output* out) {
  RaftMessage message = state_->NewMessage(RaftMessage::Kind::kAppend, peer->member);
  message.index = peer->next - 1;
  message.index_term = state_->log.TermAt(message.index);
  message.commit = state_->committed;
  message.round = lease_.round();
  message.hint = HintFor(*peer, now);
  size_t size_bytes = 0;
  LogIndex index = peer->next;
  const size_t count_max = peer->stride != 0 ? peer->stride : state_->options.append_entries_max;
  for (; index <= state_->log.last_index() && static_cast<size_t>(index - peer->next) < count_max &&
         size_bytes < state_->options.append_bytes_max;
       ++index) {
    size_bytes += state_->log.At(index).payload.size();
  }
  const auto count = static_cast<size_t>(index - peer->next);
  if (index > state_->log.last_index()) peer->stride = 0;
  if (peer->in_flight == 0) peer->moved_at = now;
  ++peer->in_flight;
  peer->sent_in = message.round;
  peer->Tell(peer->is_witness ? message.hint : message.commit, now);
  // A probe is sent again from the same place until it is answered.
  if (peer->flow == PeerProgress::Flow::kStream) peer->next = index;
  peer->quiesced = false;
  if (out->message_sink != nullptr && out->message_sink->AddAppend(message, state_->log, count)) {
    out->has_sent = true;
    return;
  }
  for (size_t i = 1; i <= count; ++i) message.entries.push_back(state_->log.At(message.index + i));
  out->messages.push_back(std::move(message));
}

void LeaderState::SnapshotGoesOn(const Member& to, MonoUs now) {
  PeerProgress* const peer = peers_.Find(to);
  if (peer != nullptr && peer->flow == PeerProgress::Flow::kSnapshot) peer->moved_at = now;
}

bool LeaderState::SnapshotFailed(const Member& to, MonoUs now) {
  PeerProgress* const peer = peers_.Find(to);
  if (peer == nullptr || peer->flow != PeerProgress::Flow::kSnapshot) return false;
  // The next snapshot waits, or an unreachable member would be sent one after the other.
  peer->AwaitStateUntil(now + state_->options.election_us, state_->options.snapshot_us);
  return true;
}

// A new round: everybody hears from the primary, and when a majority has answered the lease is
// renewed.
void LeaderState::Beat(MonoUs now, Output* out) {
  lease_.NextRound(now);
  beat_at_ = now;
  const bool quiesce = MayQuiesce(now);
  for (PeerProgress& peer : peers_) {
    RaftMessage message = state_->NewMessage(RaftMessage::Kind::kHeartbeat, peer.member);
    message.commit = state_->committed;
    message.round = lease_.round();
    message.quiesce = quiesce;
    message.hint = HintFor(peer, now);
    peer.Tell(peer.is_witness ? message.hint : message.commit, now);
    // A member that restarted has to be told again how much of its log is good.
    if (peer.match >= state_->log.base_index()) {
      message.index = peer.match;
      message.index_term = state_->log.TermAt(peer.match);
    }
    out->Send(message);
  }
  ConfirmRounds();
  if (quiesce && peers_.empty()) state_->quiescent = true;
}

void LeaderState::OnHeartbeatDue(MonoUs now, Output* out) {
  for (PeerProgress& peer : peers_) {
    if (peer.flow == PeerProgress::Flow::kSnapshot || peer.match >= state_->log.last_index()) {
      continue;
    }
    if (!Reachable(peer.member, now)) peer.stride = PeerProgress::kFirstStride;
    if (peer.SeemsLost(now, state_->options.retransmit_us))
      peer.SendAgain(state_->log.last_index());
  }
  // Coalesced heartbeats renew the lease before less than this is left.
  const bool is_renewed = lease_.Holds(now + state_->options.lease_us / 4);
  if (!is_renewed || HasNews(now)) Beat(now, out);
}

// Whether a member lacks anything that a coalesced heartbeat does not carry. An unreachable member
// is sent it less often.
bool LeaderState::HasNews(MonoUs now) const {
  if (MayQuiesce(now)) return true;
  // Commit indexes leave with every second heartbeat, the same for all groups, so that they share a
  // frame: its header is longer than two messages.
  const int64_t heartbeat_us = state_->options.heartbeat_us;
  MonoUs told_before = now - (now.value() % (2 * heartbeat_us) + heartbeat_us / 4);
  // A commit notice is seldom lost.
  if (noticed_ == state_->committed) told_before = told_before - state_->options.election_us;
  const int64_t travel_us = 2 * state_->options.distance_us;
  const bool has_waited = now >= beat_at_ + state_->options.election_us / 2;
  return std::any_of(peers_.begin(), peers_.end(), [&](const PeerProgress& peer) {
    // A member that gets entries learns the commit index from these.
    const bool is_behind = peer.told < state_->committed && peer.told_at < told_before;
    // Entries that have just been sent are on their way.
    const bool is_late =
        peer.match < state_->log.last_index() && now >= peer.moved_at + heartbeat_us + travel_us;
    const bool lacks = is_late || (peer.round < lease_.round() && now >= beat_at_ + travel_us);
    return (is_behind || lacks) && (has_waited || Reachable(peer.member, now));
  });
}

bool LeaderState::QuorumHeard(MonoUs now) const {
  size_t heard = state_->IsVoter() ? 1 : 0;
  for (const PeerProgress& peer : peers_) {
    if (!peer.is_voter) continue;
    heard += now < peer.heard_at + state_->options.election_us ? 1 : 0;
  }
  return heard >= state_->log.majority();
}

bool LeaderState::MayQuiesce(MonoUs now) const {
  if (now < busy_at_ + state_->options.quiesce_us || transfer_.to.has_value()) return false;
  if (state_->committed != state_->log.last_index() || !reads_.empty()) return false;
  return std::all_of(peers_.begin(), peers_.end(), [&](const PeerProgress& peer) {
    return peer.match == state_->committed && now < peer.heard_at + state_->options.election_us;
  });
}

// No member has replied while the group was quiescent, so check-quorum starts anew.
void LeaderState::Wake(MonoUs now) {
  busy_at_ = now;
  if (!state_->quiescent) return;
  state_->quiescent = false;
  round_wanted_ = true;
  for (PeerProgress& peer : peers_) {
    peer.heard_at = now;
    peer.quiesced = false;
  }
}

}  // namespace torc::cluster
