#include "sim/driver/failover_measure.h"

#include <algorithm>
#include <map>
#include <set>

#include "sim/driver/cluster_truth.h"
#include "sim/driver/simulation.h"

namespace torc::cluster::sim {
namespace {

constexpr int64_t kPollUs = 5'000;

// The partitions that these machines lead, and that keep a majority of their voters without them.
std::vector<GroupId> OrphanedBy(const DriverWorld& world, const std::set<size_t>& struck) {
  std::set<NodeId> ids;
  for (const size_t machine : struck) ids.insert(NodeAt(world, machine)->id());
  std::vector<GroupId> orphaned;
  for (uint32_t i = 0; i < world.options.partitions; ++i) {
    const size_t leader = LeaderOf(world, GroupId(i)).value();
    const std::vector<Member>& voters = ReplicaAt(world, leader, GroupId(i))->membership().voters;
    const auto left = static_cast<size_t>(std::ranges::count_if(
        voters, [&](const Member& voter) { return !ids.contains(voter.node); }));
    if (struck.contains(leader) && left >= MajorityOf(voters.size())) orphaned.emplace_back(i);
  }
  return orphaned;
}

void Strike(Simulation* it, Ailing ailing, const std::set<size_t>& struck, Failovers* failovers) {
  DriverWorld& world = it->world;
  std::vector<GroupId> orphaned = OrphanedBy(world, struck);
  for (const size_t machine : struck) {
    ailing == Ailing::kKilled ? it->cluster.Kill(machine, DriverCluster::kForGood)
                              : it->cluster.Suspend(machine, 2 * Failovers::kNeverUs);
  }
  std::vector<int64_t>& times = failovers->times_us;
  const SimTime began = world.now();
  while (!orphaned.empty() && world.now() - began < Failovers::kNeverUs) {
    world.RunFor(kPollUs);
    std::erase_if(orphaned, [&](GroupId group) {
      const std::optional<size_t> leader = LeaderOf(world, group);
      if (!leader.has_value() || struck.contains(*leader)) return false;
      times.push_back(world.now() - began);
      return true;
    });
  }
  const size_t never = orphaned.size() + (world.violation().empty() ? 0 : 1);
  times.resize(times.size() + never, Failovers::kNeverUs);
  std::ranges::sort(times);
}

}  // namespace

int64_t Failovers::Percentile(int percent) const {
  const size_t place = times_us.size() * static_cast<size_t>(percent) / 100;
  return times_us[std::min(place, times_us.size() - 1)];
}

Failovers StrikeOne(Ailing ailing, Groups groups, uint64_t clusters) {
  Failovers failovers;
  for (uint64_t seed = 1; seed <= clusters; ++seed) {
    Simulation it(seed, Shape{.machines = 5});
    it.Found();
    it.AwaitSettled();
    if (groups == Groups::kBusy) it.clients.Start(4, {});
    it.world.RunFor((groups == Groups::kBusy ? 1'000'000 : 12'000'000) +
                    it.world.rng.Between(0, 1'000'000));
    Strike(&it, ailing, {seed % 5}, &failovers);
  }
  return failovers;
}

Failovers StrikeHalf(Ailing ailing, size_t nodes, uint64_t clusters) {
  Failovers failovers;
  std::set<size_t> struck;
  for (size_t machine = 1; machine < nodes; machine += 2) struck.insert(machine);
  for (uint64_t seed = 1; seed <= clusters; ++seed) {
    Simulation it(seed, Shape{.machines = nodes, .partitions = 128, .copies = 5});
    it.Found();
    it.AwaitSettled();
    it.clients.Start(4, {});
    it.world.RunFor(1'000'000);
    Strike(&it, ailing, struck, &failovers);
  }
  return failovers;
}

FalseFailovers PauseForMinutes(uint32_t minutes) {
  Simulation it(11, [](DriverWorld* world) {
    Shape{.machines = 5}(world);
    world->options.live.replace_after_s = 3600;
  });
  DriverWorld& world = it.world;
  it.Found();
  it.clients.Start(4, {.think_us_max = 400'000});
  world.frame_loss = 0.1;
  const auto term_of = [&](GroupId group) {
    const std::optional<size_t> leader = LeaderOf(world, group);
    return leader.has_value() ? ReplicaAt(world, *leader, group)->term() : Term(0);
  };
  FalseFailovers result;
  for (uint32_t minute = 0; minute < minutes; ++minute) {
    it.AwaitSettled();
    const size_t suspended = minute % it.cluster.size();
    std::map<GroupId, Term> terms;
    for (uint32_t i = 0; i < world.options.partitions; ++i) {
      if (LeaderOf(world, GroupId(i)) != suspended) terms[GroupId(i)] = term_of(GroupId(i));
    }
    it.cluster.Suspend(suspended, 60'000'000);
    world.RunFor(65'000'000);
    for (const auto& [group, term] : terms) {
      ++result.watched;
      result.replaced += term_of(group) == term ? 0 : 1;
    }
  }
  result.violation = world.violation();
  return result;
}

}  // namespace torc::cluster::sim
