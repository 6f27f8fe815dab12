#include "sim/driver/driver_process.h"

#include <algorithm>
#include <utility>

#include "node/txn/receipts.h"
#include "sim/driver/sim_net.h"
#include "store/tier/keyspace_tier.h"

namespace torc::cluster::sim {
DriverProcess::DriverProcess(DriverWorld* world, size_t machine)
    : world_(world),
      machine_(machine),
      threads_(world->machines[machine].shard_count + 1),
      host_(
          world, machine, [this] { Wake(threads_.size() - 1); }, [this] { return UsedBytes(); }),
      disk_(IsDiskless(world->options) ? static_cast<Disk*>(&null_disk_)
                                       : world->machines[machine].disk.get()),
      first_shard_({.partition_count = static_cast<int>(world->options.partitions),
                    .hash_seed = host_.Seed()},
                   &clock_),
      snapshots_({.settings = &snapshot_settings_,
                  .services = &first_shard_.shard().services(),
                  .disk = disk_,
                  .queue = &snapshot_queue_}) {
  MakeShards();
  member_ = std::make_unique<ClusterMember>(PartsOfMember());
  const Status started = member_->Start();
  if (!started.ok()) {
    world_->Violate(HostOf(machine_) + " does not start: " + started.message());
    return;
  }
  if (tier_ != nullptr) tier_->tier().kept().reset();
  if (other_shards_ != nullptr) first_shard_.shard().SetExclusive(false);
  world_->machines[machine_].process = this;
  world_->machines[machine_].remembers_as = node().id();
  for (size_t thread = 0; thread < threads_.size(); ++thread) Wake(thread);
}

void DriverProcess::MakeShards() {
  Shard& first = first_shard_.shard();
  EngineOptions& options = first_shard_.options();
  options.reads_by_lease = world_->reads_by_lease;
  options.command.databases = world_->options.databases;
  options.memory_max = world_->memory_bytes_max;
  if (options.memory_max != 0) options.eviction.policy = EvictionPolicy::kVolatileLru;
  if (world_->packs_values && options.memory_max == 0) {
    options.keyspace.limits.packing = PackingKind::kAuto;
    options.keyspace.limits.packing_is_forced = true;
  }
  server_options_.io_uring = false;
  server_options_.busy_poll_us = 0;
  first.services().process->entropy = &host_;
  const auto new_loop = [this](size_t shard) {
    return NewSimLoop(world_, machine_, [this, shard] { Wake(shard); });
  };
  first_events_ = new_loop(0);
  first_loop_ = std::make_unique<ShardLoop>(first_events_.get(), &first, &server_options_);
  loops_ = {first_loop_.get()};
  if (const size_t count = world_->machines[machine_].shard_count; count > 1) {
    other_shards_ = ShardThreads::Create({.count = count,
                                          .engine_options = &options,
                                          .commands = &first_shard_.commands(),
                                          .types = first.services().process->types,
                                          .config = &first_shard_.config(),
                                          .clock = &clock_,
                                          .options = &server_options_,
                                          .first_loop = first_loop_.get(),
                                          .first_shard = &first,
                                          .new_loop = new_loop})
                        .value();
    loops_ = other_shards_->group().loops;
    // During a shard's turn all others are between two of theirs, so they are lent without being asked.
    for (size_t i = 0; i < count; ++i) other_shards_->group().world.Leave(i);
  }
  clients_ = ShareClients(loops_);
  for (ShardLoop* loop : loops_) {
    Shard& shard = loop->shard();
    if (tier_ != nullptr) {
      KeyspaceTier::Attach(std::make_unique<KeyspaceTier>(&shard.keyspace(), &shard.eviction(),
                                                          &tier_->tier(),
                                                          [this, i = shard.index()] { Wake(i); }));
    }
    shard.ShareMemory(nullptr);  // a ledger counts by real threads
    shard.eviction().budget().meter().MeasureBy([this] { return UsedBytes(); });
  }
}

ClusterMember::Parts DriverProcess::PartsOfMember() {
  return {.consensus = {.host = &host_,
                        .options = &world_->OptionsOf(machine_),
                        .bind = {"127.0.0.1"},
                        .client_port = kSimClientPort,
                        .directory = ".",
                        .disk = disk_,
                        .plain_disk = disk_,
                        .entropy = &host_,
                        .clock = &clock_},
          .loops = loops_,
          .engine_options = &first_shard_.options(),
          .snapshots = &snapshots_,
          .disk_queue = &snapshot_queue_,
          .open_archive = [this](const std::string& path,
                                 uint64_t id) { return tier_->OpenArchive(path, id); },
          .now = [this] { return host_.Mono(); },
          .cpu_us =
              [this](Shard& shard) {
                return world_->command_cpu_us *
                       static_cast<int64_t>(shard.services().stats->total_calls);
              }};
}

// In the order of the server's.
DriverProcess::~DriverProcess() {
  // The stack of a command that has yielded cannot be dropped, so the kill comes just after that command.
  while (HasLongCommand()) {
    for (ShardLoop* loop : loops_) loop->Turn();
  }
  world_->machines[machine_].process = nullptr;
  world_->forwarded_count += shared_state().commands_forwarded;
  world_->hot_key_hits += shared_state().hot_key_hits;
  world_->copy_reads += shared_state().copy_leases.keys_read;
  world_->thread_moves += shared_state().thread_moves;
  if (shared_state().copy_faults.found_count() > 0)
    world_->Violate("a copy has failed to apply an entry, or differs from the others");
  if (other_shards_ != nullptr) other_shards_->Stop();
  member_.reset();
  other_shards_.reset();
}

void DriverProcess::Leave(std::function<void()> stopped) {
  if (std::exchange(is_leaving_, true)) return;
  member_->consensus().Leave([this, stopped = std::move(stopped)] {
    world_->AfterInLife(machine_, 0, [this, stopped] {
      member_->consensus().Stop();
      stopped();
    });
  });
}

size_t DriverProcess::ShardOwning(PartitionId partition) {
  return first_shard_.shard().services().process->dataset->Owner(partition).shard_index();
}

void DriverProcess::MoveToShard(PartitionId partition, size_t shard) {
  ShardPort& port = member_->port(ShardOwning(partition));
  std::vector<ToShard> messages;
  messages.push_back(
      {.kind = ToShard::Kind::kMoveToShard, .partition = partition, .number = shard});
  if (port.to_shard.Put(&messages)) port.wake();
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
    thread == loops_.size() ? ConsensusTurn() : ShardTurn(thread);
  });
}

