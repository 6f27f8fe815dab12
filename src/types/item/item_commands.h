#pragma once

// MC.*: what the requests of memcached's clients are translated to (memcached/gateway.h). An item is
// a string, which may have flags and a CAS value; a key of another type counts as a miss. Options are
// meta flags, all in one argument (memcached/meta_flags.h). Replies: memcached/item_reply.h.
//
// An item gets its CAS value when a client first asks for it, so a read may write. Effects are those
// of plain strings, followed by MC.MARK if there is a header.

#include <string_view>

namespace torc {

class CommandRegistry;

// AvailableSpec::refusal of these commands.
inline constexpr std::string_view kKeepNoItems = "they keep no flags or CAS values";

void RegisterItemReadCommands(CommandRegistry& registry);
void RegisterItemWriteCommands(CommandRegistry& registry);

inline void RegisterItemCommands(CommandRegistry& registry) {
  RegisterItemReadCommands(registry);
  RegisterItemWriteCommands(registry);
}

}  // namespace torc
