// ARGET, ARMGET, ARGETRANGE, ARSCAN, ARLASTITEMS, ARCOUNT, ARLEN, ARNEXT, ARINFO: elements by their
// indexes, and figures of an array.

#include <algorithm>
#include <vector>

#include "command/yield/yielder.h"
#include "types/array/array_access.h"
#include "types/array/array_commands.h"

namespace torc {
namespace {

void ReplyValueAt(ReplyWriter& reply, const ArrayValue& array, uint64_t index) {
  const auto value = array.Get(index);
  value ? reply.Bulk(*value) : reply.Null();
}

// One reply for each index of the range.
void ReplyWithGaps(ReplyWriter& reply, const ArrayValue& array, IndexRange range, Pace& pace) {
  uint64_t done = 0;
  const auto fill_up_to = [&](uint64_t count) {
    for (; done < count; ++done) {
      reply.Null();
      pace.Step(1);
    }
  };
  array.ForEachIn(range, [&](const ArrayElement& element) {
    fill_up_to(range.descends() ? range.from - element.index() : element.index() - range.from);
    reply.Bulk(element.value());
    ++done;
    pace.Step(UnitsOfValue(element.value()));
    return true;
  });
  fill_up_to(range.high() - range.low() + 1);
}

void Arget(CommandContext& context, ArgCursor args) {
  const ArrayValue* const array = ReadArray(context, args.Key());
  if (array == nullptr) return;
  const uint64_t index = TakeIndex(args);
  if (args.Done(context.reply)) ReplyValueAt(context.reply, *array, index);
}

constexpr CommandSpec kArget =
    ArraySpec(kReadsArray, {.name = "arget",
                            .arity = Exactly(3),
                            .flags = kReadonly | kFast,
                            .syntax = "key index",
                            .complexity = "O(log N)",
                            .summary = "Returns the element that has this index."});

void Armget(CommandContext& context, ArgCursor args) {
  const ArrayValue* const array = ReadArray(context, args.Key());
  if (array == nullptr) return;
  const std::vector<uint64_t> indexes = TakeAllIndexes(args);
  if (!args.Done(context.reply)) return;
  context.reply.Array(indexes.size());
  for (const uint64_t index : indexes) ReplyValueAt(context.reply, *array, index);
}

constexpr CommandSpec kArmget =
    ArraySpec(kReadsArray, {.name = "armget",
                            .arity = AtLeast(3),
                            .flags = kReadonly | kFast,
                            .syntax = "key index [index ...]",
                            .complexity = "O(log N) for each index",
                            .summary = "Returns the elements that have these indexes."});

void Argetrange(CommandContext& context, ArgCursor args) {
  constexpr uint64_t kIndexesMax = 1'000'000;
  const std::string_view key = args.Key();
  const IndexRange range = TakeIndexRange(args);
  if (!args.Done(context.reply)) return;
  const ArrayValue* const array = ReadArray(context, key);
  if (array == nullptr) return;
  const uint64_t count = range.high() - range.low() + 1;
  if (count > kIndexesMax) return context.reply.Error("ERR range exceeds maximum of 1000000 items");
  Yielder yielder(context);
  context.reply.Array(count);
  ReplyWithGaps(context.reply, *array, range, yielder);
}

constexpr CommandSpec kArgetrange = ArraySpec(
    kReadsArray, {.name = "argetrange",
                  .arity = Exactly(4),
                  .flags = kReadonly | kMayYield,
                  .work = WorkOfIndexRange,
                  .syntax = "key start end",
                  .complexity = "O(log N + M) with M the indexes in the range",
                  .summary = "Returns what is at each index of a range, null for a gap."});

void Arscan(CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  const IndexRange range = TakeIndexRange(args);
  if (!args.AtEnd() && args.remaining() != 2) args.Fail(errors::WrongArgumentCount("arscan"));
  const uint64_t limit = args.Take("LIMIT") ? TakeLimit(args) : UINT64_MAX;
  if (!args.Done(context.reply)) return;
  const ArrayValue* const array = ReadArray(context, key);
  if (array == nullptr) return;
  uint64_t left = std::min(limit, array->CountIn(range));
  Yielder yielder(context);
  context.reply.Array(left);
  array->ForEachIn(range, [&](const ArrayElement& element) {
    ReplyIndexAndValue(context.reply, element);
    yielder.Step(UnitsOfValue(element.value()));
    return --left > 0;
  });
}

constexpr CommandSpec kArscan =
    ArraySpec(kReadsArray,
              {.name = "arscan",
               .arity = AtLeast(4),
               .flags = kReadonly | kMayYield,
               .work = WorkOfIndexRange,
               .syntax = "key start end [LIMIT limit]",
               .complexity = "O(log N + M) with M the elements returned",
               .summary = "Returns the elements of a range with their indexes, without the gaps."});

// The `count` indexes before the next insertion, the newest first. Before 0 comes the array's end.
std::vector<IndexRange> LastRanges(const ArrayValue& array, uint64_t count) {
  std::vector<IndexRange> ranges;
  for (const uint64_t end : {array.next_index, array.length()}) {
    const uint64_t taken = std::min(count, end);
    if (taken > 0) ranges.push_back({.from = end - 1, .to = end - taken});
    count -= taken;
  }
  return ranges;
}

void Arlastitems(CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  const int64_t wanted = args.Integer("ERR invalid COUNT");
  if (args.ok() && wanted < 1) return context.reply.Array(0);
  if (args.remaining() > 1) args.Fail(errors::WrongArgumentCount("arlastitems"));
  const bool newest_first = args.Take("REV");
  if (!args.Done(context.reply)) return;
  const ArrayValue* const array = ReadArray(context, key);
  if (array == nullptr) return;
  const uint64_t count = std::min(static_cast<uint64_t>(wanted), array->count());
  std::vector<IndexRange> ranges = LastRanges(*array, count);
  if (!newest_first) {
    std::ranges::reverse(ranges);
    for (IndexRange& range : ranges) std::swap(range.from, range.to);
  }
  Yielder yielder(context);
  context.reply.Array(count);
  for (const IndexRange range : ranges) ReplyWithGaps(context.reply, *array, range, yielder);
}

uint64_t WorkOfArlastitems(Argv argv, uint64_t element_count) {
  return std::min(element_count, ParseUint64(argv[2]).value_or(0));
}

constexpr CommandSpec kArlastitems = ArraySpec(
    kReadsArray, {.name = "arlastitems",
                  .arity = AtLeast(3),
                  .flags = kReadonly | kMayYield,
                  .work = WorkOfArlastitems,
                  .syntax = "key count [REV]",
                  .complexity = "O(log N + M) with M the count",
                  .summary = "Returns what is at the indexes before the next insertion."});

void Arcount(CommandContext& context, ArgCursor args) {
  const ArrayValue* const array = ReadArray(context, args.Key());
  if (array != nullptr) ReplyIndex(context.reply, array->count());
}

constexpr CommandSpec kArcount =
    ArraySpec(kReadsArray, {.name = "arcount",
                            .arity = Exactly(2),
                            .flags = kReadonly | kFast,
                            .syntax = "key",
                            .complexity = "O(1)",
                            .summary = "Returns how many indexes are in use."});

void Arlen(CommandContext& context, ArgCursor args) {
  const ArrayValue* const array = ReadArray(context, args.Key());
  if (array != nullptr) ReplyIndex(context.reply, array->length());
}

constexpr CommandSpec kArlen =
    ArraySpec(kReadsArray, {.name = "arlen",
                            .arity = Exactly(2),
                            .flags = kReadonly | kFast,
                            .syntax = "key",
                            .complexity = "O(log N)",
                            .summary = "Returns the index behind the last element."});

void Arnext(CommandContext& context, ArgCursor args) {
  const ArrayValue* const array = ReadArray(context, args.Key());
  if (array == nullptr) return;
  if (array->next_index > kArrayIndexMax) return context.reply.Null();
  ReplyIndex(context.reply, array->next_index);
}

constexpr CommandSpec kArnext =
    ArraySpec(kReadsArray, {.name = "arnext",
                            .arity = Exactly(2),
                            .flags = kReadonly | kFast,
                            .syntax = "key",
                            .complexity = "O(1)",
                            .summary = "Returns where the next value is inserted."});

// Redis stores an array in slices of so many indexes, and clients expect ARINFO to describe these.
// Here the figures say how the elements are spread over such slices.
constexpr uint64_t kSliceIndexes = 4096;

struct SliceFigures {
  struct Kind {
    uint64_t slices = 0;
    uint64_t elements = 0;
    uint64_t indexes = 0;  // from the first element of each slice to its last
  };
  Kind dense;
  Kind sparse;
};

SliceFigures CountSlices(const ArrayValue& array, Pace& pace) {
  constexpr uint64_t kSparseElementsMax = 10;
  SliceFigures figures;
  for (auto first = array.FirstIn({}); first; pace.Step(kUnitsOfPick)) {
    const uint64_t end = std::min(*first | (kSliceIndexes - 1), kArrayIndexMax);
    const uint64_t count = array.CountIn({*first, end});
    SliceFigures::Kind& kind = count > kSparseElementsMax ? figures.dense : figures.sparse;
    ++kind.slices;
    kind.elements += count;
    kind.indexes += *array.FirstIn({end, *first}) - *first + 1;
    if (end == kArrayIndexMax) break;
    first = array.FirstIn({.from = end + 1});
  }
  return figures;
}

void Arinfo(CommandContext& context, ArgCursor args) {
  ReplyWriter& reply = context.reply;
  const std::string_view key = args.Key();
  const bool full = args.Take("FULL");
  if (!args.Done(reply)) return;
  const ArrayValue* const array = ReadArray(context, key);
  if (array == nullptr) return;
  if (array->count() == 0) return reply.Error(errors::kNoSuchKey);
  Yielder yielder(context);
  const auto [dense, sparse] = CountSlices(*array, yielder);
  const auto figure = [&](std::string_view name, uint64_t value) {
    reply.Bulk(name);
    ReplyIndex(reply, value);
  };
  const auto ratio = [&](std::string_view name, uint64_t part, uint64_t whole) {
    reply.Bulk(name);
    reply.Double(whole == 0 ? 0 : static_cast<double>(part) / static_cast<double>(whole));
  };
  reply.Map(full ? 12 : 7);
  figure("count", array->count());
  figure("len", array->length());
  figure("next-insert-index", array->next_index > kArrayIndexMax ? 0 : array->next_index);
  figure("slices", dense.slices + sparse.slices);
  figure("directory-size", dense.slices + sparse.slices);
  figure("super-dir-entries", 0);
  figure("slice-size", kSliceIndexes);
  if (!full) return;
  figure("dense-slices", dense.slices);
  figure("sparse-slices", sparse.slices);
  ratio("avg-dense-size", dense.indexes, dense.slices);
  ratio("avg-dense-fill", dense.elements, dense.indexes);
  ratio("avg-sparse-size", sparse.elements, sparse.slices);
}

constexpr CommandSpec kArinfo =
    ArraySpec(kReadsArray, {.name = "arinfo",
                            .arity = AtLeast(2),
                            .flags = kReadonly | kMayYield,
                            .syntax = "key [FULL]",
                            .complexity = "O(log N) for each slice of 4096 indexes that is in use",
                            .summary = "Returns an array's size and how its elements are spread."});

}  // namespace

void RegisterArrayReadCommands(CommandRegistry& registry) {
  registry.Add(kArget, Arget);
  registry.Add(kArmget, Armget);
  registry.Add(kArgetrange, Argetrange);
  registry.Add(kArscan, Arscan);
  registry.Add(kArlastitems, Arlastitems);
  registry.Add(kArcount, Arcount);
  registry.Add(kArlen, Arlen);
  registry.Add(kArnext, Arnext);
  registry.Add(kArinfo, Arinfo);
}

}  // namespace torc
