#include "sim/driver/simulation.h"

#include <map>
#include <vector>

#include "base/text.h"
#include "sim/driver/clients/bulk_writer.h"
#include "sim/driver/cluster_truth.h"

namespace torc::cluster::sim {
namespace {

DriverWorld* SetUp(const Setup& setup, DriverWorld* world) {
  world->options.enabled = true;
  world->options.live.move_slowdown_percent = 0;
  setup(world);
  return world;
}

std::string DescribeSettings(const DriverWorld& world) {
  constexpr const char* kDurabilities[] = {"none", "mem", "os", "disk"};
  constexpr const char* kHealings[] = {"wait", "empty", "best-copy"};
  const ClusterOptions& options = world.options;
  return Format(
      "%zu nodes, %d partitions, %d copies, durability %s, on quorum loss %s, %s, "
      "log memory %lld\n",
      world.machines.size(), static_cast<int>(options.partitions), static_cast<int>(options.copies),
      kDurabilities[static_cast<size_t>(options.durability)],
      kHealings[static_cast<size_t>(options.live.on_quorum_loss)],
      world.reads_by_lease ? "leases" : "no leases",
      static_cast<long long>(options.live.log_memory_bytes));
}

}  // namespace

void Shape::operator()(DriverWorld* world) const {
  world->options.partitions = partitions;
  world->options.copies = copies;
  world->machines.resize(machines);
  world->ListNodes(machines);
  for (DriverMachine& machine : world->machines) {
    machine.clock = NodeClock{world->rng.Between(0, 1'000'000'000), 0, 0};
    machine.shard_count = 1;
  }
}

void PlaceInSites(DriverWorld* world, std::string_view zones, int64_t round_trip_us) {
  for (size_t i = 0; i < zones.size(); ++i) {
    DriverMachine& machine = world->machines.at(i);
    machine.uplink_us = round_trip_us / 4;
    LiveOptions& live = machine.options.emplace(world->options).live;
    live.zone = zones[i];
    if (zones[i] == 'w') live.node_metadata.role = NodeRole::kWitness;
    if (zones[i] == 'r') live.node_metadata.role = NodeRole::kReader;
  }
}

Simulation::Simulation(uint64_t seed, const Setup& setup)
    : world(seed), cluster(SetUp(setup, &world)) {}

void Simulation::Found() {
  const size_t count = world.options.nodes.size();
  for (size_t i = 0; i < count; ++i) cluster.Start(i);
  world.Await("the cluster does not form", [&] { return cluster.IsSafe(count); });
}

void Simulation::AwaitSettled() {
  if (!world.RunUntil([&] { return Unsettled(world).empty(); }))
    world.Violate("the cluster does not settle: " + Unsettled(world));
}

void Simulation::AwaitServed() {
  clients.Stop();
  for (uint32_t key = 0; key < DriverClients::kKeys; ++key) {
    std::vector<size_t> reads = {clients.Read(key)};
    world.Await("nobody serves " + DriverClients::NameOfKey(key), [&] {
      const auto is_ok = [this](size_t id) { return clients.history()[id].ending == Ending::kOk; };
      if (std::ranges::any_of(reads, is_ok)) return true;
      reads.push_back(clients.Read(key));
      return false;
    });
  }
}

DriverResult Simulation::Finish(Losses losses) {
  clients.Stop();
  world.Await("the cluster does not become safe again",
              [this] { return cluster.IsSafe(cluster.size()); });
  AwaitServed();
  std::vector<std::string> keys = BulkWriter::Keys();
  for (uint32_t key = 0; key < DriverClients::kKeys; ++key)
    keys.push_back(DriverClients::NameOfKey(key));
  world.Await("the copies of a key differ", [&] { return cluster.AreCopiesEqual(keys); });
  world.Await("a lock or a record of a transaction stays",
              [this] { return !cluster.HasTransactions(); });
  DriverResult result{.breaks = CheckHistory(losses)};
  const std::string unsettled = world.violation().empty() ? "" : DescribeUnsettled(world);
  for (size_t i = 0; i < cluster.size(); ++i) {
    if (cluster.process(i) == nullptr) continue;
    for (const auto& finding : cluster.process(i)->health()->findings)
      cluster.Tell(i, "says: " + finding.cause);
    cluster.Kill(i, 0);
  }
  result.violation = world.violation();
  result.trace = world.trace();
  result.forwarded = world.forwarded_count;
  result.cold_reads = world.cold_reads;
  result.hot_key_hits = world.hot_key_hits;
  result.copy_reads = world.copy_reads;
  result.thread_moves = world.thread_moves;
  result.copies_dropped = world.dropped_count;
  result.story = DescribeSettings(world) + cluster.story() + unsettled;
  for (const Operation& operation : clients.history()) {
    const bool is_watched = clients.IsWatched(operation);
    if (!is_watched) ++result.operations;
    if (operation.ending == Ending::kOk) ++(is_watched ? result.watched_ok : result.operations_ok);
  }
  return result;
}

uint64_t Simulation::CheckHistory(Losses losses) {
  if (losses == Losses::kNone) {
    world.Violate(CheckWithoutLoss(clients.history()).violation);
    return 0;
  }
  std::map<PartitionId, History> histories;
  for (const Operation& operation : clients.history()) {
    histories[clients.PartitionOfKey(operation.accesses[0].key)].push_back(operation);
  }
  uint64_t break_count = 0;
  for (const auto& [partition, history] : histories) {
    const std::vector<Break>& breaks = cluster.watch().BreaksOf(partition);
    world.Violate(CheckLosses(history, breaks).violation);
    break_count += breaks.size();
  }
  return break_count;
}

}  // namespace torc::cluster::sim
