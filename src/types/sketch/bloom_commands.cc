// BF.*: Bloom filters.

#include <algorithm>
#include <iterator>

#include "base/text.h"
#include "types/sketch/bloom.h"
#include "types/sketch/sketch_access.h"
#include "types/sketch/sketch_commands.h"

namespace torc {
namespace {

SketchKey BloomKey(CommandContext& context, SketchKey::Use use) {
  return {context, context.argv[1], SketchKind::kBloom, use};
}

double TakeBloomErrorRate(ArgCursor& args) {
  // Above it the formula gives a filter too few bits for its rate.
  constexpr double kErrorRateMax = 0.25;
  constexpr double kErrorRateMin = 1e-290;  // takes nearly kBloomHashesMax
  const double rate = args.Double("ERR bad error rate");
  if (!(rate >= kErrorRateMin && rate < 1)) args.Fail("ERR error rate must be between 0 and 1");
  return std::min(rate, kErrorRateMax);
}

uint64_t TakeBloomCapacity(ArgCursor& args) {
  return static_cast<uint64_t>(
      args.IntegerIn(1, INT64_MAX, "ERR capacity must be a positive integer"));
}

// The options EXPANSION and NONSCALING.
class BloomGrowth {
 public:
  bool Take(ArgCursor& args) {
    if (args.Take("NONSCALING")) return is_fixed_ = true;
    if (!args.Take("EXPANSION")) return false;
    given_ = args.IntegerIn(0, kFilterGrowthMax, "ERR expansion must be between 0 and 32768");
    return true;
  }
  uint32_t Growth(ArgCursor& args) const {
    if (is_fixed_ && given_ > 0) args.Fail("ERR a NONSCALING filter cannot have an EXPANSION");
    return is_fixed_ ? 0 : static_cast<uint32_t>(given_.value_or(BloomOptions().growth));
  }

