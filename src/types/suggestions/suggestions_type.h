#pragma once

// Dictionaries of suggestions as the values of keys.

#include "store/entry.h"
#include "store/type_ops.h"
#include "types/suggestions/suggestions.h"

namespace torc {

extern const TypeOps kSuggestionsType;

inline Suggestions& SuggestionsOf(const Entry& entry) {
  return *static_cast<Suggestions*>(entry.value_box());
}

}  // namespace torc
