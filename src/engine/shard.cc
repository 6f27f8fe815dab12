#include "engine/shard.h"

#include <limits>

#include "base/ids.h"
#include "base/memory.h"
#include "command/cluster/cluster_interface.h"
#include "command/index_control.h"
#include "command/observers/process_totals.h"
#include "engine/all_rooms.h"
#include "store/tier/keyspace_tier.h"
#include "store/workload/key_survey.h"
#include "types/search/search_commands.h"

namespace torc {
namespace {

// Works in steps of so many items until nothing is left, which a step returns false for, or time is
// up: a turn must not be felt by those who wait for the next, and what lies all over a large memory
// may take ten times as long for each item as usual. (Of millions of keys due at once, slices of a
// thousand keep a turn below 1.2 ms, of four thousand 1.4.) True if some is left.
template <typename Step>
bool WorkForAWhile(Clock& clock, const Step& step) {
  constexpr int64_t kTimeMaxNs = 100'000;
  constexpr int kStepsMax = 10;
  constexpr size_t kItemsPerStep = 100;
  const int64_t end_ns = clock.MonoNs() + kTimeMaxNs;
  for (int i = 0; i < kStepsMax; ++i) {
    if (!step(kItemsPerStep)) return false;
    if (clock.MonoNs() >= end_ns) break;
  }
  return true;
}

bool TickPools(Clock& clock, Keyspace* keyspace) {
  if (keyspace == nullptr || !keyspace->pools().active()) return false;
  keyspace->pools().Tick();
  return WorkForAWhile(clock, [&](size_t items_max) { return keyspace->pools().Work(items_max); });
}

}  // namespace

Shard::Shard(EngineOptions* options, const CommandRegistry* commands, const TypeTable* types,
             ConfigRegistry* config, Clock* clock, Shard* first)
    : options_(options),
      clock_(clock),
      keyspace_(&options->keyspace, types, &feed_),
      eviction_(&options->eviction, &keyspace_, &budget_, clock),
      defrag_(&options->defrag, &budget_, &keyspace_, clock),
      slowlog_(&options->slowlog),
      large_requests_(&options->large_requests),
      large_replies_(&options->large_replies),
      process_(first != nullptr ? nullptr
                                : std::make_unique<Process>(*options, &services_, &outbox_)),
      notifier_(&options->notifications, &services_, &feed_),
      tracking_feed_(&(first == nullptr ? *process_ : *first->process_).tracking, &feed_,
                     &services_),
      dispatcher_(&services_) {
  options->keyspace.limits.hash_seed = options->keyspace.hash_seed;
  stats_.by_command.resize(commands->size());
  Process& process = first == nullptr ? *process_ : *first->process_;
  services_.process = &process.services;
  services_.keyspace = &keyspace_;
  services_.eviction = &eviction_;
  services_.feed = &feed_;
  services_.stats = &stats_;
  services_.slowlog = &slowlog_;
  services_.large_requests = &large_requests_;
  services_.large_replies = &large_replies_;
  services_.outbox = &outbox_;
  services_.pubsub = &pubsub_;
  services_.dispatcher = &dispatcher_;
  feed_.set_new_keys(&dispatcher_);
  budget_.Sync();
  stats_.memory_at_start_bytes = budget_.used_bytes();
  keyspace_.set_shard_index(process.services.shards.size());
  process.services.shards.push_back(&services_);
  process.dataset.AddShard(&keyspace_);
  process.tracking.AddFeed(&tracking_feed_);
  process.blocking.AddShard(&services_);
  process.services.observers_lock.AddShard();
  outbox_.set_shard(index());
  if (first == nullptr) {
    process.services.commands = commands;
    process.services.types = types;
    process.services.config = config;
    process.services.options = &options->command;
    process.services.clock = clock;
    process.services.access = &options->access;
    process.services.pools = &options->pools;
    process.services.dataset = &process.dataset;
    process.services.latency = &options->latency;
    process.services.monitors = &process.monitors;
    process.services.blocking = &process.blocking;
    process.services.tracking = &process.tracking;
    scripting_ = std::make_unique<Scripting>(&options->scripting, &services_);
    process.services.scripting = scripting_.get();
    indexes_ = MakeIndexes(&process.services);
    process.services.indexes = indexes_.get();
    DealPartitions();
    RegisterAllInfo(process.services.info, &services_);
  }
  BeginTurn();
  packing_.TellShelf();
  keyspace_.pools().workload().Start();
}

Shard::~Shard() {
  services_.process->indexes->EndQueries();
  services_.process->tracking->RemoveFeed(&tracking_feed_);
  services_.process->blocking->RemoveShard(&services_);
  std::erase(services_.process->shards, &services_);
}

void Shard::DealPartitions() {
  const std::vector<Keyspace*>& shards = services_.process->dataset->shards();
  for (int i = 0; i < services_.process->dataset->partition_count(); ++i) {
    const PartitionId partition(static_cast<uint16_t>(i));
    services_.process->dataset->SetOwner(partition, shards[ShardOf(partition, shards.size())]);
  }
  for (const Services* shard : services_.process->shards)
    shard->eviction->set_fair_share(1 / static_cast<double>(shards.size()));
}

void Shard::ShareMemory(MemoryLedger* ledger) {
  budget_.Share(ledger);
  eviction_.set_peers(ledger == nullptr ? nullptr : &eviction_peers_);
}

void Shard::Adopt(Shard& other) {
  other.keyspace_.SetNow(now_, ClockKindOf(options_->eviction.policy));
  other.keyspace_.set_feed(&feed_);
  // The other has slept through a change.
  other.budget_.set_limit_bytes(MemoryLimitBytes(*options_));
  other.eviction_.pool_limits().Follow();
  if (other.keyspace_.locks().locks_keys()) keyspace_.locks().NoteBorrowedLocks(true);
  feed_.AddGuest(&other.feed_);
  services_.borrowed_keyspaces.push_back(&other.keyspace_);
}

void Shard::GiveBack(std::span<Shard* const> others) {
  feed_.RemoveGuests();
  keyspace_.locks().NoteBorrowedLocks(false);
  services_.borrowed_keyspaces.clear();
  for (Shard* other : others) {
    other->keyspace_.set_feed(&other->feed_);
    other->keyspace_.usage().EndWrites();
  }
}

void Shard::Welcome(Session& session, ClientId id) {
  session.id = id;
  session.user = &options_->access.users.default_user();
  session.authenticated = options_->access.users.open();
  session.outbox = &outbox_;
  session.created_unix_ms = now_.value();
  session.last_used_unix_ms = now_.value();
}

void Shard::Farewell(Session& session) {
  if (session.replica != nullptr && services_.process->replication != nullptr) {
    services_.process->replication->Forget(session);
  }
  if (IsCoordinated(session) && services_.cluster != nullptr) services_.cluster->Abandon(session);
  Unwatch(session);
  pubsub_.UnsubscribeAll(session);
  services_.process->blocking->Remove(session);
  services_.process->tracking->Disable(session);
  services_.process->monitors->Remove(session);
  services_.process->indexes->Forget(services_, session);
  outbox_.Forget(session);
}

// While the log cannot be written, or is being read, nothing is evicted or expires; and what a primary
// has is the primary's to remove.
bool Shard::MayNotRemoveKeys() const {
  const CommandGate& gate = services_.process->gate;
  return services_.process->pause.ActiveAt(now_) || gate.loading || gate.writes_wait ||
         gate.follows || !gate.log_failure.empty();
}

void Shard::BeginTurn() {
  now_ = UnixMs(clock_->WallMs());
  keyspace_.SetNow(now_, ClockKindOf(options_->eviction.policy));
  budget_.set_limit_bytes(MemoryLimitBytes(*options_));
  const bool paused = MayNotRemoveKeys();
  keyspace_.expiry().SuspendExpiry(paused);
  eviction_.pool_limits().Follow();
  if (eviction_.limited()) eviction_.Suspend(paused);
  stats_.track_latency = options_->command.latency_tracking;
}

bool Shard::Prepare(const Session& session, const RequestBatch& batch, size_t first, size_t count,
                    std::vector<PreparedCommand>* prepared) const {
  if (prepared->size() < first + count) prepared->resize(first + count);
  return torc::Prepare(services_, session, batch, first,
                       std::span(*prepared).subspan(first, count));
}

bool Shard::Tick() {
  BeginTurn();
  if (services_.router == nullptr) EndDueWaits();
  budget_.Sync();
  stats_.NoteMemory(budget_.used_bytes());
  eviction_.Remind();
  NoteLatency("eviction-cycle", std::exchange(eviction_.stats().longest_slice_ns, 0));
  NoteLatency("packing-cycle", packing_.TakeLongestSliceNs());
  eviction_peers_.Forget();
  const bool paused = MayNotRemoveKeys();
  const bool active_expiry = !paused && options_->command.active_expiry;
  bool more = false;
  if (!options_->command.background_paused) {
    keyspace_.expiry().SuspendExpiry(!active_expiry);
    if (active_expiry) {
      const int64_t begin_ns = clock_->MonoNs();
      more = WorkForAWhile(*clock_, [&](size_t entries_max) {
        keyspace_.expiry().SweepExpired(now_, entries_max);
        return keyspace_.expiry().SweepLagMs(now_) > 0;
      });
      NoteLatency("expire-cycle", clock_->MonoNs() - begin_ns);
    }
    more |= WorkForAWhile(
        *clock_, [&](size_t items_max) { return keyspace_.graveyard().Reclaim(items_max); });
    more |= TickPools(*clock_, &keyspace_);
    more |= TickPools(*clock_, keyspace_.partitions().twin());
    more |= TickWorkload();
    defrag_.EveryTick();
    packing_.EveryTick(services_.process->shards.size());
    more |= services_.process->indexes->Work(services_);
  }
  keyspace_.expiry().SuspendExpiry(paused);
  if (KeyspaceTier* const tier = keyspace_.tier()) {
    tier->reads().Tick(active_expiry && !options_->command.background_paused);
  }
  if (services_.router == nullptr) {
    dispatcher_.ServeGone();
    TickProcess();
  }
  return more;
}

bool Shard::TickWorkload() {
  Workload& workload = keyspace_.pools().workload();
  const size_t served_bytes = workload.CountHeld();
  const std::vector<Services*>& shards = services_.process->shards;
  size_t held_bytes = 0;
  for (const Services* shard : shards)
    held_bytes += shard->keyspace->pools().workload().held_bytes();
  const size_t used_bytes = budget_.used_bytes();
  workload.Tick(
      {.policy = options_->eviction.policy,
       .limit_bytes = budget_.limit_bytes(),
       .overhead_bytes = used_bytes - std::min(used_bytes, held_bytes),
       .share = served_bytes == 0 ? Ratio(1, shards.size()) : Ratio(served_bytes, held_bytes),
       .shard_count = shards.size()},
      options_->workload_window_s * 1000);
  return WorkForAWhile(*clock_, [&](size_t keys_max) { return workload.survey().Work(keys_max); });
}

int64_t Shard::MsUntilTick() const {
  constexpr int64_t kRestMs = 1000;
  const bool works = keyspace_.graveyard().has_garbage() || defrag_.is_running() ||
                     packing_.is_running() || services_.process->pause.mode != PauseMode::kNone ||
                     budget_.ExcessBytes() > 0 || services_.process->indexes->needs_tick() ||
                     !keyspace_.pools().is_counted() || keyspace_.pools().is_pressed();
  if (works) return 0;
  // The first key expires in that time.
  const int64_t then_ms = now_.value() + kRestMs;
  int64_t lag_then_ms = keyspace_.expiry().SweepLagMs(UnixMs(then_ms));
  if (const KeyspaceTier* const tier = keyspace_.tier()) {
    lag_then_ms = std::max(lag_then_ms, then_ms - tier->reads().EarliestDeadlineMs());
  }
  return std::max<int64_t>(kRestMs - lag_then_ms, 0);
}

bool Shard::ProcessWaitsForTime() const {
  return services_.process->pause.mode != PauseMode::kNone ||
         services_.process->indexes->needs_tick() ||
         std::any_of(background_.begin(), background_.end(),
                     [](const BackgroundWork* work) { return work->WaitsForTime(); });
}

void Shard::NoteLatency(const char* event, int64_t duration_ns) {
  if (duration_ns < kNsPerMs) [[likely]]
    return;
  OnFirstShard(services_, [latency = &options_->latency, event, ms = duration_ns / kNsPerMs,
                           at_s = now_.value() / 1000] { latency->Note(event, ms, at_s); });
}

void Shard::TickProcess() {
  budget_.Recount();
  services_.process->blocking->Rest();
  for (BackgroundWork* work : background_) work->EveryTick();
  if (services_.process->indexes->Tick()) services_.process->server->WakeParked(WaitCause::kIndex);
  PauseState& pause = services_.process->pause;
  if (pause.ActiveAt(now_) || pause.mode == PauseMode::kNone) return;
  pause = {};
  if (services_.process->server != nullptr)
    services_.process->server->WakeParked(WaitCause::kPause);
}

}  // namespace torc
