#include "memcached/meta_flags.h"

namespace torc::memcached {
namespace {

constexpr uint64_t kLettersWithToken = LetterSet("mCDEFJMNORT");
constexpr size_t kOpaqueBytesMax = 31;
// libmemcached sends a negative expiration time as an unsigned one. memcached takes all from the year
// 2038 on for that; Torc only those in the year 2106.
constexpr uint64_t kUnsignedNegativeMin = 4'291'747'200;
constexpr std::string_view kBadToken = "bad token in command line format";

template <typename Parsed, typename Field>
std::string_view Assign(std::optional<Parsed> parsed, Field* field,
                        std::string_view error = kBadToken) {
  if (!parsed) return error;
  *field = static_cast<Field>(*parsed);
  return {};
}

std::string_view ParseToken(char letter, std::string_view token, MetaFlags* flags) {
  switch (letter) {
    case 'T':
      flags->wants_old_ttl = flags->Has('t');
      if (flags->Has('N')) flags->vivify_exptime = ParseExptime(token).value_or(0);
      return Assign(ParseExptime(token), &flags->exptime);
    case 'N':
      return Assign(ParseExptime(token), &flags->vivify_exptime);
    case 'R':
      return Assign(ParseExptime(token), &flags->recache_exptime);
    case 'C':
      return Assign(ParseNumber(token), &flags->cas);
    case 'E':
      return Assign(ParseNumber(token), &flags->new_cas);
    case 'D':
      return Assign(ParseNumber(token), &flags->delta, "invalid numeric delta value");
    case 'J':
      return Assign(ParseNumber(token), &flags->initial, "invalid numeric initial value");
    case 'F':
      return Assign(ParseNumber(token, UINT32_MAX), &flags->client_flags,
                    "bad command line format");
    case 'm':
      return Assign(ParseNumber(token), &flags->value_bytes_max);
    case 'M':
      if (token.size() != 1) return "incorrect length for M token";
      flags->mode = token[0];
      return {};
    default:
      return token.size() > kOpaqueBytesMax ? "opaque token too long" : "";
  }
}

}  // namespace

std::optional<uint64_t> ParseNumber(std::string_view word, uint64_t max) {
  if (word.starts_with('+')) word.remove_prefix(1);
  if (word.empty()) return std::nullopt;
  uint64_t number = 0;
  for (const char digit : word) {
    if (digit < '0' || digit > '9' || __builtin_mul_overflow(number, 10U, &number) ||
        __builtin_add_overflow(number, static_cast<unsigned>(digit - '0'), &number)) {
      return std::nullopt;
    }
  }
  if (number > max) return std::nullopt;
  return number;
}

int64_t ExptimeOf(uint32_t seconds) {
  return seconds >= kUnsignedNegativeMin ? -1 : int64_t{seconds};
}

std::optional<int64_t> ParseExptime(std::string_view word) {
  const bool is_negative = word.starts_with('-');
  const auto seconds = ParseNumber(word.substr(is_negative ? 1 : 0), UINT32_MAX);
  if (!seconds) return std::nullopt;
  return is_negative && *seconds != 0 ? -1 : ExptimeOf(static_cast<uint32_t>(*seconds));
}

std::string_view ParseMetaFlags(std::string_view text, uint64_t known_letters, MetaFlags* flags) {
  for (std::string_view word = TakeWord(&text); !word.empty(); word = TakeWord(&text)) {
    const char letter = word[0];
    const uint64_t bit = letter >= 'A' && letter <= 'z' ? uint64_t{1} << (letter - 'A') : 0;
    if ((bit & known_letters) == 0) return "invalid flag";
    if ((bit & flags->letters) != 0) return "duplicate flag";
    flags->letters |= bit;
    if ((bit & kLettersWithToken) == 0) continue;
    const std::string_view error = ParseToken(letter, word.substr(1), flags);
    if (!error.empty()) return error;
  }
  return {};
}

bool IsStoreMode(char mode) {
  return mode == 0 || std::string_view("SERAP").find(mode) != std::string_view::npos;
}

bool IsArithmeticMode(char mode) {
  return mode == 0 || mode == 'I' || mode == '+' || IsDecrement(mode);
}

}  // namespace torc::memcached
