// SimTier: the disk tier of a simulated process. Keys go there at random between commands, reads come
// back late and in any order, and some writes are refused. An archive is one file on the machine's disk.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "persist/cold_codec.h"
#include "sim/driver/driver_world.h"
#include "support/memory_cold_store.h"

namespace torc::cluster::sim {

class SimTier final : public MemoryColdStore {
 public:
  // As a rule it has what the machine's last process has kept.
  SimTier(DriverWorld* world, size_t machine);

  Tier& tier() { return tier_; }
  StatusOr<std::unique_ptr<ColdReader>> OpenArchive(const std::string& path, uint64_t id);

  Status Put(std::span<const Pair> pairs) override;
  void Run(std::function<void()> work) override;
  Status WriteArchive(const Rows& archived, const std::string& path, uint64_t id) override;
  void ReplaceKept(const Rows& kept) override { world_->machines[machine_].kept_rows = kept; }

 private:
  Disk* disk() { return world_->machines[machine_].disk.get(); }

  DriverWorld* world_;
  size_t machine_;
  torc::SimDisk spool_;
  TierOptions options_{.disk_bytes_max = world_->disk_bytes_max,
                       .forced = TierOptions::Forced::kRandom};
  Tier tier_{this, RdbColdCodec(), &options_, world_->rng.Next() / 2};
};

}  // namespace torc::cluster::sim
