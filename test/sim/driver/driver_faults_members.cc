// DriverFaults: what only the workloads `elections` and `members` do.

#include "sim/driver/clients/client_call.h"
#include "sim/driver/cluster_truth.h"
#include "sim/driver/driver_faults.h"

namespace torc::cluster::sim {
namespace {

constexpr int64_t kErrandRetryUs = 300'000;

}  // namespace

// Faults of the network, the disk or the clock, and DriverSchemes::Depose.
void DriverFaults::StrikeSurroundings(size_t machine) {
  Rng& rng = world_->rng;
  DriverMachine* const struck = &world_->machines[machine];
  const size_t count = cluster_->size();
  const int64_t for_us = Duration();
  switch (rng.Below(7)) {
    case 0: {
      const uint64_t inside = rng.Next() | uint64_t{1} << machine;
      cluster_->Tell(machine, "is split off with some others");
      return cluster_->Split([=](size_t other) { return (inside >> other & 1) != 0; }, for_us);
    }
    case 1:
      cluster_->Tell(machine, "hears only its two neighbours, as all others do");
      for (size_t from = 0; from < count; ++from) {
        for (size_t step = 2; step + 1 < count; ++step)
          cluster_->Cut(from, (from + step) % count, for_us);
      }
      return;
    case 2: {
      cluster_->Tell(machine, "has a slow disk");
      const int64_t more_us = rng.Between(5'000, 100'000);
      struck->disk_us += more_us;
      return world_->After(for_us, [=] { struck->disk_us -= more_us; });
    }
    case 3: {
      cluster_->Tell(machine, "has its wall clock set wrong by a minute");
      const int64_t by_ms = rng.Chance(0.5) ? 60'000 : -60'000;
      struck->clock.JumpWall(by_ms);
      return world_->After(for_us, [=] { struck->clock.JumpWall(-by_ms); });
    }
    case 4:
      cluster_->Tell(machine, "has its connections reset");
      return struck->process->host().ResetPeers();
    case 5:
      cluster_->Tell(machine, "is in a storm, as all others are");
      world_->storm_until = std::max(world_->storm_until, world_->now() + for_us);
      world_->storm_loss = 0.1;
      return;
    default:
      over_at_ = std::max(over_at_, world_->now() + DriverSchemes::kDeposeUsMax);
      return schemes_.Depose(machine);
  }
}

// The machines beyond the config file join. In most runs one of the others is drained, and one is lost for good.
void DriverFaults::PlanErrands(int64_t span_us) {
  Rng& rng = world_->rng;
  const auto plan = [&](std::function<void()> errand) {
    world_->After(rng.Between(0, span_us * 2 / 3), std::move(errand));
  };
  const size_t listed = world_->options.nodes.size();
  for (size_t i = listed; i < cluster_->size(); ++i) {
    world_->machines[i].is_absent = true;
    plan([this, i] { cluster_->Start(i); });
  }
  const size_t first = rng.Below(listed);
  const size_t second = (first + 1 + rng.Below(listed - 1)) % listed;
  if (rng.Chance(0.7)) {
    ++errands_left_;
    plan([this, first] { Drain(first); });
  }
  if (rng.Chance(0.7)) {
    ++errands_left_;
    plan([this, second] { GiveUp(second); });
  }
}

// The operator asks until the node has left, and then turns the machine off.
void DriverFaults::Drain(size_t machine) {
  const Node* const node = NodeAt(*world_, machine);
  const TopologyNode* const known = node == nullptr ? nullptr : node->topology().Find(node->id());
  if (node != nullptr && known == nullptr && has_drained_ && node->founded() &&
      node->groups().replicas().empty()) {
    cluster_->Tell(machine, "has been drained, and is turned off");
    --errands_left_;
    return cluster_->Kill(machine, DriverCluster::kForGood);
  }
  if (known != nullptr && known->status == NodeStatus::kActive) {
    Call(world_, machine, {{{"CLUSTER", "DRAIN"}}});
    has_drained_ = true;
  }
  world_->After(kErrandRetryUs, [this, machine] { Drain(machine); });
}

void DriverFaults::GiveUp(size_t machine) {
  if (cluster_->process(machine) == nullptr || !MayForget())
    return world_->After(kErrandRetryUs, [this, machine] { GiveUp(machine); });
  cluster_->Tell(machine, "is lost for good");
  --errands_left_;
  cluster_->Lose(DriverCluster::Loss::kDisk, machine, DriverCluster::kForGood);
}

}  // namespace torc::cluster::sim