 private:
  bool is_fixed_ = false;
  std::optional<int64_t> given_;
};

void BfReserve(CommandContext& context, ArgCursor args) {
  args.Key();
  BloomOptions options{.error_rate = TakeBloomErrorRate(args), .capacity = TakeBloomCapacity(args)};
  BloomGrowth growth;
  while (growth.Take(args)) {
  }
  options.growth = growth.Growth(args);
  if (args.Done(context.reply)) CreateSketch(context, SketchKind::kBloom, NewBloom(options));
}

enum class BloomReply : uint8_t { kOne, kArray };

// `options`: of the filter that is made if there is none; null: that is an error.
void AddToBloom(CommandContext& context, const BloomOptions* options, Argv items, BloomReply form) {
  SketchKey key = BloomKey(context, SketchKey::Use::kWrite);
  if (options == nullptr ? key.RefuseMissing() : key.RefuseOther()) return;
  if (!key.exists() && !key.Store(NewBloom(*options))) return;
  SketchEdit edit = key.Edit();
  const uint64_t size_bytes_max = key.SizeBytesMax();
  const size_t mark = form == BloomReply::kArray ? context.reply.ArrayLater() : 0;
  size_t count = 0;
  // As in Redis, the reply ends with the first item that is refused.
  for (bool goes_on = true; goes_on && count < items.size(); ++count) {
    const FilterAdd outcome = BloomAdd(&edit, items[count], size_bytes_max);
    if (outcome == FilterAdd::kAdded) key.NoteChange();
    goes_on = outcome == FilterAdd::kAdded || outcome == FilterAdd::kPresent;
    if (goes_on) {
      context.reply.Bool(outcome == FilterAdd::kAdded);
    } else if (outcome == FilterAdd::kNoRoom) {
      key.RefuseItems(items.subspan(count));
    } else if (PlainAt<BloomHead>(edit.bytes(), 0).growth == 0) {
      context.reply.Error("ERR non scaling filter is full");
    } else {
      context.reply.Error("ERR filter is full: a further sub-filter would be too large");
    }
  }
  if (form == BloomReply::kArray) context.reply.CloseArray(mark, count);
}

template <BloomReply kForm>
void BfAdd(CommandContext& context, ArgCursor /*args*/) {
  const BloomOptions usual;
  AddToBloom(context, &usual, context.argv.subspan(2), kForm);
}

void BfInsert(CommandContext& context, ArgCursor args) {
  args.Key();
  BloomOptions options;
  BloomGrowth growth;
  bool creates = true;
  bool is_sized = false;
  while (args.ok() && !args.TakeWith("ITEMS", 1)) {
    if (args.Take("CAPACITY")) {
      options.capacity = TakeBloomCapacity(args);
      is_sized = true;
    } else if (args.Take("ERROR")) {
      options.error_rate = TakeBloomErrorRate(args);
      is_sized = true;
    } else if (args.Take("NOCREATE")) {
      creates = false;
    } else if (!growth.Take(args)) {
      args.FailSyntax();
    }
  }
  options.growth = growth.Growth(args);
  if (is_sized && !creates) args.Fail("ERR NOCREATE cannot be used with CAPACITY or ERROR");
  const Argv items = args.Rest();
  if (args.Done(context.reply))
    AddToBloom(context, creates ? &options : nullptr, items, BloomReply::kArray);
}

// As in Redis, a key of another type has no items.
template <BloomReply kForm>
void BfExists(CommandContext& context, ArgCursor /*args*/) {
  const PagedBytes* const bytes = BloomKey(context, SketchKey::Use::kRead).bytes();
  const Argv items = context.argv.subspan(2);
  if (kForm == BloomReply::kArray) context.reply.Array(items.size());
  for (const std::string_view item : items)
    context.reply.Bool(bytes != nullptr && BloomHas(*bytes, item));
}

void BfCard(CommandContext& context, ArgCursor /*args*/) {
  const SketchKey key = BloomKey(context, SketchKey::Use::kRead);
  if (key.RefuseOther()) return;
  const uint64_t count = key.exists() ? PlainAt<BloomHead>(*key.bytes(), 0).item_count : 0;
  context.reply.Integer(static_cast<int64_t>(count));
}

void BfInfo(CommandContext& context, ArgCursor args) {
  constexpr std::string_view kWords[] = {"CAPACITY", "SIZE", "FILTERS", "ITEMS", "EXPANSION"};
  args.Key();
  const auto* const word = std::ranges::find_if(kWords, [&](auto it) { return args.Take(it); });
  if (!args.Done(context.reply)) return;
  const SketchKey key = BloomKey(context, SketchKey::Use::kRead);
  if (key.RefuseMissing()) return;
  const auto head = PlainAt<BloomHead>(*key.bytes(), 0);
  uint64_t capacity = 0;
  for (const BloomLayer& layer : BloomLayersOf(*key.bytes())) capacity += layer.capacity;
  const SketchFigure figures[] = {
      {"Capacity", capacity},
      {"Size", key.bytes()->size()},
      {"Number of filters", head.layer_count},
      {"Number of items inserted", head.item_count},
      {"Expansion rate", head.growth == 0 ? std::nullopt : std::optional<uint64_t>(head.growth)}};
  if (word == std::end(kWords)) return ReplyFigures(context.reply, figures);
  const SketchFigure& figure = figures[word - kWords];
  if (context.session.protocol != 2) return ReplyFigures(context.reply, {&figure, 1});
  context.reply.Array(1);
  figure.value ? context.reply.Integer(static_cast<int64_t>(*figure.value)) : context.reply.Null();
}

void BfDebug(CommandContext& context, ArgCursor /*args*/) {
  const SketchKey key = BloomKey(context, SketchKey::Use::kRead);
  if (key.RefuseMissing()) return;
  const std::vector<PlacedBloomLayer> layers = BloomLayersOf(*key.bytes());
  const auto text = [](uint64_t number) { return std::to_string(number); };
  context.reply.Array(1 + layers.size());
  context.reply.Bulk("size:" + text(PlainAt<BloomHead>(*key.bytes(), 0).item_count));
  for (const BloomLayer& layer : layers) {
    context.reply.Bulk("bytes:" + text(layer.size_bytes()) + " bits:" + text(layer.bit_count) +
                       " hashes:" + text(layer.hash_count) + " capacity:" + text(layer.capacity) +
                       " size:" + text(layer.item_count) + Format(" ratio:%g", layer.error_rate));
  }
}

struct BloomRun {
  uint64_t at;
  uint64_t size_bytes;
};

// The rest of the layer in which this byte of a dump lies. Its size is 0 if there is none.
BloomRun BloomRunAt(const PagedBytes& bytes, uint64_t dumped) {
  for (const PlacedBloomLayer& layer : BloomLayersOf(bytes)) {
    if (dumped < layer.size_bytes()) return {layer.bits_at + dumped, layer.size_bytes() - dumped};
    dumped -= layer.size_bytes();
  }
  return {0, 0};
}

void BfScanDump(CommandContext& context, ArgCursor args) {
  args.Key();
  const auto iterator = static_cast<uint64_t>(args.IntegerIn(0, INT64_MAX, kBadIterator));
  if (!args.Done(context.reply)) return;
  const SketchKey key = BloomKey(context, SketchKey::Use::kRead);
  if (key.RefuseMissing()) return;
  if (iterator == 0) return ReplyChunk(context.reply, 1, BloomDescription(*key.bytes()));
  const BloomRun run = BloomRunAt(*key.bytes(), iterator - 1);
  const uint64_t count = std::min(run.size_bytes, kDumpChunkBytes);
  ReplyChunk(context.reply, count == 0 ? 0 : iterator + count,
             SketchTextAt(*key.bytes(), run.at, count));
}

void BfLoadChunk(CommandContext& context, ArgCursor args) {
  args.Key();
  const auto iterator = static_cast<uint64_t>(args.IntegerIn(1, INT64_MAX, kBadIterator));
  const std::string_view chunk = args.Next();
  if (!args.Done(context.reply)) return;
  SketchKey key = BloomKey(context, SketchKey::Use::kWrite);
  if (iterator == 1 ? key.RefuseOther() : key.RefuseMissing()) return;
  if (iterator == 1) {
    std::optional<PagedBytes> bytes = BloomFromDescription(chunk);
    if (!bytes) return context.reply.Error(kBadChunk);
    if (key.Store(std::move(bytes))) context.reply.Ok();
    return;
  }
  if (chunk.empty() || chunk.size() >= iterator) return context.reply.Error(kBadChunk);
  const BloomRun run = BloomRunAt(*key.bytes(), iterator - 1 - chunk.size());
  if (chunk.size() > run.size_bytes) return context.reply.Error(kBadChunk);
  key.Edit().Write(run.at, chunk);
  key.NoteChange();
  context.reply.Ok();
}

constexpr CommandSpec BloomSpec(SketchAccess access, CommandSpec spec) {
  return SketchSpec(SketchKind::kBloom, access, spec);
}
constexpr std::string_view kBloomItemCost = "O(K) for each item and sub-filter, with K hashes";

constexpr CommandSpec kBfReserve = BloomSpec(
    SketchAccess::kAdd, {.name = "bf.reserve",
                         .arity = AtLeast(4),
                         .flags = kFast,
                         .syntax = "key error_rate capacity [EXPANSION expansion] [NONSCALING]",
                         .complexity = "O(1)",
                         .summary = "Creates an empty Bloom filter."});
constexpr CommandSpec kBfAdd =
    BloomSpec(SketchAccess::kAdd, {.name = "bf.add",
                                   .arity = Exactly(3),
                                   .syntax = "key item",
                                   .complexity = kBloomItemCost,
                                   .summary = "Adds an item to a Bloom filter."});
constexpr CommandSpec kBfMadd =
    BloomSpec(SketchAccess::kAdd, {.name = "bf.madd",
                                   .arity = AtLeast(3),
                                   .syntax = "key item [item ...]",
                                   .complexity = kBloomItemCost,
                                   .summary = "Adds items to a Bloom filter."});
constexpr CommandSpec kBfInsert =
    BloomSpec(SketchAccess::kAdd,
              {.name = "bf.insert",
               .arity = AtLeast(4),
               .syntax = "key [CAPACITY capacity] [ERROR error] [EXPANSION expansion] [NOCREATE] "
                         "[NONSCALING] ITEMS item [item ...]",
               .complexity = kBloomItemCost,
               .summary = "Adds items to a Bloom filter, which it may create with these options."});
constexpr CommandSpec kBfExists = BloomSpec(
    SketchAccess::kRead, {.name = "bf.exists",
                          .arity = Exactly(3),
                          .syntax = "key item",
                          .complexity = kBloomItemCost,
                          .summary = "Returns whether an item may be in a Bloom filter."});
constexpr CommandSpec kBfMexists =
    BloomSpec(SketchAccess::kRead, {.name = "bf.mexists",
                                    .arity = AtLeast(3),
                                    .syntax = "key item [item ...]",
                                    .complexity = kBloomItemCost,
                                    .summary = "Returns which items may be in a Bloom filter."});
constexpr CommandSpec kBfCard = BloomSpec(
    SketchAccess::kRead, {.name = "bf.card",
                          .arity = Exactly(2),
                          .flags = kFast,
                          .syntax = "key",
                          .complexity = "O(1)",
                          .summary = "Returns how many items a Bloom filter has taken for new."});
constexpr CommandSpec kBfInfo =
    BloomSpec(SketchAccess::kRead, {.name = "bf.info",
                                    .arity = AtLeast(2),
                                    .flags = kFast,
                                    .syntax = "key [CAPACITY | SIZE | FILTERS | ITEMS | EXPANSION]",
                                    .complexity = "O(1) for each sub-filter",
                                    .summary = "Describes a Bloom filter."});
constexpr CommandSpec kBfDebug =
    BloomSpec(SketchAccess::kRead, {.name = "bf.debug",
                                    .arity = Exactly(2),
                                    .syntax = "key",
                                    .complexity = "O(1) for each sub-filter",
                                    .summary = "Describes the sub-filters of a Bloom filter."});
constexpr CommandSpec kBfScanDump =
    BloomSpec(SketchAccess::kRead, {.name = "bf.scandump",
                                    .arity = Exactly(3),
                                    .syntax = "key iterator",
                                    .complexity = "O(N) with N the bytes of the chunk",
                                    .summary = "Returns the next chunk of a Bloom filter."});
constexpr CommandSpec kBfLoadChunk =
    BloomSpec(SketchAccess::kAdd, {.name = "bf.loadchunk",
                                   .arity = Exactly(4),
                                   .syntax = "key iterator data",
                                   .complexity = "O(N) with N the bytes of the chunk",
                                   .summary = "Restores a chunk that BF.SCANDUMP returned."});

}  // namespace

void RegisterBloomCommands(CommandRegistry& registry) {
  registry.Add(kBfReserve, BfReserve);
  registry.Add(kBfAdd, BfAdd<BloomReply::kOne>);
  registry.Add(kBfMadd, BfAdd<BloomReply::kArray>);
  registry.Add(kBfInsert, BfInsert);
  registry.Add(kBfExists, BfExists<BloomReply::kOne>);
  registry.Add(kBfMexists, BfExists<BloomReply::kArray>);
  registry.Add(kBfCard, BfCard);
  registry.Add(kBfInfo, BfInfo);
  registry.Add(kBfDebug, BfDebug);
  registry.Add(kBfScanDump, BfScanDump);
  registry.Add(kBfLoadChunk, BfLoadChunk);
}

}  // namespace torc
