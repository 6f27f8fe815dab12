#pragma once

// What a command may reach besides the keys it names: a shard's parts, what all shards of the
// process have in common and, through interfaces, the process around them. Filled by engine/ (and
// server/); handlers get it in their context.

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "base/cluster_version.h"
#include "base/config.h"
#include "base/ids.h"
#include "command/observers_lock.h"
#include "command/peer_talk.h"
#include "command/persistence.h"
#include "command/replication.h"
#include "command/route.h"
#include "command/session/outbox.h"
#include "command/session/session.h"
#include "command/session/shard_set.h"
#include "command/spec/arg_cursor.h"
#include "command/spec/command_registry.h"
#include "command/stats/command_log.h"
#include "command/stats/command_stats.h"
#include "command/stats/info.h"
#include "store/eviction.h"
#include "store/keyspace.h"
#include "torc/env.h"
#include "torc/status.h"
#include "torc/version.h"

namespace torc {

// A client's socket as a visitor of all clients sees it. There may be many: what is not asked for is
// not looked up.
class ClientSocket {
 public:
  // Valid as long as the client is connected.
  virtual const ClientAddresses& addresses() const = 0;
  virtual Transport DescribeTransport() const = 0;

 protected:
  ~ClientSocket() = default;
};

// All clients of the process. The server implements it; an embedder without clients need not.
class ClientDirectory {
 public:
  virtual ~ClientDirectory() = default;
  // Visits each client; the visitor may not disconnect any.
  virtual void ForEach(const std::function<void(Session&, const ClientSocket&)>& visit) = 0;
  // Disconnects a client: itself after its reply, others at once.
  virtual void Disconnect(ClientId id, bool after_reply) = 0;
  virtual Transport TransportOf(const Session& session) = 0;
  // Null if there is no such client.
  virtual Session* SessionOf(ClientId id) = 0;
  // The same among the clients of one shard, which is all that must be borrowed.
  virtual Session* SessionAt(size_t /*shard*/, ClientId id) { return SessionOf(id); }
};

enum class PauseMode : uint8_t { kNone, kWrites, kAll };

struct PauseState {
  PauseMode mode = PauseMode::kNone;
  UnixMs until;
  bool ActiveAt(UnixMs now) const { return mode != PauseMode::kNone && now < until; }
};

struct ShutdownRequest {
  enum class Save : uint8_t { kDefault, kSave, kNoSave };
  Save save = Save::kDefault;
  bool now = false;
  bool force = false;
  bool abort = false;
  ClientId client;  // who asks; 0: nobody
};

// The process around the engine.
class ServerControl {
 public:
  virtual ~ServerControl() = default;
  // Begins an orderly end, or aborts one. kUnavailable: it ends later, or ends the client's wait.
  virtual Status Shutdown(const ShutdownRequest& request) = 0;
  virtual Status RewriteConfig() = 0;
  // The cause may have ended: the commands that all shards have parked for it are tried again.
  virtual void WakeParked(WaitCause cause) = 0;
  // Resets the counters that live outside the engine (CONFIG RESETSTAT).
  virtual void ResetStats() = 0;
  // Lets the calling shard's thread stand still for so long (DEBUG SLEEP).
  virtual void Sleep(int64_t duration_us) = 0;
  // Of all shards: those that wait for keys, or for a pause to end. With all shards.
  virtual size_t BlockedClientCount() const { return 0; }
  // Begins to connect to another server; null: there is no way to any.
  virtual std::unique_ptr<PeerTalk> Talk(const std::string& host, uint16_t port) {
    (void)host;
    (void)port;
    return nullptr;
  }
};

// Whoever can serve other clients while one command of this shard takes long.
class BusyHost {
 public:
  virtual ~BusyHost() = default;
  // A script takes so long that it must have the process to itself: what it touches is not changed
  // by that.
  virtual void StopOthers() {}
  // Whether Yield may be called just now.
  virtual bool may_yield() const = 0;
  // Returns when others have had a turn. The command's keys are locked, or the gate is `busy`: then only
  // commands with kAllowBusy run.
  virtual void Yield() = 0;
  // The process is to end: the command should, too.
  virtual bool stop_requested() const = 0;
};

// The data set as commands see it: which keyspace owns each partition. With several shards a
// command runs either on its own shard or over shards it has borrowed; handlers cannot tell.
class Dataset {
 public:
  explicit Dataset(int partition_count) : owners_(static_cast<size_t>(partition_count)) {}
  void SetOwner(PartitionId partition, Keyspace* owner) { owners_[partition.value()] = owner; }
  void AddShard(Keyspace* shard) { shards_.push_back(shard); }
  Keyspace& Owner(PartitionId partition) const { return *owners_[partition.value()]; }
  const std::vector<Keyspace*>& shards() const { return shards_; }
  int partition_count() const { return static_cast<int>(owners_.size()); }

