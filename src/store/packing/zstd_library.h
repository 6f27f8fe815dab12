#pragma once

// Zstandard with its advanced interface: frames without a magic number, dictionaries that are not
// copied, and training with given parameters. The shared library exports all of it.

#define ZSTD_STATIC_LINKING_ONLY
#define ZDICT_STATIC_LINKING_ONLY
#include <zdict.h>  // IWYU pragma: export
#include <zstd.h>   // IWYU pragma: export

#include <cstdint>

#include "base/memory.h"

namespace torc {

// For what the library needs only while values are being packed: no key is evicted for it.
inline constexpr ZSTD_customMem kZstdMemoryInTransit = {
    .customAlloc =
        [](void* /*opaque*/, size_t size_bytes) {
          void* const block = Allocate(size_bytes);
          CountInTransit(static_cast<int64_t>(UsableSize(block)));
          return block;
        },
    .customFree =
        [](void* /*opaque*/, void* block) {
          const auto size_bytes = static_cast<int64_t>(UsableSize(block));
          Free(block);
          CountInTransit(-size_bytes);
        },
    .opaque = nullptr};

}  // namespace torc
