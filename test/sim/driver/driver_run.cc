#include "sim/driver/driver_run.h"

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "base/key_slot.h"
#include "base/text.h"
#include "sim/driver/bulk_writer.h"
#include "sim/driver/driver_faults.h"
#include "sim/driver/driver_operator.h"

namespace torc::cluster::sim {
namespace {

// Without disks, or healing itself, or both.
void ChooseCache(Rng* rng, ClusterOptions* options) {
  options->live.on_quorum_loss = static_cast<OnQuorumLoss>(rng->Below(3));
  const bool heals = options->live.on_quorum_loss != OnQuorumLoss::kWait;
  if (!heals || rng->Chance(0.5)) options->durability = DurabilitySetting::kNone;
  options->copies = rng->Between(heals ? 1 : 2, 3);
  options->replace_after_s = 8;
}

void ChooseOptions(Workload workload, Rng* rng, ClusterOptions* options) {
  options->enabled = true;
  if (workload == Workload::kTransactions || workload == Workload::kForwarding)
    options->standalone_port = kSimClientPort + 1;
  options->forwards = workload == Workload::kForwarding && rng->Chance(0.5);
  options->partitions = int64_t{2} << rng->Between(1, 3);
  options->copies = rng->Chance(0.2) ? 2 : 3;
  options->durability = rng->Chance(0.5) ? DurabilitySetting::kOs : DurabilitySetting::kDisk;
  options->write_copies = rng->Chance(0.2) ? WriteCopies::kAll : WriteCopies::kMost;
  // With so little a node that was away gets whole partitions.
  if (rng->Chance(0.5)) options->live.log_memory_bytes = 1;
  // The pace of moves goes by the memory of the real process, which no seed decides.
  options->live.move_slowdown_percent = 0;
  if (workload == Workload::kOperators) options->copies = 3;
  if (workload == Workload::kHealing) ChooseCache(rng, options);
  if (workload == Workload::kElections && rng->Chance(0.6)) options->replace_after_s = 1;
}

// Three nodes found the cluster and the others join under the faults. But an operator begins with a whole
// cluster, and a cache that is founded anew must leave no node behind in the old one.
DriverWorld* Choose(Workload workload, DriverWorld* world) {
  Rng& rng = world->rng;
  ChooseOptions(workload, &rng, &world->options);
  world->reads_by_lease = rng.Chance(0.7);
  world->network_us = rng.Chance(0.3) ? 3'000 : 200;
  world->machines.resize(3 + rng.Below(3));
  const bool all_found = workload == Workload::kHealing || workload == Workload::kRecovery ||
                         workload == Workload::kOperators;
  for (size_t i = 0; i < (all_found ? world->machines.size() : 3); ++i)
    world->options.nodes.push_back(HostOf(i) + ":" + std::to_string(kSimClientPort));
  for (DriverMachine& machine : world->machines) {
    machine.clock =
        NodeClock{rng.Between(0, 1'000'000'000), rng.Between(-500, 500), rng.Between(-200, 200)};
    machine.shard_count = rng.Chance(0.25) ? 1 : 2;
    machine.disk_us = rng.Chance(0.2) ? 5'000 : 200;
  }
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

DriverClients::Mix MixOf(Workload workload) {
  if (workload == Workload::kTransactions) return {.across_slots = 0.6, .forwarded = 0.2};
  if (workload == Workload::kForwarding) return {.forwarded = 0.7};
  if (workload == Workload::kHealing || workload == Workload::kRecovery)
    return {.think_us_max = 240'000};
  return {};
}

class DriverRun {
 public:
  DriverRun(uint64_t seed, Workload workload, std::optional<Ambush> only)
      : world_(seed),
        workload_(workload),
        cluster_(Choose(workload, &world_)),
        faults_(&world_, &cluster_, &clients_, workload, only) {}

  DriverResult Run() {
    const size_t founder_count = world_.options.nodes.size();
    for (size_t i = 0; i < founder_count; ++i) cluster_.Start(i);
    world_.Await("the cluster does not form", [&] { return cluster_.IsSafe(founder_count); });
    clients_.Start(static_cast<uint32_t>(world_.rng.Between(3, 6)), MixOf(workload_));
    // Large values bring about new bases.
    if (workload_ == Workload::kLongLogs) bulk_writer_.Start(world_.rng.Chance(0.3) ? 0.7 : 0.05);
    Disturb();
    clients_.Stop();
    bulk_writer_.Stop();
    AwaitRest();
    DriverResult result{.breaks = CheckHistory()};
    for (size_t i = 0; i < cluster_.size(); ++i) {
      if (cluster_.process(i) == nullptr) continue;
      for (const auto& finding : cluster_.process(i)->health()->findings)
        cluster_.Tell(i, "says: " + finding.cause);
      cluster_.Kill(i, 0);
    }
    result.violation = world_.violation();
    result.trace = world_.trace();
    result.forwarded = world_.forwarded_count;
    result.ambushes = faults_.ambush_count();
    result.story = DescribeSettings(world_) + cluster_.story();
    for (const Operation& operation : clients_.history()) {
      const bool is_watched = clients_.IsWatched(operation);
      if (!is_watched) ++result.operations;
      if (operation.ending == Ending::kOk)
        ++(is_watched ? result.watched_ok : result.operations_ok);
    }
    return result;
  }

 private:
  void Disturb() {
    if (workload_ == Workload::kRecovery) return operator_.RecoverFromLoss();
    if (workload_ != Workload::kOperators) return faults_.Run();
    world_.rng.Chance(0.3) ? operator_.RollOutEmptyDisks() : operator_.DamageFile();
  }

  void AwaitRest() {
    world_.Await("the cluster does not become safe again",
                 [this] { return cluster_.IsSafe(cluster_.size()); });
    std::vector<std::string> keys = BulkWriter::Keys();
    for (uint32_t key = 0; key < DriverClients::kKeys; ++key) {
      keys.push_back(DriverClients::NameOfKey(key));
      size_t id = clients_.Read(key);
      world_.Await("nobody serves " + keys.back(), [&] {
        if (clients_.history()[id].ending == Ending::kOk) return true;
        id = clients_.Read(key);
        return false;
      });
    }
    world_.Await("the copies of a key differ", [&] { return cluster_.AreCopiesEqual(keys); });
    world_.Await("a lock or a record of a transaction stays",
                 [this] { return !cluster_.HasTransactions(); });
  }

  // Returns how many breaks the partitions had.
  uint64_t CheckHistory() {
    if (workload_ != Workload::kHealing && workload_ != Workload::kRecovery) {
      world_.Violate(CheckWithoutLoss(clients_.history()).violation);
      return 0;
    }
    std::map<PartitionId, History> histories;
    for (const Operation& operation : clients_.history()) {
      const Slot slot = KeySlot(DriverClients::NameOfKey(operation.accesses[0].key));
      histories[PartitionOf(slot, static_cast<int>(world_.options.partitions))].push_back(
          operation);
    }
    uint64_t break_count = 0;
    for (const auto& [partition, history] : histories) {
      const std::vector<Break>& breaks = cluster_.watch().BreaksOf(partition);
      world_.Violate(CheckLosses(history, breaks).violation);
      break_count += breaks.size();
    }
    return break_count;
  }

  DriverWorld world_;
  Workload workload_;
  DriverClients clients_{&world_};
  BulkWriter bulk_writer_{&world_};
  DriverCluster cluster_;
  DriverFaults faults_;
  DriverOperator operator_{&world_, &cluster_};
};

}  // namespace

DriverResult RunDriver(uint64_t seed, Workload workload) {
  return DriverRun(seed, workload, std::nullopt).Run();
}

DriverResult RunDriver(uint64_t seed, Ambush ambush) {
  return DriverRun(seed, Workload::kTransactions, ambush).Run();
}

}  // namespace torc::cluster::sim
