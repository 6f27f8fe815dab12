#include "sim/driver/driver_schemes.h"

#include <utility>

#include "sim/driver/cluster_truth.h"

namespace torc::cluster::sim {
namespace {

constexpr int64_t kOrphanCutUs = 3'000'000;

bool IsPromoting(const Replica& leader) {
  const Membership& committed = leader.log().MembershipAt(leader.committed());
  return leader.membership().voters.size() > committed.voters.size();
}

}  // namespace

DriverSchemes::DriverSchemes(Simulation* simulation)
    : simulation_(simulation), world_(&simulation->world), cluster_(&simulation->cluster) {}

void DriverSchemes::Run() {
  OrphanLearner();
  simulation_->AwaitSettled();
  // The clients have stopped: a read would wait behind their writes to the old leader.
  const auto key = static_cast<uint32_t>(world_->rng.Below(DriverClients::kKeys));
  const GroupId group(simulation_->clients.PartitionOfKey(key).value());
  const size_t leader = LeaderOf(*world_, group).value_or(0);
  Depose(leader);
  simulation_->clients.WriteAt(leader, key);
  world_->RunFor(kDeposeUsMax);
}

void DriverSchemes::Lurk(std::function<bool(size_t)> strikes) {
  strikes_ = std::move(strikes);
  world_->after_turn = [this](size_t machine) {
    auto lurking = std::exchange(strikes_, nullptr);
    if (lurking != nullptr && !lurking(machine)) strikes_ = std::move(lurking);
  };
}

const Replica* DriverSchemes::FindLed(size_t machine,
                                      const std::function<bool(const Replica&)>& holds) const {
  for (const auto& [group, replica] : NodeAt(*world_, machine)->groups().replicas()) {
    if (group != kTopologyGroup && replica->role() == Role::kPrimary && holds(*replica))
      return replica.get();
  }
  return nullptr;
}

void DriverSchemes::Depose(size_t machine) {
  constexpr int64_t kLurkUs = 500'000;
  constexpr int64_t kHeldUs = 2'400'000;
  Lurk([this, machine, until = world_->now() + kLurkUs](size_t turned) {
    if (world_->now() > until) return true;
    const auto awaits_acks = [](const Replica& it) {
      return it.committed() < it.log().last_index();
    };
    if (turned != machine || FindLed(machine, awaits_acks) == nullptr) return false;
    cluster_->Tell(machine, "has its consensus thread held up, is cut off, and is asked to read");
    DriverProcess& process = *cluster_->process(machine);
    process.HoldUp(process.thread_count() - 1, kHeldUs);
    world_->After(20'000, [=, this] { cluster_->Isolate(machine, kHeldUs + 500'000); });
    DriverClients* const clients = &simulation_->clients;
    const size_t other = (machine + 1) % cluster_->size();
    for (uint32_t key = 0; key < DriverClients::kKeys; ++key) {
      world_->After(kHeldUs - 400'000, [=] { clients->WriteAt(other, key); });
      world_->After(kHeldUs - 100'000, [=] { clients->ReadAt(machine, key); });
    }
    return true;
  });
}

void DriverSchemes::OrphanLearner() {
  const size_t learner = cluster_->size() - 1;
  Lurk([this, learner](size_t machine) {
    const Replica* const leader = FindLed(machine, IsPromoting);
    if (leader == nullptr) return false;
    cluster_->Tell(machine, "promotes a learner, and is cut off");
    cluster_->Isolate(machine, kOrphanCutUs, DriverCluster::CutKind::kSevered);
    StrikeSuccessor(leader->group(), machine, learner);
    return true;
  });
  cluster_->Start(learner);
  world_->Await("no leader is elected", [this] { return killed_successor_.has_value(); });
  world_->RunFor(kOrphanCutUs);
  if (!world_->RunUntil([this] { return AreLeadersKnown(*world_); }))
    world_->Violate("a partition with a majority has no leader\n" + DescribeUnsettled(*world_));
  simulation_->AwaitServed();
  if (killed_successor_.has_value()) cluster_->Start(*killed_successor_);
}

void DriverSchemes::StrikeSuccessor(GroupId group, size_t former_leader, size_t learner) {
  Lurk([=, this](size_t machine) {
    const Replica* const replica = ReplicaAt(*world_, machine, group);
    if (machine == former_leader || replica == nullptr || replica->role() != Role::kPrimary)
      return false;
    cluster_->Tell(machine, "wins the election, reaches only the learner, and is killed");
    for (size_t other = 0; other < cluster_->size(); ++other) {
      if (other != learner)
        cluster_->Cut(machine, other, 1'000'000, DriverCluster::CutKind::kSevered);
    }
    world_->After(world_->rng.Between(20'000, 200'000), [this, machine] {
      cluster_->Kill(machine, DriverCluster::kForGood);
      killed_successor_ = machine;
    });
    return true;
  });
}

}  // namespace torc::cluster::sim
