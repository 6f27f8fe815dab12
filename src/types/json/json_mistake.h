#pragma once

// Where a text stops being JSON. The parser only says that it does, so a refused text is read again.

#include <optional>
#include <string>
#include <string_view>

namespace torc {

// "expected a value at line 3 column 14"; both count from 1, columns in bytes. Nothing if the text is
// well-formed. O(N).
std::optional<std::string> DescribeJsonMistake(std::string_view text);

}  // namespace torc
