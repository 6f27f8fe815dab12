#include "server/server.h"

#include <signal.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "base/log.h"
#include "base/memory.h"
#include "config/config_values.h"
#include "engine/all_rooms.h"
#include "host/background_threads.h"
#include "host/crash_report.h"
#include "host/locale_settings.h"
#include "host/machine_memory.h"
#include "host/peer_socket.h"
#include "host/startup_pages.h"
#include "host/usable_cores.h"
#include "node/admin/cluster_checks.h"
#include "store/packing/dictionary_shelf.h"
#include "torc/version.h"

namespace torc {
namespace {

// Descriptors the process needs besides its clients'.
constexpr int64_t kReservedDescriptors = 32;
// A shard's loop has six.
constexpr int64_t kReservedPerShard = 8;
// In a cluster it has a second loop, and streams to other nodes.
constexpr int64_t kReservedPerClusterShard = 32;

// The inverse of the manual's rule: a process takes up to 1.33 times maxmemory, and 20 MB.
int64_t UsualMemoryLimit(size_t machine_bytes) {
  constexpr size_t kBesideBytes = size_t{20} << 20;
  return static_cast<int64_t>((machine_bytes - std::min(machine_bytes / 2, kBesideBytes)) / 4 * 3);
}

std::string ResolvedPath(const std::string& path) {
  char resolved[PATH_MAX];
  return realpath(path.c_str(), resolved) == nullptr ? path : std::string(resolved);
}

// In a cluster, which has its own log.
Status FollowLogOptions(const cluster::ClusterOptions& options, AofOptions* log) {
  return cluster::CheckDurability(options, {.log = std::exchange(log->enabled, false),
                                            .sync = log->fsync == FsyncPolicy::kAlways});
}

}  // namespace

Server::Server() : types_(AllTypes()) {
  RegisterAllCommands(commands_);
  engine_options_.machine_memory_bytes = MachineMemoryBytes();
  engine_options_.keyspace.limits.packing = PackingKind::kAuto;
  engine_options_.defrag.enabled = AllocatorTellsUse();
  engine_options_.memory_max = UsualMemoryLimit(engine_options_.machine_memory_bytes);
  DeclareEngineOptions(config_, &engine_options_);
  DeclareSnapshotSettings(config_, &snapshot_settings_);
  DeclareSavePoints(config_, &snapshot_settings_.save_points);
  DeclareServerOptions(config_, &options_,
                       {.listen_again = [this] { return ListenAgain(); },
                        .open_log = [this] { return ApplyLogOptions(options_, &log_); },
                        .limit_clients = [this] { return LimitClients(); },
                        .change_directory =
                            [this] {
                              if (chdir(options_.working_directory.c_str()) == 0)
                                return Status::Ok();
                              return Status::IoError(std::strerror(errno));
                            }});
  DeclareAofOptions(config_, &append_log_options_,
                    {.switched =
                         [this] {
                           if (cluster_clock_ != nullptr)
                             return FollowLogOptions(cluster_options_, &append_log_options_);
                           return append_log_ ? append_log_->Switch() : Status::Ok();
                         },
                     .policy_changed =
                         [this] {
                           if (cluster_clock_ != nullptr)
                             return FollowLogOptions(cluster_options_, &append_log_options_);
                           return append_log_ ? append_log_->ApplyPolicy() : Status::Ok();
                         }});
  DeclareReplicationOptions(config_, &replication_options_, [this] {
    return replication_ ? replication_->ApplyOptions() : Status::Ok();
  });
  cluster::DeclareClusterOptions(config_, &cluster_options_, [this] {
    return cluster_ == nullptr ? Status::Ok() : cluster_->ApplySecrets();
  });
  accepted_ = std::make_unique<AcceptedConfig>(config_);
  char directory[PATH_MAX];
  if (getcwd(directory, sizeof(directory)) != nullptr) options_.working_directory = directory;
}

Server::~Server() {
  tier_.StopThreads();
  // Connections before the loop they belong to.
  every_second_.reset();
  delayed_flush_.reset();
  farewell_look_.reset();
  signals_.clear();
  listeners_.reset();
  proxy_gate_.reset();
  http_.reset();
  if (consensus_thread_ != nullptr) consensus_thread_->Stop();
  cluster_.reset();
  consensus_thread_.reset();
  replication_.reset();
  append_log_.reset();
  snapshots_.reset();
  engine_options_.keyspace.dictionaries->set_runner({});
  disk_thread_.reset();
  other_shards_.reset();
  shard_loop_.reset();
  shard_.reset();
  loop_.reset();
  SetLogSink({});
}

Status Server::Configure(const CommandLine& command_line) {
  command_line_ = command_line;
  cluster_options_.recovers_unsafely = command_line.recovers_unsafely;
  if (command_line.config_path) config_path_ = ResolvedPath(*command_line.config_path);
  DiskConfigFiles files;
  IncludedLines included;
  TORC_RETURN_IF_ERROR(LoadConfig(command_line, files, config_, &included));
  cluster::NormalizeClusterOptions(&cluster_options_);
  options_.hz = std::clamp(options_.hz, kHzMin, kHzMax);
  TORC_RETURN_IF_ERROR(users_.Settle(files, options_.working_directory));
  users_.NoteIncluded(included);
  included_ = ValuesOfIncluded(included, config_);
  if (!config_.WasGiven("appendonly") && snapshot_settings_.save_points.empty())
    append_log_options_.enabled = false;
  return CheckPools(engine_options_, cluster_options_.enabled);
}

Status Server::EnterDirectory() {
  std::string& directory = options_.working_directory;
  if (!directory.empty() && chdir(directory.c_str()) != 0) {
    return Status::IoError(
        Format("Can't chdir to '%s': %s", directory.c_str(), std::strerror(errno)));
  }
  // From there its name may be another.
  char path[PATH_MAX];
  if (getcwd(path, sizeof(path)) != nullptr) directory = path;
  return Status::Ok();
}

Status Server::SetLocale() const {
  if (UseCollation(options_.locale_collate).ok()) return Status::Ok();
  return Status::InvalidArgument("Failed to configure LOCALE for invalid locale name.");
}

Status Server::StartTls() {
  Status tls = tls_.Start();
  if (tls.ok()) return tls;
  return Status::InvalidArgument("Failed to configure TLS: " + tls.message());
}

Status Server::LoadKeys() {
  auto keys = encryption_.LoadKeys();
  if (!keys.ok()) return keys.status();
  disk_.SetKeys(std::move(*keys));
  if (!disk_.encrypts() || snapshot_settings_.checksum) return Status::Ok();
  return Status::InvalidArgument(
      "Encrypted snapshots need their checksum: remove 'rdbchecksum no'");
}

Status Server::Check() {
  TORC_RETURN_IF_ERROR(EnterDirectory());
  TORC_RETURN_IF_ERROR(TextLog::Check(options_.log_file));
  TORC_RETURN_IF_ERROR(SetLocale());
  TORC_RETURN_IF_ERROR(StartTls());
  TORC_RETURN_IF_ERROR(LoadKeys());
  TORC_RETURN_IF_ERROR(tier_.Check());
  TORC_RETURN_IF_ERROR(CheckCluster());
  auto loop = EventLoop::Create();
  if (!loop.ok()) return loop.status();
  loop_ = std::move(loop).value();
  Listeners listeners(loop_.get(), [](Stream, Listeners::Kind) {});
  return listeners.Check(options_, tls_.port());
}

Status Server::PrepareProcess() {
  TORC_RETURN_IF_ERROR(EnterDirectory());
  TORC_RETURN_IF_ERROR(log_.Open(options_.log_file));
  TORC_RETURN_IF_ERROR(ApplyLogOptions(options_, &log_));
  system_log_.Start();
  SetLogSink([this](LogLevel level, std::string_view text) {
    log_.Write(level, text);
    system_log_.Write(level, text);
  });
  InstallCrashReport(log_.descriptor());
  TORC_RETURN_IF_ERROR(LoadKeys());  // its command needs signals as they are by default
  signal(SIGPIPE, SIG_IGN);
  signal(SIGXFSZ, SIG_IGN);  // a limit on the size of files is a full disk
  signal(SIGHUP, SIG_IGN);
  // As a container's first process it is also the parent of what others left behind.
  if (getpid() == 1) signal(SIGCHLD, SIG_IGN);
  RaiseFileLimit();
  return SetLocale();
}

void Server::RaiseFileLimit() {
  const int64_t per_shard = cluster_options_.enabled ? kReservedPerClusterShard : kReservedPerShard;
  const int64_t reserved = kReservedDescriptors + per_shard * static_cast<int64_t>(thread_count_) +
                           tier_.descriptor_count() +
                           (options_.http_port == 0 ? 0 : int64_t{HttpPort::kConnectionsMax});
  const auto wanted = static_cast<rlim_t>(options_.clients_max + reserved);
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= wanted) return;
  rlimit raised = limit;
  raised.rlim_cur = wanted;
  raised.rlim_max = std::max(limit.rlim_max, wanted);
  if (setrlimit(RLIMIT_NOFILE, &raised) == 0) return;
  raised.rlim_cur = raised.rlim_max = limit.rlim_max;
  if (setrlimit(RLIMIT_NOFILE, &raised) != 0) raised = limit;
  options_.clients_max = std::max<int64_t>(static_cast<int64_t>(raised.rlim_cur) - reserved, 1);
  Log(LogLevel::kWarning,
      "maxclients has been reduced to %lld: the process may open only %llu files (ulimit -n).",
      static_cast<long long>(options_.clients_max),
      static_cast<unsigned long long>(raised.rlim_cur));
}

