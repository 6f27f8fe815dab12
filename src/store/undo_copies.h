#pragma once

// Copies of entries that are in no table: used as undo images, or rebuilt from undo images.

#include <cstdint>
#include <set>
#include <span>
#include <string_view>
#include <utility>

#include "store/keyspace.h"

namespace torc {

// Returns a copy of `entry` with the given deadline. O(1) for a boxed value, which the two share
// until one is written. Graveyard::Discard frees the copy.
Entry* SharingCopy(const Keyspace& keyspace, const Entry& entry, int64_t expiry_ms);

// VisitAsBefore visits `keys` as they were before the changes that `images` undo. These must be the
// latest changes of those keys and include no flush. Copies each string that was changed in place.
using KeySet = std::set<std::pair<DbIndex, std::string_view>>;
void VisitAsBefore(Keyspace* keyspace, std::span<const UndoImage> images, const KeySet& keys,
                   SnapshotVisitor* visitor);

}  // namespace torc