void DriverProcess::ConsensusTurn() {
  host_.Deliver();
  if (world_->drops_stale_copies) DropStaleCopies();
  const uint64_t elections_won = shared_state().elections_won;
  const MonoUs next = member_->consensus().Turn();
  host_.TakeShardTurn();
  ShowTurn();
  if (shared_state().elections_won > elections_won && world_->on_elected != nullptr)
    world_->on_elected(machine_);
  if (next != MonoUs(INT64_MAX)) TurnAt(loops_.size(), TimerFor(next));
}

void DriverProcess::ShowTurn() {
  world_->on_turn(machine_);
  if (world_->after_turn != nullptr) world_->after_turn(machine_);
}

// As MemoryKeeper does. The turn that follows carries it out.
void DriverProcess::DropStaleCopies() {
  member_->consensus().HoldShards();
  GroupTable& groups = const_cast<Node&>(node()).groups();
  for (const auto& [group, replica] : groups.replicas()) {
    if (group != kTopologyGroup && replica->DropStaleCopy(groups.output())) ++world_->dropped_count;
  }
}

// The server's timers count whole milliseconds.
SimTime DriverProcess::TimerFor(MonoUs due) {
  const int64_t left_us = std::max<int64_t>(due - host_.Mono(), 0);
  return world_->now() + (left_us / 1000 + 1) * 1000;
}

void DriverProcess::Accept(SimSocket socket, bool is_standalone) {
  const ClientId id = is_standalone ? member_->NextStandaloneClient() : ClientId(++last_client_);
  ShardLoop* const loop = loops_[next_shard_++ % loops_.size()];
  const auto stream = std::make_shared<Stream>(StreamOf(&loop->loop(), std::move(socket)));
  loop->loop().Post([loop, stream, id] { loop->Serve(std::move(*stream), id); });
}

void DriverProcess::ShardTurn(size_t index) {
  ShardLoop& loop = *loops_[index];
  const auto lent_count = [this] {
    return other_shards_ == nullptr ? 0 : other_shards_->group().world.lent_count();
  };
  const uint64_t lent_before = lent_count();
  host_.BeginWork();
  loop.loop().RunOnce(EventLoop::Wait::kDontWait);
  loop.Turn();
  HoldUp(index, host_.EndWork());
  if (host_.TakeShardTurn()) ShowTurn();
  if (loop.NextWait() == EventLoop::Wait::kDontWait) Wake(index);
  if (lent_count() == lent_before) return;
  // A shard that was lent has a turn afterwards.
  for (size_t other = 0; other < loops_.size(); ++other) {
    if (other != index) Wake(other);
  }
}

size_t DriverProcess::UsedBytes() const {
  constexpr size_t kRestBytes = size_t{512} << 10;
  if (member_ == nullptr) return kRestBytes;
  size_t bytes = kRestBytes + world_->machines[machine_].buffer_bytes +
                 shared_state().log_memory_bytes + shared_state().checkpoint_backlog_bytes +
                 snapshot_bytes();
  for (ShardLoop* loop : loops_) {
    Shard& shard = loop->shard();
    bytes += shard.keyspace().usage().data_bytes() +
             member_->groups(shard.index()).state().copies().usage().data_bytes();
    bytes += static_cast<size_t>(shard.eviction().budget().leaving_bytes());
  }
  return bytes;
}

size_t DriverProcess::ServedBytesOf(DbIndex db, PartitionId partition) {
  const PartitionTable* const table =
      loops_[ShardOwning(partition)]->shard().keyspace().TableOf(db, partition);
  return table == nullptr ? 0 : table->data_bytes();
}

bool DriverProcess::HasTransactions() {
  bool has_any = false;
  // Receipts stay for minutes.
  const auto note = [&](const Entry* record) {
    has_any |= record->key().size() != record->key().find('}') + 1 + kReceiptNameBytes;
  };
  for (size_t shard = 0; shard < loops_.size(); ++shard) {
    has_any |= !member_->groups(shard).state().locks.empty();
    for (uint16_t i = 0; i < world_->options.partitions; ++i) {
      for (const Keyspace* keyspace :
           {&loops_[shard]->shard().keyspace(), &member_->groups(shard).state().copies()}) {
        if (const auto* table = keyspace->TableOf(kSystemDb, PartitionId(i))) table->ForEach(note);
      }
    }
  }
  return has_any;
}

std::optional<uint64_t> DriverProcess::DigestOf(const std::string& key) {
  const size_t shard = ShardOwning(first_shard_.shard().keyspace().Ref(key).partition);
  for (const Keyspace* keyspace :
       {&loops_[shard]->shard().keyspace(), &member_->groups(shard).state().copies()}) {
    const Keyspace::Found found = keyspace->Peek(DbIndex(0), keyspace->Ref(key));
    if (found) return EntryDigest(*keyspace, DbIndex(0), *found.entry);
  }
  return std::nullopt;
}

}  // namespace torc::cluster::sim
