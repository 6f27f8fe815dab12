#include "base/memory.h"

#include <sched.h>
#include <sys/mman.h>
#include <sys/prctl.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <iterator>
#include <utility>

#include "base/check.h"
#include "base/sanitizers.h"

#if defined(TORC_ASAN) || defined(TORC_TSAN)
#define TORC_LIBC_MALLOC 1
#endif

#ifdef TORC_LIBC_MALLOC
#include <malloc.h>

// The sanitizers' own, of which g++ brings no header.
extern "C" size_t __sanitizer_get_current_allocated_bytes(void);
extern "C" size_t __sanitizer_get_allocated_size(const volatile void* p);

namespace {
thread_local uint64_t thread_allocated_bytes = 0;
thread_local uint64_t thread_freed_bytes = 0;
thread_local uint64_t thread_refresh_count = 0;

// Other threads read them.
void Add(uint64_t* count, uint64_t bytes) {
  __atomic_store_n(count, *count + bytes, __ATOMIC_RELAXED);
}
}  // namespace

// The sanitizers call these two after each allocation and before a block is freed.
extern "C" void __sanitizer_malloc_hook(const volatile void* /*p*/, size_t size_bytes) {
  Add(&thread_allocated_bytes, size_bytes);
}
extern "C" void __sanitizer_free_hook(const volatile void* p) {
  if (p != nullptr) Add(&thread_freed_bytes, __sanitizer_get_allocated_size(p));
}
#else
#include <jemalloc/jemalloc.h>
#endif

#ifndef TORC_LIBC_MALLOC
// Read by jemalloc before main. Freed pages go back soon: what a growing table leaves behind is
// returned while it grows, and what eviction frees does not pile up. Huge pages: see AllowHugePages.
extern "C" const char* malloc_conf;
const char* malloc_conf =
    "max_background_threads:1,dirty_decay_ms:100,muzzy_decay_ms:0,thp:always,"
    "metadata_thp:disabled";

// Before the allocator's first page, which is before any constructor.
[[gnu::section(".preinit_array"), gnu::used]] static void (*const forbid_huge_pages)() = [] {
  torc::AllowHugePages(false);
};
#endif

