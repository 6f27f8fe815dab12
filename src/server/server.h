#pragma once

// Server: the process around the engine. Configuration, log, sockets, signals, the shard's loop.

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "aof/aof.h"
#include "aof/aof_options.h"
#include "base/config.h"
#include "command/services.h"
#include "command/spec/command_registry.h"
#include "config/config_accepted.h"
#include "config/config_disk.h"
#include "config/config_file.h"
#include "config/config_renames.h"
#include "config/config_rewrite.h"
#include "config/config_users.h"
#include "config/encryption_settings.h"
#include "config/server_options.h"
#include "config/tls_settings.h"
#include "crypt/encrypted_disk.h"
#include "engine/shard.h"
#include "engine/snapshots.h"
#include "host/oom_score.h"
#include "host/supervision.h"
#include "host/system_disk.h"
#include "host/system_log.h"
#include "host/text_log.h"
#include "host/work_thread.h"
#include "http/http_port.h"
#include "loop/all_clients.h"
#include "loop/shard/cluster_member.h"
#include "loop/shard/shard_loop.h"
#include "loop/shard/shard_threads.h"
#include "net/event_loop.h"
#include "net/signal_watcher.h"
#include "net/timer.h"
#include "node/consensus/consensus_thread.h"
#include "replication/replication.h"
#include "replication/replication_options.h"
#include "server/delayed_flush.h"
#include "server/disk_tier.h"
#include "server/listeners.h"
#include "server/proxy_gate.h"
#include "server/user_record.h"
#include "torc/system_env.h"
#include "wal/null_disk.h"

namespace torc {

class Server final : public ServerControl {
 public:
  Server();
  ~Server() override;

  // Reads the configuration; the message of an error is for the operator as it is.
  Status Configure(const CommandLine& command_line);
  // After Configure: whether Run could start, as far as that can be known without doing it. Another
  // server may be running with the same configuration.
  Status Check();
  // After Configure: what is probably a mistake in the cluster's directives.
  std::vector<std::string> ClusterWarnings() const;
  // Opens log and sockets and serves until it is told to stop. Returns the process's exit code.
  int Run();
  // After Run: whether the process should begin again instead of ending.
  bool starts_anew() const {
    return consensus_thread_ != nullptr && consensus_thread_->starts_anew();
  }

  // --- ServerControl ---
  Status Shutdown(const ShutdownRequest& request) override;
  Status RewriteConfig() override;
  void WakeParked(WaitCause cause) override;
  void ResetStats() override;
  size_t BlockedClientCount() const override;
  void Sleep(int64_t duration_us) override;
  std::unique_ptr<PeerTalk> Talk(const std::string& host, uint16_t port) override;

 private:
  Status Start();
  Status PrepareProcess();
  Status EnterDirectory();
  Status SetLocale() const;
  Status StartTls();
  Status LoadKeys();
  Status WatchSignals();
  void AcceptOrAwaitProxy(Stream stream, Listeners::Kind kind);
  // `id_bits` are set in the client's id.
  void Accept(Stream stream, Listeners::Kind kind, uint64_t id_bits = 0);
  void AcceptHttp(Stream stream);
  // Those that ask the shards for HTTP clients are clients like any others.
  void AcceptFromHttp(int descriptor, ShardClient::Kind kind);
  void NoteReadiness();
  // While no password is set, clients from other machines are refused.
  bool IsProtectedFrom(const Stream& stream) const;
  Status StartShards();
  void StartSnapshots();
  // Runs `work` on the first shard's thread with all shards to itself: at once with one shard, else
  // soon. From that thread.
  void RunAlone(std::function<void()> work);
  void OnLoaded(const Status& status);
  void RaiseFileLimit();
  Status LimitClients();
  Status ListenAgain();
  void EverySecond();
  // A script takes long, or a command pauses.
  bool CommandUnderWay() const;
  bool BeginFarewell(const ShutdownRequest& request);
  void LookAtFarewell();
  Status SaveAndStop(const ShutdownRequest& request);
  void EndFarewell();
  void RegisterInfo();
  void InfoServer(InfoWriter& out);
  void InfoClients(InfoWriter& out);
  void InfoStats(InfoWriter& out);
  void InfoShards(InfoWriter& out);
  void InfoMemory(InfoWriter& out);
  void InfoDebug(InfoWriter& out) const;
  // Before the shards are made; behind them.
  Status CheckNothingIsPassedOver();
  Status PrepareCluster();
  void AddClusterPorts();
  // Whether it could be started, for --check-config.
  Status CheckCluster();
  Status StartCluster();
  // Hands over what this node leads, and ends the first shard's loop then. A second call ends it at once.
  void LeaveCluster();
  void StartLog();
  void StartReplication();
  void StartDelayedFlush();
  // For connections to other servers. Any shard's thread.
  StatusOr<const TlsContext*> PeerTls();
  void LogStart();
  void LogReady();
  // What shards go by.
  Clock* ShardClock() {
    return cluster_clock_ != nullptr ? static_cast<Clock*>(cluster_clock_.get()) : &clock_;
  }

