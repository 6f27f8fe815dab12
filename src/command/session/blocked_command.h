#pragma once

// A command that waits: what a session keeps of it.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "command/session/stamp.h"
#include "store/type_ops.h"

namespace torc {

struct Command;
struct Session;
enum class ReplyMode : uint8_t;

struct BlockedCommand {
  const Command* command = nullptr;
  std::vector<std::string> args;  // the command as it was sent
  DbIndex db;
  std::vector<std::string> keys;      // without repeats
  ValueType type = ValueType::kList;  // of the values that can serve it
  int64_t deadline_ns = 0;            // on the monotonic clock; 0: waits for ever
  ReplyMode reply_mode{};             // when it began
  int64_t look_again_ns = 0;          // it runs again then, if nothing serves it before; 0: never
  bool needs_key = false;             // ends, with its error, when its key goes or changes type
  bool found_nothing = false;         // it ran again and asked to wait again
  std::string supply;                 // what it takes from, if not whatever the keys hold
  std::optional<Stamp> stamp;         // of a write that another node has forwarded
  uint64_t arrival = 0;               // its place among all that wait; set by the table

  // When something is to be done without an event; 0: never.
  int64_t due_ns() const {
    if (deadline_ns == 0 || look_again_ns == 0) return deadline_ns + look_again_ns;
    return std::min(deadline_ns, look_again_ns);
  }

  // Whoever waits for the same as this one finds nothing where this one did: they take from one
  // supply. XREAD takes nothing, and each has its own id to go on from.
  bool shares() const { return type != ValueType::kStream || needs_key; }
};

}  // namespace torc
