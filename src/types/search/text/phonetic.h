#pragma once

// How a word sounds in English, by the rules of Metaphone (Lawrence Philips, 1990): words that sound
// alike have the same code.

#include <string>
#include <string_view>

namespace torc {

// `word` is normalized. Empty unless it consists of 3 to 128 letters from a to z.
std::string SoundOfWord(std::string_view word);

}  // namespace torc
