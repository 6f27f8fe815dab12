#pragma once

// LostAndFound: writes that this node had in its log and gave up, because another primary took over
// without them. Only with `write-copies 1` was any of them acknowledged. They go to a file as
// commands, which an operator can read, or send again.

#include <cstdint>
#include <string>
#include <string_view>

#include "base/buffer.h"
#include "node/wire/unit_codec.h"
#include "persist/work_queue.h"
#include "torc/env.h"

namespace torc::cluster {

class LostAndFound {
 public:
  // At this size the file is renamed to `path`.old, and a new one is started.
  static constexpr uint64_t kFileBytesMax = uint64_t{64} << 20;

  // Disk and queue must outlive it. Without a path the writes are only counted.
  LostAndFound(Disk* disk, WorkQueue* queue, std::string path)
      : disk_(disk), queue_(queue), path_(std::move(path)) {}

  // The payload of an entry; those of one group in their order.
  void Add(const SharedBytes& payload);
  // Queues the added writes for the file, and returns how many units they were.
  uint64_t Flush();

 private:
  Disk* disk_;
  WorkQueue* queue_;
  std::string path_;
  UnitAssembly parts_;
  Buffer commands_;
  uint64_t count_ = 0;
};

}  // namespace torc::cluster
