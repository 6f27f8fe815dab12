#pragma once

// The settings of the append-only log, under redis.conf's names.

#include <cstdint>
#include <string>

#include "aof/aof_thread.h"
#include "base/config.h"
#include "persist/aof_writer.h"

namespace torc {

struct AofOptions {
  bool enabled = true;
  FsyncPolicy fsync = FsyncPolicy::kEverySecond;
  std::string file_name = "appendonly.aof";
  std::string directory_name = "appendonlydir";
  bool no_sync_on_rewrite = false;
  int64_t rewrite_percentage = 100;  // growth that starts a rewrite by itself; 0: never
  int64_t rewrite_bytes_min = 64 << 20;
  bool load_truncated = true;
  AofWriter::Options writer;
  // Commands that wait for a slow disk; beyond, those who write wait too.
  int64_t backlog_bytes_max = 64 << 20;
};

struct AofHooks {
  ConfigApply switched;        // appendonly
  ConfigApply policy_changed;  // appendfsync
};

void DeclareAofOptions(ConfigRegistry& config, AofOptions* options, const AofHooks& hooks);

}  // namespace torc
