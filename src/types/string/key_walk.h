#pragma once

// The keys of a command that names many, fetched into the cache several at a time.

#include <algorithm>
#include <array>

#include "command/context.h"

namespace torc {

// Calls visit(index, KeyRef) for words[0], words[stride] and so on. `visit` may write.
template <typename Visit>
void ForEachKey(CommandContext& context, Argv words, size_t stride, Visit&& visit) {
  constexpr size_t kTogether = 16;
  std::array<KeyRef, kTogether> keys;
  for (size_t first = 0; first < words.size(); first += kTogether * stride) {
    const size_t count = std::min((words.size() - first + stride - 1) / stride, kTogether);
    std::array<EntryTable::Sought, kTogether> sought;
    for (size_t i = 0; i < count; ++i) {
      keys[i] = context.Key(words[first + i * stride]);
      sought[i] = context.Owner(keys[i]).Seek(context.session.db, keys[i]);
    }
    EntryTable::Prefetch(count, [&](size_t i) { return sought[i]; });
    for (size_t i = 0; i < count; ++i) visit(first + i * stride, keys[i]);
  }
}

}  // namespace torc
