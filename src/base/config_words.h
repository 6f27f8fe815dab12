#pragma once

// Words and quoting of redis.conf lines; base/word_reader.h has the rules.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace torc {

// The lines of a file, which end in LF, CR LF or CR. Nothing follows the last line's end.
std::vector<std::string_view> SplitConfigLines(std::string_view text);

// The words of a line; nothing when its quotes do not balance.
std::optional<std::vector<std::string>> SplitConfigLine(std::string_view line);

// CONFIG SET gives the words of a many-word parameter as one value.
std::vector<std::string> SplitValue(std::string_view value);
// With a blank between them, and without quotes.
std::string JoinWords(std::span<const std::string> words);

// "…" such that SplitConfigLine reads the same bytes back.
std::string QuoteConfigWord(std::string_view word);

// The word itself when that reads back as one and the same word, else quoted.
std::string QuoteConfigWordIfNeeded(std::string_view word);

// "64mb" where a unit gives exactly that many bytes, else "12345": what ParseMemory (base/text.h)
// reads back.
std::string ConfigMemoryText(uint64_t size_bytes);

}  // namespace torc
