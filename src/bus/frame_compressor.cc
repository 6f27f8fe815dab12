#include "bus/frame_compressor.h"

#include <zstd.h>

#include <algorithm>

namespace torc::cluster {
namespace {

constexpr size_t kCompressedBytesMin = 256;
constexpr int kZstdLevel = 1;

}  // namespace

void FrameCompressor::Free::operator()(ZSTD_CCtx_s* context) const {
  ZSTD_freeCCtx(context);
}

void FrameCompressor::Free::operator()(ZSTD_DCtx_s* context) const {
  ZSTD_freeDCtx(context);
}

FrameCompressor::Frame FrameCompressor::Compress(const Frame& frame) {
  const std::string_view plain = frame.payload;
  if (plain.size() < kCompressedBytesMin) return frame;
  if (compression_ == nullptr) compression_.reset(ZSTD_createCCtx());
  compressed_.resize(std::max(compressed_.size(), plain.size()));
  compressed_[0] = static_cast<char>(frame.kind);
  const size_t size_bytes = ZSTD_compressCCtx(compression_.get(), &compressed_[1], plain.size() - 2,
                                              plain.data(), plain.size(), kZstdLevel);
  if (ZSTD_isError(size_bytes) != 0) return frame;
  return {FrameKind::kCompressed, {compressed_.data(), 1 + size_bytes}};
}

std::optional<FrameCompressor::Frame> FrameCompressor::Expand(std::string_view payload) {
  if (payload.empty()) return std::nullopt;
  const auto kind = static_cast<FrameKind>(payload.front());
  payload.remove_prefix(1);
  // An unknown size and an error are both above the limit.
  const size_t size_bytes = ZSTD_getFrameContentSize(payload.data(), payload.size());
  if (kind == FrameKind::kHello || kind >= FrameKind::kCompressed || size_bytes > kFramePayloadMax)
    return std::nullopt;
  if (expansion_ == nullptr) expansion_.reset(ZSTD_createDCtx());
  expanded_.resize(std::max(expanded_.size(), size_bytes));
  const size_t result = ZSTD_decompressDCtx(expansion_.get(), expanded_.data(), size_bytes,
                                            payload.data(), payload.size());
  if (result != size_bytes) return std::nullopt;
  return Frame{kind, {expanded_.data(), size_bytes}};
}

}  // namespace torc::cluster