namespace torc {
namespace {

thread_local uint64_t thread_unmetered_bytes = 0;  // wraps
// Negative for a moment if a block that is claimed becomes a value.
constinit std::atomic<int64_t> transit_bytes = 0;

size_t MeteredBytesOfThread() {
  thread_local MemoryMeter meter = [] {
    MemoryMeter made;
    made.CountThisThread();
    return made;
  }();
  return meter.thread_bytes();
}

[[noreturn]] void OutOfMemory(size_t size_bytes) {
  std::fprintf(stderr, "out of memory allocating %zu bytes\n", size_bytes);
  std::abort();
}

}  // namespace

void* Allocate(size_t size_bytes) {
  void* p = malloc(size_bytes);
  if (__builtin_expect(p == nullptr, 0)) OutOfMemory(size_bytes);
  return p;
}

void* AllocateZeroed(size_t size_bytes) {
  void* p = calloc(1, size_bytes);
  if (__builtin_expect(p == nullptr, 0)) OutOfMemory(size_bytes);
  return p;
}

void* AllocateLines(size_t size_bytes) {
  TORC_DCHECK(size_bytes % 64 == 0, "whole cache lines");
  void* p = aligned_alloc(64, size_bytes);
  if (__builtin_expect(p == nullptr, 0)) OutOfMemory(size_bytes);
  return p;
}

void* Reallocate(void* p, size_t size_bytes) {
  void* q = realloc(p, size_bytes);
  if (__builtin_expect(q == nullptr, 0)) OutOfMemory(size_bytes);
  return q;
}

void Free(void* p) {
  free(p);
}

void* Reallocate(void* p, size_t size_bytes, size_t new_size_bytes) {
  // Larger ones may grow where they are.
  constexpr size_t kMovedBytesMax = 4096;
  if (std::max(size_bytes, new_size_bytes) > kMovedBytesMax) return Reallocate(p, new_size_bytes);
  void* const to = Allocate(new_size_bytes);
  std::memcpy(to, p, std::min(size_bytes, new_size_bytes));
  Free(p, size_bytes);
  return to;
}

void Free(void* p, size_t size_bytes) {
  if (p == nullptr) return;
#ifdef TORC_LIBC_MALLOC
  TORC_CHECK(UsableSize(p) == size_bytes, "a block is freed with its size");
  free(p);
#else
  sdallocx(p, size_bytes, 0);
#endif
}

void* BlockMover::MoveAlways(void* p, size_t bytes) {
  void* const to = Allocate(bytes);
  std::memcpy(to, p, bytes);
  Free(p);
  ++moved_blocks_;
  return to;
}

namespace {

constexpr uintptr_t kPageBytes = 4096;  // where they are larger, the kernel refuses some of them

char* PageStart(char* at) {
  return at - reinterpret_cast<uintptr_t>(at) % kPageBytes;
}

// The whole pages between the two go back to the system; whoever reads them again reads zeros.
// False where it keeps them (mlock).
bool Discard(char* begin, char* end) {
  char* const first = PageStart(begin + kPageBytes - 1);
  const ptrdiff_t size_bytes = PageStart(end) - first;
  return size_bytes <= 0 || madvise(first, static_cast<size_t>(size_bytes), MADV_DONTNEED) == 0;
}

}  // namespace

char* DiscardTail(char* begin, char* end, size_t size_bytes) {
  const bool all = size_bytes >= static_cast<size_t>(end - begin);
  char* const tail = all ? begin : std::max(begin, PageStart(end - size_bytes));
#ifndef TORC_LIBC_MALLOC  // sanitizers watch what a block holds to its end
  Discard(tail, end);
#endif
  return tail;
}

void* ReallocateLarge(void* p, size_t used_bytes, size_t new_size_bytes) {
  constexpr size_t kSliceBytes = size_t{1} << 20;
#ifndef TORC_LIBC_MALLOC
  if (xallocx(p, new_size_bytes, 0, 0) >= new_size_bytes) return p;
#endif
  auto* const from = static_cast<char*>(p);
  auto* const to = static_cast<char*>(Allocate(new_size_bytes));
  for (size_t end = used_bytes; end > 0;) {
    const size_t begin = end - std::min(end, kSliceBytes);
    std::memcpy(to + begin, from + begin, end - begin);
    DiscardTail(from + begin, from + end, end - begin);
    end = begin;
  }
  Free(p);
  return to;
}

void ClearBytes(char* begin, size_t size_bytes) {
  constexpr size_t kManyBytes = size_t{512} << 10;
  char* const end = begin + size_bytes;
  if (size_bytes < kManyBytes || !Discard(begin, end)) {
    std::memset(begin, 0, size_bytes);
    return;
  }
  std::memset(begin, 0, static_cast<size_t>(PageStart(begin + kPageBytes - 1) - begin));
  std::memset(PageStart(end), 0, static_cast<size_t>(end - PageStart(end)));
}

size_t UsableSize(const void* p) {
  return malloc_usable_size(const_cast<void*>(p));
}

#ifdef TORC_LIBC_MALLOC

size_t AllocationSize(size_t size_bytes) {
  return size_bytes;  // exact, so that sanitizers see every overrun
}
AllocatorStats LastAllocatorStats() {
  return {.allocated_bytes = __sanitizer_get_current_allocated_bytes()};
}
size_t AllocatedBytes() {
  ++thread_refresh_count;
  return __sanitizer_get_current_allocated_bytes();
}
uint64_t AllocatorRefreshCount() {
  return thread_refresh_count;
}
void MemoryMeter::CountThisThread() {
  allocated_ = &thread_allocated_bytes;
  freed_ = &thread_freed_bytes;
  unmetered_ = &thread_unmetered_bytes;
}
void* BlockMover::Move(void* p) {
  if (what_ == What::kEverything) return MoveAlways(p, UsableSize(p));
  ++kept_blocks_;
  return p;
}
bool AllocatorTellsUse() {
  return false;
}
void PurgeAllocator() {
  malloc_trim(0);
}
void ReleaseThreadCache() {}
void PurgeInBackground() {}
void PurgeThisThreadsInPieces() {}
const char* AllocatorName() {
  return "libc";
}

#else

namespace {

// A figure of the allocator; its name is looked up once.
class AllocatorFigure {
 public:
  explicit AllocatorFigure(const char* name) {
    if (mallctlnametomib(name, path_, &depth_) != 0) depth_ = 0;
  }
  size_t Read() const {
    size_t value = 0;
    size_t size_bytes = sizeof(value);
    const bool read =
        depth_ != 0 && mallctlbymib(path_, depth_, &value, &size_bytes, nullptr, 0) == 0;
    return read ? value : 0;
  }

