#pragma once

// What makes a random call (random_call.h) succeed: keys that hold the right type, and words that
// its arguments accept.

#include <string>
#include <string_view>
#include <vector>

#include "torc/command.h"

namespace torc {

// Returns the name of the sample key for a group's commands ("zset"); empty if any key will do.
std::string_view SampleKeyOf(Group group);
// Returns the names of all sample keys, each with the prefix.
std::vector<std::string> SampleKeys(std::string_view prefix);
// Returns the commands that create those keys, or only the one of this name.
std::vector<std::vector<std::string>> SampleCommands(std::string_view prefix,
                                                     std::string_view name = {});

// Returns valid values for an argument, separated by '|'; empty if none are known. A value may be
// several words, quoted as in redis.conf.
std::string_view SampleWords(Group group, std::string_view argument);

}  // namespace torc
