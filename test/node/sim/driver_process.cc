#include "node/sim/driver_process.h"

#include <algorithm>
#include <utility>

namespace torc::cluster::sim {
namespace {

constexpr int64_t kShardTickUs = 100'000;
constexpr int64_t kShardPollUs = 5'000;

}  // namespace

DriverProcess::DriverProcess(DriverWorld* world, size_t machine)
    : world_(world),
      machine_(machine),
      threads_(world->machines[machine].shard_count + 1),
      host_(world, machine, [this] { Wake(sides_.size()); }),
      first_shard_({.partition_count = static_cast<int>(world->options.partitions),
                    .hash_seed = host_.Seed()},
                   &clock_),
      shared_state_(static_cast<size_t>(world->options.partitions)),
      snapshots_({.settings = &snapshot_settings_,
                  .services = &first_shard_.shard().services(),
                  .disk = world->machines[machine].disk.get(),
                  .queue = &snapshot_queue_}),
      sides_(world->machines[machine].shard_count),
      consensus_(PutTogether()) {
  world_->machines[machine_].process = this;
  const Status started = Start();
  if (!started.ok()) {
    world_->Violate(HostOf(machine_) + " does not start: " + started.message());
    return;
  }
  for (size_t thread = 0; thread < threads_.size(); ++thread) Wake(thread);
}

ConsensusParts DriverProcess::PutTogether() {
  Shard& first = first_shard_.shard();
  EngineOptions& options = first_shard_.options();
  options.reads_by_lease = world_->reads_by_lease;
  options.command.databases = world_->options.databases;
  const TypeTable* const types = first.services().process->types;
  Disk* const disk = world_->machines[machine_].disk.get();
  ConsensusParts parts{.host = &host_,
                       .options = &world_->options,
                       .bind = {"127.0.0.1"},
                       .client_port = kSimClientPort,
                       .directory = ".",
                       .disk = disk,
                       .plain_disk = disk,
                       .entropy = &host_,
                       .clock = &clock_,
                       .shared_state = &shared_state_,
                       .link_proof = &link_proof_,
                       .available = &available_};
  sides_[0].shard = &first;
  for (size_t i = 1; i < sides_.size(); ++i) {
    other_shards_.push_back(std::make_unique<Shard>(&options, &first_shard_.commands(), types,
                                                    &first_shard_.config(), &clock_, &first));
    sides_[i].shard = other_shards_.back().get();
  }
  if (sides_.size() > 1) first.DealPartitions();
  std::vector<ShardGroups*> all;
  for (size_t i = 0; i < sides_.size(); ++i) {
    ShardSide& side = sides_[i];
    side.port.wake = [this, i] { Wake(i); };
    parts.shards.push_back(&side.port);
    side.groups = std::make_unique<ShardGroups>(
        ShardGroups::Parts{.shard = side.shard,
                           .options = &options,
                           .commands = &first_shard_.commands(),
                           .types = types,
                           .config = &first_shard_.config(),
                           .live = &world_->options.live,
                           .write_copies = &world_->options.write_copies,
                           .clock = &clock_,
                           .in = &side.port.to_shard,
                           .out = &side.port.from_shard,
                           .wake_consensus = [this] { host_.Wake(); },
                           .shared_state = &shared_state_,
                           .link_proof = &link_proof_,
                           .available = &available_,
                           .now = [this] { return host_.Mono(); },
                           .snapshots = &snapshots_,
                           .disk = disk,
                           .queue = &snapshot_queue_,
                           .run_alone = [](const std::function<void()>& work) { work(); }});
    all.push_back(side.groups.get());
  }
  for (ShardGroups* groups : all) groups->Join(all);
  return parts;
}

Status DriverProcess::Start() {
  ShardGroups& first = *sides_[0].groups;
  TORC_RETURN_IF_ERROR(
      consensus_.Recover([&first](const std::string& path) { return first.LoadBase(path); },
                         [&first](ToShard message) { first.Recover(std::move(message)); }));
  first.EndRecovery();
  return consensus_.Start([&first](const SharedChange& change) { first.FollowText(change); });
}

DriverProcess::~DriverProcess() {
  for (ShardSide& side : sides_) {
    for (Running& running : side.calls) {
      side.shard->Farewell(running.session);
      running.call.answer(std::nullopt);
    }
  }
  world_->machines[machine_].process = nullptr;
}

void DriverProcess::Leave(std::function<void()> stopped) {
  if (std::exchange(is_leaving_, true)) return;
  consensus_.Leave([this, stopped = std::move(stopped)] {
    world_->AfterInLife(machine_, 0, [this, stopped] {
      consensus_.Stop();
      stopped();
    });
  });
}

void DriverProcess::HoldUp(size_t thread, int64_t for_us) {
  threads_[thread].held_until = std::max(threads_[thread].held_until, world_->now() + for_us);
}

void DriverProcess::TurnAt(size_t thread, SimTime at) {
  if (at >= threads_[thread].turn_at) return;
  threads_[thread].turn_at = at;
  world_->AfterInLife(machine_, at - world_->now(), [this, thread, at] {
    Thread& state = threads_[thread];
    if (state.turn_at != at) return;
    state.turn_at = kNever;
    if (at < state.held_until) return TurnAt(thread, state.held_until);
    thread == sides_.size() ? ConsensusTurn() : ShardTurn(thread);
  });
}

void DriverProcess::ConsensusTurn() {
  host_.Deliver();
  const uint64_t elections_won = shared_state_.elections_won;
  const MonoUs next = consensus_.Turn();
  if (shared_state_.elections_won > elections_won) world_->on_elected(machine_);
  if (next != MonoUs(INT64_MAX)) TurnAt(sides_.size(), TimerFor(next));
}

// The server's timers count whole milliseconds.
SimTime DriverProcess::TimerFor(MonoUs due) {
  const int64_t left_us = std::max<int64_t>(due - host_.Mono(), 0);
  return world_->now() + (left_us / 1000 + 1) * 1000;
}

DriverProcess::ShardSide& DriverProcess::SideOf(const std::string& key) {
  return sides_[first_shard_.shard().keyspace().Ref(key).partition.value() % sides_.size()];
}

void DriverProcess::Receive(DriverCall call) {
  ShardSide& side = SideOf(call.key);
  Running& running = side.calls.emplace_back();
  running.call = std::move(call);
  side.shard->Welcome(running.session, ClientId(++last_client_));
  running.session.standalone = running.call.is_standalone;
  side.port.wake();
}

// In the order of ShardLoop's turn.
void DriverProcess::ShardTurn(size_t index) {
  ShardSide& side = sides_[index];
  ShardGroups& groups = *side.groups;
  side.shard->BeginTurn();
  groups.BeginTurn();
  const bool is_resumed = groups.TakeResumed();
  for (Running& running : side.calls) {
    if (is_resumed || !running.is_deferred) Execute(side, running);
  }
  groups.transactions().Work();
  std::vector<Session*> noted;
  side.shard->outbox().Take(&noted);
  side.calls.remove_if([&side](Running& running) { return Answer(side, running); });
  bool is_busy = groups.WorkBetweenTurns();
  is_busy |= groups.Step();
  if (world_->now() >= side.tick_at) {
    side.tick_at = world_->now() + kShardTickUs;
    is_busy |= side.shard->Tick();
    if (index == 0) groups.EveryTick();
  }
  groups.HandOver();
  if (is_busy || groups.HasMessages() || !noted.empty()) return Wake(index);
  const bool polls = groups.pausing() || groups.copy_reads().waiting();
  TurnAt(index, polls ? world_->now() + kShardPollUs : side.tick_at);
  const MonoUs due = groups.transactions().due();
  if (due != MonoUs(INT64_MAX)) TurnAt(index, TimerFor(due));
}

void DriverProcess::Execute(ShardSide& side, Running& running) const {
  const auto may_go_on = [&] {
    return running.next < running.call.commands.size() && !IsCoordinated(running.session) &&
           !running.session.close_after_reply &&
           (running.call.commands[running.next][0] != "MULTI" ||
            world_->now() >= running.call.multi_at);
  };
  if (!may_go_on()) return;
  running.is_deferred = false;
  while (may_go_on() && !running.is_deferred) {
    const std::vector<std::string>& words = running.call.commands[running.next];
    const std::vector<std::string_view> argv(words.begin(), words.end());
    running.is_deferred = side.shard->Execute(running.session, argv) == Outcome::kDeferred;
    if (!running.is_deferred) ++running.next;
  }
  const uint64_t condition = side.groups->EndRun(false);
  if (condition != 0) running.tickets.push_back(condition & ~CommitWaits::kTicketBit);
}

bool DriverProcess::Answer(ShardSide& side, Running& running) {
  CommitWaits& waits = side.groups->waits();
  const bool has_failed =
      running.session.close_after_reply ||
      std::ranges::any_of(running.tickets, [&](uint64_t ticket) { return waits.Failed(ticket); });
  const bool is_done =
      running.next == running.call.commands.size() && !IsCoordinated(running.session) &&
      std::ranges::all_of(running.tickets, [&](uint64_t ticket) { return waits.Done(ticket); });
  if (!has_failed && !is_done) return false;
  running.call.answer(has_failed
                          ? std::nullopt
                          : std::optional(std::string(running.session.replies.bytes().view())));
  side.shard->Farewell(running.session);
  return true;
}

bool DriverProcess::HasTransactions() {
  return std::ranges::any_of(sides_, [](ShardSide& side) {
    return side.groups->has_locks() || side.shard->keyspace().KeyCount(kSystemDb) > 0 ||
           side.groups->copies().KeyCount(kSystemDb) > 0;
  });
}

std::optional<uint64_t> DriverProcess::DigestOf(const std::string& key) {
  ShardSide& side = SideOf(key);
  for (const Keyspace* keyspace : {&side.shard->keyspace(), &side.groups->copies()}) {
    const Keyspace::Found found = keyspace->Peek(DbIndex(0), keyspace->Ref(key));
    if (found) return keyspace->EntryDigest(DbIndex(0), *found.entry);
  }
  return std::nullopt;
}

}  // namespace torc::cluster::sim
