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
          world, machine, [this] { Wake(sides_.size()); }, [this] { return UsedBytes(); }),
      disk_(IsDiskless(world->options) ? static_cast<Disk*>(&null_disk_)
                                       : world->machines[machine].disk.get()),
      first_shard_({.partition_count = static_cast<int>(world->options.partitions),
                    .hash_seed = host_.Seed()},
                   &clock_),
      shared_state_(static_cast<size_t>(world->options.partitions)),
      snapshots_({.settings = &snapshot_settings_,
                  .services = &first_shard_.shard().services(),
                  .disk = disk_,
                  .queue = &snapshot_queue_}),
      sides_(world->machines[machine].shard_count) {
  MakeShards();
  for (const ShardSide& side : sides_) {
    side.shard->ShareMemory(nullptr);  // a ledger counts by real threads
    side.shard->eviction().budget().meter().MeasureBy([this] { return UsedBytes(); });
  }
  MakeGroups();
  consensus_ = std::make_unique<Consensus>(PartsOfConsensus());
  const Status started = Start();
  if (!started.ok()) {
    world_->Violate(HostOf(machine_) + " does not start: " + started.message());
    return;
  }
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
  server_options_.io_uring = false;
  server_options_.busy_poll_us = 0;
  ProcessServices& process = *first.services().process;
  process.entropy = &host_;
  std::vector<ClientTable*> tables;
  for (size_t i = 0; i < sides_.size(); ++i) {
    ShardSide& side = sides_[i];
    if (i > 0) {
      other_shards_.push_back(std::make_unique<Shard>(&options, &first_shard_.commands(),
                                                      process.types, &first_shard_.config(),
                                                      &clock_, &first));
    }
    side.shard = i == 0 ? &first : other_shards_.back().get();
    side.events = NewSimLoop(world_, machine_, [this, i] { Wake(i); });
    side.loop = std::make_unique<ShardLoop>(side.events.get(), side.shard, &server_options_);
    tables.push_back(&side.loop->clients());
    if (tier_ == nullptr) continue;
    KeyspaceTier::Attach(std::make_unique<KeyspaceTier>(
        &side.shard->keyspace(), &side.shard->eviction(), &tier_->tier(), [this, i] { Wake(i); }));
  }
  for (size_t i = 0; i < sides_.size(); ++i) {
    sides_[i].clients = std::make_unique<AllClients>(tables, i);
    process.shards[i]->clients = sides_[i].clients.get();
  }
  if (sides_.size() == 1) return;
  pool_ = std::make_unique<ShardPool>(sides_.size(), false);
  pool_->exchanges.resize(sides_.size());
  for (const ShardSide& side : sides_) {
    pool_->shards.push_back(side.shard);
    pool_->loops.push_back(side.loop.get());
    // During a shard's turn all others are between two of theirs, so they are lent without being asked.
    pool_->world.Leave(side.shard->index());
  }
  first.DealPartitions();
  for (ShardLoop* loop : pool_->loops) loop->Join(pool_.get());
}

void DriverProcess::MakeGroups() {
  std::vector<ShardGroups*> all;
  for (ShardSide& side : sides_) {
    side.port.loop = side.events.get();
    side.port.wake = [&side] { side.events->Wake(); };
    side.groups = std::make_unique<ShardGroups>(ShardGroups::Parts{
        .shard = side.shard,
        .options = &first_shard_.options(),
        .commands = &first_shard_.commands(),
        .types = side.shard->services().process->types,
        .config = &first_shard_.config(),
        .live = &world_->OptionsOf(machine_).live,
        .write_copies = &world_->options.write_copies,
        .forwards = world_->options.forwards,
        .standalone_port = world_->options.standalone_port,
        .clock = &clock_,
        .port = &side.port,
        .shared_state = &shared_state_,
        .link_proof = &link_proof_,
        .available = &available_,
        .now = [this] { return host_.Mono(); },
        .cpu_us =
            [this, &side] {
              return world_->command_cpu_us *
                     static_cast<int64_t>(side.shard->services().stats->total_calls);
            },
        .snapshots = &snapshots_,
        .disk = disk_,
        .queue = &snapshot_queue_,
        .open_archive = [this](const std::string& path,
                               uint64_t id) { return tier_->OpenArchive(path, id); },
        .run_alone =
            [this, &side](std::function<void()> work) {
              pool_ == nullptr ? work() : side.loop->RunAlone(std::move(work));
            }});
    all.push_back(side.groups.get());
  }
  for (ShardGroups* groups : all) groups->Join(all);
}

