#pragma once

// What a blocking command waits for, read from its arguments.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "command/spec/command_registry.h"
#include "node/wire/call_keys.h"

namespace torc::cluster {

struct BlockingCall {
  std::vector<std::string_view> keys;  // views into the call
  int64_t timeout_us = 0;              // 0: for ever
  bool takes = false;                  // whatever is there serves it, and is gone then
};
// Nothing if the call does not wait, or its arguments are wrong.
std::optional<BlockingCall> BlockingCallOf(const Command& command, Argv argv);

// XREAD and XREADGROUP.
struct StreamRead {
  size_t first_key = 0;  // the position in the call; the ids stand behind the keys
  size_t key_count = 0;
  std::optional<int64_t> block_ms;
  bool has_total_limit = false;  // MAXCOUNT or MAXSIZE, which count over all streams
};
// Nothing without as many ids as keys behind STREAMS.
std::optional<StreamRead> StreamReadOf(Argv argv);

}  // namespace torc::cluster
