#pragma once

// DriverSchemes: faults of several steps, each of which waits for a state of some replica. Random faults
// would need millions of seeds to line up like that.

#include <functional>
#include <optional>

#include "sim/driver/simulation.h"

namespace torc::cluster::sim {

class DriverSchemes {
 public:
  static constexpr int64_t kDeposeUsMax = 3'500'000;

  explicit DriverSchemes(Simulation* simulation);

  // Each scheme once, in a cluster without other faults.
  void Run();
  // A leader's consensus thread stands still while acknowledgements are on their way to it. The others
  // elect a new leader and write, and then clients read at the old one, which takes the acknowledgements
  // for new. All is over after kDeposeUsMax.
  void Depose(size_t machine);

 private:
  // The last machine joins. A leader is cut off while it alone knows that the learner is a voter. Its
  // successor reaches only the learner, and is killed. Now the newest log is that of a replica which
  // does not know that it may vote, and nobody else can win. Runs until all keys are served again.
  void OrphanLearner();
  // After each turn of a consensus thread `strikes` is called with its machine, until it returns true.
  void Lurk(std::function<bool(size_t)> strikes);
  // Some partition that the machine leads, of which `holds` is true.
  const Replica* FindLed(size_t machine, const std::function<bool(const Replica&)>& holds) const;
  void StrikeSuccessor(GroupId group, size_t former_leader, size_t learner);

  Simulation* simulation_;
  DriverWorld* world_;
  DriverCluster* cluster_;
  std::function<bool(size_t)> strikes_;
  std::optional<size_t> killed_successor_;
};

}  // namespace torc::cluster::sim
