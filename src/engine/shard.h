#pragma once

// Shard: one thread's brain. A keyspace, the dispatcher and their figures, without socket or
// thread. The server gives it batches of requests and sends what the sessions' reply queues then
// hold.

#include <algorithm>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "command/acl/access.h"
#include "command/blocking.h"
#include "command/dispatch/dispatcher.h"
#include "command/long_calls.h"
#include "command/observers/monitors.h"
#include "command/observers/tracking.h"
#include "command/pool/pool_rules.h"
#include "command/pubsub.h"
#include "command/services.h"
#include "command/session/session.h"
#include "command/stats/latency_monitor.h"
#include "engine/background_work.h"
#include "engine/defrag.h"
#include "engine/eviction_peers.h"
#include "engine/packing_pace.h"
#include "features/pubsub/keyspace_notifier.h"
#include "features/scripting/scripting.h"
#include "resp/request_parser.h"
#include "store/eviction.h"
#include "store/keyspace.h"
#include "store/memory_budget.h"
#include "torc/env.h"
#include "torc/options.h"

namespace torc {

std::shared_ptr<DictionaryShelf> NewDictionaryShelf();

// Settings of the engine with their CONFIG declarations; one per process, shared by its shards.
struct EngineOptions {
  KeyspaceOptions keyspace{.access = {}, .limits = {}, .dictionaries = NewDictionaryShelf()};
  EvictionOptions eviction;
  PoolRules pools{&keyspace};
  DefragOptions defrag;
  int64_t workload_window_s = 300;
  int64_t memory_max = 0;           // maxmemory: bytes, 0 for no limit, or -N for N % of
  size_t machine_memory_bytes = 0;  // what the process may have of the machine; 0: unknown
  CommandOptions command;
  CommandLogOptions slowlog{.threshold = 10000};
  CommandLogOptions large_requests{.threshold = int64_t{1} << 20};
  CommandLogOptions large_replies{.threshold = int64_t{1} << 20};
  NotificationOptions notifications;
  ScriptingOptions scripting;
  AccessControl access;
  LatencyMonitor latency;
  bool reads_by_lease = true;  // in a cluster; else a majority confirms each strong read
};
// maxmemory in bytes; 0: no limit.
size_t MemoryLimitBytes(const EngineOptions& options);
// Whether the rules of pools fit maxmemory and the databases. Call it once the configuration is loaded.
Status CheckPools(const EngineOptions& options, bool is_cluster_node);
// Declares them under Redis's names. `options` must outlive the registry.
void DeclareEngineOptions(ConfigRegistry& config, EngineOptions* options);

class Shard {
 public:
  // All must outlive the shard. `first`: the first of the process's shards, null for that one
  // itself; the others share what is the process's with it (see Services) and die before it.
  Shard(EngineOptions* options, const CommandRegistry* commands, const TypeTable* types,
        ConfigRegistry* config, Clock* clock, Shard* first = nullptr);
  ~Shard();
  Shard(const Shard&) = delete;
  Shard& operator=(const Shard&) = delete;

  // Completed by the server before the first command.
  Services& services() { return services_; }
  Keyspace& keyspace() { return keyspace_; }
  EffectFeed& feed() { return feed_; }
  InfoSections& info() { return services_.process->info; }
  PauseState& pause() { return services_.process->pause; }
  CommandGate& gate() { return services_.process->gate; }
  size_t index() const { return keyspace_.shard_index(); }
  Outbox& outbox() { return outbox_; }
  Eviction& eviction() { return eviction_; }
  Clock& clock() { return *clock_; }

  // Fills in a new session's fields that depend on the settings.
  void Welcome(Session& session, ClientId id);
  // A session is about to end: whatever it holds in the shard is let go. To be called for every
  // session, before the shard ends.
  void Farewell(Session& session);

  // --- A turn of the loop
  // Time as this turn sees it; once per turn, before Prepare.
  void BeginTurn();
  UnixMs now() const { return now_; }
  // Looks up these commands of a session's batch. Each has its own place in `prepared`, which grows
  // if need be.
  bool Prepare(const Session& session, const RequestBatch& batch, size_t first, size_t count,
               std::vector<PreparedCommand>* prepared) const;
  // Not if a database was flushed since they were prepared.
  void Prefetch(std::span<PreparedCommand> prepared) const { torc::Prefetch(keyspace_, prepared); }
  // Before the first Execute of commands that follow each other closely.
  void BeginBatch() { dispatcher_.BeginBatch(); }
  // Runs one prepared command.
  Outcome Execute(Session& session, Argv argv, const PreparedCommand& prepared) {
    return dispatcher_.Execute(session, argv, prepared, now_);
  }
  Dispatcher& dispatcher() { return dispatcher_; }
  // Runs a command of a log. Nothing expires meanwhile: that a key did is in the log, where it did.
  void Replay(Session& session, Argv argv, const PreparedCommand& prepared) {
    dispatcher_.Execute(session, argv, prepared, UnixMs(1));
  }
  // The same with a turn of its own.
  Outcome Execute(Session& session, Argv argv) {
    const Outcome outcome = dispatcher_.Execute(session, argv, now_);
    SendBroadcasts();
    return outcome;
  }