ConsensusParts DriverProcess::PartsOfConsensus() {
  ConsensusParts parts{.host = &host_,
                       .options = &world_->OptionsOf(machine_),
                       .bind = {"127.0.0.1"},
                       .client_port = kSimClientPort,
                       .directory = ".",
                       .disk = disk_,
                       .plain_disk = disk_,
                       .entropy = &host_,
                       .clock = &clock_,
                       .shared_state = &shared_state_,
                       .link_proof = &link_proof_,
                       .available = &available_};
  for (ShardSide& side : sides_) parts.shards.push_back(&side.port);
  return parts;
}

Status DriverProcess::Start() {
  ShardGroups& first = *sides_[0].groups;
  TORC_RETURN_IF_ERROR(
      consensus_->Recover(std::bind_front(&ShardGroups::LoadBase, &first),
                          [&first](ToShard message) { first.Recover(std::move(message)); }));
  first.EndRecovery();
  if (tier_ != nullptr) tier_->tier().kept().reset();
  TORC_RETURN_IF_ERROR(
      consensus_->Start([&first](const SharedChange& change) { first.FollowText(change); }));
  first.AwaitClusterMap();
  std::optional<NodeAccess> access;
  if (world_->options.forwards || world_->options.has_standalone_port()) {
    access = {.proof = &link_proof_,
              .for_all_clients = world_->options.forwards,
              .commands_forwarded = &shared_state_.commands_forwarded,
              .entropy = &host_};
  }
  for (ShardSide& side : sides_) side.loop->JoinCluster(side.groups.get(), access);
  if (pool_ != nullptr) sides_[0].shard->SetExclusive(false);
  return Status::Ok();
}

// In the order of the server's.
DriverProcess::~DriverProcess() {
  world_->machines[machine_].process = nullptr;
  world_->forwarded_count += shared_state_.commands_forwarded;
  world_->hot_key_hits += shared_state_.hot_key_hits;
  world_->copy_reads += shared_state_.copy_leases.keys_read;
  world_->thread_moves += shared_state_.thread_moves;
  if (shared_state_.copy_faults.found_count() > 0)
    world_->Violate("a copy has failed to apply an entry, or differs from the others");
  if (pool_ != nullptr) sides_[0].shard->SetExclusive(true);
  consensus_.reset();
  for (ShardSide& side : sides_) side.groups.reset();
  for (size_t i = 0; pool_ != nullptr && i < sides_.size(); ++i) sides_[i].loop->Part();
  for (size_t i = sides_.size(); i-- > 0;) sides_[i].loop.reset();
}

void DriverProcess::Leave(std::function<void()> stopped) {
  if (std::exchange(is_leaving_, true)) return;
  consensus_->Leave([this, stopped = std::move(stopped)] {
    world_->AfterInLife(machine_, 0, [this, stopped] {
      consensus_->Stop();
      stopped();
    });
  });
}

DriverProcess::ShardSide& DriverProcess::SideOf(PartitionId partition) {
  return sides_[first_shard_.shard().services().process->dataset->Owner(partition).shard_index()];
}

void DriverProcess::MoveToShard(PartitionId partition, size_t shard) {
  ShardPort& port = SideOf(partition).port;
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
    thread == sides_.size() ? ConsensusTurn() : ShardTurn(thread);
  });
}

