#pragma once

// PeerProgress: what a primary knows of another member's log, and how it sends to it.
//
//   kProbe     one message at a time, until the member says where its log agrees
//   kStream    many are under way; each goes on where the one before ended
//   kSnapshot  it lacks what was trimmed here: nothing is sent until it has a whole state
//
// A node that returns is behind in hundreds of groups, and to send all of that at once keeps clients
// waiting. So it gets one message at a time, of a few entries and each an eighth longer: its stride.

#include <algorithm>
#include <cstdint>
#include <vector>

#include "cluster/ids.h"
#include "cluster/raft/membership.h"

namespace torc::cluster {

struct PeerProgress {
  enum class Flow : uint8_t { kProbe, kStream, kSnapshot };
  static constexpr size_t kFirstStride = 8;

  Member member;
  // match < next <= the log's last + 1
  LogIndex match;  // kept there, and the same as here
  LogIndex next;   // to send
  Flow flow = Flow::kProbe;
  size_t in_flight = 0;      // messages with entries, not acknowledged; 0 while kSnapshot
  size_t stride = 0;         // 0: it has not been away, or has caught up since
  bool quiesced = false;     // it knows that the group is silent; ends with the next entry
  bool wants_state = false;  // it has dropped its copy, so entries are of no use to it
  Round round;               // the latest it answered
  MonoUs heard_at;  // or given the benefit of the doubt: when a term began or a silence ended
  MonoUs answered_at{INT64_MIN / 2};  // in this term
  MonoUs replied_at{INT64_MIN / 2};   // the same, but for answers to coalesced heartbeats
  MonoUs coalesced_heartbeat_at{INT64_MIN /
                                2};  // when the latest coalesced heartbeat that it heard was sent
  MonoUs moved_at;                   // match grew, or sending began
  LogIndex state_sent;               // kSnapshot: where the state on its way stands
  int64_t pause_us = 0;              // between two of its answers, the longest of late
  int repeats = 0;                   // entries were sent again so often since `match` grew
  Round sent_in;                     // when entries were last sent
  LogIndex told;                     // what is committed, as far as it was told, and when
  MonoUs told_at;
  struct Sent {
    LogIndex next;
    size_t in_flight = 0;
    Round round;
  } sent_before;  // kProbe: what was under way when entries were last sent again

  void Tell(LogIndex committed, MonoUs now) {
    told = committed;
    told_at = now;
  }
  // It has all up to `index`, which is no more than the log's last.
  void Advance(LogIndex index, MonoUs now) {
    if (index > match) {
      match = index;
      pause_us = std::max(now - moved_at, pause_us - pause_us / 8);
      moved_at = now;
      repeats = 0;
    }
    if (next <= match) next = match + 1;
    // All that was sent is there: acknowledgements that are still missing were lost.
    if (flow == Flow::kStream && next == match + 1) in_flight = 0;
  }
  // Its log does not agree at `index`; perhaps at `hint`.
  void Refuse(LogIndex index, LogIndex hint) {
    // A refusal of something older than what is known by now says nothing.
    if (index < match || index >= next) return;
    // It has lost power, and with it what it had acknowledged.
    if (index == match) match = LogIndex(0);
    ProbeFrom(std::max(match + 1, std::min(hint, index) + 1));
  }
  void WantState() { wants_state = flow != Flow::kSnapshot; }
  // What was sent may be lost, or still on its way over a slow link or through a busy machine. There
  // each repetition comes on top, so the wait follows the pace of the answers.
  bool SeemsLost(MonoUs now, int64_t retransmit_us) const {
    constexpr int kDoublingsMax = 5;
    constexpr int64_t kWaitMaxUs = 5'000'000;
    const int64_t wait_us = std::max(retransmit_us, 2 * pause_us)
                            << std::min(repeats, kDoublingsMax);
    return in_flight == 0 || now >= moved_at + std::min(wait_us, kWaitMaxUs);
  }
  // It answers what was sent behind the entries, so the way there is free. If it `was_away`, the long
  // wait for this answer says nothing of the pace of the next ones.
  void HearBeat(Round beat, bool was_away) {
    if (beat <= sent_in) return;
    repeats = 0;
    if (was_away) pause_us = 0;
  }
  void SendAgain(LogIndex last) {
    const bool again = flow == Flow::kProbe && sent_before.next > next;
    const Sent before = again ? sent_before : Sent{next, in_flight, sent_in};
    if (in_flight > 0) ++repeats;
    // A probe is repeated where it was: how much of the log agrees is only known by an answer.
    ProbeFrom(flow == Flow::kProbe ? std::min(next, last) : match + 1);
    sent_before = before;
  }
  // It has agreed to what was sent in that round. If that was before a repetition, nothing was lost
  // and the rest is still on its way.
  void ConfirmRound(Round with) {
    if (flow == Flow::kProbe && with <= sent_before.round && next < sent_before.next) {
      next = sent_before.next;
      in_flight = sent_before.in_flight;
    }
    flow = Flow::kStream;
    if (in_flight > 0) --in_flight;
    stride += stride / kFirstStride;
  }
  // A whole state is on its way there. How long it takes to arrive depends on its size: a vain try
  // doubles the wait.
  bool AwaitsState(MonoUs now, int64_t snapshot_us) const {
    return flow == Flow::kSnapshot && now < moved_at + StateWait(snapshot_us);
  }
  void GiveUpState() {
    ++repeats;
    flow = Flow::kProbe;
  }
  void AwaitStateUntil(MonoUs end, int64_t snapshot_us) { moved_at = end - StateWait(snapshot_us); }
  // It is told where its log begins, instead of being sent a state: a probe like any other.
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
  int64_t StateWait(int64_t snapshot_us) const { return snapshot_us << std::min(repeats, 3); }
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
  // Follows the membership; who is new there is sent what comes behind `last`.
  void Follow(const Membership& membership, const Member& self, LogIndex last, MonoUs now) {
    std::erase_if(peers_,
                  [&](const PeerProgress& peer) { return !membership.Contains(peer.member); });
    const auto add = [&](const Member& member) {
      if (member == self || Find(member) != nullptr) return;
      PeerProgress& peer = peers_.emplace_back();
      peer.member = member;
      peer.next = last + 1;
      peer.heard_at = peer.moved_at = now;
    };
    for (const Member& member : membership.voters) add(member);
    for (const Member& member : membership.learners) add(member);
  }
  void Clear() { peers_.clear(); }
  bool empty() const { return peers_.empty(); }
  auto begin() { return peers_.begin(); }
  auto end() { return peers_.end(); }
  auto begin() const { return peers_.begin(); }
  auto end() const { return peers_.end(); }

 private:
  std::vector<PeerProgress> peers_;
};

}  // namespace torc::cluster
