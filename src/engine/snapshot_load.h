#pragma once

// A load under way, as engine/snapshots.cc and snapshot_load.cc share it.

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "engine/snapshots.h"
#include "persist/rdb_file.h"
#include "persist/rdb_reader.h"

namespace torc {

// A slice of loading: about a millisecond of small keys.
inline constexpr size_t kLoadKeysPerStep = 4000;

struct Snapshots::Load {
  Load(std::string path_in, std::unique_ptr<File> file_in, uint64_t size_bytes)
      : path(std::move(path_in)),
        file(std::move(file_in)),
        source(file.get()),
        reader(&source, size_bytes),
        total_bytes(size_bytes) {}

  Progress ProgressAt(int64_t now_ms) const {
    return {.done = reader.offset(), .total = total_bytes, .elapsed_ms = now_ms - began_ms};
  }

  std::string path;
  std::unique_ptr<File> file;
  RdbFileSource source;
  RdbReader reader;
  std::unique_ptr<RdbLoader> loader;
  uint64_t total_bytes = 0;
  int64_t began_ms = 0;
  ProgressLog log;
  bool told_origin = false;
};

}  // namespace torc