 private:
  std::vector<Keyspace*> owners_;
  std::vector<Keyspace*> shards_;
};

enum class DebugAccess : uint8_t { kNo, kYes, kLocal };

// Settings that commands read; declared with CONFIG by engine/.
struct CommandOptions {
  int64_t databases = 16;
  std::string requirepass;
  std::string redis_version = kRedisVersion;  // the one that clients are told
  int64_t proto_max_bulk_bytes = 512LL << 20;
  int64_t tracking_table_keys_max = 1000000;  // 0: no limit
  bool lazyfree_user_del = false;
  bool lazyfree_user_flush = false;
  bool latency_tracking = true;
  std::string latency_percentiles = "50 99 99.9";
  DebugAccess debug_access = DebugAccess::kNo;
  bool scripts_may_call_all = false;  // DEBUG SET-DISABLE-DENY-SCRIPTS
  bool active_expiry = true;  // DEBUG SET-ACTIVE-EXPIRE: due keys leave without being looked at
  bool background_paused = false;  // DEBUG PAUSE-CRON: neither that nor freeing by slices
  // So long a command runs before others are served within it; 0: to its end.
  int64_t long_command_slice_us = 500;
  bool verify_payloads = true;  // RESTORE looks at checksums; DEBUG SET-SKIP-CHECKSUM-VALIDATION
};

// A cluster's node keeps so many for its standalone port, whether or not it has one itself.
inline int64_t DatabasesOfNode(const CommandOptions& options) {
  constexpr int64_t kStandaloneDatabases = 16;
  return std::max(options.databases, kStandaloneDatabases);
}
inline int64_t DatabasesOfServer(const CommandOptions& options, bool is_cluster_node) {
  return is_cluster_node ? DatabasesOfNode(options) : options.databases;
}
// Those that a client can use.
inline int64_t DatabasesOf(const Session& session, const CommandOptions& options) {
  return DatabasesOfServer(options, session.standalone);
}

struct AccessControl;
class AclFile;
// Decides where commands run when there are several shards (command/dispatch/routing.h).
class Router {
 public:
  virtual ~Router() = default;
  // Which shard runs the command: kLocal, kSent, or kWait until the router wakes the connection.
  virtual Route::Kind RouteOf(Session& session, const Command& command, Argv argv,
                              const KeyRef& hint) = 0;
  // Runs `notice` on another shard's thread, soon and between commands.
  virtual void Notify(size_t shard, std::function<void()> notice) = 0;
  // In turn: borrows these shards too, in the middle of a command.
  virtual void Borrow(ShardSet shards) = 0;
};

class BlockingTable;
class Dispatcher;
class IndexControl;
class LatencyMonitor;
class Monitors;
class PoolRules;
class PubsubRegistry;
class Scripting;
class TrackingTable;

class ClusterInterface;
class ClusterRouter;
class Forwarder;

struct Services;

// What exists once in a process, whatever its shards. It is changed only by who has all of them to
// itself (`exclusive`), so any shard may read it at any time. The exception is which keys are waited for
// and tracked: the shard in turn changes that, under `observers_lock`.
struct ProcessServices {
  // For the shard in turn: makes sure that it has these.
  void Borrow(ShardSet wanted) const {
    if (exclusive) return;
    TORC_CHECK(in_turn != nullptr, "sessions of other shards are reached only in turn");
    in_turn->Borrow(wanted);
  }
  void BorrowAll() const { Borrow(ShardSet::First(shards.size())); }

