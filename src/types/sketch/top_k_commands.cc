// TOPK.*: the most frequent items.

#include <utility>
#include <vector>

#include "types/sketch/sketch_access.h"
#include "types/sketch/sketch_commands.h"
#include "types/sketch/top_k.h"

namespace torc {
namespace {

using TopKIncrements = std::vector<TopKIncrement>;

SketchKey TopKKey(CommandContext& context, SketchKey::Use use) {
  return {context, context.argv[1], SketchKind::kTopK, use};
}

uint32_t TakeTopKNumber(ArgCursor& args, uint32_t max, std::string_view error) {
  return static_cast<uint32_t>(args.IntegerIn(1, max, error));
}

void TopkReserve(CommandContext& context, ArgCursor args) {
  args.Key();
  if (args.remaining() != 1 && args.remaining() != 4)
    return context.reply.Error(errors::WrongArgumentCount("topk.reserve"));
  TopKHead head{.k = TakeTopKNumber(args, kTopKMax, "TopK: invalid k, use 1 to 100000")};
  if (!args.AtEnd()) {
    constexpr std::string_view kBadDecay = "TopK: invalid decay, use more than 0 and at most 1";
    head.width = TakeTopKNumber(args, UINT32_MAX, "TopK: invalid width");
    head.depth = TakeTopKNumber(args, kSketchDepthMax, "TopK: invalid depth, use 1 to 1024");
    head.decay = args.Double(kBadDecay);
    if (!(head.decay > 0 && head.decay <= 1)) args.Fail(kBadDecay);
  }
  if (args.Done(context.reply)) CreateSketch(context, SketchKind::kTopK, NewTopK(head));
}

void AddToTopK(CommandContext& context, const TopKIncrements& increments) {
  SketchKey key = TopKKey(context, SketchKey::Use::kWrite);
  if (key.RefuseMissing()) return;
  uint64_t text_bytes = 0;
  for (const auto& [item, increment] : increments) text_bytes += item.size();
  if (!TopKHasRoom(*key.bytes(), text_bytes))
    return context.reply.Error("TopK: with these items the sketch could take more than 512 MB");
  SketchEdit edit = key.Edit();
  context.reply.Array(increments.size());
  for (const std::optional<std::string>& expelled : TopKAdd(&edit, increments))
    expelled ? context.reply.Bulk(*expelled) : context.reply.Null();
  key.NoteChange();
}

void TopkAdd(CommandContext& context, ArgCursor /*args*/) {
  TopKIncrements increments;
  for (const std::string_view item : context.argv.subspan(2)) increments.push_back({item});
  AddToTopK(context, increments);
}

void TopkIncrBy(CommandContext& context, ArgCursor args) {
  // Each unit may take a random number for each row.
  constexpr uint32_t kIncrementMax = 100'000;
  args.Key();
  if (args.remaining() % 2 != 0)
    return context.reply.Error(errors::WrongArgumentCount("topk.incrby"));
  TopKIncrements increments(args.remaining() / 2);
  for (auto& [item, increment] : increments) {
    item = args.Next();
    increment = TakeTopKNumber(args, kIncrementMax, "TopK: invalid increment, use 1 to 100000");
  }
  if (args.Done(context.reply)) AddToTopK(context, increments);
}

void TopkQuery(CommandContext& context, ArgCursor /*args*/) {
  const SketchKey key = TopKKey(context, SketchKey::Use::kRead);
  if (key.RefuseMissing()) return;
  context.reply.Array(context.argv.size() - 2);
  for (const bool is_in : AreInTopK(*key.bytes(), context.argv.subspan(2)))
    context.reply.Bool(is_in);
}

void TopkCount(CommandContext& context, ArgCursor /*args*/) {
  const SketchKey key = TopKKey(context, SketchKey::Use::kRead);
  if (key.RefuseMissing()) return;
  context.reply.Array(context.argv.size() - 2);
  for (const std::string_view item : context.argv.subspan(2))
    context.reply.Integer(TopKCountOf(*key.bytes(), item));
}

void TopkList(CommandContext& context, ArgCursor args) {
  args.Key();
  const bool with_counts = args.Take("WITHCOUNT");
  if (!args.Done(context.reply)) return;
  const SketchKey key = TopKKey(context, SketchKey::Use::kRead);
  if (key.RefuseMissing()) return;
  const std::vector<TopKItem> items = TopKItems(*key.bytes());
  context.reply.Array(items.size() * (with_counts ? 2 : 1));
  for (const auto& [text, count] : items) {
    context.reply.Bulk(text);
    if (with_counts) context.reply.Integer(count);
  }
}

void TopkInfo(CommandContext& context, ArgCursor /*args*/) {
  const SketchKey key = TopKKey(context, SketchKey::Use::kRead);
  if (key.RefuseMissing()) return;
  const auto head = PlainAt<TopKHead>(*key.bytes(), 0);
  context.reply.Map(4);
  for (const auto& [name, value] :
       {std::pair("k", head.k), std::pair("width", head.width), std::pair("depth", head.depth)}) {
    context.reply.SimpleString(name);
    context.reply.Integer(value);
  }
  context.reply.SimpleString("decay");
  context.reply.Double(head.decay);
}

constexpr CommandSpec TopKSpec(SketchAccess access, CommandSpec spec) {
  return SketchSpec(SketchKind::kTopK, access, spec);
}

constexpr CommandSpec kTopkReserve =
    TopKSpec(SketchAccess::kAdd, {.name = "topk.reserve",
                                  .arity = AtLeast(3),
                                  .flags = kFast,
                                  .syntax = "key topk [width depth decay]",
                                  .complexity = "O(1)",
                                  .summary = "Creates a sketch of the k most frequent items."});
constexpr CommandSpec kTopkAdd =
    TopKSpec(SketchAccess::kAdd,
             {.name = "topk.add",
              .arity = AtLeast(3),
              .syntax = "key item [item ...]",
              .complexity = "O(k), and O(depth + log k) for each item",
              .summary = "Counts items, and returns those that they expel from the top k."});
constexpr CommandSpec kTopkIncrBy = TopKSpec(
    SketchAccess::kAdd,
    {.name = "topk.incrby",
     .arity = AtLeast(4),
     .syntax = "key item increment [item increment ...]",
     .complexity = "O(k), and O(depth * increment + log k) for each item",
     .summary = "Counts items several times, and returns those that they expel from the top k."});
constexpr CommandSpec kTopkQuery =
    TopKSpec(SketchAccess::kRead, {.name = "topk.query",
                                   .arity = AtLeast(3),
                                   .syntax = "key item [item ...]",
                                   .complexity = "O(k + N) with N the number of items",
                                   .summary = "Returns which items are among the top k."});
constexpr CommandSpec kTopkCount =
    TopKSpec(SketchAccess::kRead, {.name = "topk.count",
                                   .arity = AtLeast(3),
                                   .syntax = "key item [item ...]",
                                   .complexity = "O(depth) for each item",
                                   .summary = "Estimates the counts of items in a top-k sketch."});
constexpr CommandSpec kTopkList =
    TopKSpec(SketchAccess::kRead, {.name = "topk.list",
                                   .arity = AtLeast(2),
                                   .syntax = "key [WITHCOUNT]",
                                   .complexity = "O(k log k)",
                                   .summary = "Returns the top k items, the most frequent first."});
constexpr CommandSpec kTopkInfo =
    TopKSpec(SketchAccess::kRead, {.name = "topk.info",
                                   .arity = Exactly(2),
                                   .flags = kFast,
                                   .syntax = "key",
                                   .complexity = "O(1)",
                                   .summary = "Describes a top-k sketch."});

}  // namespace

void RegisterTopKCommands(CommandRegistry& registry) {
  registry.Add(kTopkReserve, TopkReserve);
  registry.Add(kTopkAdd, TopkAdd);
  registry.Add(kTopkIncrBy, TopkIncrBy);
  registry.Add(kTopkQuery, TopkQuery);
  registry.Add(kTopkCount, TopkCount);
  registry.Add(kTopkList, TopkList);
  registry.Add(kTopkInfo, TopkInfo);
}

}  // namespace torc
