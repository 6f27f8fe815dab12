#pragma once

// DriverFaults: what is done to a cluster while its clients work. Nodes are killed, restarted, held
// up, cut off, drained, and lose power or their disk; some are cut off the moment they win an election,
// or send a certain message. Two workloads also split the network, slow disks and set clocks. No fault
// goes beyond what the settings promise to survive.

#include <map>
#include <optional>
#include <utility>

#include "sim/driver/driver_run.h"
#include "sim/driver/driver_schemes.h"

namespace torc::cluster::sim {

class DriverFaults {
 public:
  // `only`: this fault again and again, and no other. The simulation must outlive it.
  DriverFaults(Simulation* simulation, Workload workload, std::optional<Ambush> only);

  // Runs the world until the last fault is over.
  void Run();
  uint64_t ambush_count() const { return ambush_count_; }

 private:
  void Plan(int64_t span_us);
  // So that a fault finds some in each of their phases.
  void BeginCallsBefore(int64_t fault_in_us);
  int64_t Duration();

  void Strike();
  void Kill(size_t machine) { cluster_->Kill(machine, Duration()); }
  void KillAll();
  void CutAllPower(size_t machine);
  void Restart(size_t machine);
  void LoseStorage(size_t machine);
  // From all others, or from some; in both directions, or in one.
  void Cut(size_t machine, int64_t for_us, bool is_whole);
  void Estrange(size_t machine);
  void Sever(size_t machine, size_t spared);
  void StrikeWinner(size_t machine);
  // Whether a node may forget now what it has acknowledged.
  bool MayForget();
  bool MayKill();
  bool MayDrain(size_t machine);

  // driver_faults_members.cc
  bool ChangesMembers() const {
    return workload_ == Workload::kElections || workload_ == Workload::kMembers;
  }
  void StrikeSurroundings(size_t machine);
  void PlanErrands(int64_t span_us);
  void Drain(size_t machine);
  void GiveUp(size_t machine);

  void Lurk();
  void Spring(size_t from, size_t to);
  void Stall(size_t from, size_t to);

  DriverWorld* world_;
  DriverCluster* cluster_;
  DriverClients* clients_;
  DriverSchemes schemes_;
  Workload workload_;
  std::optional<Ambush> only_;
  std::optional<Ambush> ambush_;  // that waits
  uint64_t ambush_count_ = 0;
  std::map<std::pair<size_t, size_t>, SimTime> stalled_until_;  // by sender and receiver
  SimTime winners_struck_until_{0};
  SimTime calm_from_{0};  // all faults so far are over, and known to be
  SimTime over_at_{0};
  int errands_left_ = 0;
  bool has_forgotten_ = false;
  bool has_drained_ = false;
};

}  // namespace torc::cluster::sim