  SystemClock clock_;
  std::unique_ptr<cluster::ClusterClock> cluster_clock_;  // null: this is no cluster's node
  SystemEntropy entropy_;
  SystemDisk system_disk_;
  cluster::NullDisk null_disk_;  // for the files of a node that keeps none
  EncryptedDisk disk_{&system_disk_};
  ServerOptions options_;
  EngineOptions engine_options_;
  SnapshotSettings snapshot_settings_;
  AofOptions append_log_options_;
  ReplicationOptions replication_options_;
  cluster::ClusterOptions cluster_options_;
  ConfigRegistry config_;
  std::unique_ptr<AcceptedConfig> accepted_;
  TlsSettings tls_{config_, [this] { return ListenAgain(); }};
  CommandLine command_line_;
  std::string config_path_;  // absolute; empty without a file
  IncludedValues included_;
  CommandRegistry commands_;
  CommandRenames renames_{config_, commands_};
  ConfiguredUsers users_{config_,
                         {.users = &engine_options_.access.users,
                          .commands = &commands_,
                          .requirepass = &engine_options_.command.requirepass}};
  TypeTable types_;
  TextLog log_;
  SystemLog system_log_{config_};
  EncryptionSettings encryption_{config_};
  DiskTier tier_{config_, &engine_options_};
  OomScore oom_score_{config_};
  Supervision supervision_{&options_.supervision};
  std::string run_id_;
  int64_t started_ns_ = 0;
  std::unique_ptr<EventLoop> loop_;
  std::unique_ptr<Shard> shard_;
  std::unique_ptr<WorkThread> disk_thread_;
  std::unique_ptr<Snapshots> snapshots_;
  std::unique_ptr<ShardLoop> shard_loop_;
  std::unique_ptr<ShardThreads> other_shards_;
  std::vector<ShardLoop*> shard_loops_;      // of all shards, by index
  std::vector<LoggedShard*> logged_shards_;  // the same, for the log
  std::vector<std::unique_ptr<AllClients>> clients_;
  uint64_t last_client_ = 0;
  size_t next_shard_ = 0;
  std::unique_ptr<UserRecord> user_record_;                     // of a cluster's node
  std::unique_ptr<cluster::ConsensusThread> consensus_thread_;  // likewise
  std::unique_ptr<ClusterMember> cluster_;                      // null: this is no cluster's node
  size_t thread_count_ = 1;  // shards: as `threads` says, or for this machine
  std::unique_ptr<Aof> append_log_;
  std::atomic<bool> has_all_keys_ = false;  // for the HTTP port: see HttpSession::Parts
  std::unique_ptr<HttpPort> http_;          // null until the first HTTP client comes
  std::atomic<bool> serving_ = false;       // the data set is there, and the end has not begun
  std::unique_ptr<Replication> replication_;
  std::mutex peer_tls_mutex_;
  const TlsContext* peer_tls_ = nullptr;  // guarded by it; null until it is needed
  std::unique_ptr<ProxyGate> proxy_gate_;
  std::unique_ptr<Listeners> listeners_;
  std::unique_ptr<Timer> every_second_;
  std::unique_ptr<DelayedFlush> delayed_flush_;  // null without a memcached-port
  std::vector<SignalWatcher> signals_;
  bool running_ = false;
  std::optional<ShutdownRequest> shutdown_after_command_;  // it came while one was running
  // While replicas and the log get what they lack before this server ends.
  struct Farewell {
    ShutdownRequest request;
    uint64_t position;  // of the stream: they are to have what lies before
    int64_t deadline_ns;
  };
  std::optional<Farewell> farewell_;
  std::vector<ClientId> farewell_clients_;  // whose SHUTDOWN waits
  std::unique_ptr<Timer> farewell_look_;
  bool is_leaving_ = false;
  bool failed_ = false;  // something found after the start makes serving impossible
};

}  // namespace torc
