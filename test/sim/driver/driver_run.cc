#include "sim/driver/driver_run.h"

#include <array>
#include <optional>

#include "node/wire/txn_times.h"
#include "sim/driver/clients/available_clients.h"
#include "sim/driver/clients/bulk_writer.h"
#include "sim/driver/clients/index_clients.h"
#include "sim/driver/clients/job_clients.h"
#include "sim/driver/clients/page_clients.h"
#include "sim/driver/cluster_truth.h"
#include "sim/driver/driver_faults.h"
#include "sim/driver/driver_operator.h"
#include "sim/driver/memory_watch.h"

namespace torc::cluster::sim {
namespace {

// Without disks, or healing itself, or both.
void ChooseCache(Rng* rng, ClusterOptions* options) {
  options->live.on_quorum_loss = static_cast<OnQuorumLoss>(rng->Below(3));
  const bool heals = options->live.on_quorum_loss != OnQuorumLoss::kWait;
  if (!heals || rng->Chance(0.5)) options->durability = DurabilitySetting::kNone;
  options->copies = rng->Between(heals ? 1 : 2, 3);
  options->live.replace_after_s = 8;
}

void ChooseOptions(Workload workload, Rng* rng, ClusterOptions* options) {
  if (workload == Workload::kTransactions || workload == Workload::kForwarding)
    options->standalone_port = kSimClientPort + 1;
  options->forwards = workload == Workload::kForwarding && rng->Chance(0.5);
  options->partitions = int64_t{2} << rng->Between(1, 3);
  options->copies = rng->Chance(0.2) ? 2 : 3;
  options->durability = rng->Chance(0.5) ? DurabilitySetting::kOs : DurabilitySetting::kDisk;
  options->write_copies = rng->Chance(0.2) ? WriteCopies::kAll : WriteCopies::kMost;
  // With so little a node that was away gets whole partitions.
  if (rng->Chance(0.5)) options->live.log_memory_bytes = 1;
  if (workload == Workload::kOperators || workload == Workload::kSchemes) options->copies = 3;
  if (workload == Workload::kHealing) ChooseCache(rng, options);
  if (workload == Workload::kElections && rng->Chance(0.6)) options->live.replace_after_s = 1;
}

// Five to seven nodes are in the config file, and up to three more come later.
void ChooseMembers(DriverWorld* world) {
  Rng& rng = world->rng;
  ClusterOptions& options = world->options;
  const auto listed = static_cast<size_t>(rng.Between(5, 7));
  world->machines.resize(listed + 1 + rng.Below(3));
  world->ListNodes(listed);
  if (listed > 5 && rng.Chance(0.3)) options.copies = 5;
  if (rng.Chance(0.15)) options.durability = DurabilitySetting::kMem;
  options.live.replace_after_s = rng.Between(1, 4);
}

// Three nodes found the cluster and the others join under the faults. But an operator begins with a whole
// cluster, and a cache that is founded anew must leave no node behind in the old one.
void ChooseNodes(Workload workload, DriverWorld* world) {
  if (workload == Workload::kMembers) return ChooseMembers(world);
  world->machines.resize(workload == Workload::kSchemes ? 4 : 3 + world->rng.Below(3));
  const bool all_found = workload == Workload::kHealing || workload == Workload::kRecovery ||
                         workload == Workload::kOperators;
  world->ListNodes(all_found ? world->machines.size() : 3);
}

void Choose(Workload workload, DriverWorld* world) {
  Rng& rng = world->rng;
  ChooseOptions(workload, &rng, &world->options);
  world->reads_by_lease = rng.Chance(0.7);
  world->network_us = rng.Chance(0.3) ? 3'000 : 200;
  ChooseNodes(workload, world);
  const bool is_harsh = workload == Workload::kElections || workload == Workload::kMembers;
  const int64_t drift_ppm = is_harsh && rng.Chance(0.5) ? 20'000 : 500;
  world->drops_stale_copies = is_harsh && rng.Chance(0.3);
  for (DriverMachine& machine : world->machines) {
    machine.clock = NodeClock{rng.Between(0, 1'000'000'000), rng.Between(-drift_ppm, drift_ppm),
                              rng.Between(-200, 200)};
    machine.shard_count = rng.Chance(0.25) ? 1 : rng.Chance(0.2) ? 3 : 2;
    machine.has_shard_streams = !rng.Chance(0.1);
    machine.disk_us = rng.Chance(0.2) ? 5'000 : 200;
  }
}

void ChooseSites(DriverWorld* world) {
  Rng& rng = world->rng;
  std::string zones = world->options.copies == 2 ? "abw" : "abc";
  while (zones.size() < world->machines.size()) zones += "abrr"[rng.Below(4)];
  if (rng.Chance(0.6)) world->options.live.leader_zones = {"b", "a"};
  PlaceInSites(world, zones, rng.Chance(0.7) ? 80'000 : rng.Between(10'000, 300'000));
}

// Within the next ten seconds.
void MoveBetweenThreads(Simulation* it) {
  Rng& rng = it->world.rng;
  for (int i = 0; i < 400; ++i) {
    it->world.After(rng.Between(0, 10'000'000), [it, &rng] {
      const PartitionId partition =
          it->clients.PartitionOfKey(static_cast<uint32_t>(rng.Below(DriverClients::kKeys)));
      DriverProcess* const process =
          it->cluster.process(LeaderOf(it->world, GroupId(partition.value())).value_or(0));
      if (process != nullptr)
        process->MoveToShard(partition, rng.Below(process->thread_count() - 1));
    });
  }
}

DriverClients::Mix MixOf(Workload workload) {
  if (workload == Workload::kTransactions) return {.across_slots = 0.6, .forwarded = 0.2};
  if (workload == Workload::kForwarding) return {.forwarded = 0.7};
  if (workload == Workload::kHealing || workload == Workload::kRecovery ||
      workload == Workload::kMembers)
    return {.think_us_max = 240'000};
  return {};
}

Workload WorkloadWithTier(uint64_t seed) {
  constexpr uint64_t kSeedsPerLongLog = 20;
  constexpr std::array kOthers = {
      Workload::kOneSlot, Workload::kTransactions, Workload::kForwarding, Workload::kElections,
      Workload::kMembers, Workload::kQueries,      Workload::kHotKeys};
  return seed % kSeedsPerLongLog == 0 ? Workload::kLongLogs : kOthers[seed % kOthers.size()];
}

Workload WorkloadWithCopyReads(uint64_t seed) {
  constexpr std::array kOthers = {Workload::kForwarding, Workload::kElections, Workload::kMembers,
                                  Workload::kHealing};
  return seed % 2 == 1 ? Workload::kTransactions : kOthers[seed / 2 % kOthers.size()];
}

void ChooseCopyReads(DriverWorld* world) {
  Rng& rng = world->rng;
  world->options.standalone_port = kSimClientPort + 1;
  world->options.live.copy_lease_reads_per_s = 1;
  world->reads_by_lease = true;
  world->has_tier = world->options.durability >= DurabilitySetting::kOs && rng.Chance(0.1);
  for (DriverMachine& machine : world->machines) {
    machine.clock = NodeClock{rng.Between(0, 1'000'000'000), rng.Between(-20'000, 20'000),
                              rng.Between(-200, 200)};
    if (rng.Chance(0.4)) machine.shard_count = 1;
  }
}

// Some seeds have a disk tier, new bases, or the time in which deletions are forgotten.
DriverResult RunAvailable(uint64_t seed) {
  Simulation it(seed, [=](DriverWorld* world) {
    Choose(Workload::kOneSlot, world);
    world->options.standalone_port = kSimClientPort + 1;
    world->options.available_prefixes = {AvailableClients::kPrefix};
    world->has_tier = seed % 10 == 2;
  });
  DriverFaults faults(&it, Workload::kOneSlot, std::nullopt);
  BulkWriter bulk_writer(&it.world);
  AvailableClients clients(&it.world);
  it.Found();
  clients.Start();
  it.clients.Start(1, {.think_us_max = 240'000});
  if (seed % 3 == 0) MoveBetweenThreads(&it);
  if (seed % 200 == 0) bulk_writer.Start(0.7);
  faults.Run();
  bulk_writer.Stop();
  it.clients.Stop();
  clients.Finish();
  if (seed % 50 == 25) it.world.RunFor(70'000'000);
  if (seed % 25 == 0) {
    for (size_t i = 0; i < it.cluster.size(); ++i) {
      if (it.cluster.process(i) != nullptr) it.cluster.Kill(i, 1000);
    }
    clients.Finish();
  }
  DriverResult result = it.Finish();
  result.operations = result.operations_ok = clients.acknowledged_count();
  return result;
}

// A node misses writes. When it has much of a snapshot, all others are suspended. `is_worst`: the snapshot is
// large, and they go on about when the node would take its memory for a burst of writes.
void StallSnapshot(Simulation* it, bool is_worst) {
  const auto much_bytes = static_cast<uint64_t>(it->world.memory_bytes_max / (is_worst ? 6 : 8));
  it->world.after_turn = [=, has_stalled = false](size_t machine) mutable {
    if (has_stalled || it->cluster.process(machine)->snapshot_bytes() < much_bytes) return;
    has_stalled = true;
    it->cluster.Tell(machine, "has part of a snapshot, and the others are suspended");
    const int64_t stall_us = it->world.rng.Between(is_worst ? 3'300'000 : 2'000'000, 4'500'000);
    for (size_t other = 0; other < it->cluster.size(); ++other) {
      if (other != machine && it->cluster.process(other) != nullptr)
        it->cluster.Suspend(other, stall_us);
    }
  };
  it->cluster.Kill(0, 2'000'000);
  it->world.RunFor(9'000'000);
  it->world.after_turn = nullptr;
}

// A node is suddenly short of memory, and for a while does not get the evictions that it asks for.
void LagAtLimit(DriverWorld* world) {
  world->RunFor(1'000'000);
  world->machines[0].buffer_bytes = static_cast<size_t>(world->memory_bytes_max / 100 * 6);
  world->deaf_to_raft = 0;
  world->RunFor(400'000);
  world->machines[0].buffer_bytes = 0;
  world->deaf_to_raft.reset();
}

// Some seeds evict from a disk tier, and some write enough for checkpoints.
DriverResult RunFullCache(uint64_t seed) {
  constexpr int64_t kPagesThatFit = 400;
  const bool has_tier = seed % 5 == 0;
  const bool has_checkpoints = seed % 10 == 3;
  const bool stalls_snapshot = seed % 5 == 2;
  const bool is_worst_stall = seed % 10 == 2;
  const int64_t page_bytes = has_tier ? 600 : 40'000;
  Simulation it(seed, [=](DriverWorld* world) {
    Choose(Workload::kTransactions, world);
    if (world->rng.Chance(0.5)) world->options.live.copy_lease_reads_per_s = 1;
    if (stalls_snapshot) world->options.live.log_memory_bytes = 1;
    if (is_worst_stall) {
      world->options.partitions = 4;
      world->options.copies = 3;
      world->machines.resize(3);
    }
    world->has_tier = has_tier;
    world->memory_bytes_max = has_tier ? INT64_MAX / 1024 : kPagesThatFit * page_bytes;
    world->disk_bytes_max = 700'000;
    if (has_checkpoints) world->work_step_us = 100;
    world->options.live.move_slowdown_percent = LiveOptions().move_slowdown_percent;
  });
  DriverFaults faults(&it, Workload::kForwarding, std::nullopt);
  IndexClients index_clients(&it.world);
  PageClients pages(&it.world, static_cast<size_t>(page_bytes));
  JobClients jobs(&it.world);
  MemoryWatch watch(&it.world);
  it.Found();
  index_clients.Start();
  pages.Start(kPagesThatFit * (has_checkpoints ? 14 : 3) / 2);
  jobs.Start();
  it.clients.Start(2, {.across_slots = 0.6, .forwarded = 0.2, .think_us_max = 120'000});
  if (!has_tier) watch.Start(is_worst_stall ? 90 : 85);
  if (stalls_snapshot) StallSnapshot(&it, is_worst_stall);
  if (seed % 10 == 4) LagAtLimit(&it.world);
  if (seed % 3 == 0) MoveBetweenThreads(&it);
  faults.Run();
  index_clients.Stop();
  jobs.Finish();
  watch.Stop();
  pages.Stop();
  it.world.Await("the copies of a page differ",
                 [&, keys = pages.Keys()] { return it.cluster.AreCopiesEqual(keys); });
  DriverResult result = it.Finish();
  result.queries_ok = index_clients.answered_count();
  result.jobs_delivered = jobs.delivered_count();
  result.pages_evicted = pages.evicted_count();
  return result;
}

// Some steps are late by so much that a secondary asks its primary meanwhile.
void DelaySomeSteps(DriverWorld* world) {
  world->on_call_message = [world, ambush = std::move(world->on_call_message)](
                               CallMessage::Kind kind, size_t from, size_t to) {
    const bool is_late = kind == CallMessage::Kind::kRun && world->rng.Chance(0.2);
    return std::max(ambush(kind, from, to), is_late ? kInDoubtUs * 3 / 2 : 0);
  };
}

// For ten seconds, again and again one node does not hear a leader, for less than a lease. Its copy then
// lacks that leader's writes, while the partitions of other leaders go on.
void LapseBriefly(Simulation* it) {
  constexpr uint32_t kLists = DriverClients::kKeys / 2;
  Rng& rng = it->world.rng;
  for (int64_t at_us = 0; at_us < 10'000'000; at_us += 400'000) {
    it->world.After(at_us, [it, &rng] {
      const auto list = static_cast<uint32_t>(rng.Below(kLists));
      const GroupId group(it->clients.PartitionOfKey(kLists + list).value());
      const size_t leader = LeaderOf(it->world, group).value_or(0);
      const size_t count = it->cluster.size();
      it->cluster.Cut(leader, (leader + 1 + rng.Below(count - 1)) % count, 100'000);
      it->clients.BeginChain(kLists + list, kLists + (list + 2) % kLists);
    });
  }
}

DriverResult Run(uint64_t seed, Workload workload, std::optional<Ambush> only) {
  const bool has_tier = workload == Workload::kTier;
  if (has_tier) workload = WorkloadWithTier(seed);
  const bool reads_copies = workload == Workload::kCopyReads;
  if (reads_copies) workload = WorkloadWithCopyReads(seed);
  const bool queries = workload == Workload::kQueries;
  const bool has_hot_keys = workload == Workload::kHotKeys;
  if (queries || has_hot_keys) workload = Workload::kTransactions;
  const bool has_sites = workload == Workload::kSites;
  if (has_sites) workload = Workload::kForwarding;
  Simulation it(seed, [=](DriverWorld* world) {
    Choose(workload, world);
    // A scheme needs a partition that moves to the node which joins.
    if (seed % 7 == 0 && workload != Workload::kSchemes) world->options.partitions = 1;
    world->has_tier = has_tier;
    if (reads_copies) ChooseCopyReads(world);
    if (has_hot_keys) {
      world->options.live.copy_lease_reads_per_s = 0;
      world->reads_by_lease = true;
      world->options.live.hot_key_reads_per_s = 1;
    }
    if (has_sites || (has_hot_keys && world->rng.Chance(0.25))) ChooseSites(world);
  });
  Rng& rng = it.world.rng;
  DriverFaults faults(&it, workload, only);
  DriverOperator admin(&it.world, &it.cluster);
  BulkWriter bulk_writer(&it.world);
  IndexClients index_clients(&it.world);
  it.Found();
  if (queries) index_clients.Start();
  DriverClients::Mix mix = MixOf(workload);
  mix.reads_everywhere = reads_copies;
  it.clients.Start(static_cast<uint32_t>(rng.Between(3, 6)), mix);
  if (has_hot_keys) it.clients.StartHotReads();
  if (reads_copies && seed % 20 == 11) LapseBriefly(&it);
  if (seed % 3 == 0) MoveBetweenThreads(&it);
  if (seed % 11 == 0 && workload == Workload::kTransactions && !has_hot_keys)
    DelaySomeSteps(&it.world);
  // Large values bring about new bases.
  if (workload == Workload::kLongLogs) bulk_writer.Start(rng.Chance(0.3) ? 0.7 : 0.05);
  if (workload == Workload::kRecovery) {
    admin.RecoverFromLoss();
  } else if (workload == Workload::kOperators) {
    rng.Chance(0.3) ? admin.RollOutEmptyDisks() : admin.DamageFile();
  } else {
    faults.Run();
  }
  bulk_writer.Stop();
  if (queries) index_clients.Stop();
  if (workload == Workload::kMembers || has_sites) it.AwaitSettled();
  const bool may_lose = workload == Workload::kHealing || workload == Workload::kRecovery;
  DriverResult result =
      it.Finish(may_lose ? Simulation::Losses::kByRecovery : Simulation::Losses::kNone);
  result.queries_ok = index_clients.answered_count();
  result.ambushes = faults.ambush_count();
  return result;
}

}  // namespace

DriverResult RunDriver(uint64_t seed, Workload workload) {
  if (workload == Workload::kFullCache) return RunFullCache(seed);
  return workload == Workload::kAvailable ? RunAvailable(seed) : Run(seed, workload, std::nullopt);
}

DriverResult RunDriver(uint64_t seed, Ambush ambush) {
  return Run(seed, Workload::kTransactions, ambush);
}

}  // namespace torc::cluster::sim
