#pragma once

// Table::Prefetch. Included by table.h.
//
// Each round is a short loop of its own, so that the processor has a dozen misses under way at once:
// a prefetch that stands between other work waits for its page walk alone. One entry in eleven lies
// behind its home bucket; left to Find, these take a third of a pipelined GET's time.

#include <algorithm>
#include <array>

#include "base/prefetch.h"
#include "ds/table.h"

namespace torc {

template <class Traits>
template <class Fn, class OnLikely>
void Table<Traits>::Prefetch(size_t count, Fn&& sought, OnLikely&& likely) {
  constexpr size_t kTogether = 128;
  // Entries are rarely smaller than a line and rarely begin with one: two lines are wanted.
  const auto fetch = [&](size_t index, const void* entry) {
    TouchLine(entry);
    PrefetchLine(static_cast<const char*>(entry) + sizeof(TableBucket));
    likely(index, static_cast<const Entry*>(entry));
  };
  std::array<const TableBucket*, kTogether> homes;
  std::array<size_t, kTogether> displaced;
  for (size_t first = 0; first < count; first += kTogether) {
    const size_t together = std::min(count - first, kTogether);
    for (size_t i = 0; i < together; ++i) {
      const auto [table, hash] = sought(first + i);
      homes[i] = table == nullptr ? nullptr : HomeBucket(table->TableCore::Find(hash), hash);
      if (table != nullptr) PrefetchLine(homes[i]);
    }
    size_t displaced_count = 0;
    for (size_t i = 0; i < together; ++i) {
      const TableBucket* const home = homes[i];
      if (home == nullptr) continue;
      const uint32_t match = home->Match(TableBucket::Fingerprint(sought(first + i).hash));
      if (match != 0) {
        fetch(first + i, home->entry(static_cast<uint32_t>(std::countr_zero(match))));
      } else if (home->passed() != 0) {
        PrefetchLine(home + 1);
        displaced[displaced_count++] = first + i;
      }
    }
    for (size_t i = 0; i < displaced_count; ++i) {
      const auto [table, hash] = sought(displaced[i]);
      if (const Entry* const entry = table->Likely(hash)) fetch(displaced[i], entry);
    }
  }
}

}  // namespace torc
