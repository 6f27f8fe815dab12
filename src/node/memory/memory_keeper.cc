#include "node/memory/memory_keeper.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "node/driver_bug.h"
#include "node/wire/messages.h"
#include "node/wire/unit_codec.h"
#include "store/tier/tier.h"

namespace torc::cluster {
namespace {

constexpr int64_t kTellUs = 100'000;
constexpr int64_t kIdleTellUs = 1'000'000;
// Shorter intervals: for reports while writers wait, and for one more Look after a burst of writes.
constexpr int64_t kHoldingTellUs = 25'000;
constexpr int64_t kSoonUs = 3'000;
// A node that is silent for this long stops holding back writers.
constexpr int64_t kSilenceUs = 300'000;
// More than a checkpoint's backlog when no client writes.
constexpr int64_t kCheckpointBacklogBytes = int64_t{4} << 20;

int64_t MemoryOf(const ReplicatedLog& log) {
  return static_cast<int64_t>(log.size_bytes() +
                              (log.last_index() - log.base_index()) * sizeof(LogEntry));
}

// Whether the log begins with a part of a long unit, which may exceed any bound.
bool BeginsWithPart(const ReplicatedLog& log) {
  const LogEntry& first = log.At(log.base_index() + 1);
  return first.kind == LogEntry::Kind::kEffects && IsUnitPart(first.payload);
}

// Evictions do not show in such a copy. A learner that is still being filled needs its room.
bool IsStaleCopy(const Replica& replica) {
  const ReplicaState& state = replica.state();
  return replica.group() != kTopologyGroup && replica.role() != Role::kPrimary &&
         (state.IsStale() || (state.IsVoter() && !state.has_caught_up));
}

}  // namespace

size_t LogMemoryBound(const LiveSettings& settings) {
  const auto bound = static_cast<size_t>(settings.cluster.log_memory_bytes);
  return settings.memory_limit_bytes == 0 ? bound
                                          : std::min(bound, settings.memory_limit_bytes / 10);
}

void MemoryKeeper::NotePosted(size_t shard, std::span<const ToShard> messages) {
  Shard& to = shards_[shard];
  for (const ToShard& message : messages) {
    to.posted_bytes += BacklogBytesOf(message);
    if (message.kind != ToShard::Kind::kInstall) continue;
    if (!HasUntakenSnapshot(shard)) to.loaded_bytes = 0;
    if (message.loaded != nullptr) to.loaded_bytes += message.loaded->data_bytes();
    to.install_bytes = to.posted_bytes;
  }
}

bool MemoryKeeper::HoldsBackSnapshots() const {
  const size_t limit = parts_.settings->memory_limit_bytes;
  if (limit == 0 || free_bytes_ > static_cast<int64_t>(limit / 4)) return false;
  uint64_t bytes = 0;
  for (size_t i = 0; i < shards_.size(); ++i) {
    if (HasUntakenSnapshot(i)) bytes += shards_[i].loaded_bytes;
  }
  return bytes > limit / 8;
}

bool MemoryKeeper::SnapshotTakesMemory() const {
  for (size_t i = 0; i < shards_.size(); ++i) {
    if (HasUntakenSnapshot(i)) return true;
  }
  return parts_.sender->busy() || parts_.receiver->holds_snapshot();
}

void MemoryKeeper::NoteMove(MonoUs now) {
  constexpr int64_t kFreedWithinUs = kReleaseRoomUs + 500'000;
  moves_until_ = now + kFreedWithinUs;
}

void MemoryKeeper::NoteArrived(size_t bytes, MonoUs now) {
  NoteMove(now);
  NoteAppended(bytes);
  has_arrivals_ = true;
}

void MemoryKeeper::NoteHeard(NodeId node) {
  Peer& peer = peers_[node];
  peer.is_heard = true;
  if (std::exchange(peer.is_greeted, true)) return;
  Greet(node);
  // A peer that has itself closed the connection has seen no reset, and would not greet again.
  if (peer.was_reset) parts_.send(node, EncodeHoldQuestion());
}

void MemoryKeeper::Greet(NodeId node) const {
  parts_.send(node, EncodeHold(false));
}

void MemoryKeeper::OnRoom(NodeId from, int64_t room_bytes) {
  std::vector<Holding> served(shards_.size());
  for (size_t i = 0; i < parts_.trackers.size(); ++i) {
    if (!parts_.trackers[i].leading()) continue;
    Holding& holding = served[parts_.trackers[i].shard()];
    holding.bytes += parts_.shared_state->partition_weights[i];
    ++holding.partition_count;
  }
  const std::vector<int64_t> shares = ShareOutRoom(served, room_bytes);
  for (size_t shard = 0; shard < shares.size(); ++shard) {
    parts_.messages[shard].push_back({.kind = ToShard::Kind::kRoom,
                                      .term = Term(from.value()),
                                      .number = static_cast<uint64_t>(shares[shard])});
  }
}

void MemoryKeeper::OnHold(NodeId from, bool holds, MonoUs now) {
  peers_[from].holds_until = holds ? now + kSilenceUs : MonoUs(INT64_MIN);
  SetWindow(now);
}

void MemoryKeeper::SetWindow(MonoUs now) {
  const auto holds = [=](const auto& peer) { return now < peer.second.holds_until; };
  is_held_ = is_far_ahead_ || std::ranges::any_of(peers_, holds);
  if (is_held_) due_at_ = std::min(due_at_, now + kSoonUs);
  // A byte in flight takes about four bytes of memory, and other nodes write too.
  const int64_t step =
      MemoryAccount::StepBytes(static_cast<int64_t>(parts_.settings->memory_limit_bytes));
  const int64_t bytes = is_held_ ? 0 : std::clamp(free_bytes_ / 16, step, SharedWindow::kBytesMax);
  bool wakes = false;
  for (SharedWindow* window :
       {&parts_.shared_state->window, &parts_.shared_state->available_window})
    wakes |= window->bytes_max.exchange(bytes) < bytes && window->has_waiters();
  if (wakes) parts_.messages[0].push_back({ToShard::Kind::kMayWrite});
}

MemoryKeeper::Need MemoryKeeper::NeedOf(const Replica& replica, MonoUs now) const {
  if (replica.role() != Role::kPrimary) return Need::kNextPrimary;
  if (parts_.sender->Pins(replica.group())) return Need::kState;
  const auto follows = [&](const Member& member) {
    if (member == replica.self()) return true;
    const auto peer = peers_.find(member.node);
    return peer != peers_.end() && now < peer->second.heard_at + kSilenceUs &&
           replica.leader_state().MatchOf(member) >= replica.log().base_index() &&
           replica.leader_state().Reachable(member, now);
  };
  const bool all_follow = std::ranges::all_of(replica.membership().voters, follows) &&
                          std::ranges::all_of(replica.membership().learners, follows);
  return all_follow ? Need::kFollower : Need::kAbsent;
}

int64_t MemoryKeeper::LimitLogs(int64_t used_bytes, bool may_cut, MonoUs now) {
  std::vector<std::tuple<Need, int64_t, Replica*>> keeping;  // size negated: largest first
  int64_t bytes = 0;
  for (const auto& [group, replica] : parts_.groups->replicas()) {
    if (group == kTopologyGroup || MemoryOf(replica->log()) == 0) continue;
    bytes += MemoryOf(replica->log());
    keeping.emplace_back(Need::kNextPrimary, 0, replica.get());
  }
  const auto limit = static_cast<int64_t>(parts_.settings->memory_limit_bytes);
  const auto bytes_max = static_cast<int64_t>(LogMemoryBound(*parts_.settings));
  const int64_t other_bytes = used_bytes - bytes + account_.reserve_bytes();
  const int64_t bound =
      limit == 0 ? bytes_max : MemoryAccount::LogBytes(limit, other_bytes, bytes_max);
  for (auto& [need, size, replica] : keeping) {
    // An idle group has no later commit that would drop its last few entries.
    if (may_cut && (replica->state().quiescent || (bytes > bound && !IsWitness(*replica)))) {
      bytes -= MemoryOf(replica->log());
      replica->ForgetShared(parts_.trackers[replica->group().value()].whole_index());
      bytes += MemoryOf(replica->log());
    }
    size = -MemoryOf(replica->log());
    if (bytes > bound) need = NeedOf(*replica, now);
  }
  const auto rank = [](const auto& one) {
    return std::tuple(std::get<0>(one), std::get<1>(one), std::get<2>(one)->group());
  };
  if (bytes > bound) std::ranges::sort(keeping, {}, rank);
  int64_t lacked = 0;
  for (const auto& [need, size, replica] : keeping) {
    if (bytes <= bound) break;
    if (may_cut && (need < Need::kFollower || bytes > bytes_max)) {
      replica->Forget(parts_.trackers[replica->group().value()].whole_index());
      bytes += size + MemoryOf(replica->log());
    }
    const int64_t left = MemoryOf(replica->log());
    if (need == Need::kFollower && left > 0 && !BeginsWithPart(replica->log())) lacked += left;
  }
  is_far_ahead_ = limit != 0 && lacked > std::max(bound, 4 * MemoryAccount::StepBytes(limit));
  parts_.shared_state->log_memory_bytes = static_cast<uint64_t>(bytes);
  return bytes;
}

// A follower applies an entry, and drops it, when it learns that it is committed. With writes
// spread over many partitions that would otherwise wait for the next heartbeat.
bool MemoryKeeper::TellCommits(MonoUs now) {
  bool has_told = false;
  for (const auto& [group, replica] : parts_.groups->replicas()) {
    if (replica->role() != Role::kPrimary || !replica->leader_state().HasUntoldCommit(now))
      continue;
    replica->leader_state().AskAll();
    parts_.groups->Flush(replica.get(), now);
    has_told = true;
  }
  return has_told;
}

// Drops all stale copies: the snapshots that arrive first may be of the partitions that have grown.
bool MemoryKeeper::DropStaleCopies() {
  bool has_dropped = false;
  for (const auto& [group, replica] : parts_.groups->replicas()) {
    if (group == kTopologyGroup || parts_.shared_state->partition_bytes[group.value()] == 0)
      continue;
    has_dropped |= replica->DropStaleCopy(parts_.groups->output());
  }
  return has_dropped;
}

// The allocator keeps freed pages for half a second, and each thread has its own: with values or
// partitions that come and go quickly that is more than a container has to spare.
void MemoryKeeper::ReturnFreePages(const AllocatorStats& stats) {
  const size_t limit = parts_.settings->memory_limit_bytes;
  const bool is_due = stats.resident_bytes > limit + limit / 8 &&
                      stats.resident_bytes > stats.active_bytes + limit / 16 + (size_t{8} << 20);
  if (!is_due || std::exchange(is_purging_, true)) return;
  parts_.queue->Run(PurgeAllocator, [this] { is_purging_ = false; });
}

MemoryAccount::Figures MemoryKeeper::Measure(int64_t used_bytes, int64_t log_bytes,
                                             MonoUs now) const {
  MemoryAccount::Figures figures{
      .limit_bytes = static_cast<int64_t>(parts_.settings->memory_limit_bytes),
      .used_bytes = used_bytes,
      .data_bytes = static_cast<int64_t>(parts_.shared_state->data_bytes.load()),
      .stale_bytes = static_cast<int64_t>(parts_.shared_state->garbage_bytes.load()),
      .written_bytes = written_bytes_[0] + written_bytes_[1],
      .moves = now < moves_until_};
  int64_t backlog_bytes = 0;
  for (size_t i = 0; i < shards_.size(); ++i) {
    const uint64_t taken = parts_.shards[i]->to_shard.taken_bytes;
    backlog_bytes += static_cast<int64_t>(shards_[i].posted_bytes - taken);
    figures.is_current &= taken >= shards_[i].awaited_bytes;
  }
  // A kApply message and the log share an entry's bytes.
  figures.transit_bytes = std::max(log_bytes, backlog_bytes);
  figures.backlog_bytes = backlog_bytes;
  // A key evicted before the checkpoint has saved it waits for the disk, so evicting more would not
  // help.
  const auto unsaved_bytes =
      static_cast<int64_t>(parts_.shared_state->checkpoint_backlog_bytes.load());
  figures.transit_bytes += unsaved_bytes;
  figures.is_current &= unsaved_bytes < kCheckpointBacklogBytes;
  for (const auto& [group, replica] : parts_.groups->replicas()) {
    figures.lacks_leaders |= group != kTopologyGroup && !replica->primary().has_value();
    // A snapshot may come before the replica has noticed that it is behind.
    if (!IsStaleCopy(*replica) && !parts_.receiver->Receives(group)) continue;
    figures.stale_bytes +=
        static_cast<int64_t>(parts_.shared_state->partition_bytes[group.value()]);
  }
  return figures;
}

std::map<NodeId, Holding> MemoryKeeper::HoldingsByLeader() const {
  std::map<NodeId, Holding> by_primary;
  for (const auto& [group, replica] : parts_.groups->replicas()) {
    if (group == kTopologyGroup || IsWitness(*replica) || !replica->primary().has_value()) continue;
    Holding& holding = by_primary[replica->primary()->node];
    holding.bytes += parts_.shared_state->partition_weights[group.value()];
    ++holding.partition_count;
  }
  return by_primary;
}

void MemoryKeeper::TellPrimaries(std::optional<int64_t> room_bytes, bool tells_hold) {
  const std::map<NodeId, Holding> by_primary = HoldingsByLeader();
  std::vector<Holding> holdings;
  holdings.reserve(by_primary.size());
  for (const auto& [primary, holding] : by_primary) holdings.push_back(holding);
  const std::vector<int64_t> shares = ShareOutRoom(holdings, room_bytes.value_or(0));
  auto share = shares.begin();
  for (const auto& [primary, holding] : by_primary) {
    if (room_bytes.has_value()) parts_.send(primary, EncodeRoom(*share));
    if (tells_hold) parts_.send(primary, EncodeHold(holds_));
    ++share;
  }
}

bool MemoryKeeper::IsTierBehind(int64_t limit_bytes, MonoUs now) {
  constexpr int64_t kStoppedUs = 10'000'000;
  uint64_t posted = 0;
  uint64_t applied = 0;
  for (size_t i = 0; i < shards_.size(); ++i) {
    posted += shards_[i].posted_bytes;
    applied += parts_.shards[i]->to_shard.taken_bytes;
  }
  if (std::exchange(applied_bytes_, applied) != applied || posted == applied) applied_at_ = now;
  return static_cast<int64_t>(posted - applied) > limit_bytes / 16 &&
         now < applied_at_ + kStoppedUs;
}

// Nodes with the same limits still differ in how much of their memory is left for keys, and so in
// what they keep on disk. The fullest one cannot evict its copies by itself.
void MemoryKeeper::LookAtDisk(MonoUs now) {
  Tier* const tier = parts_.settings->store.tier;
  if (tier == nullptr) return;
  disk_limits_.DropLapsed(now);
  tier->set_ration_bytes(static_cast<uint64_t>(disk_limits_.LowestBytes()));
  const int64_t limit = parts_.settings->disk_limit_bytes;
  const int64_t excess = static_cast<int64_t>(tier->cold_bytes()) - limit - limit / 32;
  if (limit == 0 || excess <= 0) return;
  // Evictions would not show here, and would go on until no key is left.
  const MemoryAccount::Figures figures = Measure(0, 0, now);
  if (!figures.is_current || figures.moves ||
      std::ranges::any_of(parts_.groups->replicas(),
                          [](const auto& each) { return IsStaleCopy(*each.second); }))
    return;
  for (const auto& [leader, holding] : HoldingsByLeader())
    parts_.send(leader, EncodeDiskExcess(static_cast<uint64_t>(excess)));
}

// Only a step at a time: the effect of the last one may not have reached that node yet.
void MemoryKeeper::OnDiskExcess(NodeId from, uint64_t excess_bytes, MonoUs now) {
  Tier* const tier = parts_.settings->store.tier;
  if (tier == nullptr) return;
  const uint64_t cold_bytes = tier->cold_bytes();
  const uint64_t step_bytes = std::min(excess_bytes / 4, cold_bytes / 100);
  disk_limits_.Set(from, static_cast<int64_t>(cold_bytes - step_bytes), now + kSilenceUs);
  tier->set_ration_bytes(static_cast<uint64_t>(disk_limits_.LowestBytes()));
}

void MemoryKeeper::AgeWrites(MonoUs now) {
  if (now < second_ends_at_) return;
  second_ends_at_ = now + 1'000'000;
  written_bytes_ = {0, written_bytes_[0]};
}

bool MemoryKeeper::Look(bool may_cut, MonoUs now) {
  const auto limit = static_cast<int64_t>(parts_.settings->memory_limit_bytes);
  const bool is_step = limit != 0 && appended_bytes_ >= MemoryAccount::StepBytes(limit);
  const bool is_time = now >= tell_at_ + (is_idle_ && !holds_ ? kIdleTellUs - kTellUs : 0);
  const bool is_due = now >= due_at_;
  if (!is_step && !is_time && !is_due) return false;
  was_written_ |= appended_bytes_ > 0;
  if (is_step || is_time) appended_bytes_ = 0;
  for (auto& [node, peer] : peers_) {
    if (std::exchange(peer.is_heard, false)) peer.heard_at = now;
  }
  // Else it would count as writes in flight, and keys would be evicted to keep that much free.
  if (SnapshotTakesMemory() && !IsPlanted(DriverBug::kSnapshotTakenForBurst)) NoteMove(now);
  const AllocatorStats memory = limit == 0 ? AllocatorStats() : parts_.read_memory();
  const auto used = static_cast<int64_t>(memory.counted_bytes);
  const int64_t log_bytes = LimitLogs(used, may_cut, now);
  const bool rations = limit != 0 && parts_.settings->may_evict;
  MemoryAccount::Verdict verdict;
  if (rations) {
    // Measure again: the logs may be shorter now.
    const auto used_now = static_cast<int64_t>(parts_.read_memory().counted_bytes);
    verdict = account_.Look(Measure(used_now, log_bytes, now), now);
  } else {
    account_ = {};
    verdict.holds_writers = limit != 0 && parts_.settings->has_tier() && IsTierBehind(limit, now);
  }
  if (limit != 0) ReturnFreePages(memory);
  const bool has_dropped = std::exchange(has_arrivals_, false) && rations &&
                           MemoryAccount::IsNearlyFull(used, limit) && DropStaleCopies();
  free_bytes_ = limit == 0 ? INT64_MAX : limit - used;
  parts_.shared_state->rations_keys = rations && !verdict.is_stuck;
  const bool held = std::exchange(holds_, verdict.holds_writers);
  std::optional<int64_t> room;
  if (verdict.room_bytes.has_value() && (is_step || is_time || (holds_ && !held)) &&
      (was_written_ || *verdict.room_bytes < 0)) {
    // Report only a fraction: the effect of the previous report may not show here yet.
    room = std::max(*verdict.room_bytes / (is_time ? 2 : 4), -used / 50);
    if (*room < 0) room = -account_.Demand(-*room, now);
    was_written_ = false;
  }
  if (is_time) {
    AgeWrites(now);
    LookAtDisk(now);
    tell_at_ = now + (holds_ ? kHoldingTellUs : kTellUs);
    for (Shard& shard : shards_) shard.awaited_bytes = shard.posted_bytes;
  }
  if (holds_) tell_at_ = std::min(tell_at_, now + kHoldingTellUs);
  const bool tells_hold = holds_ != held || (holds_ && is_time);
  if (room.has_value() || tells_hold) TellPrimaries(room, tells_hold);
  const bool is_short = free_bytes_ < limit / 4 && limit != 0;
  due_at_ = holds_ || (is_step && is_short) ? now + kSoonUs : MonoUs(INT64_MAX);
  SetWindow(now);
  return ((is_held_ || (is_short && (is_step || is_due))) && TellCommits(now)) || has_dropped;
}

}  // namespace torc::cluster
