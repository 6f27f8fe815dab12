#include "node/driver/log_compactor.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/text.h"
#include "node/driver_bug.h"

namespace torc::cluster {
namespace {

constexpr uint64_t kLogBytesMin = uint64_t{64} << 20;
constexpr uint64_t kLongUnitBytes = uint64_t{512} << 20;
constexpr int64_t kRetryUs = 5'000'000;
// A restart holds the entries after each group's last checkpoint record in memory. For all groups
// together they are limited to these bytes, or to this fraction of maxmemory.
constexpr size_t kUnrecordedBytesMax = size_t{32} << 20;
constexpr size_t kUnrecordedParts = 32;
constexpr size_t kUnrecordedGroupBytesMin = size_t{4} << 10;
constexpr size_t kBetweenAllRecordsBytesMin = size_t{1} << 20;

size_t UnrecordedBytesMax(size_t memory_limit_bytes) {
  if (memory_limit_bytes == 0) return kUnrecordedBytesMax;
  return std::min(kUnrecordedBytesMax, memory_limit_bytes / kUnrecordedParts);
}

// The receiver of a snapshot needs the entries after it. A restart does not, so the record is written anyway.
Replica::Trim WhenToTrim(const SnapshotSender& sender, GroupId group) {
  return sender.Pins(group) ? Replica::Trim::kLater : Replica::Trim::kNow;
}

bool GoesOn(const ProposalTracker& tracker, Term term) {
  return tracker.leading() && tracker.term() == term;
}

}  // namespace

void LogCompactor::CompactLog(Replica* replica, const SnapshotSender& sender, MonoUs now,
                              Output* out) {
  if (!may_compact()) return;
  ProposalTracker& tracker = context_->Tracker(replica->group());
  replica->ForgetShared(tracker.whole_index());
  const size_t share_bytes =
      UnrecordedBytesMax(context_->settings.memory_limit_bytes) / context_->trackers.size();
  if (tracker.TakeUnrecorded(*replica, std::max(kUnrecordedGroupBytesMin, share_bytes))) {
    // The log on disk still has all of these entries.
    const bool takes_all = PlantedInProtocol().Has(PlantedBug::kCheckpointOfUncommitted);
    replica->CheckpointTaken(takes_all ? replica->log().last_index() : replica->committed(), now,
                             out, WhenToTrim(sender, replica->group()));
  }
}

// Evictions are short entries, so they seldom trigger a group's checkpoint record. Without one
// after them, a restart would load the evicted keys beside those that replaced them.
void LogCompactor::CompactAllLogs(const SnapshotSender& sender, MonoUs now) {
  const size_t limit_bytes = context_->settings.memory_limit_bytes;
  if (limit_bytes == 0 || !may_compact()) return;
  const size_t between_bytes =
      std::max(UnrecordedBytesMax(limit_bytes), kBetweenAllRecordsBytesMin);
  if (context_->log->position() < all_recorded_at_ + between_bytes) return;
  all_recorded_at_ = context_->log->position();
  for (const auto& [group, replica] : context_->node->groups().replicas()) {
    if (group == kTopologyGroup) continue;
    replica->CheckpointTaken(replica->committed(), now, context_->node->groups().output(),
                             WhenToTrim(sender, group));
  }
}

std::string LogCompactor::CheckpointPath() const {
  return context_->folder->directory() + "/next-base";
}

// A node that is cut off goes on writing available keys, so its log cannot wait for the others.
void LogCompactor::TakeBackUncommitted() {
  if (!context_->available->is_open()) return;
  for (const auto& [group, replica] : context_->node->groups().replicas()) {
    if (group != kTopologyGroup)
      context_->Tracker(group).TakeBackUncommitted(*replica,
                                                   context_->Messages(PartitionOfGroup(group)));
  }
}

void LogCompactor::Look(bool has_long_unit, MonoUs now) {
  if (checkpoint_.phase == Checkpointing::Phase::kMade) return AdoptIfCommitted();
  if (checkpoint_.phase == Checkpointing::Phase::kLoggingItems) return AdoptIfLogged();
  uint64_t limit = std::max(kLogBytesMin, base_bytes_);
  // Beside the base, a disk tier saves what it knows of its keys, which may be most of the memory.
  if (context_->settings.has_tier())
    limit = std::max<uint64_t>(limit, context_->settings.memory_limit_bytes / 2);
  limit += 2 * context_->available->size_bytes();
  // A move loads the machine enough, and the partitions that leave need not be saved.
  if (context_->node->MovingCount() > 0 || context_->node->has_unwanted()) limit += limit / 2;
  // The shard's answer would wait behind the long unit, and all later writes behind that.
  if (has_long_unit) limit += kLongUnitBytes;
  const bool is_due = checkpoint_.phase == Checkpointing::Phase::kNone &&
                      now >= checkpoint_.retry_at &&
                      (is_base_wanted_ || context_->log->log_bytes() >= limit) &&
                      context_->log->state() == WriteAheadLog::State::kWriting;
  if (!is_due) return;
  // A dropped copy exists only on the disk, so a new base would lose it.
  if (std::ranges::any_of(context_->trackers, &ProposalTracker::is_dropped)) return;
  // The request would overtake the messages that a tracker holds back.
  if (!std::ranges::all_of(context_->trackers, &ProposalTracker::is_told_all)) return;
  // Installed snapshots are as good as a base, unless the same partitions came again and again.
  if (!is_base_wanted_ &&
      context_->log->log_bytes() <
          limit +
              2 * std::min<uint64_t>(received_bytes_, context_->host->ReadMemory().allocated_bytes))
    return;
  TakeBackUncommitted();
  checkpoint_ = {.phase = Checkpointing::Phase::kAsked,
                 .number = checkpoint_.number + 1,
                 .was_wanted = std::exchange(is_base_wanted_, false)};
  for (const ProposalTracker& tracker : context_->trackers) {
    checkpoint_.groups.push_back({tracker.whole_index(), tracker.leading(), tracker.term()});
  }
  checkpoint_.shards_missing = context_->messages.size();
  for (std::vector<ToShard>& messages : context_->messages) {
    ToShard message{.kind = ToShard::Kind::kCheckpoint, .number = checkpoint_.number};
    message.payloads.push_back(CheckpointPath());
    messages.push_back(std::move(message));
  }
}

void LogCompactor::GiveUp(const std::string& why) {
  Log(LogLevel::kVerbose, "Cluster: the log keeps its base for now: %s", why.c_str());
  if (checkpoint_.phase >= Checkpointing::Phase::kMaking) context_->log->DropBase();
  checkpoint_.phase = Checkpointing::Phase::kNone;
  checkpoint_.retry_at = context_->Mono() + kRetryUs;
  is_base_wanted_ |= checkpoint_.was_wanted;
}

// Describes where the base will end in each group, and the entries that the new log needs after it.
bool LogCompactor::DescribeGroups(std::vector<GroupState>* groups) {
  for (const auto& [group, replica] : context_->node->groups().replicas()) {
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
      if (place.leading && !GoesOn(context_->Tracker(group), place.term)) return false;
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
void LogCompactor::KeepTopology(const GroupState& topology) {
  context_->log->AppendState(kTopologyGroup, context_->node->topology_checkpoint());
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
  (void)context_->log->Append(writes);  // if the disk is full, all later writes wait behind it
}

bool LogCompactor::PlaceServed(size_t shard) {
  for (size_t i = 0; i < context_->trackers.size(); ++i) {
    if (context_->trackers[i].shard() != shard) continue;
    Checkpointing::Place& place = checkpoint_.groups[i];
    if (!place.leading) continue;
    const Replica* const replica = context_->node->groups().Find(GroupId(static_cast<uint32_t>(i)));
    if (replica == nullptr || !GoesOn(context_->trackers[i], place.term)) return false;
    place.index = replica->log().last_index();
  }
  return true;
}

void LogCompactor::OnBegan(const ToConsensus& message, size_t shard) {
  if (checkpoint_.phase != Checkpointing::Phase::kAsked || message.number != checkpoint_.number) {
    return;
  }
  if (!message.payload.empty()) return GiveUp(message.payload);
  checkpoint_.is_void |= !PlaceServed(shard);
  if (--checkpoint_.shards_missing > 0) return;
  std::vector<GroupState> groups;
  if (checkpoint_.is_void || !DescribeGroups(&groups)) {
    return GiveUp("a partition has changed hands");
  }
  const Status rotated = context_->log->Rotate(groups);
  if (!rotated.ok()) return GiveUp(rotated.message());
  checkpoint_.phase = Checkpointing::Phase::kMaking;
  for (const GroupState& group : groups) {
    if (group.group == kTopologyGroup) KeepTopology(group);
  }
}

void LogCompactor::OnMade(const ToConsensus& message) {
  if (checkpoint_.phase != Checkpointing::Phase::kMaking || message.number != checkpoint_.number) {
    return;
  }
  // One that has met a damaged key is wanted again when that copy has been mended.
  checkpoint_.was_wanted &= message.payload.empty();
  if (!message.payload.empty()) return GiveUp(message.payload);
  checkpoint_.phase = Checkpointing::Phase::kMade;
  checkpoint_.bytes = message.term.value();
  AdoptIfCommitted();
}

void LogCompactor::AdoptIfCommitted() {
  if (checkpoint_.is_void) return GiveUp("entries in it were given up");
  for (const auto& [group, replica] : context_->node->groups().replicas()) {
    if (group == kTopologyGroup) continue;
    if (replica->committed() >= checkpoint_.groups[group.value()].index) continue;
    const bool may_take_long =
        checkpoint_.groups[group.value()].leading && !context_->Tracker(group).leading();
    if (may_take_long && context_->available->is_open()) GiveUp("a partition has lost its leader");
    return;
  }
  checkpoint_.phase = Checkpointing::Phase::kLoggingItems;
  if (context_->available->is_open())
    context_->available->Order([](VnodeOrders& orders) { ++orders.snapshots; });
  AdoptIfLogged();
}

void LogCompactor::AdoptIfLogged() {
  if (checkpoint_.is_void) return GiveUp("entries in it were given up");
  if (!context_->available->HasLoggedOrders()) return;
  // The base's name says where the log after it begins, which was not known when it was started.
  const auto rename = [this](std::string_view suffix) {
    return context_->disk->Rename(CheckpointPath().append(suffix),
                                  context_->log->NextBasePath().append(suffix));
  };
  Status renamed = rename(LogFolder::kArchiveSuffix);
  if (renamed.ok() || renamed.code() == StatusCode::kNotFound) renamed = rename("");
  if (!renamed.ok()) return GiveUp(renamed.message());
  checkpoint_.phase = Checkpointing::Phase::kAdopting;
  const uint64_t checksum = LogFolder(context_->disk, context_->folder->directory())
                                .ChecksumOf(context_->log->NextBasePath());
  context_->log->AdoptBase(
      checkpoint_.bytes, checksum, [this, bytes = checkpoint_.bytes](const Status& status) {
        checkpoint_.phase = Checkpointing::Phase::kNone;
        if (status.ok()) {
          base_bytes_ = bytes;
          received_bytes_ = 0;
          Log(LogLevel::kNotice, "Cluster: the log begins anew, behind a base of %s",
              HumanBytes(bytes).c_str());
        } else {
          checkpoint_.retry_at = context_->Mono() + kRetryUs;
          Log(LogLevel::kWarning,
              "Cluster: a new base of the log failed: %s. Check space and permissions in dir",
              status.message().c_str());
        }
      });
}

}  // namespace torc::cluster
