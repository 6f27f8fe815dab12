#pragma once

// DriverCluster: the processes of a DriverWorld, what can be done to them, and what they come to.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "sim/driver/cluster_watch.h"
#include "sim/driver/driver_process.h"

namespace torc::cluster::sim {

class DriverCluster {
 public:
  // The world's machines and options are chosen by now.
  explicit DriverCluster(DriverWorld* world);

  size_t size() const { return processes_.size(); }
  // Null: none runs.
  DriverProcess* process(size_t machine) { return processes_[machine].get(); }
  ClusterWatch& watch() { return watch_; }

  // Unless it runs.
  void Start(size_t machine);
  // As kill -9 does; it starts again after that time. kForGood: only Start brings it back.
  static constexpr int64_t kForGood = INT64_MAX;
  void Kill(size_t machine, int64_t for_us);
  // The same, but no peer is told, and the disk keeps only what was synced, or nothing.
  enum class Loss : bool { kPower, kDisk };
  void Lose(Loss loss, size_t machine, int64_t for_us);
  // Nothing gets through in this direction. kSevered: nor what is on its way.
  enum class CutKind : bool { kPlain, kSevered };
  void Cut(size_t from, size_t to, int64_t for_us, CutKind kind = CutKind::kPlain);
  // From all others, in both directions.
  void Isolate(size_t machine, int64_t for_us, CutKind kind = CutKind::kPlain);
  // The machines for which `is_inside` holds from the others, in both directions.
  void Split(const std::function<bool(size_t)>& is_inside, int64_t for_us,
             CutKind kind = CutKind::kPlain);
  // As SIGSTOP does.
  void Suspend(size_t machine, int64_t for_us);

  // Whether the first so many machines run, unless absent, and say that every key has all its copies.
  bool IsSafe(size_t machine_count) const;
  bool AreCopiesEqual(const std::vector<std::string>& keys) const;
  bool HasTransactions() const;

  // Adds a line to the story of the run.
  void Tell(size_t machine, const std::string& what);
  const std::string& story() const { return story_; }

 private:
  void Drop(size_t machine, int64_t for_us);

  DriverWorld* world_;
  ClusterWatch watch_;
  std::vector<std::unique_ptr<DriverProcess>> processes_;  // by machine
  std::string story_;
};

}  // namespace torc::cluster::sim
