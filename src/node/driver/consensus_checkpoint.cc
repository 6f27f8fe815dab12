// Consensus: keeps the log on disk from growing for ever. The shards save all of their partitions at
// one instant, while they go on serving; that file becomes the base, and the log begins behind it.
//
// Which entries the base has is known without asking. Messages are read in order: what was sent to
// a shard before the request is in it, what was sent later is not; and of the partitions that the
// shard serves, all that it had proposed before its answer. Whatever breaks that order (a term
// that ends, a partition that is replaced) voids the attempt, and another follows.
//
// A partition that is served may hold units that the group has not committed. So the base counts
// only when all of its entries are committed.

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "node/driver/boot_clock.h"
#include "node/driver/consensus.h"

namespace torc::cluster {
namespace {

constexpr uint64_t kLogBytesMin = uint64_t{64} << 20;
constexpr uint64_t kLongUnitBytes = uint64_t{512} << 20;
constexpr int64_t kRetryUs = 5'000'000;
// A restart holds the entries behind each group's last checkpoint record in memory: of all groups
// together so many bytes, or this part of maxmemory.
constexpr size_t kUnrecordedBytesMax = size_t{32} << 20;
constexpr size_t kUnrecordedParts = 32;
constexpr size_t kUnrecordedGroupBytesMin = size_t{4} << 10;
constexpr size_t kBetweenAllRecordsBytesMin = size_t{1} << 20;

size_t UnrecordedBytesMax(size_t memory_limit_bytes) {
  if (memory_limit_bytes == 0) return kUnrecordedBytesMax;
  return std::min(kUnrecordedBytesMax, memory_limit_bytes / kUnrecordedParts);
}

bool GoesOn(const ProposalTracker& tracker, Term term) {
  return tracker.leading() && tracker.term() == term;
}

}  // namespace

void Consensus::CompactLog(Replica* replica, MonoUs now) {
  if (!MayCompactLogs()) return;
  ProposalTracker& tracker = Tracker(replica->group());
  replica->ForgetShared(tracker.whole_index());
  const size_t share_bytes = UnrecordedBytesMax(settings_.memory_limit_bytes) / trackers_.size();
  if (!sender_->Pins(replica->group()) &&
      tracker.TakeUnrecorded(*replica, std::max(kUnrecordedGroupBytesMin, share_bytes))) {
    // The log on disk has all of it.
    replica->CheckpointTaken(replica->committed(), now, node_->groups().output());
  }
}

// An eviction is a short entry. Without a record behind it a restart would have the key beside
// those that took its place.
void Consensus::CompactAllLogs(MonoUs now) {
  const size_t limit_bytes = settings_.memory_limit_bytes;
  if (limit_bytes == 0 || !MayCompactLogs()) return;
  const size_t between_bytes =
      std::max(UnrecordedBytesMax(limit_bytes), kBetweenAllRecordsBytesMin);
  if (log_->position() < all_recorded_at_ + between_bytes) return;
  all_recorded_at_ = log_->position();
  for (const auto& [group, replica] : node_->groups().replicas()) {
    if (group == kTopologyGroup || sender_->Pins(group)) continue;
    replica->CheckpointTaken(replica->committed(), now, node_->groups().output());
  }
}

std::string Consensus::CheckpointPath() const {
  return folder_->directory() + "/next-base";
}

void Consensus::LookAtLog(MonoUs now) {
  if (checkpoint_.phase == Checkpointing::Phase::kMade) return AdoptIfCommitted();
  uint64_t limit = std::max(kLogBytesMin, base_bytes_);
  // A move takes enough of the machine, and what it takes away need not be saved.
  if (node_->MovingCount() > 0 || node_->has_unwanted()) limit += limit / 2;
  // All later writes would wait behind the long unit, with the shard's answer.
  if (std::ranges::any_of(incoming_, &IncomingMessages::has_long_unit)) limit += kLongUnitBytes;
  const bool is_due = checkpoint_.phase == Checkpointing::Phase::kNone &&
                      now >= checkpoint_.retry_at && log_->log_bytes() >= limit &&
                      log_->state() == WriteAheadLog::State::kWriting;
  if (!is_due) return;
  // The disk alone has such a copy.
  if (std::ranges::any_of(trackers_, &ProposalTracker::is_dropped)) return;
  // Partitions that have come whole are as good as a base, unless they came again and again.
  if (log_->log_bytes() < limit + 2 * std::min<uint64_t>(received_bytes_, AllocatedBytes())) return;
  checkpoint_ = {.phase = Checkpointing::Phase::kAsked, .number = checkpoint_.number + 1};
  for (const ProposalTracker& tracker : trackers_) {
    checkpoint_.groups.push_back({tracker.whole_index(), tracker.leading(), tracker.term()});
  }
  checkpoint_.shards_missing = messages_.size();
  for (std::vector<ToShard>& messages : messages_) {
    ToShard message{.kind = ToShard::Kind::kCheckpoint, .number = checkpoint_.number};
    message.payloads.push_back(CheckpointPath());
    messages.push_back(std::move(message));
  }
}

void Consensus::GiveUpCheckpoint(const std::string& why) {
  Log(LogLevel::kVerbose, "Cluster: the log keeps its base for now: %s", why.c_str());
  if (checkpoint_.phase >= Checkpointing::Phase::kMaking) log_->DropBase();
  checkpoint_.phase = Checkpointing::Phase::kNone;
  checkpoint_.retry_at = BootNow() + kRetryUs;
}

// Where the base will stand in each group, and what the log must have behind that.
bool Consensus::DescribeGroups(std::vector<GroupState>* groups) {
  for (const auto& [group, replica] : node_->groups().replicas()) {
    GroupState& described = groups->emplace_back();
    described.group = group;
    Recovered& state = described.state;
    state.self = replica->self();
    state.term = replica->term();
    state.vote = replica->state().vote;
    state.last_seq = replica->state().disk.last_seq();
    const ReplicatedLog& log = replica->log();
    state.checkpoint = replica->checkpoint();
    if (group != kTopologyGroup && !IsWitness(*replica)) {
      const Checkpointing::Place& place = checkpoint_.groups[group.value()];
      if (place.leading && !GoesOn(Tracker(group), place.term)) return false;
      if (place.index < log.base_index() || place.index > log.last_index()) return false;
      state.checkpoint = {place.index, log.TermAt(place.index), log.MembershipAt(place.index)};
    }
    for (LogIndex i = state.checkpoint.index + 1; i <= log.last_index(); ++i) {
      state.entries.push_back(log.At(i));
    }
  }
  return true;
}

// The topology is not among the partitions: its state goes into the log itself.
void Consensus::KeepTopology(const GroupState& topology) {
  log_->AppendState(kTopologyGroup, node_->topology_checkpoint());
  std::vector<Write> writes(2);
  for (Write& write : writes) {
    write.group = kTopologyGroup;
    write.seq = topology.state.last_seq;
    write.self = topology.state.self;
    write.term = topology.state.term;
    write.vote = topology.state.vote;
  }
  writes[0].kind = Write::Kind::kInstall;
  writes[0].checkpoint = topology.state.checkpoint;
  writes[1].kind = Write::Kind::kEntries;
  writes[1].first = topology.state.checkpoint.index + 1;
  writes[1].entries = topology.state.entries;
  if (writes[1].entries.empty()) writes.pop_back();
  (void)log_->Append(writes);  // if the disk is full, all later writes wait behind it
}

bool Consensus::PlaceServed(size_t shard) {
  for (size_t i = shard; i < trackers_.size(); i += messages_.size()) {
    Checkpointing::Place& place = checkpoint_.groups[i];
    if (!place.leading) continue;
    const Replica* const replica = node_->groups().Find(GroupId(static_cast<uint32_t>(i)));
    if (replica == nullptr || !GoesOn(trackers_[i], place.term)) return false;
    place.index = replica->log().last_index();
  }
  return true;
}

void Consensus::CheckpointBegan(const ToConsensus& message, size_t shard) {
  if (checkpoint_.phase != Checkpointing::Phase::kAsked || message.number != checkpoint_.number) {
    return;
  }
  if (!message.payload.empty()) return GiveUpCheckpoint(message.payload);
  checkpoint_.is_void |= !PlaceServed(shard);
  if (--checkpoint_.shards_missing > 0) return;
  std::vector<GroupState> groups;
  if (checkpoint_.is_void || !DescribeGroups(&groups)) {
    return GiveUpCheckpoint("a partition has changed hands");
  }
  const Status rotated = log_->Rotate(groups);
  if (!rotated.ok()) return GiveUpCheckpoint(rotated.message());
  checkpoint_.phase = Checkpointing::Phase::kMaking;
  for (const GroupState& group : groups) {
    if (group.group == kTopologyGroup) KeepTopology(group);
  }
}

void Consensus::CheckpointMade(const ToConsensus& message) {
  if (checkpoint_.phase != Checkpointing::Phase::kMaking || message.number != checkpoint_.number) {
    return;
  }
  if (!message.payload.empty()) return GiveUpCheckpoint(message.payload);
  checkpoint_.phase = Checkpointing::Phase::kMade;
  checkpoint_.bytes = message.term.value();
  AdoptIfCommitted();
}

void Consensus::AdoptIfCommitted() {
  if (checkpoint_.is_void) return GiveUpCheckpoint("entries in it were given up");
  for (const auto& [group, replica] : node_->groups().replicas()) {
    if (group == kTopologyGroup) continue;
    if (replica->committed() < checkpoint_.groups[group.value()].index) return;
  }
  // Its name says where the log behind it begins, which was not known when it was begun.
  const Status renamed = parts_.disk->Rename(CheckpointPath(), log_->NextBasePath());
  if (!renamed.ok()) return GiveUpCheckpoint(renamed.message());
  checkpoint_.phase = Checkpointing::Phase::kAdopting;
  const uint64_t checksum =
      LogFolder(parts_.disk, folder_->directory()).ChecksumOf(log_->NextBasePath());
  log_->AdoptBase(
      checkpoint_.bytes, checksum, [this, bytes = checkpoint_.bytes](const Status& status) {
        checkpoint_.phase = Checkpointing::Phase::kNone;
        if (status.ok()) {
          base_bytes_ = bytes;
          received_bytes_ = 0;
          Log(LogLevel::kNotice, "Cluster: the log begins anew, behind a base of %s",
              HumanBytes(bytes).c_str());
        } else {
          checkpoint_.retry_at = BootNow() + kRetryUs;
          Log(LogLevel::kWarning,
              "Cluster: a new base of the log failed: %s. Check space and permissions in dir",
              status.message().c_str());
        }
      });
}

}  // namespace torc::cluster