  // Runs a command that a client of another shard sent. `visitor`: a session of the shard's that
  // stands in for that client's. Returns what Dispatcher::Serve does.
  int Serve(Session& visitor, const Command& command, Argv argv, const KeyRef& hint) {
    return dispatcher_.Serve(visitor, command, argv, hint, now_);
  }

  // --- Long commands: see Dispatcher
  bool IsLong(const Session& session, const Command& command, Argv argv) const {
    return IsLongCall(services_, session, command, argv);
  }
  bool yielding() const { return dispatcher_.yielding(); }
  bool has_unserved() const { return dispatcher_.has_unserved(); }
  void ServeUnserved() { dispatcher_.ServeUnserved(); }

  // --- Several shards
  // Deals the partitions to all shards of the process; once, when they are all there. From then on
  // whoever changes what they share says so with SetExclusive.
  void DealPartitions();
  // From now on the process's memory limit is shared with the other shards of the ledger; null: not
  // any more, which the shard's thread says before it ends.
  void ShareMemory(MemoryLedger* ledger);
  // Whether the calling thread has all shards to itself.
  bool exclusive() const { return services_.process->exclusive; }
  void SetExclusive(bool exclusive) { services_.process->exclusive = exclusive; }
  // Whether it is this shard's turn to borrow others.
  void SetTurn(bool has_turn) {
    services_.has_turn = has_turn;
    services_.process->in_turn = has_turn ? services_.router : nullptr;
  }
  // The other shard's data is this one's to work on, until GiveBack.
  void Adopt(Shard& other);
  void GiveBack(std::span<Shard* const> others);
  // What concerns sessions of all shards and was kept for lack of exclusiveness.
  bool has_pending_news() const {
    return tracking_feed_.has_pending() || services_.process->blocking->any_gone();
  }
  void SendPendingNews() {
    tracking_feed_.SendPending();
    dispatcher_.ServeGone();
  }

  // Ends the waits of blocked clients whose time is up; cheap when nobody waits.
  void EndDueWaits() {
    if (next_deadline_ns() != BlockingTable::kNoDeadline) dispatcher_.EndDueWaits();
  }
  // Sends what changed keys there are to tell of; once per turn, before replies are sent.
  void SendBroadcasts() { services_.process->tracking->SendBroadcasts(); }
  // When the first of them is up, on the monotonic clock; BlockingTable::kNoDeadline if none is.
  int64_t next_deadline_ns() const { return services_.process->blocking->next_deadline_ns(); }

  // Bounded background work, `hz` times a second and again at once while it returns true (there is
  // more to do): due keys, flushed databases, the end of a pause.
  bool Tick();
  // The part of it that is the process's: once, with all shards to itself.
  void TickProcess();
  // How long an idle shard can do without the next Tick.
  int64_t MsUntilTick() const;
  // Whether TickProcess may find something due in an idle process.
  bool ProcessWaitsForTime() const;
  // Tells the latency monitor of work beside commands, if it took long.
  void NoteLatency(const char* event, int64_t duration_ns);
  // Work that goes along with this shard's turns and ticks: it must outlive the shard or be
  // removed.
  void AddBackground(BackgroundWork* work) { background_.push_back(work); }
  void RemoveBackground(BackgroundWork* work) { std::erase(background_, work); }
  bool has_background_step() const {
    return std::any_of(background_.begin(), background_.end(),
                       [](const BackgroundWork* work) { return work->HasStep(); });
  }
  // The part of that which needs no other shard.
  bool StepOwn() {
    const bool evicts = eviction_.Continue();
    const bool packs = packing_.Step();
    return defrag_.Step() || evicts || packs;
  }
  // A slice of each, once per turn; true if there is more to do at once.
  bool StepBackground() {
    bool more = StepOwn();
    dispatcher_.ServeGone();
    for (BackgroundWork* work : background_) more |= work->Step();
    return more;
  }

 private:
  bool MayNotRemoveKeys() const;
  // True if there is more to do at once.
  bool TickWorkload();

  // What the first shard has for all of the process.
  struct Process {
    Process(const EngineOptions& options, Services* first, Outbox* outbox)
        : dataset(options.keyspace.partition_count),
          monitors(outbox),
          blocking(&services),
          tracking(first) {}
    ProcessServices services;
    Dataset dataset;
    Monitors monitors;
    BlockingTable blocking;
    TrackingTable tracking;
  };

  EngineOptions* options_;
  Clock* clock_;
  EffectFeed feed_;
  Keyspace keyspace_;
  MemoryBudget budget_;
  Eviction eviction_;
  Defrag defrag_;
  PackingPace packing_{&budget_, &keyspace_, &defrag_, clock_};
  ShardEvictionPeers eviction_peers_{&services_};
  CommandStats stats_;
  CommandLog slowlog_;
  CommandLog large_requests_;
  CommandLog large_replies_;
  std::vector<BackgroundWork*> background_;
  Outbox outbox_;
  PubsubRegistry pubsub_{&outbox_};
  std::unique_ptr<Process> process_;  // null but in the first
  KeyspaceNotifier notifier_;
  TrackingFeed tracking_feed_;
  Services services_;
  Dispatcher dispatcher_;
  std::unique_ptr<Scripting> scripting_;   // null but in the first
  std::unique_ptr<IndexControl> indexes_;  // likewise
  UnixMs now_;
};

}  // namespace torc
