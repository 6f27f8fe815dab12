#pragma once

// Which commands work on available keys, which items they change, and why the others are refused.

#include <cstdint>
#include <initializer_list>
#include <string_view>
#include <vector>

#include "available/item_name.h"
#include "command/spec/arg_cursor.h"
#include "command/spec/command_registry.h"

namespace torc::cluster {

// Where a call names the parts of its key's value.
enum class PartWords : uint8_t {
  kNone,     // it is about a string, or the whole key
  kFirst,    // one, behind the key
  kLast,     // one
  kEach,     // all words behind the key
  kPairs,    // field value …
  kScored,   // [options] score member …
  kPlaces,   // [options] longitude latitude member …
  kCounted,  // FIELDS count field …
  kCountedPairs,
  kRange,  // those that `AvailableCommand::read` returns for the same arguments
};

struct AvailableCommand {
  // What becomes of the items.
  enum class Change : uint8_t {
    kNone,
    kSet,     // the parts get new versions
    kRemove,  // the parts go
    kExpiry,  // they keep their values and increments
    kIncrement,
    kIncrementReal,
    kReplace,  // the key has another value, of any type
    kGetVersions,
    kSetVersion,
  };
  std::string_view name{};
  Change change = Change::kNone;
  available::Kind kind = available::Kind::kString;
  PartWords parts = PartWords::kNone;
  // From this argument on, a word such as NX makes the call a conditional one. 0: none does.
  uint8_t options_at = 0;
  bool is_conditional = false;  // whatever its arguments
  std::string_view read{};
};

// Null: it is refused.
const AvailableCommand* FindAvailableCommand(const Command& command);
// The reason, as the end of a sentence.
std::string_view WhyNotAvailable(const Command& command);
bool HasOption(const AvailableCommand& command, Argv argv,
               std::initializer_list<std::string_view> words);
bool IncrementsReal(const AvailableCommand& command, Argv argv);
// Whether it promises something about the key's value before it.
bool IsConditional(const AvailableCommand& command, Argv argv);
// Whatever the arguments; if the handler takes them, these are the ones that it means. A view of
// `argv`, or of `scratch` if other words lie between them.
Argv PartsNamedBy(PartWords parts, Argv argv, std::vector<std::string_view>* scratch);

}  // namespace torc::cluster
