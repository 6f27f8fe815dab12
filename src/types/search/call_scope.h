#pragma once

// CallScope: what a call may use besides its arguments and its index's definition.

#include <cstdint>

#include "base/ids.h"
#include "torc/env.h"
#include "types/search/search_settings.h"

namespace torc {

class Dictionaries;  // dictionaries.h

// The process outlives it. In a cluster all nodes use the settings of the client's node.
struct CallScope {
  // For a call that begins now.
  static CallScope Of(const Services& services, DbIndex db);

  SearchSettings settings{};
  const Dictionaries* dictionaries = nullptr;
  DbIndex db{};
  Clock* clock = nullptr;
  int64_t began_ns = 0;  // on the client's node
};

}  // namespace torc