  // Always so with one shard.
  bool exclusive = true;
  Router* in_turn = nullptr;  // of the shard in turn, which alone reads this
  ObserversLock observers_lock;
  std::vector<Services*> shards;  // by index
  PauseState pause;
  CommandGate gate;
  InfoSections info;
  const CommandRegistry* commands = nullptr;
  const TypeTable* types = nullptr;
  ConfigRegistry* config = nullptr;
  CommandOptions* options = nullptr;
  Clock* clock = nullptr;
  Entropy* entropy = nullptr;
  AccessControl* access = nullptr;
  AclFile* acl_file = nullptr;  // null: there is none
  PoolRules* pools = nullptr;
  Dataset* dataset = nullptr;
  LatencyMonitor* latency = nullptr;
  Monitors* monitors = nullptr;
  BlockingTable* blocking = nullptr;
  TrackingTable* tracking = nullptr;
  Scripting* scripting = nullptr;             // features/scripting
  IndexControl* indexes = nullptr;            // types/search
  ServerControl* server = nullptr;            // null: embedded
  AofControl* aof = nullptr;                  // null: there is none
  SnapshotControl* snapshots = nullptr;       // null: nothing is kept on disk
  ReplicationControl* replication = nullptr;  // null: nobody follows, or is followed
};

// A shard's own.
struct Services {
  // Whether this shard may serve blocked clients, and send invalidations.
  bool ReachesObservers() const { return has_turn || process->exclusive; }
  // Whether this thread may use that shard's keyspace now.
  bool Holds(const Keyspace& owner) const {
    return &owner == keyspace || process->exclusive ||
           std::ranges::count(borrowed_keyspaces, &owner) > 0;
  }

  // Whether the cluster's version allows it. A single server has every feature.
  bool MayUse(const ClusterFeature& feature) const {
    return cluster_version == nullptr || *cluster_version >= feature.since;
  }

  ProcessServices* process = nullptr;
  bool has_turn = false;  // to borrow shards (engine/world.h)
  Keyspace* keyspace = nullptr;
  std::vector<Keyspace*> borrowed_keyspaces;  // other shards', as long as it has them
  Eviction* eviction = nullptr;
  EffectFeed* feed = nullptr;
  CommandStats* stats = nullptr;
  CommandLog* slowlog = nullptr;
  CommandLog* large_requests = nullptr;
  CommandLog* large_replies = nullptr;
  Outbox* outbox = nullptr;
  PubsubRegistry* pubsub = nullptr;
  Dispatcher* dispatcher = nullptr;         // for commands that run others: EXEC, scripts
  BusyHost* busy_host = nullptr;            // null: nobody is served while a script runs
  Router* router = nullptr;                 // null: there is one shard
  ClientDirectory* clients = nullptr;       // all of the process; null: no clients but the caller
  ClusterInterface* cluster = nullptr;      // null: this is no cluster's node
  ClusterRouter* cluster_router = nullptr;  // likewise
  Forwarder* forwarder = nullptr;           // null: other nodes' calls are not forwarded
  const ClusterVersion* cluster_version = nullptr;  // null: this is no cluster's node
};

// The flags of a call: a script's are what it says of itself, EXEC's those of its queue as well.
inline uint32_t CallFlags(const Services& services, const Session& session, const Command& command,
                          Argv argv) {
  uint32_t flags = command.spec.flags;
  if (command.flags_of_call != nullptr) flags = command.flags_of_call(services, flags, argv);
  if (command.Has(kRunsQueue) && session.transaction != nullptr) {
    flags |= session.transaction->flags();
  }
  return flags;
}

}  // namespace torc
