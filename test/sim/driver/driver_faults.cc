#include "sim/driver/driver_faults.h"

#include <algorithm>

#include "base/text.h"
#include "node/wire/txn_times.h"
#include "sim/driver/cluster_truth.h"

namespace torc::cluster::sim {
namespace {

constexpr int64_t kFaultsUs = 8'000'000;
constexpr int64_t kMembersFaultsUs = 16'000'000;
constexpr int64_t kHealingFaultsUs = 30'000'000;
constexpr int64_t kFaultUsMax = 2'500'000;
// Until the health of all nodes shows that one has forgotten.
constexpr int64_t kNoticedUs = 6'000'000;

}  // namespace

DriverFaults::DriverFaults(Simulation* simulation, Workload workload, std::optional<Ambush> only)
    : world_(&simulation->world),
      cluster_(&simulation->cluster),
      clients_(&simulation->clients),
      schemes_(simulation),
      workload_(workload),
      only_(only) {
  world_->on_call_message = [this](CallMessage::Kind kind, size_t from, size_t to) {
    if (ambush_.has_value() && ambush_->kind == kind) Spring(from, to);
    const auto stalled = stalled_until_.find({from, to});
    return stalled == stalled_until_.end() ? 0
                                           : std::max<int64_t>(stalled->second - world_->now(), 0);
  };
  world_->on_elected = [this](size_t machine) {
    if (world_->now() < winners_struck_until_ && world_->rng.Chance(0.5)) StrikeWinner(machine);
  };
}

void DriverFaults::Run() {
  if (workload_ == Workload::kSchemes) return schemes_.Run();
  int64_t span_us = workload_ == Workload::kHealing ? kHealingFaultsUs : kFaultsUs;
  if (workload_ == Workload::kMembers) {
    span_us = kMembersFaultsUs;
    PlanErrands(span_us);
  } else {
    for (size_t i = world_->options.nodes.size(); i < cluster_->size(); ++i)
      world_->After(Duration(), [this, i] { cluster_->Start(i); });
  }
  Plan(span_us);
  world_->RunFor(span_us);
  ambush_.reset();
  if (errands_left_ > 0)
    world_->Await("a node is never drained, or never dispensable",
                  [this] { return errands_left_ == 0; });
  world_->RunFor(std::max(kFaultUsMax, over_at_ - world_->now()));
}

void DriverFaults::Plan(int64_t span_us) {
  Rng& rng = world_->rng;
  const bool has_transactions = workload_ == Workload::kTransactions;
  const bool has_elections = workload_ == Workload::kElections;
  // Among many other faults an ambush would seldom find a transaction that gets far.
  const bool has_only_ambushes = only_.has_value() || (has_transactions && rng.Chance(0.4));
  if (!has_only_ambushes && rng.Chance(has_elections ? 0.6 : 0.3))
    winners_struck_until_ = world_->now() + kFaultsUs;
  if (has_elections && rng.Chance(0.7)) {
    world_->storm_until = world_->now() + span_us;
    world_->storm_loss = 0.1 * static_cast<double>(rng.Below(4));
  }
  const int64_t count_max = (has_transactions || has_elections) && !has_only_ambushes ? 30 : 14;
  for (int64_t count = rng.Between(3, count_max); count > 0; --count) {
    const int64_t in_us = rng.Between(0, span_us);
    if (has_only_ambushes || (has_transactions && rng.Chance(0.2))) {
      world_->After(in_us, [this] { Lurk(); });
      continue;
    }
    world_->After(in_us, [this] { Strike(); });
    if (world_->options.has_standalone_port()) BeginCallsBefore(in_us);
  }
}

void DriverFaults::BeginCallsBefore(int64_t fault_in_us) {
  constexpr int kCount = 4;
  for (int i = 0; i < kCount; ++i) {
    const int64_t ahead_us = world_->rng.Between(0, 12 * world_->network_us + 1'000);
    world_->After(std::max<int64_t>(fault_in_us - ahead_us, 0), [this] {
      workload_ == Workload::kTransactions ? clients_->BeginOneOff() : clients_->BeginPipeline();
    });
  }
}

// Some faults of a cache outlast cluster-replace-after.
int64_t DriverFaults::Duration() {
  Rng& rng = world_->rng;
  int64_t us = rng.Between(1, rng.Chance(0.3) ? 50'000 : kFaultUsMax);
  if (workload_ == Workload::kHealing && rng.Chance(0.2))
    us += world_->options.live.replace_after_s * 1'500'000;
  over_at_ = std::max(over_at_, world_->now() + us);
  return us;
}

// --- Faults at any moment

void DriverFaults::Strike() {
  const size_t machine = world_->rng.Below(cluster_->size());
  DriverProcess* const process = cluster_->process(machine);
  if (process == nullptr) return;
  if (ChangesMembers() && world_->rng.Chance(0.3)) return StrikeSurroundings(machine);
  switch (world_->rng.Below(10)) {
    case 0:
      if (!MayKill()) return;
      cluster_->Tell(machine, "is killed");
      return Kill(machine);
    case 1:
      if (world_->options.durability == DurabilitySetting::kDisk && world_->rng.Chance(0.5))
        return CutAllPower(machine);
      if (world_->options.durability == DurabilitySetting::kMem) return;
      cluster_->Tell(machine, "is killed with all others");
      return KillAll();
    case 2:
      if (!MayKill()) return;
      cluster_->Tell(machine, "is restarted in order");
      return Restart(machine);
    case 3:
      cluster_->Tell(machine, "is suspended");
      return cluster_->Suspend(machine, Duration());
    case 4:
      cluster_->Tell(machine, "has a thread held up");
      return process->HoldUp(world_->rng.Below(process->thread_count()), Duration());
    case 5:
      return LoseStorage(machine);
    case 6:
      if (!MayDrain(machine)) return;
      cluster_->Tell(machine, "is drained");
      Call(world_, machine, {{{"CLUSTER", "DRAIN"}}});
      return;
    default:
      if (workload_ == Workload::kElections && world_->rng.Chance(0.3)) return Estrange(machine);
      cluster_->Tell(machine, "is cut off");
      // Some cables are pulled with a reset: the others are quick to elect, and it is slow to notice.
      if (world_->rng.Chance(0.3)) process->host().ResetPeers();
      return Cut(machine, Duration(), world_->rng.Chance(0.6));
  }
}

void DriverFaults::KillAll() {
  for (size_t i = 0; i < cluster_->size(); ++i) {
    if (cluster_->process(i) != nullptr) Kill(i);
  }
  calm_from_ = over_at_ + kNoticedUs;
}

void DriverFaults::CutAllPower(size_t machine) {
  cluster_->Tell(machine, "loses power with all others");
  for (size_t i = 0; i < cluster_->size(); ++i) {
    if (cluster_->process(i) != nullptr) cluster_->Lose(DriverCluster::Loss::kPower, i, Duration());
  }
  calm_from_ = over_at_ + kNoticedUs;
}

void DriverFaults::Restart(size_t machine) {
  cluster_->process(machine)->Leave([this, machine] { Kill(machine); });
}

void DriverFaults::LoseStorage(size_t machine) {
  const bool is_wiped = world_->rng.Chance(0.4);
  const ClusterOptions& options = world_->options;
  const bool is_kept = !is_wiped && options.durability == DurabilitySetting::kDisk;
  // Whoever finds its log shorter than it was cannot tell what an only copy has lost.
  if (!is_wiped && !is_kept && !IsDiskless(options) && options.copies < 3) return;
  if (!is_kept && !(IsDiskless(options) ? MayKill() : MayForget())) return;
  if (!is_kept) world_->forgotten_at = world_->now();
  cluster_->Tell(machine, is_wiped ? "loses its disk" : "loses power");
  cluster_->Lose(is_wiped ? DriverCluster::Loss::kDisk : DriverCluster::Loss::kPower, machine,
                 Duration());
}

void DriverFaults::Cut(size_t machine, int64_t for_us, bool is_whole) {
  for (size_t other = 0; other < cluster_->size(); ++other) {
    for (const auto& [from, to] : {std::pair(machine, other), std::pair(other, machine)}) {
      if (is_whole || world_->rng.Chance(0.5)) cluster_->Cut(from, to, for_us);
    }
  }
}

// Two nodes do not hear one another, while the others, whose votes both want, restart within moments.
void DriverFaults::Estrange(size_t machine) {
  Rng& rng = world_->rng;
  const size_t stranger = (machine + 1 + rng.Below(cluster_->size() - 1)) % cluster_->size();
  cluster_->Tell(machine, "is cut off from " + HostOf(stranger) + ", and the others restart");
  cluster_->Cut(machine, stranger, kFaultUsMax);
  cluster_->Cut(stranger, machine, kFaultUsMax);
  for (size_t other = 0; other < cluster_->size(); ++other) {
    if (other == machine || other == stranger) continue;
    world_->After(rng.Between(900'000, kFaultUsMax), [this, other] {
      if (cluster_->process(other) != nullptr)
        cluster_->Kill(other, world_->rng.Between(1, 50'000));
    });
  }
}

void DriverFaults::Sever(size_t machine, size_t spared) {
  const int64_t for_us = world_->rng.Between(kFaultUsMax / 3, kFaultUsMax);
  for (size_t other = 0; other < cluster_->size(); ++other) {
    if (other != spared) cluster_->Cut(machine, other, for_us, DriverCluster::CutKind::kSevered);
  }
}

// It is heard no more, so it keeps entries that nobody else has: perhaps beyond a restart. Or it is
// heard for about one more round trip, so that some others have them.
void DriverFaults::StrikeWinner(size_t machine) {
  Rng& rng = world_->rng;
  cluster_->Tell(machine, "wins an election, and is cut off");
  if (workload_ == Workload::kElections && rng.Chance(0.6)) {
    const int64_t round_trip_us = 2 * (world_->network_us + world_->machines[machine].disk_us);
    world_->After(rng.Between(0, 3 * round_trip_us), [this, machine] { Sever(machine, machine); });
  } else {
    Sever(machine, machine);
  }
  if (rng.Chance(0.5) || !MayKill()) return;
  world_->AfterInLife(machine, rng.Between(1, 300'000), [this, machine] { Kill(machine); });
}

// Where members change by themselves, only while all is well. Else once in a run, at any moment, if two
// other copies are left.
bool DriverFaults::MayForget() {
  if (workload_ != Workload::kHealing && !ChangesMembers())
    return world_->options.copies == 3 && !std::exchange(has_forgotten_, true);
  // Two copies are founded without witnesses, and get them once all nodes have said that they can.
  // So does a cluster that was down to two nodes.
  if (world_->options.copies == 2 && world_->options.nodes.size() > 2 && !DoWitnessesVote(*world_))
    return false;
  const bool is_calm = world_->now() > std::max(calm_from_, over_at_) && world_->cuts.empty() &&
                       world_->now() > world_->storm_until && cluster_->IsSafe(cluster_->size());
  if (is_calm) calm_from_ = world_->now() + kNoticedUs;
  return is_calm;
}

bool DriverFaults::MayKill() {
  return DurabilityOf(world_->options) != Durability::kMem ||
         world_->options.live.on_quorum_loss != OnQuorumLoss::kWait || MayForget();
}

// Once in a run, and only if three members stay: fewer have a single voter on the topology.
bool DriverFaults::MayDrain(size_t machine) {
  const auto health = cluster_->process(machine)->health();
  // With sites the run ends by checking that all nodes are members.
  const bool has_sites = world_->machines[machine].options.has_value();
  return workload_ != Workload::kHealing && workload_ != Workload::kMembers && !has_sites &&
         health->nodes.size() > 3 && health->findings.empty() && !std::exchange(has_drained_, true);
}

// --- Faults that wait for a message of a transaction

void DriverFaults::Lurk() {
  using Kind = CallMessage::Kind;
  constexpr Kind kKinds[] = {Kind::kRun,    Kind::kRun,     Kind::kPrepare, Kind::kDecide,
                             Kind::kCommit, Kind::kApplied, Kind::kAnswer};
  Rng& rng = world_->rng;
  const auto blow =
      static_cast<Ambush::Blow>(rng.Below(static_cast<uint64_t>(Ambush::Blow::kCount)));
  ambush_ = only_.value_or(Ambush{kKinds[rng.Below(std::size(kKinds))],
                                  rng.Chance(0.4) ? Ambush::Blow::kStallLink : blow});
  clients_->BeginOneOff();
}

// Called within the sender's turn.
void DriverFaults::Spring(size_t from, size_t to) {
  using Blow = Ambush::Blow;
  const Ambush ambush = *std::exchange(ambush_, std::nullopt);
  ++ambush_count_;
  cluster_->Tell(from,
                 Format("sends message %d to %s, and blow %d falls", static_cast<int>(ambush.kind),
                        HostOf(to).c_str(), static_cast<int>(ambush.blow)));
  if (ambush.blow == Blow::kStallLink) return Stall(from, to);
  if (ambush.blow == Blow::kMuteReceiver) {
    world_->without_raft = to;
    return world_->After(kFaultUsMax / 2, [world = world_] { world->without_raft.reset(); });
  }
  if (ambush.blow == Blow::kSeverSender || ambush.blow == Blow::kEndSender) Sever(from, to);
  world_->AfterInLife(from, 0, [this, ambush, from, to] {
    if (ambush.blow == Blow::kEndSender) Kill(from);
    if (ambush.blow == Blow::kIsolateSender) Cut(from, kFaultUsMax, true);
    if (ambush.blow == Blow::kKillReceiver && cluster_->process(to) != nullptr) Kill(to);
    if (ambush.blow == Blow::kRestartSender) Restart(from);
    if (ambush.blow == Blow::kKillAll) KillAll();
  });
}

// Half of the time the sender's other links follow, behind what this turn sends.
void DriverFaults::Stall(size_t from, size_t to) {
  Rng& rng = world_->rng;
  const SimTime until = world_->now() + kLockLeaseUs + rng.Between(30'000, 190'000);
  stalled_until_[{from, to}] = until;
  for (size_t other = rng.Chance(0.5) ? 0 : cluster_->size(); other < cluster_->size(); ++other)
    world_->After(1, [this, from, other, until] { stalled_until_[{from, other}] = until; });
  // Others are to want the keys whose locks run out.
  for (int i = 0; i < 8; ++i)
    world_->After(kLockLeaseUs + rng.Between(0, 100'000), [this] { clients_->BeginOneOff(); });
}

}  // namespace torc::cluster::sim
