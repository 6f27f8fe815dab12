#pragma once

// Walking a B-tree whose visitor may pause, so that others change the tree.

#include <cstdint>
#include <iterator>

namespace torc {

// visit(key) for a set's keys from `at` on, until it returns false. `version` changes with the set.
// Each key that is there all the time comes once.
template <typename Set, typename Visit>
void WalkTree(const Set& set, typename Set::const_iterator at, const uint64_t& version,
              const Visit& visit) {
  while (at != set.end()) {
    const typename Set::key_type key = *at;
    const uint64_t seen = version;
    if (!visit(key)) return;
    at = version == seen ? std::next(at) : set.upper_bound(key);
  }
}

}  // namespace torc
