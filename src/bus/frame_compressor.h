#pragma once

// FrameCompressor: the payloads of compressed frames (cluster/FORMAT.md). Each is compressed by itself,
// so one compressor serves all connections of a bus. A dictionary for each connection would gain more
// on short frames, but frames are long whenever a link is busy.

#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "cluster/wire/wire_frame.h"

struct ZSTD_CCtx_s;
struct ZSTD_DCtx_s;

namespace torc::cluster {

class FrameCompressor {
 public:
  struct Frame {
    FrameKind kind;
    std::string_view payload;
  };
  // Returns the frame as it is unless it gets shorter. The result is valid until the next Compress.
  Frame Compress(const Frame& frame);
  // Nothing if the payload is malformed, or would exceed kFramePayloadMax. Valid until the next Expand.
  std::optional<Frame> Expand(std::string_view payload);

 private:
  struct Free {
    void operator()(ZSTD_CCtx_s* context) const;
    void operator()(ZSTD_DCtx_s* context) const;
  };
  std::unique_ptr<ZSTD_CCtx_s, Free> compression_;
  std::unique_ptr<ZSTD_DCtx_s, Free> expansion_;
  std::vector<char> compressed_;
  std::vector<char> expanded_;
};

}  // namespace torc::cluster