Status Server::LimitClients() {
  const int64_t asked = options_.clients_max;
  RaiseFileLimit();
  if (options_.clients_max == asked) return Status::Ok();
  return Status::ResourceExhausted(
      Format("The operating system is not able to handle the specified number of clients, try "
             "with %lld",
             static_cast<long long>(options_.clients_max)));
}

Status Server::ListenAgain() {
  return running_ ? listeners_->ReopenTcp(options_, tls_.port()) : Status::Ok();
}

Status Server::WatchSignals() {
  for (const int signal_number : {SIGTERM, SIGINT}) {
    auto watcher = SignalWatcher::Watch(loop_.get(), signal_number, [this, signal_number] {
      Log(LogLevel::kWarning, "Received %s scheduling shutdown...",
          signal_number == SIGTERM ? "SIGTERM" : "SIGINT");
      const auto end = [this] { (void)Shutdown({}).ok(); };  // why not is in the log
      // While a script is slow, the thread that turns this loop has all shards already.
      shard_->gate().busy.empty() ? RunAlone(end) : end();
    });
    if (!watcher.ok()) return watcher.status();
    signals_.push_back(std::move(watcher).value());
  }
  return Status::Ok();
}

Status Server::Start() {
  thread_count_ = options_.threads > 0 ? static_cast<size_t>(options_.threads)
                                       : std::min(ShardsFor(UsableCores()), ShardSet::kShardsMax);
  TORC_RETURN_IF_ERROR(PrepareProcess());
  TORC_RETURN_IF_ERROR(supervision_.Begin());
  (void)oom_score_.Apply();  // why not is in the log
  StartAllocatorThread();
  auto loop = EventLoop::Create();
  if (!loop.ok()) return loop.status();
  loop_ = std::move(loop).value();
  started_ns_ = clock_.MonoNs();
  Rng rng(entropy_.Seed());
  run_id_ = RandomId(&rng);
  engine_options_.keyspace.hash_seed = entropy_.Seed();
  // One shard needs no more than one partition, and then no key's slot is ever computed.
  engine_options_.keyspace.partition_count = PartitionCountFor(static_cast<int64_t>(thread_count_));
  TORC_RETURN_IF_ERROR(PrepareCluster());
  TORC_RETURN_IF_ERROR(tier_.Open(&disk_, entropy_.Seed()));
  shard_ = std::make_unique<Shard>(&engine_options_, &commands_, &types_, &config_, ShardClock());
  shard_loop_ = std::make_unique<ShardLoop>(loop_.get(), shard_.get(), &options_);
  TORC_RETURN_IF_ERROR(StartShards());
  StartSnapshots();
  StartLog();
  StartReplication();
  if (cluster_options_.enabled) TORC_RETURN_IF_ERROR(StartCluster());
  RegisterInfo();
  LogStart();
  TORC_RETURN_IF_ERROR(StartTls());
  proxy_gate_ = std::make_unique<ProxyGate>(loop_.get(), &options_);
  listeners_ = std::make_unique<Listeners>(
      loop_.get(),
      [this](Stream stream, Listeners::Kind kind) { AcceptOrAwaitProxy(std::move(stream), kind); });
  if (cluster_options_.enabled) AddClusterPorts();
  TORC_RETURN_IF_ERROR(listeners_->Open(options_, tls_.port()));
  supervision_.Started();
  TORC_RETURN_IF_ERROR(WatchSignals());
  every_second_ = std::make_unique<Timer>(loop_.get(), [this] { EverySecond(); });
  every_second_->StartRepeating(1000);
  StartDelayedFlush();
  Log(LogLevel::kNotice, "Server initialized, PID: %d", static_cast<int>(getpid()));
  if (cluster_ == nullptr) {
    TORC_RETURN_IF_ERROR(append_log_->BeginAtStart(
        {.snapshot_path = snapshot_settings_.file_name,
         .is_log_asked_for = append_log_options_.enabled && config_.WasGiven("appendonly"),
         .saves_snapshots = !snapshot_settings_.save_points.empty()}));
  }
  const bool loads = append_log_->loading() || snapshots_->loading();
  if (cluster_ == nullptr && !loads) replication_->Start({});
  AllowHugePages(loads && shard_->keyspace().tier() == nullptr);  // they would stay half empty
  running_ = true;
  GiveBackStartupPages();
  return Status::Ok();
}

