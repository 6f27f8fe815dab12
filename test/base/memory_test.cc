#include "base/memory.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstring>
#include <string>
#include <string_view>

namespace torc {
namespace {

TEST_CASE("a block of a known size keeps its bytes when it grows or shrinks, and gets its class") {
  for (const size_t before : {1U, 24U, 4096U, 4097U, 100'000U}) {
    for (const size_t after : {1U, 25U, 4096U, 4097U, 100'000U}) {
      void* block = std::memset(Allocate(before), 'x', before);
      block = Reallocate(block, before, after);
      const size_t kept = std::min(before, after);
      CHECK(std::string_view(static_cast<const char*>(block), kept) == std::string(kept, 'x'));
      CHECK(UsableSize(block) == AllocationSize(after));
      Free(block, after);
    }
  }
  Free(nullptr, 0);
}

}  // namespace
}  // namespace torc
