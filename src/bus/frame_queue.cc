#include "bus/frame_queue.h"

#include <cstring>
#include <span>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"

namespace torc::cluster {
namespace {

// What a frame is to become, at the beginning of the room for its head.
struct Note {
  uint32_t payload_bytes;
  FrameKind kind;
};
static_assert(sizeof(Note) <= kFrameHeadBytes);

}  // namespace

size_t FrameBlock::Compress(FrameCompressor* compressor, size_t tag_bytes) {
  size_t end = 0;
  for (size_t at = 0; at < bytes.size();) {
    const Note note = LoadLe<Note>(bytes.data() + at);
    const auto [kind, payload] = compressor->Compress(
        {note.kind, {bytes.data() + at + kFrameHeadBytes, note.payload_bytes}});
    StoreLe(bytes.data() + end, Note{static_cast<uint32_t>(payload.size()), kind});
    std::memmove(bytes.data() + end + kFrameHeadBytes, payload.data(), payload.size());
    at += kFrameHeadBytes + note.payload_bytes + tag_bytes;
    end += kFrameHeadBytes + payload.size() + tag_bytes;
  }
  const size_t saved_bytes = bytes.size() - end;
  bytes.Truncate(end);
  return saved_bytes;
}

void FrameBlock::Seal(FrameSession* session, size_t tag_bytes) {
  std::span<char> rest(bytes.data(), bytes.size());
  while (!rest.empty()) {
    const Note note = LoadLe<Note>(rest.data());
    const size_t frame_bytes = kFrameHeadBytes + note.payload_bytes + tag_bytes;
    session->SealInPlace(note.kind, rest.first(frame_bytes));
    rest = rest.subspan(frame_bytes);
  }
}

Buffer SpareBlocks::Take() {
  if (spares_.empty()) return {};
  Buffer bytes = std::move(spares_.back());
  spares_.pop_back();
  return bytes;
}

void SpareBlocks::Give(Buffer bytes) {
  // One that was made for a single large frame would be kept for small ones.
  const bool usual =
      bytes.capacity() >= FrameQueue::kBlockBytes && bytes.capacity() < 2 * FrameQueue::kBlockBytes;
  if (!usual || spares_.size() >= kSparesMax) return;
  bytes.Clear();
  spares_.push_back(std::move(bytes));
}

void FrameQueue::Add(FrameKind kind, std::string_view payload, size_t tag_bytes,
                     SpareBlocks* spares) {
  TORC_CHECK(payload.size() <= kFramePayloadMax, "a payload within its limit");
  const size_t frame_bytes = kFrameHeadBytes + payload.size() + tag_bytes;
  if (blocks_.empty() || blocks_.back().bytes.free_bytes() < frame_bytes) {
    Buffer bytes = frame_bytes <= kBlockBytes ? spares->Take() : Buffer();
    bytes.ReserveLast(std::max(frame_bytes, kBlockBytes));
    blocks_.push_back({.bytes = std::move(bytes)});
  }
  FrameBlock& block = blocks_.back();
  char* const at = block.bytes.Reserve(frame_bytes);
  StoreLe(at, Note{static_cast<uint32_t>(payload.size()), kind});
  if (!payload.empty()) std::memcpy(at + kFrameHeadBytes, payload.data(), payload.size());
  block.bytes.Commit(frame_bytes);
  ++block.frames;
  bytes_ += frame_bytes;
}

void FrameQueue::Append(FrameQueue* other) {
  for (FrameBlock& block : other->blocks_) blocks_.push_back(std::move(block));
  bytes_ += other->bytes_;
  other->blocks_.clear();
  other->bytes_ = 0;
}

FrameBlock FrameQueue::Take() {
  FrameBlock block = std::move(blocks_.front());
  blocks_.pop_front();
  bytes_ -= block.bytes.size();
  return block;
}

size_t FrameQueue::ShrinkTo(size_t bytes_max, SpareBlocks* spares) {
  size_t frames = 0;
  while (bytes_ > bytes_max && blocks_.size() > 1) {
    FrameBlock block = Take();
    frames += block.frames;
    spares->Give(std::move(block.bytes));
  }
  return frames;
}

size_t FrameQueue::Clear(SpareBlocks* spares) {
  size_t frames = ShrinkTo(0, spares);
  if (!blocks_.empty()) {
    FrameBlock block = Take();
    frames += block.frames;
    spares->Give(std::move(block.bytes));
  }
  return frames;
}

size_t FrameQueue::allocated_bytes() const {
  size_t sum = 0;
  for (const FrameBlock& block : blocks_) sum += block.bytes.allocated_bytes();
  return sum;
}

}  // namespace torc::cluster
