// Consensus: how it begins, from nothing or from what a former process left, and how it ends.

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <thread>
#include <utility>

#include "base/hash.h"
#include "base/log.h"
#include "base/text.h"
#include "bus/exposure.h"
#include "cluster/topology/topology_codec.h"
#include "host/system_disk.h"
#include "net/clock.h"
#include "node/driver/boot_clock.h"
#include "node/driver/consensus.h"
#include "node/driver/pre_join_check.h"
#include "node/driver_bug.h"
#include "node/shared_seed.h"

namespace torc::cluster {
namespace {

constexpr int64_t kFormerProcessUs = 3'000'000;
// How long a founder without a disk looks for its cluster before it founds another.
constexpr int64_t kJoinFirstUs = 3'000'000;

// Tells one run of the machine from the next; empty where the kernel does not say.
std::string BootId() {
  std::string id;
  std::FILE* const file = std::fopen("/proc/sys/kernel/random/boot_id", "re");
  if (file == nullptr) return id;
  char text[64];
  if (std::fgets(text, sizeof(text), file) != nullptr) id = text;
  std::fclose(file);
  while (!id.empty() && id.back() == '\n') id.pop_back();
  return id;
}

// A process that was just killed may hold the folder's lock for a moment yet.
StatusOr<std::unique_ptr<NodeFolder>> OpenFolder(Disk* disk, const std::string& path) {
  const MonoUs give_up_at = BootNow() + kFormerProcessUs;
  for (;;) {
    auto opened = NodeFolder::Open(disk, path, FileNumber);
    if (opened.status().code() != StatusCode::kAlreadyExists || BootNow() > give_up_at) {
      return opened;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
}

std::vector<NodeAddress> AddressesOf(const std::vector<std::string>& words, int64_t bus_port) {
  std::vector<NodeAddress> addresses;
  for (const std::string& word : words) {
    if (!word.empty()) addresses.push_back(*ParseNodeAddress(word, bus_port));
  }
  return addresses;
}

}  // namespace

// --- What the log tells of the data

Status Consensus::OnClear(GroupId group) {
  if (group == kTopologyGroup) {
    recovered_topology_ = TopologyState();
    return Status::Ok();
  }
  if (group.value() >= trackers_.size()) {
    return Status::InvalidArgument(
        Format("the data in %s has more than %zu partitions: set cluster-partitions as it was",
               parts_.directory.c_str(), trackers_.size()));
  }
  restore_({.kind = ToShard::Kind::kClear, .partition = PartitionOfGroup(group)});
  return Status::Ok();
}

Status Consensus::OnState(GroupId group, std::string_view bytes) {
  if (group == kTopologyGroup) {
    recovered_topology_bytes_.append(bytes);
    return Status::Ok();
  }
  recovered_state_.Add(bytes);
  return Status::Ok();
}

Status Consensus::OnInstall(GroupId group, const Checkpoint& /*checkpoint*/) {
  if (group == kTopologyGroup) {
    const std::string bytes = std::exchange(recovered_topology_bytes_, std::string());
    auto state = bytes.empty() ? std::optional(TopologyState()) : TopologyState::Decode(bytes);
    if (!state.has_value()) return Status::Corruption("the topology in the log cannot be read");
    recovered_topology_ = std::move(*state);
    return Status::Ok();
  }
  received_bytes_ += recovered_state_.size_bytes;
  auto loaded = LoadedPartition::Load(std::exchange(recovered_state_, {}), settings_.store,
                                      UnixMs(parts_.clock->WallMs()));
  if (!loaded.ok()) return Status(loaded.status()).WithContext("a partition in the cluster's log");
  restore_({.kind = ToShard::Kind::kInstall,
            .partition = PartitionOfGroup(group),
            .loaded = std::move(*loaded)});
  return Status::Ok();
}

Status Consensus::OnEntry(GroupId group, LogIndex index, const LogEntry& entry) {
  if (group != kTopologyGroup) {
    Tracker(group).Followed(index, entry);
    parts_.shared_state->changes.Recover(PartitionOfGroup(group), index, entry);
  }
  if (entry.kind != LogEntry::Kind::kEffects) return Status::Ok();
  if (group == kTopologyGroup) {
    const auto command = DecodeTopologyCommand(entry.payload);
    if (!command.has_value()) return Status::Corruption("an entry of the topology is unreadable");
    recovered_topology_.Apply(*command);
    return Status::Ok();
  }
  for (int times = IsPlanted(DriverBug::kReplayedTwice) ? 2 : 1; times > 0; --times) {
    restore_({.kind = ToShard::Kind::kApply,
              .partition = PartitionOfGroup(group),
              .unit = entry.payload});
  }
  return Status::Ok();
}

void Consensus::OnProgress(uint64_t read_bytes, uint64_t total_bytes) {
  replay_log_.Note("Cluster: replaying the log",
                   {.done = read_bytes,
                    .total = total_bytes,
                    .elapsed_ms = (BootNow() - replay_began_at_) / 1000});
}

Status Consensus::Recover(const std::function<Status(const std::string& path)>& load,
                          const std::function<void(ToShard)>& restore) {
  auto loop = EventLoop::Create();
  if (!loop.ok()) return loop.status();
  loop_ = std::move(loop).value();
  log_queue_ = DurabilityOf(*parts_.options) == Durability::kDisk
                   ? std::make_unique<WorkThread>(loop_.get(), WorkThread::Awaited())
                   : std::make_unique<WorkThread>(loop_.get());
  vote_queue_ = std::make_unique<WorkThread>(loop_.get(), WorkThread::Awaited());
  const std::string folder = parts_.directory + "/" + kDataFolder;
  auto opened = OpenFolder(parts_.plain_disk, folder);
  if (const StatusCode code = opened.status().code();
      code == StatusCode::kIoError || code == StatusCode::kNotFound) {
    return Status::IoError(opened.status().message() +
                           ". A node needs a dir that it can write to, also with "
                           "cluster-durability mem; with cluster-durability none it uses no disk");
  }
  if (!opened.ok()) return opened.status();
  folder_ = std::move(opened).value();
  has_told_seed_ = folder_->state().cluster_id != 0;
  parts_.shared_state->awaits_seed = true;
  if (has_told_seed_) restore(SeedMessage(folder_->state().cluster_id, parts_.options->secret));
  lost_ = std::make_unique<LostAndFound>(
      parts_.disk, log_queue_.get(), IsDiskless(*parts_.options) ? "" : folder + "/lost-and-found");
  settings_ = parts_.shared_state->settings.Get();
  parts_.shared_state->changes.Configure(
      0, static_cast<size_t>(settings_.cluster.changes_memory_bytes));
  boot_id_ = BootId();
  time_ = CommonTime(KeptClock());
  clock_is_set_ = time_.known();
  if (clock_is_set_) parts_.clock->Set(time_.clock_ms());
  boot_ = boot_id_.empty() ? 0 : HashBytes(boot_id_, 0);
  damage_ = std::make_unique<DamageNote>(parts_.disk, folder);
  marks_ = std::make_unique<EndMarks>(parts_.disk, vote_queue_.get(), folder);
  const std::optional<EndMark> mark = EndMarks::Read(parts_.disk, folder);
  if (mark.has_value() && mark->IsOfRun(boot_)) available_bytes_min_ = mark->available_bytes;
  if (folder_->was_restored()) {
    TORC_RETURN_IF_ERROR(damage_->Write("files in " + folder + " were put back from a copy"));
    TORC_RETURN_IF_ERROR(folder_->ForgetRestored());
  }
  restore_ = restore;
  auto recovered = ReadLog(load, mark);
  if (recovered.status().code() == StatusCode::kCorruption && HasOtherCopies()) {
    TORC_RETURN_IF_ERROR(SetLogAside(recovered.status()));
    recovered = ReadLog(load, std::nullopt);
  }
  if (recovered.status().code() == StatusCode::kCorruption && !parts_.options->recovers_unsafely) {
    return Status::Corruption(recovered.status().message() +
                              ". If no other node has its keys, try --unsafe-recover first, which "
                              "starts from what is left");
  }
  if (!recovered.ok()) return recovered.status();
  for (const GroupState& group : recovered->groups) {
    // The base may have a copy that has moved away.
    const bool is_void = group.state.retired || group.group.value() >= trackers_.size();
    if (is_void && group.group != kTopologyGroup) TORC_RETURN_IF_ERROR(OnClear(group.group));
  }
  TORC_RETURN_IF_ERROR(Identify(*recovered));
  if (!log_->Append(BearLostAgain(&*recovered))) return log_->trouble();
  TakeGroups(&*recovered, mark);
  return Status::Ok();
}

// Whether damage here can be made good by other nodes, as far as is known before the log is read.
bool Consensus::HasOtherCopies() const {
  const ClusterOptions& options = *parts_.options;
  const auto bootstrap = DecodeBootstrapState(folder_->state().bootstrap);
  const bool has_joined = bootstrap.has_value() && !bootstrap->founded.has_value();
  return options.copies > 1 && (AddressesOf(options.nodes, 0).size() > 1 || has_joined ||
                                !AddressesOf(options.joins, 0).empty());
}

StatusOr<RecoveredLog> Consensus::ReadLog(const LoadBase& load,
                                          const std::optional<EndMark>& mark) {
  WriteAheadLog::Options options{.directory = folder_->directory(),
                                 .durability = DurabilityOf(*parts_.options),
                                 .keeps_nothing = IsDiskless(*parts_.options),
                                 .boot_id = boot_id_,
                                 .log_id = parts_.entropy->Seed() | 1,
                                 .mark = mark,
                                 .boot = boot_};
  if (HasOtherCopies() || parts_.options->recovers_unsafely) {
    options.on_damage = [this](const std::string& found) { return damage_->Write(found); };
  }
  log_ = std::make_unique<WriteAheadLog>(
      parts_.disk, log_queue_.get(), vote_queue_.get(), std::move(options),
      [this](std::span<const KeptWrite> writes, Durability level) {
        for (const KeptWrite& write : writes) {
          node_->Persisted(write.group, write.seq, level, Now());
        }
      });
  TORC_RETURN_IF_ERROR(log_->Open());
  if (const std::optional<BaseFile>& base = log_->base()) {
    const std::string path = log_->PathOf(*base);
    const LogFolder folder(parts_.disk, folder_->directory());
    if (base->checksum != 0 && base->checksum != folder.ChecksumOf(path)) {
      return Status::Corruption(path + " is not the file that the manifest names");
    }
    TORC_RETURN_IF_ERROR(load(path));
    base_bytes_ = base->size_bytes;
  }
  replay_began_at_ = BootNow();
  auto recovered = log_->Recover(this);
  if (!recovered.ok() || recovered->groups.empty()) return recovered;
  const GroupState& last = recovered->groups.back();
  const bool lacks_topology = last.group == kTopologyGroup && !last.state.retired &&
                              last.state.checkpoint.index > LogIndex(1) &&
                              !recovered_topology_.founded();
  if (lacks_topology && damage_->exists()) {
    return Status::Corruption("the log ends before the topology that goes with its base");
  }
  return recovered;
}

// The node begins a new life, as one that has lost its disk: what it had promised counts no more.
Status Consensus::SetLogAside(const Status& why) {
  Log(LogLevel::kWarning,
      "Cluster: clusterdir is damaged: %s. The log cannot be used, so this node joins empty and "
      "gets "
      "its data from the others. The old files are kept as aside.* in %s: delete them once CLUSTER "
      "HEALTH says safe. Check its disk",
      why.message().c_str(), folder_->directory().c_str());
  log_.reset();
  for (const ProposalTracker& tracker : std::exchange(trackers_, {})) {
    trackers_.emplace_back(tracker.partition());
    TORC_RETURN_IF_ERROR(OnClear(GroupId(tracker.partition().value())));
  }
  recovered_topology_ = {};
  recovered_topology_bytes_.clear();
  recovered_state_ = {};
  base_bytes_ = received_bytes_ = 0;
  parts_.shared_state->changes.Configure(0, 0);
  TORC_RETURN_IF_ERROR(LogFolder(parts_.disk, folder_->directory()).SetAside(std::nullopt));
  damage_->Remove();
  return Status::Ok();
}

void Consensus::TakeGroups(RecoveredLog* recovered, const std::optional<EndMark>& mark) {
  const std::string suspicion = SuspicionOf(*recovered, mark, Now().wall);
  in_doubt_ = damage_->exists() || !suspicion.empty();
  if (in_doubt_ && !damage_->exists()) {
    Log(LogLevel::kWarning,
        "Cluster: %s. What may be missing here comes back from the other nodes. If too few of them "
        "have a sound log, the longest leads when all are back (or after cluster-replace-after), "
        "and writes that none of these has are gone",
        suspicion.c_str());
  }
  const MonoUs lost_tail_until = damage_->exists()
                                     ? LostTail::kKnownLoss
                                     : BootNow() + parts_.options->replace_after_s * 1'000'000;
  for (GroupState& group : recovered->groups) {
    if (group.group != kTopologyGroup) Tracker(group.group).Restored(group.state.checkpoint.index);
    if (in_doubt_ && !group.state.retired) group.state.lost_tail_until = lost_tail_until;
    recovered_.groups[group.group] = std::move(group.state);
  }
  recovered_.topology = recovered_topology_.founded() ? recovered_topology_.Encode() : "";
}

// Who this node is: as its folder says, or somebody new.
Status Consensus::Identify(const RecoveredLog& recovered) {
  NodeState state = folder_->state();
  if (auto in_log = IdentityInLog(state, recovered, recovered_topology_)) {
    Log(LogLevel::kWarning,
        "Cluster: clusterdir is damaged: the file 'node' in %s is missing, cut or old. It is made "
        "anew from the log",
        folder_->directory().c_str());
    state = std::move(*in_log);
    TORC_RETURN_IF_ERROR(folder_->Save(state));
  }
  if (state.node == NodeId()) state.node = NodeId(parts_.entropy->Seed() | 1);
  if (recovered.is_new) {
    // A log that is gone takes along what this node had promised.
    state.incarnation = Incarnation(state.incarnation.value() + 1);
    TORC_RETURN_IF_ERROR(folder_->Save(state));
  }
  recovered_.id = state.node;
  recovered_.incarnation = state.incarnation;
  if (state.bootstrap.empty()) return Status::Ok();
  auto bootstrap = DecodeBootstrapState(state.bootstrap);
  if (!bootstrap.has_value()) return Status::Corruption("what the node promised cannot be read");
  recovered_.bootstrap = std::move(*bootstrap);
  return Status::Ok();
}

void Consensus::NoteListedPorts(const NodeAddress& listed) {
  ports_are_mapped_ = false;
  const NodeAddress own = OwnAddress();
  const bool is_announced = (!own.host.empty() && own.host != listed.host) ||
                            parts_.options->announce_port != 0 ||
                            settings_.cluster.announce_tls_port != 0;
  const bool has_port = listed.port == own.port || listed.port == own.tls_port;
  ports_are_mapped_ =
      !is_announced && listed.bus_port != own.bus_port && settings_.cluster.announce_bus_port == 0;
  if (ports_are_mapped_) {
    Log(LogLevel::kNotice,
        "Cluster: this node is reached through mapped ports, and announces those of cluster-nodes: "
        "%s:%d@%d. cluster-announce-port and cluster-announce-bus-port override them",
        listed.host.c_str(), listed.port, listed.bus_port);
  } else if (!is_announced && !has_port) {
    Log(LogLevel::kWarning,
        "Cluster: cluster-nodes lists this node as %s:%d, but clients are sent to its port %d. If "
        "that port is mapped, set cluster-announce-port",
        listed.host.c_str(), listed.port, own.port != 0 ? own.port : own.tls_port);
  }
}

NodeAddress Consensus::OwnAddress() const {
  const ClusterOptions& options = *parts_.options;
  const LiveOptions& live = settings_.cluster;
  NodeAddress own{.host = options.announce_host,
                  .bus_port = bus_->port(),
                  .port = parts_.client_port,
                  .tls_port = parts_.client_tls_port};
  if (ports_are_mapped_) {
    const NodeAddress& listed = listed_[own_place_.value_or(0)];
    own.bus_port = listed.bus_port;
    if (listed.port != own.tls_port) (own.port != 0 ? own.port : own.tls_port) = listed.port;
  }
  if (live.announce_bus_port != 0) own.bus_port = live.announce_bus_port;
  if (options.announce_port != 0) own.port = static_cast<uint16_t>(options.announce_port);
  if (live.announce_tls_port != 0) own.tls_port = live.announce_tls_port;
  return own;
}

NodeSettings Consensus::Settings() const {
  const ClusterOptions& options = *parts_.options;
  NodeSettings settings;
  settings.replica.durability = DurabilityOf(options);
  settings.replica.pause_first = true;
  // Where coalesced heartbeats are understood a group that is awake costs a byte in each; to wake it costs more.
  settings.replica.quiesce_us = 10'000'000;
  settings.gossip.partition_count = static_cast<int>(options.partitions);
  settings.partition_count = static_cast<uint32_t>(options.partitions);
  settings.copies = static_cast<uint32_t>(options.copies);
  settings.section = {{"cluster-name", options.name},
                      {"cluster-copies", std::to_string(options.copies)},
                      {"cluster-partitions", std::to_string(options.partitions)}};
  // Nodes of before there was the directive know nothing of it.
  if (options.databases != 1) {
    settings.section["cluster-databases"] = std::to_string(options.databases);
  }
  if (IsDiskless(options)) settings.section["cluster-durability"] = "none";
  for (const std::string& prefix : options.available_prefixes) {
    if (prefix.empty()) continue;
    std::string& all = settings.section["cluster-available-prefix"];
    all += (all.empty() ? "" : " ") + prefix;
  }
  for (const std::string& node : options.nodes) {
    settings.section["cluster-nodes"] +=
        (settings.section["cluster-nodes"].empty() ? "" : " ") + node;
  }
  settings.initial = listed_;
  settings.keeper.replace_after_us = options.replace_after_s * 1'000'000;
  settings.address = OwnAddress();
  settings.zone = options.live.zone;
  settings.weight = static_cast<uint32_t>(options.live.weight);
  settings.seed = parts_.entropy->Seed();
  return settings;
}

// The end of the topology's log counts only once it is committed again, but a client may have been told
// that a user or a function there is kept.
std::vector<SharedChange> Consensus::BeginTexts(const TopologyState& heard) {
  texts_.SetEdits(std::move(parts_.user_edits));
  if (node_->groups().Find(kTopologyGroup) == nullptr) return texts_.Begin(heard);
  const TopologyState own = node_->NewestTopology();
  texts_are_unsure_ = own.epoch() > heard.epoch();
  return texts_.Begin(texts_are_unsure_ ? own : heard);
}

// So that the node meets itself: gossip asks only some of the list.
void Consensus::DialListed() {
  std::string question;
  EncodeTopologyQuestion(Epoch(INT64_MAX / 2), &question);  // needs no answer
  for (const NodeAddress& node : listed_) {
    bus_->Send(NodeId(), node, FrameKind::kReplication, question);
  }
}

Status Consensus::Start(const std::function<void(const SharedChange&)>& follow) {
  const int64_t beside_clients =
      (parts_.client_port != 0 ? parts_.client_port : parts_.client_tls_port) + kBusPortOffset;
  const int64_t port = parts_.options->port != 0 ? parts_.options->port : beside_clients;
  // A node that has a bus port of its own from the common file expects it of the others, too.
  const auto has_own_port = [&](const NodeAddress& node) {
    return node.bus_port == beside_clients;
  };
  const bool is_common = std::ranges::all_of(AddressesOf(parts_.options->nodes, 0), has_own_port);
  listed_ = AddressesOf(parts_.options->nodes, is_common ? port : 0);
  joined_ = AddressesOf(parts_.options->joins, 0);
  identity_.cluster = ClusterTag(HashBytes(parts_.options->name, 0x746f7263));
  for (const NodeAddress& seed : joined_.empty() ? listed_ : joined_) gate_.AddSeed(seed);
  identity_.self = recovered_.id;
  identity_.versions = {.min = 1, .max = kVersionWithClusterId};
  identity_.cluster_id = recovered_.bootstrap.cluster_id;
  authenticator_ = parts_.link_proof->NewAuthenticator();
  identity_.authenticator = authenticator_.get();
  const bool is_open = authenticator_ == nullptr && parts_.tls == nullptr;
  TORC_RETURN_IF_ERROR(
      CheckExposure(parts_.bind, is_open ? BusProtection::kNone : BusProtection::kSecretOrTls));
  FrameIdentity nobody = identity_;
  nobody.self = NodeId(parts_.entropy->Seed() | 1);
  const auto heard = PreJoinCheck({.identity = nobody,
                                   .tls = parts_.tls,
                                   .node = recovered_.id,
                                   .topology = &recovered_topology_,
                                   .seeds = joined_.empty() ? listed_ : joined_});
  if (!heard.ok()) return heard.status();
  bus_ = std::make_unique<Bus>(
      loop_.get(),
      BusOptions{.bind = parts_.bind, .port = static_cast<uint16_t>(port), .tls = parts_.tls},
      identity_, static_cast<BusHandler*>(this));
  TORC_RETURN_IF_ERROR(bus_->Listen());
  NodeSettings settings = Settings();
  // All founders may have restarted while other nodes have not: their cluster comes first.
  const bool knows_others = !joined_.empty() || listed_.size() > FounderCount(listed_.size());
  if (IsDiskless(*parts_.options) && (heard->founded() || knows_others)) {
    settings.founds_from = BootNow() + kJoinFirstUs;
  }
  node_ = std::make_unique<Node>(std::move(settings), std::move(recovered_), Now());
  PublishClusterId();
  recovers_unasked_ = parts_.options->recovers_unsafely;
  const TopologyState own = node_->NewestTopology();
  TORC_RETURN_IF_ERROR(RecoverAvailable(own.epoch() > heard->epoch() ? own : *heard));
  DialListed();
  for (const SharedChange& text : BeginTexts(*heard)) follow(text);
  started_at_ = BootNow();
  node_->SetCondition(PresentCondition(*started_at_));
  SetUpTransfers();
  flushes_ = std::make_unique<RemoteFlushes>(RemoteFlushes::Parts{
      .node = node_.get(),
      .trackers = trackers_,
      .tell = [this](ToShard sent) { Messages(sent.partition)->push_back(std::move(sent)); },
      .send = [this](NodeId to, std::string_view payload) { ForwardTo(to, payload); }});
  checks_ = std::make_unique<CopyChecks>(CopyChecks::Parts{
      .node = node_.get(),
      .log = log_.get(),
      .trackers = trackers_,
      .current = [this](PartitionId of,
                        MonoUs as_of) { trackers_[of.value()].Current(as_of, Messages(of)); },
      .send = [this](NodeId to, std::string_view payload) { ForwardTo(to, payload); }});
  for (const auto& [group, replica] : node_->groups().replicas()) {
    if (group == kTopologyGroup) continue;
    Tracker(group).NoteMembers(*replica, Messages(PartitionOfGroup(group)));
  }
  tick_ = std::make_unique<Timer>(loop_.get(), [] {});
  thread_ = std::thread([this] { Main(); });
  return Status::Ok();
}

void Consensus::Stop() {
  if (!thread_.joinable()) return;
  loop_->RequestStop();
  thread_.join();
  parts_.available->Close(UnixMs(parts_.clock->WallMs()));
  const Status closed = log_->Close();
  marks_->NoteLast(PresentEnd());
  if (!closed.ok()) {
    Log(LogLevel::kWarning,
        "Cluster: the log could not be closed in order: %s. Check the disk before the next start",
        closed.message().c_str());
  }
}

}  // namespace torc::cluster