void DriverProcess::ConsensusTurn() {
  host_.Deliver();
  if (world_->drops_stale_copies) DropStaleCopies();
  const uint64_t elections_won = shared_state_.elections_won;
  const MonoUs next = consensus_->Turn();
  host_.TakeShardTurn();
  ShowTurn();
  if (shared_state_.elections_won > elections_won && world_->on_elected != nullptr)
    world_->on_elected(machine_);
  if (next != MonoUs(INT64_MAX)) TurnAt(sides_.size(), TimerFor(next));
}

void DriverProcess::ShowTurn() {
  world_->on_turn(machine_);
  if (world_->after_turn != nullptr) world_->after_turn(machine_);
}

// As MemoryKeeper does. The turn that follows carries it out.
void DriverProcess::DropStaleCopies() {
  consensus_->HoldShards();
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
  const ClientId id(is_standalone ? ++last_standalone_client_ : ++last_client_);
  ShardSide& side = sides_[next_shard_++ % sides_.size()];
  const auto stream = std::make_shared<Stream>(StreamOf(side.events.get(), std::move(socket)));
  side.events->Post([&side, stream, id] { side.loop->Serve(std::move(*stream), id); });
}

void DriverProcess::ShardTurn(size_t index) {
  ShardSide& side = sides_[index];
  const uint64_t lent_count = pool_ == nullptr ? 0 : pool_->world.lent_count();
  side.events->RunOnce(EventLoop::Wait::kDontWait);
  side.loop->Turn();
  if (host_.TakeShardTurn()) ShowTurn();
  if (side.loop->NextWait() == EventLoop::Wait::kDontWait) Wake(index);
  if (pool_ == nullptr || pool_->world.lent_count() == lent_count) return;
  // A shard that was lent has a turn afterwards.
  for (size_t other = 0; other < sides_.size(); ++other) {
    if (other != index) Wake(other);
  }
}

size_t DriverProcess::UsedBytes() const {
  constexpr size_t kRestBytes = size_t{512} << 10;
  size_t bytes =
      kRestBytes + shared_state_.log_memory_bytes + shared_state_.checkpoint_backlog_bytes;
  if (consensus_ != nullptr) bytes += consensus_->snapshot_bytes();
  for (const ShardSide& side : sides_) {
    if (side.groups == nullptr) continue;
    bytes +=
        side.shard->keyspace().usage().data_bytes() + side.groups->copies().usage().data_bytes();
    bytes += static_cast<size_t>(side.shard->eviction().budget().leaving_bytes());
  }
  return bytes;
}

size_t DriverProcess::ServedBytesOf(PartitionId partition) {
  size_t bytes = 0;
  for (const DbIndex db : {DbIndex(0), kSystemDb}) {
    const PartitionTable* const table = SideOf(partition).shard->keyspace().TableOf(db, partition);
    bytes += table == nullptr ? 0 : table->data_bytes();
  }
  return bytes;
}

bool DriverProcess::HasTransactions() {
  bool has_any = false;
  // Receipts stay for minutes.
  const auto note = [&](const Entry* record) {
    has_any |= record->key().size() != record->key().find('}') + 1 + kReceiptNameBytes;
  };
  for (ShardSide& side : sides_) {
    has_any |= side.groups->has_locks();
    for (uint16_t i = 0; i < world_->options.partitions; ++i) {
      for (const Keyspace* keyspace : {&side.shard->keyspace(), &side.groups->copies()}) {
        if (const auto* table = keyspace->TableOf(kSystemDb, PartitionId(i))) table->ForEach(note);
      }
    }
  }
  return has_any;
}

std::optional<uint64_t> DriverProcess::DigestOf(const std::string& key) {
  ShardSide& side = SideOf(first_shard_.shard().keyspace().Ref(key).partition);
  for (const Keyspace* keyspace : {&side.shard->keyspace(), &side.groups->copies()}) {
    const Keyspace::Found found = keyspace->Peek(DbIndex(0), keyspace->Ref(key));
    if (found) return EntryDigest(*keyspace, DbIndex(0), *found.entry);
  }
  return std::nullopt;
}

}  // namespace torc::cluster::sim
