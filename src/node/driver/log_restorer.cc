#include "node/driver/log_restorer.h"

#include <utility>

#include "base/log.h"
#include "base/text.h"
#include "cluster/topology/topology_codec.h"
#include "node/driver/node_addresses.h"
#include "node/driver_bug.h"

namespace torc::cluster {

Status LogRestorer::Run(const LoadBase& load, const Restore& restore,
                        const std::optional<EndMark>& mark) {
  restore_ = restore;
  TORC_RETURN_IF_ERROR(CheckKeyTags());
  auto recovered = ReadLog(load, mark);
  if (recovered.status().code() == StatusCode::kCorruption && HasOtherCopies()) {
    TORC_RETURN_IF_ERROR(SetLogAside(recovered.status()));
    recovered = ReadLog(load, std::nullopt);
  }
  if (recovered.status().code() == StatusCode::kCorruption &&
      !context_->options->recovers_unsafely) {
    return Status::Corruption(recovered.status().message() +
                              ". If no other node has its keys, try --unsafe-recover first, which "
                              "starts from what is left");
  }
  if (!recovered.ok()) return recovered.status();
  for (const GroupState& group : recovered->groups) {
    // The base may have a copy that has moved away.
    const bool is_void = group.state.retired || group.group.value() >= context_->trackers.size();
    if (is_void && group.group != kTopologyGroup) TORC_RETURN_IF_ERROR(OnClear(group.group));
  }
  TORC_RETURN_IF_ERROR(Identify(*recovered));
  if (!context_->log->Append(BearLostAgain(&*recovered))) return context_->log->trouble();
  TakeGroups(&*recovered, mark);
  compactor_->NoteBase(base_bytes_);
  compactor_->NoteReceived(received_bytes_);
  return Status::Ok();
}

// With other tags the log's keys would land in partitions that are not theirs.
Status LogRestorer::CheckKeyTags() const {
  const NodeState& state = context_->folder->state();
  const bool is_bound = state.cluster_id != 0 || !state.bootstrap.empty();
  if (!is_bound || state.key_tags == KeyTagsOf(*context_->options)) return Status::Ok();
  const std::string was = state.key_tags.empty() ? "without cluster-key-tag"
                                                 : "with 'cluster-key-tag " + state.key_tags + "'";
  return Status::InvalidArgument("the cluster of " + context_->folder->directory() +
                                 " was created " + was +
                                 ": set it as it was. To change it, import the keys into a new "
                                 "cluster (torc-admin import)");
}

// Whether damage here can be made good by other nodes, as far as is known before the log is read.
bool LogRestorer::HasOtherCopies() const {
  const ClusterOptions& options = *context_->options;
  const auto bootstrap = DecodeBootstrapState(context_->folder->state().bootstrap);
  const bool has_joined = bootstrap.has_value() && !bootstrap->founded.has_value();
  return options.copies > 1 && (AddressesOf(options.nodes, 0).size() > 1 || has_joined ||
                                !AddressesOf(options.joins, 0).empty());
}

StatusOr<RecoveredLog> LogRestorer::ReadLog(const LoadBase& load,
                                            const std::optional<EndMark>& mark) {
  WriteAheadLog::Options options{.directory = context_->folder->directory(),
                                 .durability = DurabilityOf(*context_->options),
                                 .keeps_nothing = IsDiskless(*context_->options),
                                 .boot_id = context_->boot_id,
                                 .log_id = context_->entropy->Seed() | 1,
                                 .mark = mark,
                                 .boot = context_->boot};
  if (HasOtherCopies() || context_->options->recovers_unsafely) {
    options.on_damage = [this](const std::string& found) { return context_->damage->Write(found); };
  }
  context_->log = std::make_unique<WriteAheadLog>(
      context_->disk, context_->log_queue.get(), context_->vote_queue.get(), std::move(options),
      [this](std::span<const KeptWrite> writes, Durability level) {
        for (const KeptWrite& write : writes) {
          context_->node->Persisted(write.group, write.seq, level, context_->Now());
        }
      });
  TORC_RETURN_IF_ERROR(context_->log->Open());
  if (const std::optional<BaseFile>& base = context_->log->base()) {
    const std::string path = context_->log->PathOf(*base);
    const LogFolder folder(context_->disk, context_->folder->directory());
    if (base->checksum != 0 && base->checksum != folder.ChecksumOf(path)) {
      return Status::Corruption(path + " is not the file that the manifest names");
    }
    const bool takes_rest = context_->options->recovers_unsafely && !HasOtherCopies();
    TORC_RETURN_IF_ERROR(load(path, takes_rest ? DamagedKeys::kLeaveOut : DamagedKeys::kRefuse));
    base_bytes_ = base->size_bytes;
  }
  replay_began_at_ = context_->Mono();
  auto recovered = context_->log->Recover(this);
  if (!recovered.ok() || recovered->groups.empty()) return recovered;
  const GroupState& last = recovered->groups.back();
  const bool lacks_topology = last.group == kTopologyGroup && !last.state.retired &&
                              last.state.checkpoint.index > LogIndex(1) &&
                              !recovered_topology_.founded();
  if (lacks_topology && context_->damage->exists()) {
    return Status::Corruption("the log ends before the topology that goes with its base");
  }
  return recovered;
}

// The node begins a new life, as one that has lost its disk: what it had promised counts no more.
Status LogRestorer::SetLogAside(const Status& why) {
  Log(LogLevel::kWarning,
      "Cluster: clusterdir is damaged: %s. The log cannot be used, so this node joins empty and "
      "gets "
      "its data from the others. The old files are kept as aside.* in %s: delete them once CLUSTER "
      "HEALTH says safe. Check its disk",
      why.message().c_str(), context_->folder->directory().c_str());
  context_->log.reset();
  context_->available->Close();
  for (const ProposalTracker& tracker : std::exchange(context_->trackers, {})) {
    context_->trackers.emplace_back(tracker.partition(), tracker.shard());
    TORC_RETURN_IF_ERROR(OnClear(GroupId(tracker.partition().value())));
  }
  recovered_topology_ = {};
  recovered_topology_bytes_.clear();
  recovered_state_ = {};
  base_bytes_ = received_bytes_ = 0;
  context_->shared_state->changes.Configure(0, 0);
  TORC_RETURN_IF_ERROR(
      LogFolder(context_->disk, context_->folder->directory()).SetAside(std::nullopt));
  context_->damage->Remove();
  return Status::Ok();
}

void LogRestorer::TakeGroups(RecoveredLog* recovered, const std::optional<EndMark>& mark) {
  const std::string suspicion = SuspicionOf(*recovered, mark, context_->Now().wall);
  in_doubt_ = context_->damage->exists() || !suspicion.empty();
  if (in_doubt_ && !context_->damage->exists()) {
    Log(LogLevel::kWarning,
        "Cluster: %s. What may be missing here comes back from the other nodes. If too few of them "
        "have a sound log, the longest leads when all are back (or after cluster-replace-after), "
        "and writes that none of these has are gone",
        suspicion.c_str());
  }
  const MonoUs lost_tail_until =
      context_->damage->exists()
          ? LostTail::kKnownLoss
          : context_->Mono() + context_->options->live.replace_after_s * 1'000'000;
  for (GroupState& group : recovered->groups) {
    if (group.group != kTopologyGroup)
      context_->Tracker(group.group).Restored(group.state.checkpoint.index);
    const bool lives = !group.state.retired || group.state.has_lost_birth;
    if (in_doubt_ && lives && !IsPlanted(DriverBug::kDamagedLogVotes))
      group.state.lost_tail_until = lost_tail_until;
    recovered_.groups[group.group] = std::move(group.state);
  }
  recovered_.topology = recovered_topology_.founded() ? recovered_topology_.Encode() : "";
}

// Who this node is: as its folder says, or somebody new.
Status LogRestorer::Identify(const RecoveredLog& recovered) {
  NodeState state = context_->folder->state();
  if (auto in_log = IdentityInLog(state, recovered, recovered_topology_)) {
    Log(LogLevel::kWarning,
        "Cluster: clusterdir is damaged: the file 'node' in %s is missing, cut or old. It is made "
        "anew from the log",
        context_->folder->directory().c_str());
    state = std::move(*in_log);
    TORC_RETURN_IF_ERROR(context_->folder->Save(state));
  }
  if (const std::string tags = KeyTagsOf(*context_->options); state.key_tags != tags) {
    state.key_tags = tags;
    TORC_RETURN_IF_ERROR(context_->folder->Save(state));
  }
  if (state.node == NodeId()) state.node = NodeId(context_->entropy->Seed() | 1);
  if (recovered.is_new) {
    // A log that is gone takes along what this node had promised.
    if (state.incarnation == Incarnation() || !IsPlanted(DriverBug::kIncarnationKept))
      state.incarnation = Incarnation(state.incarnation.value() + 1);
    TORC_RETURN_IF_ERROR(context_->folder->Save(state));
  }
  recovered_.id = state.node;
  recovered_.incarnation = state.incarnation;
  if (state.bootstrap.empty()) return Status::Ok();
  auto bootstrap = DecodeBootstrapState(state.bootstrap);
  if (!bootstrap.has_value()) return Status::Corruption("what the node promised cannot be read");
  recovered_.bootstrap = std::move(*bootstrap);
  return Status::Ok();
}

Status LogRestorer::OnClear(GroupId group) {
  if (group == kTopologyGroup) {
    recovered_topology_ = TopologyState();
    return Status::Ok();
  }
  if (group.value() >= context_->trackers.size()) {
    return Status::InvalidArgument(
        Format("the data in %s has more than %zu partitions: set cluster-partitions as it was",
               context_->directory.c_str(), context_->trackers.size()));
  }
  context_->Tracker(group).Replaced(nullptr);
  restore_({.kind = ToShard::Kind::kClear, .partition = PartitionOfGroup(group)});
  return Status::Ok();
}

Status LogRestorer::OnState(GroupId group, std::string_view bytes) {
  if (group == kTopologyGroup) {
    recovered_topology_bytes_.append(bytes);
    return Status::Ok();
  }
  recovered_state_.Receive(bytes, context_->settings.store.tier);
  return Status::Ok();
}

Status LogRestorer::OnInstall(GroupId group, const Checkpoint& /*checkpoint*/) {
  if (group == kTopologyGroup) {
    const std::string bytes = std::exchange(recovered_topology_bytes_, std::string());
    auto state = bytes.empty() ? std::optional(TopologyState()) : TopologyState::Decode(bytes);
    if (!state.has_value()) return Status::Corruption("the topology in the log cannot be read");
    recovered_topology_ = std::move(*state);
    return Status::Ok();
  }
  received_bytes_ += recovered_state_.size_bytes;
  auto loaded = LoadedPartition::Load(std::exchange(recovered_state_, {}), context_->settings.store,
                                      UnixMs(context_->clock->WallMs()));
  if (!loaded.ok()) return Status(loaded.status()).WithContext("a partition in the cluster's log");
  context_->Tracker(group).Replaced(loaded->get());
  restore_({.kind = ToShard::Kind::kInstall,
            .partition = PartitionOfGroup(group),
            .loaded = std::move(*loaded)});
  return Status::Ok();
}

Status LogRestorer::OnEntry(GroupId group, LogIndex index, const LogEntry& entry) {
  if (group == kTopologyGroup) {
    if (entry.kind != LogEntry::Kind::kEffects) return Status::Ok();
    const auto command = DecodeTopologyCommand(entry.payload);
    if (!command.has_value()) return Status::Corruption("an entry of the topology is unreadable");
    recovered_topology_.Apply(*command);
    return Status::Ok();
  }
  context_->shared_state->changes.Recover(PartitionOfGroup(group), index, entry);
  const SharedBytes unit = context_->Tracker(group).Followed(index, entry);
  if (unit.empty()) return Status::Ok();
  for (int times = IsPlanted(DriverBug::kReplayedTwice) ? 2 : 1; times > 0; --times) {
    restore_({.kind = ToShard::Kind::kApply, .partition = PartitionOfGroup(group), .unit = unit});
  }
  return Status::Ok();
}

bool LogRestorer::OnAvailable(uint64_t boot, std::string_view records) {
  return context_->available_files.Replay(boot, records,
                                          {context_->Mono(), UnixMs(context_->clock->WallMs())});
}

void LogRestorer::OnProgress(uint64_t read_bytes, uint64_t total_bytes) {
  replay_log_.Note("Cluster: replaying the log",
                   {.done = read_bytes,
                    .total = total_bytes,
                    .elapsed_ms = (context_->Mono() - replay_began_at_) / 1000});
}

}  // namespace torc::cluster
