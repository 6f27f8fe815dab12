#pragma once

// torc-server --split-snapshot FILE BYTES: writes the pieces of a snapshot (persist/rdb_splitter.h) to
// standard output, for torc-admin. Each follows a line with its size, and with how many bytes of the
// file have been read.

#include <span>
#include <string>

#include "torc/status.h"

namespace torc {

// `arguments`: FILE and BYTES.
Status SplitSnapshot(std::span<const std::string> arguments);

}  // namespace torc
