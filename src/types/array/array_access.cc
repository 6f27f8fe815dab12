#include "types/array/array_access.h"

#include <algorithm>
#include <optional>

#include "command/scan_args.h"
#include "command/value_type.h"
#include "types/array/array_type.h"

namespace torc {
namespace {

// As lax as Redis: what is read as a cursor is an index too, also behind white space, unless it
// begins as a negative number.
std::optional<uint64_t> ParseIndex(std::string_view text) {
  if (const auto number = ParseInt64(text)) {
    return *number < 0 ? std::nullopt : std::optional(static_cast<uint64_t>(*number));
  }
  const size_t begin = text.find_first_not_of(" \t\n\v\f\r");
  if (begin == std::string_view::npos || text[begin] == '\0') return std::nullopt;
  return ParseScanCursor(text.substr(begin));
}

}  // namespace

const ArrayValue* ReadArray(CommandContext& context, std::string_view key) {
  static const ArrayValue kEmpty;
  const Entry* const entry = context.Read(context.Key(key));
  if (RefuseOtherType(context, entry, ValueType::kArray)) return nullptr;
  return entry == nullptr ? &kEmpty : &ArrayOf(*entry);
}

uint64_t TakeIndex(ArgCursor& args, uint64_t index_max) {
  const auto index = ParseIndex(args.Next());
  if (index && *index <= index_max) return *index;
  args.Fail("ERR invalid array index");
  return 0;
}

IndexRange TakeIndexRange(ArgCursor& args) {
  return {.from = TakeIndex(args), .to = TakeIndex(args)};
}

std::vector<uint64_t> TakeAllIndexes(ArgCursor& args) {
  std::vector<uint64_t> indexes(args.remaining());
  for (uint64_t& index : indexes) index = TakeIndex(args);
  return indexes;
}

uint64_t TakeLimit(ArgCursor& args) {
  const int64_t limit = args.Integer();
  if (limit < 1) args.Fail("ERR LIMIT must be positive");
  return static_cast<uint64_t>(limit);
}

void ReplyIndex(ReplyWriter& reply, uint64_t index) {
  if (index > INT64_MAX) return reply.BigNumber(DecimalText::Unsigned(index).view());
  reply.Integer(static_cast<int64_t>(index));
}

void ReplyIndexAndValue(ReplyWriter& reply, const ArrayElement& element) {
  reply.Array(2);
  ReplyIndex(reply, element.index());
  reply.Bulk(element.value());
}

uint64_t WorkOfIndexRange(Argv argv, uint64_t element_count) {
  ArgCursor args(argv, 2);
  const IndexRange range = TakeIndexRange(args);
  return args.ok() ? std::min(element_count, range.high() - range.low() + 1) : element_count;
}

}  // namespace torc
