#include "base/buffer.h"

#include <algorithm>

#include "base/memory.h"

namespace torc {
namespace {

constexpr size_t kBlockBytesMin = 64;
// Doubling up to here, then by half: a large reply should not hold twice its size.
constexpr size_t kDoublingBytesMax = size_t{1} << 20;

size_t GrownBytes(size_t capacity_bytes) {
  return capacity_bytes <= kDoublingBytesMax ? capacity_bytes * 2
                                             : capacity_bytes + capacity_bytes / 2;
}

}  // namespace

void Buffer::Release() {
  if (block_ == nullptr) return;
  const auto block_bytes = static_cast<int64_t>(allocated_bytes());
  Free(std::exchange(block_, nullptr));
  CountInTransit(-block_bytes);
  begin_ = end_ = 0;
}

char* Buffer::GiveAway() {
  CountInTransit(-static_cast<int64_t>(allocated_bytes()));
  begin_ = end_ = 0;
  return std::exchange(block_, nullptr);
}

void Buffer::MakeRoom(size_t n, Growth growth) {
  const size_t live = size();
  TORC_CHECK(n <= SIZE_MAX / 2 - live, "buffer size fits in memory");
  const bool mostly_consumed = begin_ >= live;
  if (mostly_consumed && block_ != nullptr && live + n <= capacity()) {
    std::memmove(bytes(), bytes() + begin_, live);
    begin_ = 0;
    end_ = live;
    return;
  }
  const bool ahead = growth == Growth::kAhead && live > 0;
  const size_t wanted = std::max({live + n, ahead ? GrownBytes(live) : 0, kBlockBytesMin});
  const size_t block_bytes = AllocationSize(wanted + kHeaderBytes);
  const auto former_bytes = static_cast<int64_t>(allocated_bytes());
  CountInTransit(static_cast<int64_t>(block_bytes));
  if (begin_ == 0 && block_ != nullptr && live > 0) {
    block_ = static_cast<char*>(live < kPurgedWhenFreedBytes
                                    ? Reallocate(block_, block_bytes)
                                    : ReallocateLarge(block_, kHeaderBytes + live, block_bytes));
  } else {
    auto* fresh = static_cast<char*>(Allocate(block_bytes));
    if (live > 0) std::memcpy(fresh + kHeaderBytes, data(), live);
    Free(block_);
    block_ = fresh;
    begin_ = 0;
    end_ = live;
  }
  if (former_bytes != 0) CountInTransit(-former_bytes);
  StoreLe(block_, block_bytes - kHeaderBytes);
}

}  // namespace torc
