#pragma once

// What the commands of JSON share: paths as arguments, errors, and specs.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "command/context.h"
#include "types/json/json.h"
#include "types/json/json_plain_path.h"

namespace torc {

inline constexpr std::string_view kJsonNoKey =
    "ERR could not perform this operation on a key that doesn't exist";
inline constexpr std::string_view kJsonTooMuchWork = "ERR the path takes too many steps";
inline constexpr std::string_view kJsonReplyTooLong =
    "ERR the reply would be longer than 'proto-max-bulk-len', or than the client's limits allow";

class JsonPathArgument {
 public:
  // The text must outlive it.
  explicit JsonPathArgument(std::string_view text);

  // These return true, having replied an error, if the text is no path; or none that selects.
  bool RefuseInvalid(ReplyWriter& reply) const;
  bool RefuseForWriting(ReplyWriter& reply) const;

  std::string_view text() const { return text_; }
  bool is_legacy() const { return parsed_ ? parsed_->is_legacy() : plain_.is_legacy(); }
  bool is_singular() const { return !parsed_ || parsed_->is_singular(); }
  bool is_root() const { return is_singular() && steps().empty(); }
  // Of a singular path.
  std::span<const JsonStep> steps() const { return parsed_ ? parsed_steps_ : plain_.steps(); }

  // Returns false if the work limit is passed. A command that is replayed has none.
  bool Select(const CommandContext& context, JsonView root, Pace& pace, JsonMatches* matches) const;
  std::string MissingError() const;

 private:
  std::string_view text_;
  JsonPlainPath plain_;
  std::optional<JsonPath> parsed_;  // unless it is plain
  std::vector<JsonStep> parsed_steps_;
  std::string error_;
};

// Gives `matches` the value that the steps lead to, if there is one.
void FollowJsonSteps(std::span<const JsonStep> steps, JsonView root, JsonMatches* matches);

// The next argument; without one the root, as a legacy path.
inline std::string_view TakeJsonPathOrRoot(ArgCursor& args) {
  return args.AtEnd() ? "." : args.Next();
}

std::string_view JsonKindName(JsonKind kind);
std::string WrongJsonKindError(JsonKind expected, JsonKind found);

inline size_t JsonReplyBytesMax(const CommandContext& context) {
  return std::min(static_cast<size_t>(context.services.process->options->proto_max_bulk_bytes),
                  context.reply.size_bytes_max());
}

// CommandSpec::work of commands whose path follows the key: a plain path finds its value quickly.
uint64_t WorkOfJsonPath(Argv argv, uint64_t element_count);

enum class JsonAccess : uint8_t { kRead, kAdd, kRemove };
// Fills in what all commands of JSON have in common. Unless the spec has keys, the first argument
// is one.
constexpr CommandSpec JsonSpec(JsonAccess access, CommandSpec spec) {
  spec.group = Group::kJson;
  spec.since = "8.0.0";
  spec.flags |= kMayYield;
  spec.flags |= access == JsonAccess::kRead ? kReadonly : kWrite;
  if (access == JsonAccess::kAdd) spec.flags |= kDenyOom;
  if (spec.complexity.empty()) spec.complexity = "O(N) with N the size of what the path visits";
  if (spec.keys[0].begin != KeySpec::Begin::kNone) return spec;
  spec.work = WorkOfJsonPath;
  spec.keys[0] = OneKey(1, access == JsonAccess::kRead ? kKeyReadOnly | kKeyAccess
                                                       : kKeyReadWrite | kKeyAccess | kKeyUpdate);
  return spec;
}

}  // namespace torc
