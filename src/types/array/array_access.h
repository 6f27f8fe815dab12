#pragma once

// What the commands of arrays share: keys, indexes as arguments and in replies, and specs.

#include <cstdint>
#include <string_view>
#include <vector>

#include "command/context.h"
#include "types/array/array.h"

namespace torc {

// The key's array, an empty one if there is no such key. Null if WRONGTYPE has been replied.
const ArrayValue* ReadArray(CommandContext& context, std::string_view key);

// Errors are latched.
uint64_t TakeIndex(ArgCursor& args, uint64_t index_max = kArrayIndexMax);
IndexRange TakeIndexRange(ArgCursor& args);
std::vector<uint64_t> TakeAllIndexes(ArgCursor& args);
uint64_t TakeLimit(ArgCursor& args);

// An index or a length: a big number where RESP's integers end.
void ReplyIndex(ReplyWriter& reply, uint64_t index);
void ReplyIndexAndValue(ReplyWriter& reply, const ArrayElement& element);

// What it takes to look at a value or to reply it, as Pace counts.
inline uint64_t UnitsOfValue(std::string_view value) {
  return 4 + value.size() / 32;
}
// CommandSpec::work of commands whose key is followed by one range.
uint64_t WorkOfIndexRange(Argv argv, uint64_t element_count);

// Fills in what all commands of arrays have in common.
constexpr CommandSpec ArraySpec(int key_use, CommandSpec spec) {
  spec.group = Group::kArray;
  spec.since = "8.8.0";
  spec.keys = {OneKey(1, key_use)};
  return spec;
}
inline constexpr int kReadsArray = kKeyReadOnly | kKeyAccess;
inline constexpr int kUpdatesArray = kKeyReadWrite | kKeyUpdate;
inline constexpr int kDeletesFromArray = kKeyReadWrite | kKeyDelete;

}  // namespace torc
