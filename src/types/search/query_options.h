#pragma once

#include <cstddef>

#include "command/spec/arg_cursor.h"

namespace torc {

// The arguments of `option`: a count, and so many words.
Argv TakeCountedWords(ArgCursor& args, const char* option, size_t count_max);

}  // namespace torc
