#pragma once

// What to write in place of memcached's own options, for those who bring its command line or file.

#include <string>
#include <string_view>

namespace torc {

// For "-m", "-m64", "--memory-limit=64" or "memory-limit". Empty if the word is no such option.
std::string MemcachedHint(std::string_view word);

}  // namespace torc
