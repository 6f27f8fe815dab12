#pragma once

// Simulation: a world with a cluster and its clients, for a random workload (driver_run.h) or for a test
// that scripts its own faults. A ClusterWatch checks the replicas at every turn. When all is mended:
//   - the cluster becomes safe again, serves every key, and all copies of each are equal;
//   - the strings' history is linearizable, and that of the lists strictly serializable, but for
//     what a recovery may lose;
//   - no lock, intent or decision of a transaction is left.

#include <cstdint>
#include <functional>
#include <string>

#include "sim/driver/clients/driver_clients.h"
#include "sim/driver/driver_cluster.h"

namespace torc::cluster::sim {

struct DriverResult {
  std::string violation{};  // empty: no rule was broken
  uint64_t trace = 0;       // a hash of all frames and replies, and their times
  uint64_t operations = 0;  // but for those with WATCH, which fail where nothing is wrong
  uint64_t operations_ok = 0;
  uint64_t watched_ok = 0;
  uint64_t queries_ok = 0;
  uint64_t jobs_delivered = 0;
  uint64_t pages_evicted = 0;  // as far as clients have noticed
  uint64_t forwarded = 0;      // commands, from one node to another
  uint64_t hot_key_hits = 0;
  uint64_t copy_reads = 0;
  uint64_t cold_reads = 0;
  uint64_t thread_moves = 0;
  uint64_t ambushes = 0;  // that were sprung
  uint64_t breaks = 0;    // in the histories of partitions: they went on without a quorum, or anew
  uint64_t copies_dropped = 0;  // as stale, ahead of their successors
  std::string story{};          // the settings, and a line for each fault
};

// Chooses the world's options and machines.
using Setup = std::function<void(DriverWorld*)>;

// Machines that are all in the config file, with the server's defaults.
struct Shape {
  size_t machines = 3;
  int64_t partitions = 8;
  int64_t copies = 3;
  void operator()(DriverWorld* world) const;
};

// Puts the machines into zones, named by one letter for each. Those of `w` are witnesses, and those of `r`
// readers. Call it when the world's options are final.
void PlaceInSites(DriverWorld* world, std::string_view zones, int64_t round_trip_us);

class Simulation {
 public:
  // No node runs yet.
  Simulation(uint64_t seed, const Setup& setup);

  // Starts the nodes of the config file, and waits until they are a cluster.
  void Found();
  // Waits until the cluster is as its topology wants it (cluster_truth.h).
  void AwaitSettled();
  // Stops the clients, and waits until each of their keys has been read.
  void AwaitServed();
  // When all faults are over: stops the clients, checks the rules above and ends the nodes.
  // kByRecovery: a partition may lose what check_losses.h says.
  enum class Losses : bool { kNone, kByRecovery };
  DriverResult Finish(Losses losses = Losses::kNone);

  DriverWorld world;
  DriverClients clients{&world};
  DriverCluster cluster;

 private:
  // Returns how many breaks the partitions had.
  uint64_t CheckHistory(Losses losses);
};

}  // namespace torc::cluster::sim
