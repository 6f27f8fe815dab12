#include "types/hash/hash_fields.h"

#include <limits>

#include "base/text.h"
#include "resp/errors.h"

namespace torc {

Argv TakeFields(ArgCursor& args) {
  if (!args.Take("FIELDS")) {
    args.Fail("ERR Mandatory argument FIELDS is missing or not at the right position");
    return {};
  }
  const int64_t count = args.IntegerIn(1, std::numeric_limits<int64_t>::max(),
                                       "ERR Number of fields must be a positive integer");
  if (!args.ok()) return {};
  const Argv rest = args.Rest();
  if (static_cast<uint64_t>(count) != rest.size()) {
    args.Fail("ERR The `numfields` parameter must match the number of arguments");
  }
  return rest;
}

void TakeFieldList(ArgCursor& args, size_t words_per_field, std::string_view bad_count,
                   Argv* fields) {
  if (!fields->empty()) return args.Fail("ERR FIELDS keyword specified multiple times");
  const int64_t count = args.IntegerIn(1, std::numeric_limits<int32_t>::max(), bad_count);
  if (!args.ok()) return;
  const size_t word_count = static_cast<size_t>(count) * words_per_field;
  if (word_count > args.remaining()) return args.Fail("ERR wrong number of arguments");
  *fields = args.Several(word_count);
}

void FailUnknownArgument(ArgCursor& args) {
  args.Fail("ERR unknown argument: " + std::string(errors::ShownText(args.Next())));
}

void ReplayDeadline(CommandContext& context, std::string_view key, int64_t deadline_ms,
                    const std::vector<std::string_view>& fields) {
  if (!context.recording()) return;
  context.Replay(
      {"HPEXPIREAT", key, std::to_string(deadline_ms), "FIELDS", std::to_string(fields.size())},
      fields);
}

}  // namespace torc
