#pragma once

// The allocator behind values, tables and buffers: jemalloc, or the C library's under sanitizers.
// The only place that names it. All functions may be called from any thread; memory may be freed on
// any thread.

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>
#include <utility>

#include "base/share_count.h"

namespace torc {

// Never returns null: running out of memory is fatal, with a message. size_bytes > 0.
void* Allocate(size_t size_bytes);
// All zeros. Of a large block that costs next to nothing: its pages come cleared, when they are
// used.
void* AllocateZeroed(size_t size_bytes);
// Aligned to a 64-byte cache line; size_bytes must be a multiple of 64.
void* AllocateLines(size_t size_bytes);
// Grows or shrinks, perhaps moving; keeps the first min(old, new) bytes.
void* Reallocate(void* p, size_t size_bytes);
// p may be null.
void Free(void* p);
// Grows a block of megabytes that has `used_bytes` in use. If it has to move, the old pages go back to
// the system while they are copied, so the process never holds both.
void* ReallocateLarge(void* p, size_t used_bytes, size_t new_size_bytes);
// Reallocate and Free for a block that was last asked for with `size_bytes`. The
// allocator need not look its size up, which is a cache miss.
void* Reallocate(void* p, size_t size_bytes, size_t new_size_bytes);
void Free(void* p, size_t size_bytes);
// Makes an object in a block from Allocate.
template <typename T, typename... Args>
T* NewAllocated(Args&&... args) {
  return new (Allocate(sizeof(T))) T(std::forward<Args>(args)...);
}
// Destroys an object that was made in a block from Allocate, and frees the block. It may be null.
template <typename T>
void DeleteAllocated(T* object) {
  if (object != nullptr) object->~T();
  Free(object);
}
// Blocks of so many bytes give their pages back while they are freed, which takes 0.1 ms a MB.
inline constexpr size_t kPurgedWhenFreedBytes = size_t{8} << 20;
// Gives the last `size_bytes` of what lies between `begin` and `end` back to the system, in whole
// pages, ahead of the block that they are in. Returns where what is left ends: slice by slice, no
// page is forgotten.
char* DiscardTail(char* begin, char* end, size_t size_bytes);
// Writes zeros. Many of them cost next to nothing where no page was in use yet.
void ClearBytes(char* begin, size_t size_bytes);
// Bytes that the block of `p` really holds (its size class).
size_t UsableSize(const void* p);
// The size class that a request of size_bytes gets: what it will cost.
size_t AllocationSize(size_t size_bytes);

struct AllocatorStats {
  size_t allocated_bytes = 0;  // asked for by the program and not freed, rounded up to size classes
  size_t active_bytes = 0;     // pages with at least one live block
  size_t resident_bytes = 0;   // pages backed by memory
  size_t retained_bytes = 0;   // address space kept for reuse
  size_t muzzy_bytes = 0;      // pages that the kernel may take back
  size_t counted_bytes = 0;    // part of allocated_bytes: as CountedBytes
};
// Refreshes the allocator's figures, for which it walks all arenas: some 20 microseconds. Under
// sanitizers only allocated_bytes and counted_bytes are known.
AllocatorStats ReadAllocatorStats();
// The same as of the last refresh, without counted_bytes, for next to nothing: what one command tells in
// several places needs one refresh.
AllocatorStats LastAllocatorStats();
// Bytes allocated now, for the same price as ReadAllocatorStats.
size_t AllocatedBytes();
// How often the figures were refreshed; under sanitizers, by the calling thread.
uint64_t AllocatorRefreshCount();

// Memory in transit is that of all Buffers: replies, frames, logs and snapshots on their way out. It
// drains by itself and no eviction shrinks it, so it does not count against maxmemory.
// Call it before such a block is allocated, and with a negative size after it is freed: then no other
// thread takes the block for data.
void CountInTransit(int64_t bytes);
size_t TransitBytes();
// AllocatedBytes without those in transit: what maxmemory limits.
size_t CountedBytes();

// Adds so many bytes to those in transit, `kTimes` times, for as long as it lives.
template <int64_t kTimes>
class MemoryClaim {
 public:
  MemoryClaim() = default;
  explicit MemoryClaim(size_t bytes) { Set(bytes); }
  MemoryClaim(MemoryClaim&& other) noexcept : bytes_(std::exchange(other.bytes_, 0)) {}
  MemoryClaim& operator=(MemoryClaim&& other) noexcept {
    std::swap(bytes_, other.bytes_);
    return *this;
  }
  ~MemoryClaim() { Set(0); }

  void Set(size_t bytes) {
    if (bytes != bytes_)
      CountInTransit(kTimes * static_cast<int64_t>(bytes - std::exchange(bytes_, bytes)));
  }

