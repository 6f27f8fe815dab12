#pragma once

// "FIELDS count field …" as HEXPIRE and its kin end with.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "command/context.h"
#include "command/expiry_args.h"

namespace torc {

// Takes the word FIELDS, a count, and the fields, which must be all that is left. Errors are
// latched.
Argv TakeFields(ArgCursor& args);

// For commands whose options may stand on both sides of the fields: behind the word FIELDS, takes a
// count and `words_per_field` words for each into `*fields`, which must still be empty.
void TakeFieldList(ArgCursor& args, size_t words_per_field, std::string_view bad_count,
                   Argv* fields);
// Takes the next argument, which is none of the command's options.
void FailUnknownArgument(ArgCursor& args);
inline constexpr std::string_view kMissingFields = "ERR missing FIELDS argument";

// For the fields that a command gave one deadline: "HPEXPIREAT key deadline FIELDS count" and the fields.
void ReplayDeadline(CommandContext& context, std::string_view key, int64_t deadline_ms,
                    const std::vector<std::string_view>& fields);

}  // namespace torc