 private:
  size_t path_[8];
  size_t depth_ = 8;
};

// Blocks that threads keep to hand out again count as allocated to the allocator, not to us.
size_t ReadAllocated() {
  // 4096 is MALLCTL_ARENAS_ALL: the sum over arenas.
  static const AllocatorFigure allocated("stats.allocated");
  static const AllocatorFigure kept_by_threads("stats.arenas.4096.tcache_bytes");
  const size_t allocated_bytes = allocated.Read();
  return allocated_bytes - std::min(allocated_bytes, kept_by_threads.Read());
}

void AdvanceEpoch() {
  uint64_t epoch = 1;
  size_t size_bytes = sizeof(epoch);
  mallctl("epoch", &epoch, &size_bytes, &epoch, size_bytes);
}

// Writes to small values ask for their size several times each, and nallocx takes 70 instructions.
constexpr size_t kSizeStepBytes = 8;
constexpr size_t kKnownSizeBytesMax = 8192;
constinit std::atomic<uint16_t> known_sizes[kKnownSizeBytesMax / kSizeStepBytes] =
    {};  // 0: not yet

[[gnu::noinline]] size_t AskForSize(size_t size_bytes) {
  const size_t size = nallocx(size_bytes, 0);
  if (size_bytes - 1 < kKnownSizeBytesMax) {
    known_sizes[(size_bytes - 1) / kSizeStepBytes].store(static_cast<uint16_t>(size),
                                                         std::memory_order_relaxed);
  }
  return size;
}

}  // namespace

[[gnu::noinline]] size_t AllocationSize(size_t size_bytes) {
  if (size_bytes - 1 >= kKnownSizeBytesMax) return AskForSize(size_bytes);
  const size_t size =
      known_sizes[(size_bytes - 1) / kSizeStepBytes].load(std::memory_order_relaxed);
  return size != 0 ? size : AskForSize(size_bytes);
}

AllocatorStats LastAllocatorStats() {
  static const AllocatorFigure active("stats.active");
  static const AllocatorFigure resident("stats.resident");
  static const AllocatorFigure retained("stats.retained");
  static const AllocatorFigure muzzy_pages("stats.arenas.4096.pmuzzy");
  static const size_t page_bytes = AllocatorFigure("arenas.page").Read();
  AllocatorStats stats;
  stats.allocated_bytes = ReadAllocated();
  stats.active_bytes = active.Read();
  stats.resident_bytes = resident.Read();
  stats.retained_bytes = retained.Read();
  stats.muzzy_bytes = muzzy_pages.Read() * page_bytes;
  return stats;
}

size_t AllocatedBytes() {
  AdvanceEpoch();
  return ReadAllocated();
}

uint64_t AllocatorRefreshCount() {
  static const AllocatorFigure epoch("epoch");
  return epoch.Read();
}

void MemoryMeter::CountThisThread() {
  size_t size_bytes = sizeof(allocated_);
  mallctl("thread.allocatedp", static_cast<void*>(&allocated_), &size_bytes, nullptr, 0);
  mallctl("thread.deallocatedp", static_cast<void*>(&freed_), &size_bytes, nullptr, 0);
  unmetered_ = &thread_unmetered_bytes;
}

// A block moves if its slab is emptier than the mean of those of its size class, and not the one
// that new blocks come from. The new place comes from the arena itself, which fills the oldest
// slabs first, and the old one goes straight back to it: the thread's cache would hand it out
// again.
void* BlockMover::Move(void* p) {
  if (what_ == What::kEverything) return MoveAlways(p, UsableSize(p));
  // As jemalloc describes the answer to experimental.utilization.query.
  struct Use {
    void* current_slab;
    size_t free_regions;
    size_t regions;
    size_t slab_bytes;
    size_t bin_free_regions;
    size_t bin_regions;
  };
  constexpr const char* kQuestion = "experimental.utilization.query";
  if (question_length_ == 0) {
    question_length_ = std::size(question_);
    mallctlnametomib(kQuestion, question_, &question_length_);
  }
  Use use{};
  size_t use_bytes = sizeof(use);
  ++kept_blocks_;
  if (mallctlbymib(question_, question_length_, &use, &use_bytes, static_cast<void*>(&p),
                   sizeof(p)) != 0) {
    return p;
  }
  // One region: a large block, whose pages nobody shares. None current: it was never a slab.
  if (use.regions <= 1 || use.free_regions == 0 || use.bin_regions == 0) return p;
  const auto* const block = static_cast<const char*>(p);
  const auto* const current = static_cast<const char*>(use.current_slab);
  if (current != nullptr && block >= current && block < current + use.slab_bytes) return p;
  // More free regions than the mean has.
  if (use.free_regions * use.bin_regions <= use.bin_free_regions * use.regions) return p;
  const size_t bytes = malloc_usable_size(p);
  void* const to = mallocx(bytes, MALLOCX_TCACHE_NONE);
  if (to == nullptr) return p;
  std::memcpy(to, p, bytes);
  dallocx(p, MALLOCX_TCACHE_NONE);
  --kept_blocks_;
  ++moved_blocks_;
  return to;
}

bool AllocatorTellsUse() {
  size_t question[4];
  size_t length = std::size(question);
  return mallctlnametomib("experimental.utilization.query", question, &length) == 0;
}

void PurgeAllocator() {
  mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0);
}

void ReleaseThreadCache() {
  mallctl("thread.tcache.flush", nullptr, nullptr, nullptr, 0);
}