// All shards are there when this returns; their threads do not run yet.
Status Server::StartShards() {
  shard_loops_ = {shard_loop_.get()};
  if (thread_count_ > 1) {
    auto others = ShardThreads::Create({.count = thread_count_,
                                        .engine_options = &engine_options_,
                                        .commands = &commands_,
                                        .types = &types_,
                                        .config = &config_,
                                        .clock = ShardClock(),
                                        .options = &options_,
                                        .first_loop = shard_loop_.get(),
                                        .first_shard = shard_.get(),
                                        .spins = UsableCores() >= thread_count_});
    if (!others.ok()) return others.status();
    other_shards_ = std::move(others).value();
    shard_loops_ = other_shards_->group().loops;
  }
  for (ShardLoop* loop : shard_loops_) logged_shards_.push_back(&loop->logged());
  for (ShardLoop* loop : shard_loops_) tier_.Serve(&loop->shard(), [loop] { loop->loop().Wake(); });
  ProcessServices& process = *shard_->services().process;
  process.server = this;
  process.acl_file = &users_;
  process.entropy = &entropy_;
  clients_ = ShareClients(shard_loops_);
  return Status::Ok();
}

void Server::StartSnapshots() {
  disk_thread_ = std::make_unique<WorkThread>(
      loop_.get(), [this](std::function<void()> work) { RunAlone(std::move(work)); });
  engine_options_.keyspace.dictionaries->set_runner(
      [this](std::function<void()> training) { disk_thread_->Run(std::move(training), nullptr); });
  snapshots_ = std::make_unique<Snapshots>(
      Snapshots::Parts{.settings = &snapshot_settings_,
                       .services = &shard_->services(),
                       .disk = &disk_,
                       .queue = disk_thread_.get(),
                       .loaded = [this](const Status& status) { OnLoaded(status); }});
  shard_->AddBackground(snapshots_.get());
}

