#pragma once

// FirstCopy: the data set of one instant as an RDB file, on its way to those who begin to follow:
// made once for all that ask while it is made, and sent while it is. One thread makes it, the
// shards of the replicas read it.

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "base/progress.h"
#include "replication/copy_spool.h"
#include "store/type_ops.h"

namespace torc {

struct FirstCopy {
  enum class State : uint8_t { kMade, kWhole, kFailed };  // kMade: it is being made

  std::string path;
  std::shared_ptr<CopySpool> spool;  // not null: it is streamed through this, and has no file
  uint64_t position = 0;             // of the stream: what changes from then on begins here
  bool functions_only = false;
  RdbDialect dialect = RdbDialect::kOwn;
  int64_t began_ms = 0;
  ProgressLog log;                         // of the thread that makes it
  std::atomic<uint64_t> written_bytes{0};  // may be read; all of them before it is whole
  std::atomic<State> state{State::kMade};
};

}  // namespace torc