namespace {

bool PurgeInPieces(extent_hooks_t* /*hooks*/, void* begin, size_t /*size_bytes*/,
                   size_t offset_bytes, size_t length_bytes, unsigned /*arena*/) {
  constexpr size_t kPieceBytes = size_t{128} << 10;
  char* at = static_cast<char*>(begin) + offset_bytes;
  while (length_bytes > 0) {
    const size_t piece_bytes = std::min(length_bytes, kPieceBytes);
    if (madvise(at, piece_bytes, MADV_DONTNEED) != 0) return true;  // "failed"
    sched_yield();
    at += piece_bytes;
    length_bytes -= piece_bytes;
  }
  return false;
}

}  // namespace

void PurgeThisThreadsInPieces() {
  static extent_hooks_t hooks = [] {
    extent_hooks_t* usual = nullptr;
    size_t size_bytes = sizeof(void*);
    mallctl("arena.0.extent_hooks", static_cast<void*>(&usual), &size_bytes, nullptr, 0);
    extent_hooks_t out = *usual;
    out.purge_forced = &PurgeInPieces;
    return out;
  }();
  unsigned arena = 0;
  size_t size_bytes = sizeof(arena);
  mallctl("thread.arena", &arena, &size_bytes, nullptr, 0);
  char name[48];
  std::snprintf(name, sizeof(name), "arena.%u.extent_hooks", arena);
  extent_hooks_t* ours = &hooks;
  mallctl(name, nullptr, nullptr, static_cast<void*>(&ours), sizeof(void*));
  // Else the thread itself purges what it frees as soon as 8 MB lie side by side: a second for a
  // gigabyte of small blocks.
  std::snprintf(name, sizeof(name), "arena.%u.oversize_threshold", arena);
  size_t never_bytes = SIZE_MAX;
  mallctl(name, nullptr, nullptr, &never_bytes, sizeof(never_bytes));
}

void PurgeInBackground() {
  bool enabled = true;
  mallctl("background_thread", nullptr, nullptr, &enabled, sizeof(enabled));
}

const char* AllocatorName() {
  static char name[64] = {};
  if (name[0] == '\0') {
    const char* version = nullptr;
    size_t size_bytes = sizeof(version);
    mallctl("version", &version, &size_bytes, nullptr, 0);
    int digits = 0;
    while (version != nullptr && version[digits] != '\0' && version[digits] != '-') ++digits;
    std::snprintf(name, sizeof(name), "jemalloc-%.*s", digits, version == nullptr ? "" : version);
  }
  return name;
}

#endif

void CountInTransit(int64_t bytes) {
  transit_bytes.fetch_add(bytes, std::memory_order_relaxed);
  __atomic_store_n(&thread_unmetered_bytes, thread_unmetered_bytes + static_cast<uint64_t>(bytes),
                   __ATOMIC_RELAXED);
}

size_t TransitBytes() {
  return static_cast<size_t>(std::max<int64_t>(transit_bytes.load(std::memory_order_relaxed), 0));
}

// Blocks come and go while the allocator is asked, so the higher of two readings is taken.
size_t CountedBytes() {
  const size_t before_bytes = TransitBytes();
  const size_t allocated_bytes = AllocatedBytes();
  return allocated_bytes - std::min(allocated_bytes, std::max(before_bytes, TransitBytes()));
}

AllocatorStats ReadAllocatorStats() {
  const size_t counted_bytes = CountedBytes();
  AllocatorStats stats = LastAllocatorStats();
  stats.counted_bytes = counted_bytes;
  return stats;
}

void MemoryMeter::MeasureBy(std::function<size_t()> gauge) {
  *this = {};
  gauge_ = std::move(gauge);
}

void MemoryMeter::Sync() {
  if (gauge_ != nullptr) return;
  CountThisThread();
  base_bytes_ = CountedBytes() - thread_bytes();
}

size_t MemoryMeter::thread_bytes() const {
  if (allocated_ == nullptr) return gauge_ == nullptr ? 0 : gauge_();
  // The allocator writes them as plain words, whole on every machine that it runs on.
  return __atomic_load_n(allocated_, __ATOMIC_RELAXED) - __atomic_load_n(freed_, __ATOMIC_RELAXED) -
         __atomic_load_n(unmetered_, __ATOMIC_RELAXED);
}

Unmetered::Unmetered() : metered_bytes_(MeteredBytesOfThread()) {}

Unmetered::~Unmetered() {
  const uint64_t bytes = thread_unmetered_bytes + MeteredBytesOfThread() - metered_bytes_;
  __atomic_store_n(&thread_unmetered_bytes, bytes, __ATOMIC_RELAXED);
}

void AllowHugePages(bool allowed) {
  prctl(PR_SET_THP_DISABLE, allowed ? 0 : 1, 0, 0, 0);
}

}  // namespace torc