void Server::StartLog() {
  append_log_ = std::make_unique<Aof>(
      Aof::Parts{.options = &append_log_options_,
                 .disk = &disk_,
                 .clock = &clock_,
                 .entropy = &entropy_,
                 .loop = loop_.get(),
                 .shard = shard_.get(),
                 .logged_shards = &logged_shards_,
                 .snapshots = snapshots_.get(),
                 .queue = disk_thread_.get(),
                 .run_alone = [this](std::function<void()> work) { RunAlone(std::move(work)); },
                 .loaded = [this](const Status& status) { OnLoaded(status); }});
}

void Server::StartReplication() {
  std::vector<ShardStream*> streams;
  std::vector<ReplicaFeeder*> feeders;
  for (ShardLoop* loop : shard_loops_) {
    streams.push_back(&loop->replication().stream());
    feeders.push_back(&loop->replication().feeder());
  }
  replication_ = std::make_unique<Replication>(Replication::Parts{
      .options = &replication_options_,
      .gives_copies_only = cluster_options_.enabled,
      .output_limits = &options_.output_limits,
      .disk = &disk_,
      .entropy = &entropy_,
      .loop = loop_.get(),
      .shard = shard_.get(),
      .snapshots = snapshots_.get(),
      .queue = disk_thread_.get(),
      .streams = std::move(streams),
      .feeders = std::move(feeders),
      .wake = [this](size_t shard) { shard_loops_[shard]->loop().Wake(); },
      .own_port =
          [this] {
            const bool encrypted = replication_options_.encrypted || options_.port == 0;
            return encrypted ? tls_.port() : options_.port;
          },
      .tls = [this] { return PeerTls(); },
      .end_log = [this] { append_log_->Close(); },
      .begin_log =
          [this] {
            const Status begun = append_log_->Switch();
            if (begun.ok()) return;
            Log(LogLevel::kWarning,
                "The append only file cannot begin anew: %s. Check space and permissions in dir, "
                "then switch appendonly off and on",
                begun.message().c_str());
          }});
}

