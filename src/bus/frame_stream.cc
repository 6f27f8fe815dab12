#include "bus/frame_stream.h"

#include <utility>

namespace torc::cluster {
namespace {

constexpr size_t kHelloBytesMax = kFrameHeadBytes + 64 + kFrameTagBytesMax;

}  // namespace

std::optional<FrameStream::Frame> FrameStream::Next() {
  input_.Consume(std::exchange(consumed_bytes_, 0));
  frame_bytes_ = missing_bytes_ = 0;
  const std::string_view bytes = input_.bytes();
  if (bytes.size() < kFrameHeadBytes) return std::nullopt;
  const auto head = PeekFrame(bytes, identity_);
  if (!head || (!session_.ready() && head->frame_bytes > kHelloBytesMax)) return Frame{};
  if (bytes.size() < head->frame_bytes) {
    // What completes a small one should bring those behind it too.
    if (head->frame_bytes >= InputBuffer::kLargeBytesMin) {
      frame_bytes_ = head->frame_bytes;
      missing_bytes_ = head->frame_bytes - bytes.size();
    }
    return std::nullopt;
  }
  consumed_bytes_ = head->frame_bytes;
  const std::string_view frame = bytes.substr(0, head->frame_bytes);
  return Frame{*head, session_.Open(frame), frame};
}

}  // namespace torc::cluster
