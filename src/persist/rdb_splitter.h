#pragma once

// Cuts an RDB file of any size into small RDB files, its pieces, which a server loads one at a time.
// Every value is decoded on the way, so the file is checked as a start would check it, except for keys
// that are there twice. The memory needed is that of one piece and two values.

#include <cstddef>
#include <functional>
#include <string_view>

#include "persist/rdb_reader.h"
#include "store/type_ops.h"
#include "torc/status.h"

namespace torc {

using RdbPieceSink = std::function<Status(std::string_view piece)>;

// A piece ends with the key that takes it beyond `piece_bytes`, counted as its bytes, the memory of its
// values, and what a client needs to hold their elements. Keys that have expired are kept. The last
// piece has the functions and the definitions of indexes, and no keys; it comes only if the whole file
// is sound.
Status SplitRdb(RdbReader* reader, const TypeTable& types, size_t piece_bytes,
                const RdbPieceSink& sink);

}  // namespace torc
