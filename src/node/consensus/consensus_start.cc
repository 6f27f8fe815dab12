// Consensus: how it begins, from nothing or from what a former process left, and how it ends.

#include <algorithm>
#include <utility>

#include "base/config_words.h"
#include "base/hash.h"
#include "base/log.h"
#include "bus/exposure.h"
#include "cluster/topology/version_record.h"
#include "node/consensus/consensus.h"
#include "node/driver_bug.h"

namespace torc::cluster {
namespace {

// How long a founder without a disk looks for its cluster before it founds another.
constexpr int64_t kJoinFirstUs = 3'000'000;
// Without disks, nodes dial those that are lost this often, and founders wait for that.
constexpr int64_t kSeekLostUs = 200'000;
constexpr int64_t kAwaitSeekersUs = 1'000'000;

}  // namespace

Status Consensus::Recover(const LogRestorer::LoadBase& load, const LogRestorer::Restore& restore) {
  context_.available->Attach(context_.shards);
  context_.log_queue = context_.NewQueue(DurabilityOf(*context_.options) == Durability::kDisk);
  context_.vote_queue = context_.NewQueue(true);
  const std::string folder = context_.directory + "/" + kDataFolder;
  auto opened = context_.host->OpenFolder(context_.plain_disk, folder);
  if (const StatusCode code = opened.status().code();
      code == StatusCode::kIoError || code == StatusCode::kNotFound) {
    return Status::IoError(opened.status().message() +
                           ". A node needs a dir that it can write to, also with "
                           "cluster-durability mem; with cluster-durability none it uses no disk");
  }
  if (!opened.ok()) return opened.status();
  context_.folder = std::move(opened).value();
  if (std::optional<ToShard> seed = seed_.Restore()) restore(*std::move(seed));
  lost_ = std::make_unique<LostAndFound>(
      context_.disk, context_.log_queue.get(),
      IsDiskless(*context_.options) ? "" : folder + "/lost-and-found");
  context_.settings = context_.shared_state->settings.Get();
  context_.shared_state->changes.Configure(
      0, static_cast<size_t>(context_.settings.cluster.changes_memory_bytes));
  context_.boot_id = context_.host->BootId();
  clocks_.Restore();
  context_.boot = context_.boot_id.empty() ? 0 : HashBytes(context_.boot_id, 0);
  context_.damage = std::make_unique<DamageNote>(context_.disk, folder);
  marks_ = std::make_unique<EndMarks>(context_.disk, context_.vote_queue.get(), folder);
  const std::optional<EndMark> mark = EndMarks::Read(context_.disk, folder);
  if (mark.has_value() && mark->IsOfRun(context_.boot))
    available_bytes_min_ = mark->available_bytes;
  if (context_.folder->was_restored()) {
    TORC_RETURN_IF_ERROR(
        context_.damage->Write("files in " + folder + " were put back from a copy"));
    TORC_RETURN_IF_ERROR(context_.folder->ForgetRestored());
  }
  TORC_RETURN_IF_ERROR(restorer_.Run(load, restore, mark));
  in_doubt_ = restorer_.may_have_lost_tail();
  return Status::Ok();
}

NodeSettings Consensus::Settings() const {
  const ClusterOptions& options = *context_.options;
  NodeSettings settings;
  settings.replica.durability = DurabilityOf(options);
  if (options.partitions == 1) {
    // One group has all the writes that the usual limits expect to be spread over many.
    ReplicaOptions& replica = settings.replica;
    replica.promotion_lag_max = replica.appends_in_flight_max * replica.append_entries_max;
    replica.log_bytes_kept_max =
        std::max(replica.log_bytes_kept_max, static_cast<size_t>(options.live.log_memory_bytes));
  }
  settings.replica.planted = PlantedInProtocol();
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
  if (IsDiskless(options)) {
    settings.section["cluster-durability"] = "none";
    settings.gossip.lost_probe_interval_us = kSeekLostUs;
  }
  std::vector<std::string> prefixes = options.available_prefixes;
  std::erase(prefixes, "");
  if (!prefixes.empty()) settings.section["cluster-available-prefix"] = JoinWords(prefixes);
  if (!options.nodes.empty()) settings.section["cluster-nodes"] = JoinWords(options.nodes);
  settings.initial = addresses_.listed();
  settings.address = addresses_.OwnAddress();
  settings.zone = options.live.zone;
  settings.weight = static_cast<uint32_t>(options.live.weight);
  settings.seed = context_.entropy->Seed();
  return settings;
}

Status Consensus::Start(const std::function<void(const SharedChange&)>& follow) {
  NodeRecovered& recovered = restorer_.recovered();
  const uint16_t port = addresses_.ReadOptions();
  // Nodes that differ in where keys live must never talk, whatever their release.
  const std::string key_tags = KeyTagsOf(*context_.options);
  identity_.cluster = ClusterTag(
      HashBytes(context_.options->name + (key_tags.empty() ? "" : "\n" + key_tags), 0x746f7263));
  for (const NodeAddress& seed : addresses_.seeds()) gate_.AddSeed(seed);
  identity_.self = recovered.id;
  identity_.versions = {.min = FrameVersionOf(ClusterVersion::kOldest),
                        .max = FrameVersionOf(ClusterVersion::kNewest)};
  identity_.shard_count = static_cast<uint16_t>(context_.shards.size());
  identity_.cluster_id = recovered.bootstrap.cluster_id;
  context_.authenticator = context_.link_proof->NewAuthenticator();
  identity_.authenticator = context_.authenticator.get();
  if (context_.authenticator == nullptr) identity_.proofs = &context_.link_proof->passes();
  context_.link_proof->passes().SetMemberKey(MemberKeyOf(restorer_.topology()));
  const bool is_open = context_.authenticator == nullptr && context_.tls == nullptr;
  TORC_RETURN_IF_ERROR(
      CheckExposure(context_.bind, is_open ? BusProtection::kNone : BusProtection::kSecretOrTls));
  FrameIdentity nobody = identity_;
  nobody.self = NodeId(context_.entropy->Seed() | 1);
  const auto heard = context_.host->CheckBeforeJoining({.identity = nobody,
                                                        .tls = context_.tls,
                                                        .node = recovered.id,
                                                        .topology = &restorer_.topology(),
                                                        .seeds = addresses_.seeds()});
  if (!heard.ok()) return heard.status();
  auto bus = context_.host->Listen({.bind = context_.bind,
                                    .port = port,
                                    .tls = context_.tls,
                                    .expects_successors = IsDiskless(*context_.options)},
                                   identity_, this);
  if (!bus.ok()) return bus.status();
  context_.bus = std::move(bus).value();
  NodeSettings settings = Settings();
  // All founders may have restarted while other nodes have not: their cluster comes first.
  const bool knows_others = !addresses_.joined().empty() ||
                            addresses_.listed().size() > FounderCount(addresses_.listed().size());
  const uint64_t section_hash = HashSection(settings.section);
  if (IsDiskless(*context_.options)) {
    settings.founds_from =
        context_.Mono() + (heard->founded() || knows_others ? kJoinFirstUs : kAwaitSeekersUs);
    gate_.ReturnToClusterOf(section_hash);
  }
  context_.node = std::make_unique<Node>(std::move(settings), std::move(recovered), context_.Now());
  PublishClusterId();
  recovers_unasked_ = context_.options->recovers_unsafely;
  const TopologyState own = context_.node->NewestTopology();
  TORC_RETURN_IF_ERROR(available_.Recover(own.epoch() > heard->epoch() ? own : *heard, section_hash,
                                          available_bytes_min_));
  addresses_.DialListed();
  for (const SharedChange& text : metadata_.Begin(*heard)) follow(text);
  started_at_ = context_.started_at = context_.Mono();
  context_.node->SetCondition(PresentCondition(*started_at_));
  copy_watch_.Look(*started_at_);
  TORC_RETURN_IF_ERROR(MakeGroupParts());
  PublishClusterMap();  // of a node alone, as far as it knows
  return Status::Ok();
}

Status Consensus::MakeGroupParts() {
  const auto forward = [this](NodeId to, std::string_view payload) { ForwardTo(to, payload); };
  mover_ = std::make_unique<PartitionMover>(&context_, &compactor_, forward);
  flushes_ = std::make_unique<RemoteFlushes>(
      RemoteFlushes::Parts{.node = context_.node.get(),
                           .trackers = context_.trackers,
                           .tell = [this](ToShard sent) { context_.Tell(std::move(sent)); },
                           .send = forward});
  checks_ = std::make_unique<CopyChecks>(
      CopyChecks::Parts{.node = context_.node.get(),
                        .log = context_.log.get(),
                        .trackers = context_.trackers,
                        .current =
                            [this](PartitionId of, MonoUs as_of) {
                              context_.trackers[of.value()].Current(as_of, context_.Messages(of));
                            },
                        .send = forward});
  return drivers_.Start(
      {.clocks = &clocks_, .compactor = &compactor_, .mover = mover_.get(), .lost = lost_.get()},
      identity_);
}

void Consensus::Stop() {
  drivers_.HoldAll();
  const Status closed = context_.log->Close();
  marks_->NoteLast(PresentEnd());
  if (!closed.ok()) {
    Log(LogLevel::kWarning,
        "Cluster: the log could not be closed in order: %s. Check the disk before the next start",
        closed.message().c_str());
  }
}

}  // namespace torc::cluster
