#include "node/transfer/snapshot_sender.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "node/transfer/snapshot_transfer.h"

namespace torc::cluster {
namespace {

// Pieces are small: nothing overtakes a frame in flight, and a turn's writes wait for its piece.
constexpr size_t kSentPieceBytes = size_t{128} << 10;
// A connection with this many unsent bytes gets no further piece.
constexpr size_t kUnsentStateBytesMax = size_t{512} << 10;
constexpr int64_t kSenderLookUs = 100'000;
// Timeout for the commit, and for the receiver's reply; the latter gets one more second per
// megabyte.
constexpr int64_t kSenderPatienceUs = 5'000'000;

}  // namespace

void SnapshotSender::Tell(const Job& job, ToShard::Kind kind) const {
  parts_.tell({.kind = kind,
               .with_open_unit = job.with_open_unit,
               .partition = PartitionOfGroup(job.send.group),
               .number = job.number});
}

template <typename IsOver>
void SnapshotSender::EndIf(const IsOver& is_over) {
  jobs_.remove_if([&](Job& job) {
    if (!is_over(job)) return false;
    const bool may_be_saving = job.number != 0 && job.phase != Phase::kCatchingUp;
    if (may_be_saving) Tell(job, ToShard::Kind::kSaveNoMore);
    return true;
  });
}

void SnapshotSender::Want(const SnapshotSend& send) {
  const auto is_same = [&](const Job& job) {
    return job.send.group == send.group && job.send.to == send.to;
  };
  queued_.remove_if(is_same);
  EndIf(is_same);
  // Voters go first: a lagging voter is a copy missing now, a learner only a future one.
  const Replica* const replica = parts_.groups->Find(send.group);
  const bool is_urgent = replica != nullptr && replica->membership().IsVoter(send.to);
  queued_.insert(is_urgent ? queued_.begin() : queued_.end(), {.send = send});
}

void SnapshotSender::Take(ToConsensus& message, MonoUs now) {
  const auto job = std::ranges::find(jobs_, message.number, &Job::number);
  if (job == jobs_.end() || job->phase == Phase::kFailed) return;
  if (job->phase != Phase::kSaving) {
    job->has_asked = false;
    if (message.state == nullptr || job->state == nullptr) {
      job->phase = Phase::kFailed;
      return;
    }
    job->state->has_more = message.state->has_more;
    for (Buffer& piece : message.state->pieces) job->state->Add(std::move(piece));
  } else if (message.kind == ToConsensus::Kind::kSaved) {
    job->state = std::move(message.state);
    job->phase = job->state == nullptr ? Phase::kFailed : Phase::kSaved;
    job->give_up_at = now + kSenderPatienceUs;
  } else if (job->index == LogIndex(0)) {
    // Every unit in the snapshot was proposed before this kSaveBegan.
    const Replica* const replica = parts_.groups->Find(job->send.group);
    const ProposalTracker& tracker = parts_.trackers[message.partition.value()];
    if (replica != nullptr && tracker.Accepts(job->send.term)) {
      job->index = replica->log().last_index();
    } else {
      job->phase = Phase::kFailed;
    }
  }
}

void SnapshotSender::PeerReset(NodeId peer) {
  for (Job& job : jobs_) {
    if (job.send.to.node == peer) job.phase = Phase::kFailed;
  }
}

bool SnapshotSender::Pins(GroupId group) const {
  return std::ranges::any_of(jobs_, [=](const Job& job) { return job.send.group == group; });
}

size_t SnapshotSender::PinnedLogBytes() const {
  size_t bytes = 0;
  for (const Job& job : jobs_) {
    if (const Replica* const replica = parts_.groups->Find(job.send.group))
      bytes += replica->log().size_bytes();
  }
  return bytes;
}

// Returns the leader that asked for the job, and extends its timeout; null if the job is over.
Replica* SnapshotSender::SenderOf(const Job& job, MonoUs now) const {
  Replica* const replica = parts_.groups->Find(job.send.group);
  const bool leads =
      replica != nullptr && replica->role() == Role::kPrimary && replica->term() == job.send.term;
  if (!leads) return nullptr;
  const bool is_cut = job.phase < Phase::kSent && job.index != LogIndex(0) &&
                      job.index < replica->log().base_index();
  const bool fails = job.phase == Phase::kFailed || now >= job.give_up_at || is_cut ||
                     !replica->leader_state().Reachable(job.send.to, now);
  if (fails) {
    replica->SnapshotFailed(job.send.to, now, parts_.groups->output());
    return nullptr;
  }
  if (job.phase != Phase::kCatchingUp) replica->leader_state().SnapshotGoesOn(job.send.to, now);
  return replica;
}

void SnapshotSender::PlaceInCopy(const ProposalTracker& tracker, Job* job) const {
  const Replica* const replica = parts_.groups->Find(job->send.group);
  if (replica == nullptr) return;
  // A dropped copy goes on with its own log, which may begin within the unit.
  const bool may_lack_parts =
      job->send.is_dropped || tracker.whole_index() < replica->log().base_index();
  job->index = may_lack_parts ? tracker.store_index() : tracker.whole_index();
  job->with_open_unit = job->index != tracker.whole_index();
}

void SnapshotSender::BeginNext(const Limits& limits) {
  // A snapshot's size is unknown until it is saved, so only a few are saved at a time.
  constexpr size_t kSavingMax = 4;
  size_t count = 0;
  size_t saving = 0;
  uint64_t held_bytes = 0;
  for (const Job& job : jobs_) {
    count += job.phase < Phase::kCatchingUp ? 1 : 0;
    saving += job.phase == Phase::kSaving ? 1 : 0;
    if (job.state != nullptr) held_bytes += job.state->size_bytes;
  }
  if (held_bytes > limits.held_bytes) return;
  for (; count < limits.count && saving < kSavingMax && !queued_.empty(); ++count, ++saving) {
    jobs_.splice(jobs_.end(), queued_, queued_.begin());
    Job& job = jobs_.back();
    const ProposalTracker& tracker = parts_.trackers[job.send.group.value()];
    job.phase = tracker.is_told_all() ? Phase::kSaving : Phase::kFailed;
    if (job.phase == Phase::kFailed) continue;
    job.number = ++saves_;
    if (!tracker.leading()) PlaceInCopy(tracker, &job);
    Tell(job, ToShard::Kind::kSaveSome);
  }
}

// Locks and leases of keys last for a term, so a leader that has served ends its term first.
void SnapshotSender::ReturnToCommitted(Replica* replica) const {
  if (replica->Established()) return replica->leader_state().Resign();
  std::vector<ToShard> messages;
  parts_.trackers[replica->group().value()].TakeBack(*replica, &messages);
  for (ToShard& message : messages) parts_.tell(std::move(message));
}

// Returns false if the job is over.
bool SnapshotSender::Advance(Job* job, MonoUs now) {
  Replica* const replica = SenderOf(*job, now);
  if (replica == nullptr) return false;
  const ReplicatedLog& log = replica->log();
  if (job->phase == Phase::kSaved && MaySendState(*replica, job->send.to, job->index)) {
    job->send.checkpoint = {job->index, log.TermAt(job->index), log.MembershipAt(job->index)};
    job->phase = Phase::kSending;
    job->give_up_at = MonoUs(INT64_MAX);
  } else if (job->phase == Phase::kSaved && replica->leader_state().VotersLacking(now) > 1) {
    replica->SnapshotFailed(job->send.to, now, parts_.groups->output());
    ReturnToCommitted(replica);
    return false;
  }
  const LogIndex match = replica->leader_state().MatchOf(job->send.to).value_or(LogIndex(0));
  if (job->phase == Phase::kSent && match >= job->index) {
    job->phase = Phase::kCatchingUp;
    job->index = log.last_index();
    job->state.reset();
  }
  return job->phase != Phase::kCatchingUp || match < job->index;
}

// Returns true if more pieces are ready, and wait only for the rate limit or the next turn.
bool SnapshotSender::SendPieces(const Limits& limits, MonoUs now) {
  // A turn that comes late may send what the rate allows for up to this long.
  constexpr int64_t kBurstUs = 10'000;
  std::vector<NodeId> served;
  bool has_more = false;
  for (Job& job : jobs_) {
    const SnapshotSend& send = job.send;
    if (job.phase != Phase::kSending) continue;
    const bool runs_low = job.state->size_bytes - job.offset < kUnsentStateBytesMax;
    if (job.state->has_more && runs_low && !std::exchange(job.has_asked, true)) {
      Tell(job, ToShard::Kind::kSaveSome);
    }
    if (job.state->pieces.empty()) continue;
    if (parts_.waiting_bytes(send.to.node) >= kUnsentStateBytesMax) continue;
    has_more = true;
    if (now < send_at_ || std::ranges::find(served, send.to.node) != served.end()) continue;
    served.push_back(send.to.node);
    Buffer& piece = job.state->pieces.front();
    const size_t bytes_max =
        limits.bytes_per_s == 0 ? kSentPieceBytes : std::min(kSentPieceBytes, limits.bytes_per_s);
    const std::string_view bytes = piece.view().substr(0, bytes_max);
    payload_.clear();
    EncodeTransferPiece({send.group, send.from, send.to, send.term, send.checkpoint,
                         job.state->has_more ? 0 : job.state->size_bytes, job.offset, bytes},
                        &payload_);
    parts_.send(send.to.node, payload_);
    job.offset += bytes.size();
    bytes_sent_ += bytes.size();
    if (limits.bytes_per_s > 0) {
      send_at_ = std::max(send_at_, now - kBurstUs) +
                 static_cast<int64_t>(bytes.size() * 1'000'000 / limits.bytes_per_s);
    }
    piece.Consume(bytes.size());
    if (piece.empty()) job.state->pieces.pop_front();
    if (!job.state->pieces.empty() || job.state->has_more) continue;
    job.phase = Phase::kSent;
    job.give_up_at = now + kSenderPatienceUs + static_cast<int64_t>(job.offset);
  }
  return has_more;
}

MonoUs SnapshotSender::Pump(const Limits& limits, MonoUs now) {
  if (jobs_.empty() && queued_.empty()) return MonoUs(INT64_MAX);
  if (now >= queue_at_) {
    queue_at_ = now + kSenderLookUs;
    queued_.remove_if([&](const Job& job) { return SenderOf(job, now) == nullptr; });
  }
  EndIf([&](Job& job) { return !Advance(&job, now); });
  BeginNext(limits);
  return SendPieces(limits, now) ? std::clamp(send_at_, now, queue_at_) : queue_at_;
}

}  // namespace torc::cluster
