// Server: the part that only a cluster's node has.

#include <sys/utsname.h>

#include <algorithm>
#include <utility>

#include "base/key_slot.h"
#include "base/log.h"
#include "base/text.h"
#include "bus/exposure.h"
#include "config/relative_port.h"
#include "lsm/lsm_archive.h"
#include "node/admin/cluster_checks.h"
#include "node/shared/boot_clock.h"
#include "server/server.h"

namespace torc {
namespace {

void NameClosedRelativePorts(const ServerOptions& server, int64_t tls_port,
                             const cluster::ClusterOptions& options) {
  const auto name = [](const char* line, bool is_relative, const char* base, int64_t base_port) {
    if (!is_relative || base_port != 0) return;
    Log(LogLevel::kWarning,
        "%s has no effect: it is given as +N above %s, which is 0. Give it a number, or 0", line,
        base);
  };
  name("http-port", server.http_port < 0, "port", server.port);
  name("standalone-port", options.given_standalone_port.is_relative, "port", server.port);
  name("sentinel-port", options.given_sentinel_port.is_relative, "port", server.port);
  name("standalone-tls-port", options.given_standalone_tls_port.is_relative, "tls-port", tls_port);
  name("sentinel-tls-port", options.given_sentinel_tls_port.is_relative, "tls-port", tls_port);
}

// Those that may be given as +N.
Status ResolveFurtherPorts(int64_t port, int64_t tls_port, cluster::ClusterOptions* options) {
  const int64_t standalone_port = options->given_standalone_port.Above(port);
  const int64_t standalone_tls_port = options->given_standalone_tls_port.Above(tls_port);
  const int64_t sentinel_port = options->given_sentinel_port.Above(port);
  const int64_t sentinel_tls_port = options->given_sentinel_tls_port.Above(tls_port);
  if (std::max(standalone_port, standalone_tls_port) > UINT16_MAX) {
    return Status::InvalidArgument(
        "standalone-port or standalone-tls-port comes to more than 65535");
  }
  if (std::max(sentinel_port, sentinel_tls_port) > UINT16_MAX) {
    return Status::InvalidArgument("sentinel-port or sentinel-tls-port comes to more than 65535");
  }
  if ((sentinel_port != 0 && standalone_port == 0) ||
      (sentinel_tls_port != 0 && standalone_tls_port == 0)) {
    return Status::InvalidArgument(
        "sentinel-port needs a standalone-port to send clients to, and sentinel-tls-port a "
        "standalone-tls-port");
  }
  options->standalone_port = static_cast<uint16_t>(standalone_port);
  options->standalone_tls_port = static_cast<uint16_t>(standalone_tls_port);
  options->sentinel_port = static_cast<uint16_t>(sentinel_port);
  options->sentinel_tls_port = static_cast<uint16_t>(sentinel_tls_port);
  return Status::Ok();
}

// What a node without a disk has in common with its predecessor, before a peer has told it its address.
std::string PlaceOfNode(const cluster::ClusterOptions& options, uint16_t port) {
  utsname system{};
  uname(&system);
  return Format("%s %d",
                options.announce_host.empty() ? system.nodename : options.announce_host.c_str(),
                port);
}

// A cluster has its own log: Redis's directives are a demand on it.
Status ObeyDurabilityLines(const ConfigRegistry& config, const AofOptions& log,
                           const SnapshotSettings& snapshots, const ReplicationOptions& replication,
                           cluster::ClusterOptions* options) {
  const bool is_off = config.WasGiven("appendonly") && !log.enabled;
  const cluster::AskedDurability asked = {
      .log = config.WasGiven("appendonly") && log.enabled,
      .sync = !is_off && log.fsync == FsyncPolicy::kAlways,
      .snapshots = config.WasGiven("save") && !snapshots.save_points.empty(),
      .replicas = replication.lag_max_s == 0 ? 0 : replication.replicas_to_write};
  if (asked.sync && !config.WasGiven("cluster-durability")) {
    options->durability = cluster::DurabilitySetting::kDisk;
    Log(LogLevel::kNotice, "Cluster: 'appendfsync always' means 'cluster-durability disk'");
  }
  return cluster::CheckDurability(*options, asked);
}

}  // namespace

// The write-ahead log takes the place of log and snapshots. What these have left in the folder is
// somebody's data: it is not passed over, as if there were none.
Status Server::CheckNothingIsPassedOver() {
  auto names = disk_.List(options_.working_directory);
  if (!names.ok()) return names.status();
  const auto has = [&](const std::string& name) {
    return std::find(names->begin(), names->end(), name) != names->end();
  };
  if (has(cluster::kDataFolder)) return Status::Ok();
  for (const std::string& name : {snapshot_settings_.file_name, append_log_options_.directory_name,
                                  append_log_options_.file_name}) {
    if (!has(name)) continue;
    return Status::InvalidArgument(
        Format("'%s' in '%s' holds the data of a single server, which a cluster's node does not "
               "load: start the node in an empty folder (dir), and copy the keys into the cluster "
               "with a client from a server that has loaded them",
               name.c_str(), options_.working_directory.c_str()));
  }
  return Status::Ok();
}

Status Server::PrepareCluster() {
  NameClosedRelativePorts(options_, tls_.port(), cluster_options_);
  TORC_RETURN_IF_ERROR(ResolveFurtherPorts(options_.port, tls_.port(), &cluster_options_));
  if (!cluster_options_.enabled) {
    if (cluster_options_.has_standalone_port()) {
      return Status::InvalidArgument(
          "standalone-port is for a node of a cluster: a single server is standalone on its port");
    }
    if (!cluster_options_.recovers_unsafely) return Status::Ok();
    return Status::InvalidArgument("--unsafe-recover is for a node of a cluster");
  }
  if (cluster_options_.secret.empty() && !cluster_options_.accepted_secret.empty()) {
    return Status::InvalidArgument("cluster-secret-accepted needs a cluster-secret as well");
  }
  const std::string forwarding = !cluster_options_.key_tags.empty()       ? "cluster-key-tag"
                                 : cluster_options_.forwards              ? "cluster-forward"
                                 : cluster_options_.has_standalone_port() ? "standalone-port"
                                 : options_.has_memcached_port()          ? "memcached-port"
                                                                          : "";
  if (!forwarding.empty() && cluster_options_.secret.empty() &&
      !cluster::CheckExposure(options_.bind, cluster::BusProtection::kNone).ok()) {
    return Status::InvalidArgument(
        forwarding +
        " takes a cluster-secret, with tls-cluster as well: by it nodes let one another speak for "
        "their clients");
  }
  const int64_t http_port = AbsolutePort(options_.http_port, options_.port);
  TORC_RETURN_IF_ERROR(cluster::CheckClusterPorts(
      cluster_options_, {.port = options_.port, .tls_port = tls_.port(), .http_port = http_port}));
  TORC_RETURN_IF_ERROR(ObeyDurabilityLines(config_, append_log_options_, snapshot_settings_,
                                           replication_options_, &cluster_options_));
  if (!cluster::IsDiskless(cluster_options_)) TORC_RETURN_IF_ERROR(CheckNothingIsPassedOver());
  cluster_clock_ = std::make_unique<cluster::ClusterClock>(&clock_);
  engine_options_.keyspace.partition_count = static_cast<int>(cluster_options_.partitions);
  UseKeyTags(cluster_options_.key_tags);
  engine_options_.command.databases = cluster_options_.databases;
  cluster_options_.counts_slots = cluster::CountsSlots(cluster_options_);
  append_log_options_.enabled = false;
  snapshot_settings_.save_points.clear();
  return Status::Ok();
}

void Server::AddClusterPorts() {
  listeners_->AddPort(cluster_options_.replica_port, Listeners::Kind::kPlain);
  listeners_->AddPort(cluster_options_.replica_tls_port, Listeners::Kind::kTls);
  listeners_->AddPort(cluster_options_.standalone_port, Listeners::Kind::kStandalone);
  listeners_->AddPort(cluster_options_.standalone_tls_port, Listeners::Kind::kStandaloneTls);
  listeners_->AddPort(cluster_options_.sentinel_port, Listeners::Kind::kSentinel);
  listeners_->AddPort(cluster_options_.sentinel_tls_port, Listeners::Kind::kSentinelTls);
}

std::vector<std::string> Server::ClusterWarnings() const {
  return cluster::LikelyMistakes(cluster_options_, options_.bind);
}

Status Server::CheckCluster() {
  TORC_RETURN_IF_ERROR(PrepareCluster());
  if (!cluster_options_.enabled) return Status::Ok();
  const auto tls = tls_.StartBus([](const TlsContext*) {});
  if (!tls.ok()) return Status(tls.status()).WithContext("tls-cluster");
  const bool is_open = cluster_options_.secret.empty() && *tls == nullptr;
  return cluster::CheckExposure(options_.bind, is_open ? cluster::BusProtection::kNone
                                                       : cluster::BusProtection::kSecretOrTls);
}

Status Server::StartCluster() {
  auto loop = EventLoop::Create();
  if (!loop.ok()) return loop.status();
  consensus_thread_ = std::make_unique<cluster::ConsensusThread>(std::move(loop).value(), [this] {
    loop_->Post([this] {
      failed_ = true;
      loop_->RequestStop();
    });
  });
  const auto tls =
      tls_.StartBus([this](const TlsContext* changed) { consensus_thread_->SetTls(changed); });
  if (!tls.ok()) return Status(tls.status()).WithContext("tls-cluster");
  const bool is_diskless = cluster::IsDiskless(cluster_options_);
  cluster::ConsensusParts consensus{.host = consensus_thread_.get(),
                                    .options = &cluster_options_,
                                    .bind = options_.bind,
                                    .client_port = static_cast<uint16_t>(options_.port),
                                    .client_tls_port = static_cast<uint16_t>(tls_.port()),
                                    .tls = *tls,
                                    .directory = options_.working_directory,
                                    .disk = &disk_,
                                    .plain_disk = &system_disk_,
                                    .entropy = &entropy_,
                                    .clock = cluster_clock_.get()};
  if (is_diskless) consensus.disk = consensus.plain_disk = &null_disk_;
  user_record_ =
      std::make_unique<UserRecord>(consensus.disk, consensus.directory + "/" + cluster::kDataFolder,
                                   engine_options_.access.users, &commands_);
  users_.OnFilesInForce(
      [this](const AclUsers& users, bool but_default) { user_record_->Keep(users, but_default); });
  const uint16_t port =
      consensus.client_port != 0 ? consensus.client_port : consensus.client_tls_port;
  if (is_diskless) user_record_->UseNotes(PlaceOfNode(cluster_options_, port));
  consensus.users = user_record_.get();
  cluster_ = std::make_unique<ClusterMember>(ClusterMember::Parts{
      .consensus = std::move(consensus),
      .loops = shard_loops_,
      .engine_options = &engine_options_,
      .snapshots = snapshots_.get(),
      .disk_queue = disk_thread_.get(),
      .open_archive = [this](const std::string& path,
                             uint64_t id) { return OpenLsmArchive(path, id, disk_.keys()); },
      .now = cluster::BootNow,
      .peer_tls = [this] { return PeerTls(); },
      .has_memcached_port = options_.has_memcached_port()});
  TORC_RETURN_IF_ERROR(cluster_->Start());
  consensus_thread_->Start(&cluster_->consensus(), &cluster_->lease_trust());
  shard_->info().Add("available", InfoSections::Shown::kByDefault,
                     [this](InfoWriter& out) { cluster_->available().Show(out); });
  return Status::Ok();
}

void Server::LeaveCluster() {
  if (std::exchange(is_leaving_, true)) return loop_->RequestStop();
  cluster_->consensus().Leave([loop = loop_.get()] { loop->RequestStop(); });
}

}  // namespace torc