 private:
  size_t bytes_ = 0;
};
// Has bytes that are in no Buffer count as in transit.
using TransitClaim = MemoryClaim<1>;
// Has some bytes of buffers count against maxmemory after all, such as a value that is arriving.
using CountedClaim = MemoryClaim<-1>;

// The process's CountedBytes, exact at each Sync and between them as far as the thread that
// called it allocates and frees: reading costs a few loads, so it can be asked at every command.
class MemoryMeter {
 public:
  // To be called now and then, always by the same thread: it counts what other threads did.
  void Sync();
  // From now on it counts the calling thread; Sync does that, too.
  void CountThisThread();
  size_t allocated_bytes() const { return base_bytes_ + thread_bytes(); }
  // The part of the thread it counts: what it allocated less what it freed, which may have
  // been another's (it wraps). Any thread may ask while that one lives.
  size_t thread_bytes() const;
  // All that this thread has ever allocated.
  uint64_t turnover_bytes() const {
    return allocated_ == nullptr ? 0 : __atomic_load_n(allocated_, __ATOMIC_RELAXED);
  }
  // As CountedBytes, or the gauge.
  size_t MeasureProcess() const { return gauge_ == nullptr ? CountedBytes() : gauge_(); }
  // For a simulator, whose processes share the allocator: from now on all figures are the gauge's.
  void MeasureBy(std::function<size_t()> gauge);

 private:
  // Counters of the allocator's for the thread of the last Sync; null before it.
  const uint64_t* allocated_ = nullptr;
  const uint64_t* freed_ = nullptr;
  const uint64_t* unmetered_ = nullptr;
  size_t base_bytes_ = 0;  // all that thread_bytes does not tell; wraps
  std::function<size_t()> gauge_;
};

// While one lives, meters do not count what its thread allocates and frees. For memory that one thread
// allocates and another frees, in a steady stream: it counts as other threads' does, at each Sync.
class Unmetered {
 public:
  Unmetered();
  ~Unmetered();
  Unmetered(const Unmetered&) = delete;
  Unmetered& operator=(const Unmetered&) = delete;

 private:
  size_t metered_bytes_;
};

// Moves blocks out of pages that are sparsely used, so that those can be given back.
class BlockMover {
 public:
  enum class What : uint8_t {
    kSparse,
    kEverything,  // for tests: whoever has forgotten where a block lies now is found out
  };
  explicit BlockMover(What what = What::kSparse) : what_(what) {}

  // The block's new place, its bytes copied and the old one freed; `p` itself if it lies well, or
  // is too large to share its pages. With an allocator that tells nothing, nothing moves.
  void* Move(void* p);
  // The same for a block that begins with a 32-bit count of its owners: one that is shared stays.
  // `p` may be null.
  void* MoveUnshared(void* p) {
    return p != nullptr && ShareCount::IsOne(*static_cast<const uint32_t*>(p)) ? Move(p) : p;
  }

  uint64_t moved_blocks() const { return moved_blocks_; }
  uint64_t kept_blocks() const { return kept_blocks_; }

 private:
  void* MoveAlways(void* p, size_t bytes);

  What what_;
  uint64_t moved_blocks_ = 0;
  uint64_t kept_blocks_ = 0;
  // Of the allocator's question "how full is the slab of this block", once it is known.
  [[maybe_unused]] size_t question_[4] = {};
  [[maybe_unused]] size_t question_length_ = 0;
};
// Whether BlockMover can do anything.
bool AllocatorTellsUse();

// Gives unused pages back to the system.
void PurgeAllocator();
// The blocks that the allocator keeps at hand for the calling thread go back to it. After a burst they
// lie far apart, and each keeps the pages of its neighbours: two megabytes for a hundred kilobytes.
void ReleaseThreadCache();
// From now on unused pages go back after half a second, on a thread of the allocator's own, which
// this starts, so that no request waits for it. After the process has forked for the last time.
void PurgeInBackground();
// Pages that the calling thread has used go back in small pieces, and whoever does that, gives way
// to others on its core after each: in one go it would hold the core for 4 ms. That is never the
// thread itself: one that frees many small blocks side by side would give back 8 MB at a time, 0.7 s
// for a gigabyte.
void PurgeThisThreadsInPieces();
// Whether the kernel may back this process's memory with pages of 2 MB; not until this is called.
// They come with one fault instead of 512, but that one takes milliseconds. So they are for loading
// a file, which they make a third quicker. Who serves gains nothing measurable, as it prefetches,
// and while its keyspace grows others would wait 5 to 8 ms for the kernel to clear such a page. What
// is deleted later goes back all the same.
void AllowHugePages(bool allowed);
// "jemalloc-5.3.0", or "libc": INFO's mem_allocator.
const char* AllocatorName();

}  // namespace torc
