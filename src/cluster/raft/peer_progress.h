#pragma once

// PeerProgress: what a primary knows of another member's log, and how it sends to it.
//
//   kProbe     one message at a time, until the member says where its log agrees
//   kStream    many are under way; each goes on where the one before ended
//   kSnapshot  it lacks what was trimmed here: nothing is sent until it has a whole state
//
// A node that returns is behind in hundreds of groups, and to send all of that at once keeps clients
// waiting. So it gets one message at a time, of a few entries and each an eighth longer: its stride.

#include <absl/container/inlined_vector.h>

#include <algorithm>
#include <cstdint>

#include "cluster/ids.h"
#include "cluster/raft/membership.h"

namespace torc::cluster {

struct PeerProgress {
  enum class Flow : uint8_t { kProbe, kStream, kSnapshot };
  static constexpr uint32_t kFirstStride = 8;

  Member member;
  // match < next <= the log's last + 1
  LogIndex match;  // Raft's matchIndex: durable there, and the same as here
  LogIndex next;   // Raft's nextIndex
  Flow flow = Flow::kProbe;
  bool is_voter = false;  // in the latest membership
  bool is_witness = false;
  bool quiesced = false;     // it knows that the group is silent; ends with the next entry
  bool wants_state = false;  // it has dropped its copy, so entries are of no use to it
  uint8_t repeats = 0;       // entries were sent again so often since `match` grew
  uint16_t in_flight = 0;    // messages with entries, not acknowledged; 0 while kSnapshot
  uint32_t stride = 0;       // 0: it has not been away, or has caught up since
  Round round;               // the latest it answered
  MonoUs heard_at;           // for check-quorum; also set when a term begins or quiescence ends
  MonoUs answered_at{INT64_MIN / 2};  // in this term
  MonoUs replied_at{INT64_MIN / 2};   // the same, but for answers to coalesced heartbeats
  MonoUs moved_at;                    // match grew, or sending began
  int64_t pause_us = 0;               // between two of its answers, the longest of late
  Round sent_in;                      // when entries were last sent
  LogIndex told;                      // the commit index that it was last sent, and when
  MonoUs told_at;

  // A replicated write reads none of these.
  MonoUs coalesced_heartbeat_at{INT64_MIN / 2};  // when the latest that it heard was sent
  LogIndex state_sent;                           // kSnapshot: where the state on its way stands
  struct Sent {
    LogIndex next;
    uint16_t in_flight = 0;
    Round round;
  } sent_before;  // kProbe: what was under way when entries were last sent again

