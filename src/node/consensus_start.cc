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
#include "cluster/topology_codec.h"
#include "host/system_disk.h"
#include "net/clock.h"
#include "node/boot_clock.h"
#include "node/consensus.h"
#include "node/driver_bug.h"
#include "node/forced_recovery.h"
#include "node/scout.h"

namespace torc::cluster {
namespace {

constexpr int64_t kFormerProcessUs = 3'000'000;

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
  if (group.value() >= desks_.size()) {
    return Status::InvalidArgument(
        Format("the data in %s has more than %zu partitions: set cluster-partitions as it was",
               parts_.directory.c_str(), desks_.size()));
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

Status Consensus::OnEntry(GroupId group, LogIndex index, const Entry& entry) {
  if (group != kTopologyGroup) {
    Desk(group).Followed(index, entry);
    parts_.board->changes.Recover(PartitionOfGroup(group), index, entry);
  }
  if (entry.kind != Entry::Kind::kEffects) return Status::Ok();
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
  log_queue_ = parts_.options->durability == Durability::kDisk
                   ? std::make_unique<WorkThread>(loop_.get(), WorkThread::Awaited())
                   : std::make_unique<WorkThread>(loop_.get());
  vote_queue_ = std::make_unique<WorkThread>(loop_.get(), WorkThread::Awaited());
  const std::string folder = parts_.directory + "/" + kDataFolder;
  auto opened = OpenFolder(parts_.plain_disk, folder);
  if (!opened.ok()) return opened.status();
  folder_ = std::move(opened).value();
  lost_ = std::make_unique<LostAndFound>(parts_.disk, log_queue_.get(), folder + "/lost-and-found");
  settings_ = parts_.board->settings.Get();
  parts_.board->changes.Configure(0, static_cast<size_t>(settings_.cluster.changes_memory_bytes));
  boot_id_ = BootId();
  time_ = CommonTime(KeptClock());
  clock_is_set_ = time_.known();
  if (clock_is_set_) parts_.clock->Set(time_.clock_ms());
  log_ = std::make_unique<WriteAheadLog>(
      parts_.disk, log_queue_.get(), vote_queue_.get(),
      WriteAheadLog::Options{.directory = folder,
                             .durability = parts_.options->durability,
                             .boot_id = boot_id_,
                             .log_id = parts_.entropy->Seed() | 1},
      [this](std::span<const KeptWrite> writes, Durability level) {
        for (const KeptWrite& write : writes) {
          node_->Persisted(write.group, write.seq, level, Now());
        }
      });
  TORC_RETURN_IF_ERROR(log_->Open());
  if (const std::optional<BaseFile>& base = log_->base()) {
    TORC_RETURN_IF_ERROR(load(log_->PathOf(*base)));
    base_bytes_ = base->size_bytes;
  }
  restore_ = restore;
  replay_began_at_ = BootNow();
  auto recovered = log_->Recover(this);
  if (!recovered.ok()) return recovered.status();
  if (!recovered->is_whole) {
    Log(LogLevel::kWarning,
        "Cluster: this machine went down before its disk had all of the log (cluster-durability "
        "was below disk). What is missing here comes back from the other nodes; had a majority of "
        "them lost power at once, the longest log leads when all are back (or after "
        "cluster-replace-after), and the writes of about the last second may be gone");
    in_doubt_ = true;
  }
  for (GroupState& group : recovered->groups) {
    if (group.group != kTopologyGroup) {
      // The base may have a copy that has moved away.
      if (group.state.retired || group.group.value() >= desks_.size()) {
        TORC_RETURN_IF_ERROR(OnClear(group.group));
      }
      Desk(group.group).Restored(group.state.checkpoint.index);
    }
    if (in_doubt_ && !group.state.retired) {
      group.state.doubt_until = BootNow() + parts_.options->replace_after_s * 1'000'000;
    }
    recovered_.groups[group.group] = std::move(group.state);
  }
  recovered_.topology = recovered_topology_.founded() ? recovered_topology_.Encode() : "";
  TORC_RETURN_IF_ERROR(Identify(recovered->is_new));
  TORC_RETURN_IF_ERROR(RecoverAvailable());
  return parts_.options->recovers_unsafely ? RecoverAlone() : Status::Ok();
}

Status Consensus::RecoverAlone() {
  const std::vector<Write> writes = GoOnAlone(recovered_topology_, &recovered_);
  if (writes.empty()) {
    return Status::InvalidArgument(
        "--unsafe-recover: this node does not know the cluster's topology. Start one of the others "
        "with it, and this one as usual");
  }
  if (!log_->Append(writes)) return Status::IoError("--unsafe-recover: the log cannot be written");
  Log(LogLevel::kWarning,
      "Cluster: --unsafe-recover: this node goes on ALONE with the keys that it has. Writes that "
      "it "
      "had not heard of are lost. Never do this on a second node: start the others as usual, and "
      "they join this one");
  return Status::Ok();
}

// Who this node is: as its folder says, or somebody new.
Status Consensus::Identify(bool log_is_new) {
  NodeState state = folder_->state();
  const bool is_known = state.node != NodeId();
  if (!is_known && !log_is_new) {
    return Status::Corruption(Format(
        "the log in %s/%s is there, but not the file 'node', which says whose it is: put it back, "
        "or remove the folder, and the node gets its data from the others",
        parts_.directory.c_str(), kDataFolder));
  }
  if (!is_known) state.node = NodeId(parts_.entropy->Seed() | 1);
  if (!is_known || log_is_new) {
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

NodeAddress Consensus::OwnAddress() const {
  const ClusterOptions& options = *parts_.options;
  const LiveOptions& live = settings_.cluster;
  return {
      .host = options.announce_host,
      .bus_port = live.announce_bus_port != 0 ? live.announce_bus_port : bus_->port(),
      .port = options.announce_port != 0 ? static_cast<uint16_t>(options.announce_port)
                                         : parts_.client_port,
      .tls_port = live.announce_tls_port != 0 ? live.announce_tls_port : parts_.client_tls_port};
}

NodeSettings Consensus::Settings() const {
  const ClusterOptions& options = *parts_.options;
  NodeSettings settings;
  settings.replica.durability = options.durability;
  settings.replica.pause_first = true;
  // Where pulses are understood a group that is awake costs a byte in each; to wake it costs more.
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
  settings.zone = options.zone;
  settings.weight = static_cast<uint32_t>(options.live.weight);
  settings.seed = parts_.entropy->Seed();
  return settings;
}

// The end of the topology's log counts only once it is agreed on again, but a client may have been told
// that a user or a function there is kept.
std::vector<SharedChange> Consensus::BeginTexts(const TopologyState& heard) {
  texts_.SetEdits(std::move(parts_.user_edits));
  const Replica* const replica = node_->groups().Find(kTopologyGroup);
  if (replica == nullptr) return texts_.Begin(heard);
  const LogIndex base = replica->checkpoint().index;
  TopologyCopy own(node_->topology_checkpoint(), base);
  own.Do({StoreStep::Kind::kApply, kTopologyGroup, base + 1, replica->log().last_index(), {}},
         replica->log());
  texts_are_unsure_ = own.state().epoch() > heard.epoch();
  return texts_.Begin(texts_are_unsure_ ? own.state() : heard);
}

Status Consensus::Start(const std::function<void(const SharedChange&)>& follow) {
  const int64_t beside_clients =
      (parts_.client_port != 0 ? parts_.client_port : parts_.client_tls_port) + kBusPortOffset;
  const int64_t port = parts_.options->port != 0 ? parts_.options->port : beside_clients;
  if (port > UINT16_MAX) {
    return Status::InvalidArgument(
        "port + 10000, where nodes talk to one another, is above 65535: choose a lower port, or "
        "set cluster-port");
  }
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
  const auto heard = Scout({.identity = nobody,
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
  node_ = std::make_unique<Node>(Settings(), std::move(recovered_), Now());
  PublishClusterId();
  if (parts_.options->recovers_unsafely) node_->FoundMissing(Now());
  for (const SharedChange& text : BeginTexts(*heard)) follow(text);
  started_at_ = BootNow();
  SetUpTransfers();
  checks_ = std::make_unique<CopyChecks>(CopyChecks::Parts{
      .node = node_.get(),
      .log = log_.get(),
      .desks = desks_,
      .current = [this](PartitionId of,
                        MonoUs as_of) { desks_[of.value()].Current(as_of, Letters(of)); },
      .send = [this](NodeId to, std::string_view payload) { ForwardTo(to, payload); }});
  for (const auto& [group, replica] : node_->groups().replicas()) {
    if (group != kTopologyGroup)
      Desk(group).NoteMembers(*replica, Letters(PartitionOfGroup(group)));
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
  if (!closed.ok()) {
    Log(LogLevel::kWarning,
        "Cluster: the log could not be closed in order: %s. Check the disk before the next start",
        closed.message().c_str());
  }
}

}  // namespace torc::cluster
