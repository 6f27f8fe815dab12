#pragma once

// The arguments of LMPOP, ZMPOP and their blocking forms, from numkeys on.

#include <cstdint>

#include "command/spec/arg_cursor.h"
#include "store/type_ops.h"

namespace torc {

struct MultiPopArgs {
  Argv keys;
  bool from_back = false;  // RIGHT or MAX
  uint64_t count = 1;
};
// `type` is that of a list or a sorted set. Errors are latched.
MultiPopArgs ParseMultiPopArgs(ArgCursor& args, ValueType type);

}  // namespace torc
