#pragma once

// The commands that are right on available keys without agreement, with the words and replies that
// they have on all others. What an option would need agreement for is refused with the reason.

#include <span>
#include <string_view>

#include "available/keys.h"
#include "command/context.h"

namespace torc::cluster {

using AvailableHandler = void (*)(available::Keys& keys, CommandContext& context, ArgCursor args);

struct NamedHandler {
  std::string_view name;
  AvailableHandler handler;
};
// Those of hashes, sets and sorted sets.
std::span<const NamedHandler> FieldHandlers();

// By a command's full name; null: it needs agreement.
AvailableHandler FindAvailableHandler(std::string_view name);

}  // namespace torc::cluster
