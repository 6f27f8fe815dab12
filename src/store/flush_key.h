#pragma once

// A flush_all with a delay is kept as a string in database 0, whose value is its Unix time in
// milliseconds. So it is saved and replicated like any key, a later one replaces it, and a flush
// removes it together with the data: it runs once (server/delayed_flush.h).

#include <string_view>

namespace torc {

// Never evicted or spilled. Only a user who may run FLUSHDB may write it.
inline constexpr std::string_view kFlushKey = "torc flush_all";

}  // namespace torc
