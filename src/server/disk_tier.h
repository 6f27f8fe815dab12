#pragma once

// DiskTier: the disk tier of a server (store/tier/README.md): its settings, its store, and its section
// of INFO. It does nothing without maxdisk.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/config.h"
#include "command/services.h"
#include "crypt/encrypted_disk.h"
#include "engine/shard.h"
#include "lsm/lsm_store.h"
#include "store/tier/tier.h"

namespace torc {

class DiskTier {
 public:
  // Both must outlive it, and it must outlive all shards.
  DiskTier(ConfigRegistry& config, EngineOptions* engine);

  // Whether the settings fit together.
  Status Check() const;
  // The file descriptors that it may need.
  int64_t descriptor_count() const;
  // Before the shards are made: it may change their hash seed to that of the rows it has kept.
  Status Open(EncryptedDisk* disk, uint64_t seed);
  // Before the shard has keys. `wake` makes its loop turn, from any thread.
  void Serve(Shard* shard, std::function<void()> wake);
  // Drops the kept state that no snapshot has claimed.
  void NoteLoaded();
  void EverySecond();
  // Before the shards' loops end.
  void StopThreads();

 private:
  LsmOptions StoreOptions() const;
  Status ApplyLimit() const;
  void WriteInfo(InfoWriter& out, const ProcessServices& process) const;

  EngineOptions* engine_;
  TierOptions options_;
  std::unique_ptr<DirectoryLock> lock_;
  std::unique_ptr<LsmStore> store_;  // null: there is no tier
  std::optional<Tier> tier_;
  bool was_full_ = false;
};

}  // namespace torc