  void Tell(LogIndex committed, MonoUs now) {
    told = committed;
    told_at = now;
  }
  // The member has acknowledged the entries up to `index`, which is within the log.
  void Advance(LogIndex index, MonoUs now) {
    if (index > match) {
      match = index;
      pause_us = std::max(now - moved_at, pause_us - pause_us / 8);
      moved_at = now;
      repeats = 0;
    }
    if (next <= match) next = match + 1;
    // The member has all that was sent, so any missing acknowledgement was lost.
    if (flow == Flow::kStream && next == match + 1) in_flight = 0;
  }
  // The member's log does not match at `index`; it may at `hint`.
  void Refuse(LogIndex index, LogIndex hint) {
    // A refusal of something older than what is known by now says nothing.
    if (index < match || index >= next) return;
    // The member has lost power, and with it entries that it had acknowledged.
    if (index == match) match = LogIndex(0);
    ProbeFrom(std::max(match + 1, std::min(hint, index) + 1));
  }
  void WantState() { wants_state = flow != Flow::kSnapshot; }
  // Unacknowledged entries may be lost, or only slow. Retransmissions would make a slow link
  // slower, so the timeout follows the pace of the member's replies.
  bool SeemsLost(MonoUs now, int64_t retransmit_us) const {
    constexpr int64_t kWaitMaxUs = 5'000'000;
    const int64_t wait_us = std::max(retransmit_us, 2 * pause_us) << repeats;
    return in_flight == 0 || now >= moved_at + std::min(wait_us, kWaitMaxUs);
  }
  // The member has replied to a heartbeat that was sent after the entries, so the link is free. If
  // it `was_away`, the long wait for this reply says nothing of its pace.
  void HearBeat(Round beat, bool was_away) {
    if (beat <= sent_in) return;
    repeats = 0;
    if (was_away) pause_us = 0;
  }
  void SendAgain(LogIndex last) {
    const bool again = flow == Flow::kProbe && sent_before.next > next;
    const Sent before = again ? sent_before : Sent{next, in_flight, sent_in};
    if (in_flight > 0) CountRepeat();
    // A probe is repeated where it was: how much of the log agrees is only known by an answer.
    ProbeFrom(flow == Flow::kProbe ? std::min(next, last) : match + 1);
    sent_before = before;
  }
  // The member has accepted the entries of that round. If they were sent before a retransmission,
  // nothing was lost and the rest is still on its way.
  void ConfirmRound(Round with) {
    if (flow == Flow::kProbe && with <= sent_before.round && next < sent_before.next) {
      next = sent_before.next;
      in_flight = sent_before.in_flight;
    }
    flow = Flow::kStream;
    if (in_flight > 0) --in_flight;
    stride += stride / kFirstStride;
  }
  // A snapshot is being sent to the member. Its size is not known here, so each timeout doubles the
  // next.
  bool AwaitsState(MonoUs now, int64_t snapshot_us) const {
    return flow == Flow::kSnapshot && now < moved_at + StateWait(snapshot_us);
  }
  void GiveUpState() {
    CountRepeat();
    flow = Flow::kProbe;
  }
  void AwaitStateUntil(MonoUs end, int64_t snapshot_us) { moved_at = end - StateWait(snapshot_us); }
  // A witness is told where its log begins, in place of a snapshot; that counts as a probe.
  void BeginAnew(Round with, MonoUs now) {
    ProbeFrom(next);
    in_flight = 1;
    moved_at = now;
    sent_in = with;
    quiesced = false;
  }
  void BeginSnapshot(LogIndex state, MonoUs now) {
    flow = Flow::kSnapshot;
    wants_state = false;
    in_flight = 0;
    moved_at = now;
    state_sent = state;
  }

 private:
  void CountRepeat() {
    constexpr uint8_t kDoublingsMax = 5;
    if (repeats < kDoublingsMax) ++repeats;
  }
  int64_t StateWait(int64_t snapshot_us) const { return snapshot_us << std::min<int>(repeats, 3); }
  void ProbeFrom(LogIndex index) {
    next = index;
    flow = Flow::kProbe;
    in_flight = 0;
    sent_before = {};
  }
};

// All other members of the membership in force, voters before learners as they joined.
class PeerList {
 public:
  PeerProgress* Find(const Member& member) {
    for (PeerProgress& peer : peers_) {
      if (peer.member == member) return &peer;
    }
    return nullptr;
  }
  const PeerProgress* Find(const Member& member) const {
    return const_cast<PeerList*>(this)->Find(member);
  }
  // Adds and removes members. A new one is first sent the entries after `last`.
  void Follow(const Membership& membership, const Member& self, LogIndex last, MonoUs now) {
    const auto is_gone = [&](const PeerProgress& peer) {
      return !membership.Contains(peer.member);
    };
    peers_.erase(std::remove_if(peers_.begin(), peers_.end(), is_gone), peers_.end());
    const auto add = [&](const Member& member) {
      if (member == self || Find(member) != nullptr) return;
      PeerProgress& peer = peers_.emplace_back();
      peer.member = member;
      peer.next = last + 1;
      peer.heard_at = peer.moved_at = now;
    };
    for (const Member& member : membership.voters) add(member);
    for (const Member& member : membership.learners) add(member);
    for (PeerProgress& peer : peers_) {
      peer.is_voter = membership.IsVoter(peer.member);
      peer.is_witness = membership.IsWitness(peer.member);
    }
  }
  void Clear() { peers_.clear(); }
  bool empty() const { return peers_.empty(); }
  auto begin() { return peers_.begin(); }
  auto end() { return peers_.end(); }
  auto begin() const { return peers_.begin(); }
  auto end() const { return peers_.end(); }

 private:
  absl::InlinedVector<PeerProgress, 2> peers_;  // those of three copies need no block
};

}  // namespace torc::cluster
