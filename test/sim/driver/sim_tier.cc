#include "sim/driver/sim_tier.h"

#include <utility>

#include "base/bytes.h"
#include "base/small_file.h"
#include "persist/kept_tier.h"

namespace torc::cluster::sim {

SimTier::SimTier(DriverWorld* world, size_t machine) : world_(world), machine_(machine) {
  tier_.SetSpool(&spool_, ".");
  if (world->rng.Chance(0.3)) return;
  rows = world->machines[machine].kept_rows;
  (void)LoadKeptTier(disk(), "kept", &tier_).ok();  // else it has no rows
}

Status SimTier::Put(std::span<const Pair> pairs) {
  return world_->rng.Chance(0.05) ? Status::Unavailable({}) : MemoryColdStore::Put(pairs);
}

void SimTier::Run(std::function<void()> work) {
  ++world_->cold_reads;
  world_->AfterInLife(machine_, world_->Delay(world_->machines[machine_].disk_us), std::move(work));
}

Status SimTier::WriteArchive(const Rows& archived, const std::string& path, uint64_t id) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U64(id);
  for (const auto& [key, value] : archived) {
    out.Blob(key);
    out.Blob(value);
  }
  const size_t slash = path.rfind('/');
  return ReplaceWholeFile(disk(), path.substr(0, slash), path.substr(slash + 1), bytes);
}

StatusOr<std::unique_ptr<ColdReader>> SimTier::OpenArchive(const std::string& path, uint64_t id) {
  const auto bytes = ReadSmallFile(disk(), path, size_t{1} << 30);
  ByteReader in(bytes.ok() ? *bytes : std::string_view());
  if (in.U64() != id) {
    world_->Violate(HostOf(machine_) + " has a base without its archive");
    return Status::Corruption(path);
  }
  auto archive = std::make_unique<MemoryColdStore>();
  while (in.ok() && in.remaining() > 0) {
    const std::string key(in.Blob(SIZE_MAX));
    archive->rows[key] = in.Blob(SIZE_MAX);
  }
  return std::unique_ptr<ColdReader>(std::move(archive));
}

}  // namespace torc::cluster::sim
