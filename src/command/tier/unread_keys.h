#pragma once

// What commands can do with a large key of the disk tier while its value stays there.

#include <cstdint>
#include <optional>

#include "command/context.h"
#include "store/tier/cold_row.h"

namespace torc {

// Like CommandContext::Read without a touch, for a command with ValueNeed::kHead. Returns the key's
// deadline, or Entry::kNoExpiry; nothing if the key does not exist.
std::optional<int64_t> ReadExpiry(CommandContext& context, const KeyRef& key);
// Removes the key, for a command with ValueNeed::kRemoval. False if it does not exist.
bool RemoveKey(CommandContext& context, const KeyRef& key);

// The facts of such a key, unless it or a part of it is due at `now`. Nothing: look it up as usual.
std::optional<RowFacts> UnreadFactsOf(const Keyspace& keyspace, DbIndex db, const KeyRef& key,
                                      UnixMs now);

}  // namespace torc
