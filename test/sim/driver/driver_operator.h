#pragma once

// DriverOperator: what operators do to a cluster, by the manual or by accident. Each of these takes the
// place of random faults, and runs the world until it is over.

#include "sim/driver/driver_cluster.h"

namespace torc::cluster::sim {

class DriverOperator {
 public:
  // Both must outlive it.
  DriverOperator(DriverWorld* world, DriverCluster* cluster) : world_(world), cluster_(cluster) {}

  // Most nodes are lost, and CLUSTER RECOVER is confirmed. Later they come back with their disks.
  void RecoverFromLoss();
  // One node after the other gets an empty disk, as soon as the one before says that it is ready.
  void RollOutEmptyDisks();
  // Two nodes have writes that a third lacks. Both stop, and one of them comes back first, with a file
  // that was deleted or cut.
  void DamageFile();

 private:
  void ConfirmRecovery(size_t machine);

  DriverWorld* world_;
  DriverCluster* cluster_;
};

}  // namespace torc::cluster::sim
