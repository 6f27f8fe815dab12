#pragma once

// Copies of entries that are in no table: for undo images, and made from them.

#include <cstdint>
#include <set>
#include <span>
#include <string_view>
#include <utility>

#include "store/keyspace.h"

namespace torc {

// A copy of `entry` with this deadline. O(1) for a boxed value, which the two share until one is
// written. Keyspace::Discard frees it.
Entry* SharingCopy(const Keyspace& keyspace, const Entry& entry, int64_t expiry_ms);

// Shows these keys as they were before the changes that `images` take back, which must be the
// latest changes of these keys and include no flush. Copies each string that was changed in place.
using KeySet = std::set<std::pair<DbIndex, std::string_view>>;
void VisitAsBefore(Keyspace* keyspace, std::span<const UndoImage> images, const KeySet& keys,
                   SnapshotVisitor* visitor);

}  // namespace torc
