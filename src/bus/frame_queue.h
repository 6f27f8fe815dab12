#pragma once

// Frames that wait for one peer, side by side in blocks. A payload is copied once, between room for
// its head and its tag; both are filled in when the block leaves, because only then is it known for
// which connection.
//
//     block: | head room | payload | tag room | head room | payload | tag room | …
//
// When too much waits, whole blocks are dropped, the oldest first.

#include <cstddef>
#include <deque>
#include <string_view>
#include <vector>

#include "base/buffer.h"
#include "bus/frame_compressor.h"
#include "cluster/wire/wire_frame.h"

namespace torc::cluster {

struct FrameBlock {
  Buffer bytes;
  size_t frames = 0;

  // Before Seal. Returns the bytes saved.
  size_t Compress(FrameCompressor* compressor, size_t tag_bytes);
  // Makes frames of the session out of what waits in the block. Once.
  void Seal(FrameSession* session, size_t tag_bytes);
};

// Blocks to be filled again, so that a turn finds their memory in the cache.
class SpareBlocks {
 public:
  Buffer Take();
  void Give(Buffer bytes);

 private:
  static constexpr size_t kSparesMax = 16;
  std::vector<Buffer> spares_;
};

class FrameQueue {
 public:
  static constexpr size_t kBlockBytes = size_t{64} << 10;

  void Add(FrameKind kind, std::string_view payload, size_t tag_bytes, SpareBlocks* spares);
  // Puts all that waits in the other queue behind what waits here.
  void Append(FrameQueue* other);
  // The oldest block.
  FrameBlock Take();
  // Drops the oldest blocks, but for the last one, until no more than so many bytes wait. Returns
  // the number of frames dropped.
  size_t ShrinkTo(size_t bytes_max, SpareBlocks* spares);
  // The same with all. Returns the number of frames.
  size_t Clear(SpareBlocks* spares);

  bool empty() const { return blocks_.empty(); }
  // As they will be on the wire.
  size_t bytes() const { return bytes_; }
  size_t allocated_bytes() const;

 private:
  std::deque<FrameBlock> blocks_;  // none is empty
  size_t bytes_ = 0;
};

}  // namespace torc::cluster