StatusOr<const TlsContext*> Server::PeerTls() {
  const std::lock_guard lock(peer_tls_mutex_);
  if (peer_tls_ != nullptr) return peer_tls_;
  auto context = tls_.StartPeers([this](const TlsContext* changed) {
    const std::lock_guard guard(peer_tls_mutex_);
    peer_tls_ = changed;
  });
  if (context.ok()) peer_tls_ = *context;
  return context;
}

std::unique_ptr<PeerTalk> Server::Talk(const std::string& host, uint16_t port) {
  if (!replication_options_.encrypted) return std::make_unique<PeerSocket>(host, port, nullptr);
  const auto tls = PeerTls();
  if (!tls.ok()) {
    Log(LogLevel::kWarning,
        "There is no TLS for other servers: %s. Check tls-cert-file, tls-key-file and "
        "tls-ca-cert-file",
        tls.status().message().c_str());
    return nullptr;
  }
  return std::make_unique<PeerSocket>(host, port, *tls);
}

void Server::RunAlone(std::function<void()> work) {
  if (other_shards_ == nullptr) return work();
  shard_loop_->RunAlone(std::move(work));
}

void Server::OnLoaded(const Status& status) {
  Status outcome = status;
  // A snapshot was loaded where there was no log yet.
  if (outcome.ok() && append_log_options_.enabled && !append_log_->enabled()) {
    outcome = append_log_->BeginWithDataSet();
    if (outcome.ok()) return;
  }
  if (outcome.ok()) {
    // The log says nothing of a place in another server's stream.
    replication_->Start(append_log_options_.enabled ? RdbLoadStats() : snapshots_->last_load());
    return LogReady();
  }
  Log(LogLevel::kWarning, "Fatal error loading the data set: %s. Exiting.",
      outcome.message().c_str());
  failed_ = true;
  loop_->RequestStop();
}

void Server::LogStart() {
  Log(LogLevel::kNotice, "Torc %s is starting, %d bit, PID: %d", kTorcVersion, 64,
      static_cast<int>(getpid()));
  if (config_path_.empty()) {
    Log(LogLevel::kNotice,
        "No config file: defaults are in force. See conf/torc.conf for what can "
        "be set.");
  } else {
    Log(LogLevel::kNotice, "Configuration loaded from %s", config_path_.c_str());
  }
  if (disk_.encrypts()) Log(LogLevel::kNotice, "Data on disk is encrypted with AES-256-GCM");
  for (const std::string& notice : accepted_->Notices()) {
    Log(LogLevel::kNotice, "%s", notice.c_str());
  }
  for (const std::string& name : renames_.absent()) {
    Log(LogLevel::kNotice, "rename-command: there is no '%s' here, so it has no name to lose",
        name.c_str());
  }
  for (const std::string& warning : users_.warnings()) {
    Log(LogLevel::kWarning, "%s", warning.c_str());
  }
  for (const std::string& warning : ClusterWarnings()) {
    Log(LogLevel::kWarning, "%s", warning.c_str());
  }
  for (const std::string& warning : accepted_->Warnings()) {
    Log(LogLevel::kWarning, "%s", warning.c_str());
  }
}

