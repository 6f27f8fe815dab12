#pragma once

// Bringing memory towards the cache before it is read.
//
// Not __builtin_prefetch: g++ 12 holds a function that does nothing else to be free of effects and
// drops every call of it, which doubles what a GET costs at pipeline 16. An asm statement is never
// dropped.

#include <cstddef>
#include <span>

namespace torc {

// Asks for the cache line of this address. Any address will do, also one that is not mapped.
inline void PrefetchLine(const void* address) {
#if defined(__x86_64__)
  asm volatile("prefetcht0 %0" : : "m"(*static_cast<const char*>(address)));
#elif defined(__aarch64__)
  asm volatile("prfm pldl1keep, %0" : : "Q"(*static_cast<const char*>(address)));
#else
  __builtin_prefetch(address);
#endif
}

// Reads the line, which must be there to read. A processor drops prefetches when many are under way,
// and never a load. It is atomic because a block may begin with a count that other threads change.
inline void TouchLine(const void* address) {
  __atomic_load_n(static_cast<const volatile char*>(address), __ATOMIC_RELAXED);
}

// Of each of these small blocks the first two lines, which is all of most: for a walk that takes a
// few dozen at a time.
template <typename Block>
void FetchBlocks(std::span<Block* const> blocks) {
  for (const void* block : blocks) {
    TouchLine(block);
    PrefetchLine(static_cast<const char*>(block) + 64);
  }
}

// PrefetchLine for so many bytes from there on.
inline void PrefetchBytes(const void* address, size_t size_bytes) {
  constexpr size_t kLineBytes = 64;
  for (size_t at = 0; at < size_bytes; at += kLineBytes) {
    PrefetchLine(static_cast<const char*>(address) + at);
  }
}

}  // namespace torc
