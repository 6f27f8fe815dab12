#pragma once

// What follows for a call on available keys from its command's AvailableSpec (torc/cluster_spec.h).

#include <cstdint>
#include <initializer_list>
#include <string_view>
#include <vector>

#include "available/item_name.h"
#include "command/spec/arg_cursor.h"
#include "command/spec/command_registry.h"

namespace torc::cluster {

// The command's; null if it is refused.
const AvailableSpec* AvailableSpecOf(const Command& command);
// The type of the value whose parts the command names.
available::Kind KindOfParts(const Command& command);
// The reason, as the end of a sentence.
std::string_view WhyNotAvailable(const Command& command);
bool HasOption(const AvailableSpec& command, Argv argv,
               std::initializer_list<std::string_view> words);
bool IncrementsReal(const AvailableSpec& command, Argv argv);
// Whether it promises something about the key's value before it.
bool IsConditional(const AvailableSpec& command, Argv argv);
// Whatever the arguments; if the handler takes them, these are the ones that it means. A view of
// `argv`, or of `scratch` if other words lie between them.
Argv PartsNamedBy(PartWords parts, Argv argv, std::vector<std::string_view>* scratch);

}  // namespace torc::cluster