void Server::LogReady() {
  // A replica has its primary's rules.
  if (cluster_ == nullptr && replication_options_.primary_host.empty()) {
    engine_options_.pools.HoldLines(options_.working_directory, {});
    FollowPoolRules(shard_->services());
  }
  serving_ = true;
  tier_.NoteLoaded();
  AllowHugePages(false);
  if (options_.port != 0 && !options_.bind.empty()) {
    Log(LogLevel::kNotice, "Ready to accept connections tcp on port %d",
        static_cast<int>(options_.port));
  }
  if (tls_.port() != 0 && !options_.bind.empty()) {
    Log(LogLevel::kNotice, "Ready to accept connections tls on port %d",
        static_cast<int>(tls_.port()));
  }
  if (!options_.unix_socket.empty()) {
    Log(LogLevel::kNotice, "Ready to accept connections unix on %s", options_.unix_socket.c_str());
  }
  supervision_.Ready();
}

int Server::Run() {
  const Status started = Start();
  if (!started.ok()) {
    Log(LogLevel::kWarning, "%s", started.message().c_str());
    return 1;
  }
  if (!append_log_->loading() && !snapshots_->loading()) LogReady();
  if (other_shards_ != nullptr) other_shards_->Start();
  shard_loop_->Run();
  if (other_shards_ != nullptr) other_shards_->Stop();
  if (failed_) return 1;
  Log(LogLevel::kNotice, "User requested shutdown...");
  supervision_.Stopping();
  listeners_->Close();
  proxy_gate_.reset();
  http_.reset();
  if (cluster_ != nullptr) consensus_thread_->Stop();
  append_log_->Close();
  for (ShardLoop* loop : shard_loops_) loop->CloseAll();
  // Unfinished copies and snapshots are removed here, since the process may end without destructors.
  replication_.reset();
  snapshots_->CancelSave();
  disk_thread_->AwaitWork();
  supervision_.RemovePidFile();
  Log(LogLevel::kWarning, "Torc is now ready to exit, bye bye...");
  return 0;
}

void Server::EverySecond() {
  log_.CheckRotation();
  SetCrashReportDescriptor(log_.descriptor());
  tls_.EverySecond();
  tier_.EverySecond();
  if (http_ != nullptr) NoteReadiness();
  if (!shutdown_after_command_ || !shard_->gate().busy.empty()) return;
  RunAlone([this] {
    if (!shutdown_after_command_ || CommandUnderWay()) return;
    shard_->gate().ending = false;
    (void)Shutdown(*std::exchange(shutdown_after_command_, std::nullopt)).ok();
  });
}

Status Server::RewriteConfig() {
  if (config_path_.empty()) {
    return Status::InvalidArgument("The server is running without a config file");
  }
  DiskConfigFiles files;
  auto old_text = files.Read(config_path_);
  if (!old_text.ok()) return old_text.status();
  TORC_RETURN_IF_ERROR(users_.CheckRewrite());
  TORC_RETURN_IF_ERROR(
      ReplaceFile(config_path_, torc::RewriteConfig(*old_text, config_, &included_)));
  users_.NoteRewrite();
  Log(LogLevel::kNotice, "CONFIG REWRITE executed with success.");
  return Status::Ok();
}

void Server::WakeParked(WaitCause cause) {
  for (ShardLoop* loop : shard_loops_) loop->WakeParked({cause});
}

void Server::ResetStats() {
  replication_->ResetStats();
  for (ShardLoop* loop : shard_loops_) {
    loop->clients().figures() = {};
    loop->bytes_in = loop->bytes_out = 0;
    loop->memcached_counters = {};
  }
}

void Server::Sleep(int64_t duration_us) {
  timespec left{.tv_sec = duration_us / 1000000, .tv_nsec = duration_us % 1000000 * 1000};
  while (nanosleep(&left, &left) != 0 && errno == EINTR) {
  }
}

}  // namespace torc
