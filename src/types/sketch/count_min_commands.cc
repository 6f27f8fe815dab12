// CMS.*: count-min sketches.

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

#include "types/sketch/count_min.h"
#include "types/sketch/sketch_access.h"
#include "types/sketch/sketch_commands.h"

namespace torc {
namespace {

SketchKey CountMinKey(CommandContext& context, std::string_view key, SketchKey::Use use) {
  return {context, key, SketchKind::kCountMin, use};
}

void CmsInitByDim(CommandContext& context, ArgCursor args) {
  args.Key();
  const int64_t width = args.IntegerIn(1, INT64_MAX, "CMS: invalid width");
  const int64_t depth = args.IntegerIn(1, kSketchDepthMax, "CMS: invalid depth, use 1 to 1024");
  if (!args.Done(context.reply)) return;
  CreateSketch(context, SketchKind::kCountMin,
               NewCountMin(static_cast<uint64_t>(width), static_cast<uint64_t>(depth)));
}

// By Markov's inequality a row of 2 / error counters is off by more than error * total half of the
// time at most, and each further row halves that.
void CmsInitByProb(CommandContext& context, ArgCursor args) {
  const auto take_share = [&](std::string_view error) {
    const double share = args.Double(error);
    if (!(share > 0 && share < 1)) args.Fail(error);
    return share;
  };
  args.Key();
  const double error = take_share("CMS: invalid overestimation value");
  double probability = take_share("CMS: invalid prob value");
  if (!args.Done(context.reply)) return;
  const double width = std::min<double>(std::ceil(2 / error), kSketchBytesMax);
  uint64_t depth = 0;
  for (; probability < 1 && depth < kSketchDepthMax; probability *= 2) ++depth;
  CreateSketch(context, SketchKind::kCountMin, NewCountMin(static_cast<uint64_t>(width), depth));
}

void CmsIncrBy(CommandContext& context, ArgCursor args) {
  const std::string_view name = args.Key();
  if (args.remaining() % 2 != 0)
    return context.reply.Error(errors::WrongArgumentCount("cms.incrby"));
  std::vector<std::pair<std::string_view, int64_t>> increments(args.remaining() / 2);
  for (auto& [item, increment] : increments) {
    item = args.Next();
    increment = args.IntegerIn(0, INT64_MAX, "CMS: Cannot parse number");
  }
  if (!args.Done(context.reply)) return;
  SketchKey key = CountMinKey(context, name, SketchKey::Use::kWrite);
  if (key.RefuseMissing()) return;
  SketchEdit edit = key.Edit();
  context.reply.Array(increments.size());
  for (const auto& [item, increment] : increments) {
    const uint32_t count =
        CountMinAdd(&edit, item, static_cast<uint32_t>(std::min<int64_t>(increment, UINT32_MAX)));
    count == UINT32_MAX ? context.reply.Error("CMS: INCRBY overflow")
                        : context.reply.Integer(count);
  }
  key.NoteChange();
}

void CmsQuery(CommandContext& context, ArgCursor args) {
  const SketchKey key = CountMinKey(context, args.Key(), SketchKey::Use::kRead);
  if (key.RefuseMissing()) return;
  context.reply.Array(args.remaining());
  for (const std::string_view item : args.Rest())
    context.reply.Integer(CountMinOf(*key.bytes(), item));
}

void CmsMerge(CommandContext& context, ArgCursor args) {
  const std::string_view target_name = args.Key();
  const auto count_max = static_cast<int64_t>(args.remaining()) - 1;
  const int64_t count = args.IntegerIn(1, count_max, "CMS: wrong number of keys");
  const Argv names = args.Several(args.ok() ? static_cast<size_t>(count) : 0);
  std::vector<WeightedSketch> sources(names.size());
  if (args.Take("WEIGHTS")) {
    if (args.remaining() != names.size()) args.Fail("CMS: wrong number of keys/weights");
    for (WeightedSketch& source : sources)
      source.weight = args.Integer("CMS: invalid weight value");
  }
  if (!args.Done(context.reply)) return;
  for (size_t i = 0; i < names.size(); ++i) {
    const SketchKey source = CountMinKey(context, names[i], SketchKey::Use::kRead);
    if (source.RefuseMissing()) return;
    sources[i].bytes = *source.bytes();
  }
  SketchKey target = CountMinKey(context, target_name, SketchKey::Use::kWrite);
  if (target.RefuseMissing()) return;
  const auto shape = PlainAt<CountMinHead>(*target.bytes(), 0);
  for (const WeightedSketch& source : sources) {
    const auto head = PlainAt<CountMinHead>(source.bytes, 0);
    if (head.width != shape.width || head.depth != shape.depth)
      return context.reply.Error("CMS: width/depth is not equal");
  }
  std::optional<PagedBytes> sum = SumCountMins(sources);
  if (!sum) return context.reply.Error("CMS: MERGE overflow");
  if (target.Store(std::move(sum))) context.reply.Ok();
}

void CmsInfo(CommandContext& context, ArgCursor args) {
  const SketchKey key = CountMinKey(context, args.Key(), SketchKey::Use::kRead);
  if (key.RefuseMissing()) return;
  const auto head = PlainAt<CountMinHead>(*key.bytes(), 0);
  const SketchFigure figures[] = {
      {"width", head.width}, {"depth", head.depth}, {"count", head.total}};
  ReplyFigures(context.reply, figures);
}

constexpr CommandSpec CountMinSpec(SketchAccess access, CommandSpec spec) {
  return SketchSpec(SketchKind::kCountMin, access, spec);
}

constexpr CommandSpec kCmsInitByDim = CountMinSpec(
    SketchAccess::kAdd, {.name = "cms.initbydim",
                         .arity = Exactly(4),
                         .flags = kFast,
                         .syntax = "key width depth",
                         .complexity = "O(1)",
                         .summary = "Creates a count-min sketch of these dimensions."});
constexpr CommandSpec kCmsInitByProb =
    CountMinSpec(SketchAccess::kAdd, {.name = "cms.initbyprob",
                                      .arity = Exactly(4),
                                      .flags = kFast,
                                      .syntax = "key error probability",
                                      .complexity = "O(1)",
                                      .summary = "Creates a count-min sketch of this accuracy."});
constexpr CommandSpec kCmsIncrBy = CountMinSpec(
    SketchAccess::kAdd, {.name = "cms.incrby",
                         .arity = AtLeast(4),
                         .syntax = "key item increment [item increment ...]",
                         .complexity = "O(depth) for each item",
                         .summary = "Increases the counts of items in a count-min sketch."});
constexpr CommandSpec kCmsQuery = CountMinSpec(
    SketchAccess::kRead, {.name = "cms.query",
                          .arity = AtLeast(3),
                          .syntax = "key item [item ...]",
                          .complexity = "O(depth) for each item",
                          .summary = "Estimates the counts of items in a count-min sketch."});
constexpr CommandSpec kCmsMerge =
    CountMinSpec(SketchAccess::kAdd,
                 {.name = "cms.merge",
                  .arity = AtLeast(4),
                  .keys = {KeySpec(), CountedKeys(2, kKeyReadOnly | kKeyAccess)},
                  .syntax = "destination numkeys source [source ...] [WEIGHTS weight [weight ...]]",
                  .complexity = "O(width * depth) for each source",
                  .summary = "Stores the weighted sum of count-min sketches in another."});
constexpr CommandSpec kCmsInfo =
    CountMinSpec(SketchAccess::kRead, {.name = "cms.info",
                                       .arity = Exactly(2),
                                       .flags = kFast,
                                       .syntax = "key",
                                       .complexity = "O(1)",
                                       .summary = "Describes a count-min sketch."});

}  // namespace

void RegisterCountMinCommands(CommandRegistry& registry) {
  registry.Add(kCmsInitByDim, CmsInitByDim);
  registry.Add(kCmsInitByProb, CmsInitByProb);
  registry.Add(kCmsIncrBy, CmsIncrBy);
  registry.Add(kCmsQuery, CmsQuery);
  registry.Add(kCmsMerge, CmsMerge);
  registry.Add(kCmsInfo, CmsInfo);
}

}  // namespace torc
