// CF.*: cuckoo filters.

#include <algorithm>
#include <cstring>

#include "types/sketch/cuckoo.h"
#include "types/sketch/sketch_access.h"
#include "types/sketch/sketch_commands.h"

namespace torc {
namespace {

// Begins the first chunk of a dump. Redis's filters hash in another way and must not be taken for ours.
constexpr std::string_view kCuckooDumpMark = "Torc-cuck1";

SketchKey CuckooKey(CommandContext& context, SketchKey::Use use) {
  return {context, context.argv[1], SketchKind::kCuckoo, use};
}

uint64_t TakeCuckooCapacity(ArgCursor& args) {
  return static_cast<uint64_t>(
      args.IntegerIn(1, INT64_MAX, "ERR capacity must be a positive integer"));
}

void CheckCuckooCapacity(ArgCursor& args, const CuckooOptions& options) {
  if (options.capacity < 2 * uint64_t{options.bucket_size})
    args.Fail("ERR capacity must be at least twice the bucket size");
}

void CfReserve(CommandContext& context, ArgCursor args) {
  args.Key();
  CuckooOptions options{.capacity = TakeCuckooCapacity(args)};
  const auto take = [&](int64_t low, int64_t high, std::string_view error) {
    return static_cast<uint16_t>(args.IntegerIn(low, high, error));
  };
  while (args.ok() && !args.AtEnd()) {
    if (args.Take("BUCKETSIZE")) {
      options.bucket_size = take(1, 255, "ERR BUCKETSIZE must be between 1 and 255");
    } else if (args.Take("MAXITERATIONS")) {
      options.kicks_max = take(1, 65535, "ERR MAXITERATIONS must be between 1 and 65535");
    } else if (args.Take("EXPANSION")) {
      options.growth = take(0, kFilterGrowthMax, "ERR EXPANSION must be between 0 and 32768");
    } else {
      args.FailSyntax();
    }
  }
  CheckCuckooCapacity(args, options);
  if (args.Done(context.reply)) CreateSketch(context, SketchKind::kCuckoo, NewCuckoo(options));
}

enum class CuckooRepeats : uint8_t { kAdded, kRefused };

FilterAdd AddToCuckoo(SketchKey* key, SketchEdit* edit, std::string_view item,
                      CuckooRepeats repeats) {
  if (repeats == CuckooRepeats::kRefused && CuckooCount(edit->bytes(), item) > 0)
    return FilterAdd::kPresent;
  const FilterAdd outcome = CuckooAdd(edit, item, key->SizeBytesMax());
  if (outcome == FilterAdd::kAdded) key->NoteChange();
  return outcome;
}

template <CuckooRepeats kRepeats>
void CfAdd(CommandContext& context, ArgCursor /*args*/) {
  SketchKey key = CuckooKey(context, SketchKey::Use::kWrite);
  if (key.RefuseOther() || (!key.exists() && !key.Store(NewCuckoo({})))) return;
  SketchEdit edit = key.Edit();
  const FilterAdd outcome = AddToCuckoo(&key, &edit, context.argv[2], kRepeats);
  if (outcome == FilterAdd::kNoRoom) return key.RefuseItems(context.argv.subspan(2));
  if (outcome == FilterAdd::kFull) return context.reply.Error("ERR Filter is full");
  context.reply.Bool(outcome == FilterAdd::kAdded);
}

template <CuckooRepeats kRepeats>
void CfInsert(CommandContext& context, ArgCursor args) {
  args.Key();
  CuckooOptions options;
  bool creates = true;
  while (args.ok() && !args.TakeWith("ITEMS", 1)) {
    if (args.Take("CAPACITY")) {
      options.capacity = TakeCuckooCapacity(args);
    } else if (args.Take("NOCREATE")) {
      creates = false;
    } else {
      args.FailSyntax();
    }
  }
  CheckCuckooCapacity(args, options);
  const Argv items = args.Rest();
  if (!args.Done(context.reply)) return;
  SketchKey key = CuckooKey(context, SketchKey::Use::kWrite);
  if (creates ? key.RefuseOther() : key.RefuseMissing()) return;
  if (!key.exists() && !key.Store(NewCuckoo(options))) return;
  SketchEdit edit = key.Edit();
  const size_t mark = context.reply.ArrayLater();
  for (size_t i = 0; i < items.size(); ++i) {
    const FilterAdd outcome = AddToCuckoo(&key, &edit, items[i], kRepeats);
    if (outcome == FilterAdd::kNoRoom) {
      key.RefuseItems(items.subspan(i));
      return context.reply.CloseArray(mark, i + 1);
    }
    if (outcome == FilterAdd::kFull) {
      context.reply.Integer(-1);
    } else if (kRepeats == CuckooRepeats::kRefused) {
      context.reply.Integer(outcome == FilterAdd::kAdded ? 1 : 0);  // Redis has no boolean here
    } else {
      context.reply.Bool(true);
    }
  }
  context.reply.CloseArray(mark, items.size());
}

// As in Redis, a key of another type has no items.
void ReplyInCuckoo(CommandContext& context) {
  const PagedBytes* const bytes = CuckooKey(context, SketchKey::Use::kRead).bytes();
  for (const std::string_view item : context.argv.subspan(2))
    context.reply.Bool(bytes != nullptr && CuckooCount(*bytes, item) > 0);
}

void CfExists(CommandContext& context, ArgCursor /*args*/) {
  ReplyInCuckoo(context);
}

void CfMexists(CommandContext& context, ArgCursor /*args*/) {
  context.reply.Array(context.argv.size() - 2);
  ReplyInCuckoo(context);
}

void CfCount(CommandContext& context, ArgCursor /*args*/) {
  const SketchKey key = CuckooKey(context, SketchKey::Use::kRead);
  if (key.RefuseOther()) return;
  const uint64_t count = key.exists() ? CuckooCount(*key.bytes(), context.argv[2]) : 0;
  context.reply.Integer(static_cast<int64_t>(count));
}

void CfDel(CommandContext& context, ArgCursor /*args*/) {
  SketchKey key = CuckooKey(context, SketchKey::Use::kWrite);
  if (key.RefuseMissing()) return;
  SketchEdit edit = key.Edit();
  const bool is_deleted = CuckooDelete(&edit, context.argv[2]);
  if (is_deleted) key.NoteChange();
  context.reply.Bool(is_deleted);
}

void CfInfo(CommandContext& context, ArgCursor /*args*/) {
  const SketchKey key = CuckooKey(context, SketchKey::Use::kRead);
  if (key.RefuseMissing()) return;
  const auto head = PlainAt<CuckooHead>(*key.bytes(), 0);
  const SketchFigure figures[] = {{"Size", key.bytes()->size()},
                                  {"Number of buckets", head.bucket_count},
                                  {"Number of filters", head.layer_count},
                                  {"Number of items inserted", head.item_count},
                                  {"Number of items deleted", head.deleted_count},
                                  {"Bucket size", head.bucket_size},
                                  {"Expansion rate", head.growth},
                                  {"Max iterations", head.kicks_max}};
  ReplyFigures(context.reply, figures);
}

void CfScanDump(CommandContext& context, ArgCursor args) {
  args.Key();
  const auto iterator = static_cast<uint64_t>(args.IntegerIn(0, INT64_MAX, kBadIterator));
  if (!args.Done(context.reply)) return;
  const SketchKey key = CuckooKey(context, SketchKey::Use::kRead);
  if (key.RefuseMissing()) return;
  const PagedBytes& bytes = *key.bytes();
  const auto head = PlainAt<CuckooHead>(bytes, 0);
  const uint64_t at = sizeof(head) + iterator - 1;
  // As in Redis, a filter without items has no chunk.
  if (head.item_count == 0 || at >= bytes.size()) return ReplyChunk(context.reply, 0, {});
  if (iterator == 0)
    return ReplyChunk(context.reply, 1, std::string(kCuckooDumpMark).append(BytesOfPlain(head)));
  const uint64_t count = std::min(bytes.size() - at, kDumpChunkBytes);
  ReplyChunk(context.reply, iterator + count, SketchTextAt(bytes, at, count));
}

void LoadCuckooHead(CommandContext& context, SketchKey* key, std::string_view chunk) {
  if (!chunk.starts_with(kCuckooDumpMark)) {
    return context.reply.Error(
        "ERR received bad data: only cuckoo filters that Torc has dumped can be loaded");
  }
  chunk.remove_prefix(kCuckooDumpMark.size());
  CuckooHead head;
  if (chunk.size() == sizeof(head)) std::memcpy(&head, chunk.data(), sizeof(head));
  const auto size_bytes = CuckooSizeOf(head);
  if (!size_bytes) return context.reply.Error(kBadChunk);
  if (key->Store(NewSketchBytes(head, *size_bytes))) context.reply.Ok();
}

void CfLoadChunk(CommandContext& context, ArgCursor args) {
  args.Key();
  const auto iterator = static_cast<uint64_t>(args.IntegerIn(1, INT64_MAX, kBadIterator));
  const std::string_view chunk = args.Next();
  if (!args.Done(context.reply)) return;
  SketchKey key = CuckooKey(context, SketchKey::Use::kWrite);
  if (iterator == 1 ? key.RefuseOther() : key.RefuseMissing()) return;
  if (iterator == 1) return LoadCuckooHead(context, &key, chunk);
  const uint64_t end = sizeof(CuckooHead) + iterator - 1;
  if (chunk.empty() || chunk.size() >= iterator || end > key.bytes()->size())
    return context.reply.Error(kBadChunk);
  key.Edit().Write(end - chunk.size(), chunk);
  key.NoteChange();
  context.reply.Ok();
}

constexpr CommandSpec CuckooSpec(SketchAccess access, CommandSpec spec) {
  return SketchSpec(SketchKind::kCuckoo, access, spec);
}
constexpr std::string_view kCuckooLookCost = "O(1) for each item and sub-filter";
constexpr std::string_view kCuckooAddCost =
    "O(F + I) for each item, with F sub-filters and I iterations at most";
constexpr std::string_view kCfInsertSyntax =
    "key [CAPACITY capacity] [NOCREATE] ITEMS item [item ...]";

constexpr CommandSpec kCfReserve = CuckooSpec(
    SketchAccess::kAdd,
    {.name = "cf.reserve",
     .arity = AtLeast(3),
     .flags = kFast,
     .syntax =
         "key capacity [BUCKETSIZE bucketsize] [MAXITERATIONS maxiterations] [EXPANSION expansion]",
     .complexity = "O(1)",
     .summary = "Creates an empty cuckoo filter."});
constexpr CommandSpec kCfAdd =
    CuckooSpec(SketchAccess::kAdd, {.name = "cf.add",
                                    .arity = Exactly(3),
                                    .syntax = "key item",
                                    .complexity = kCuckooAddCost,
                                    .summary = "Adds an item to a cuckoo filter."});
constexpr CommandSpec kCfAddNx =
    CuckooSpec(SketchAccess::kAdd,
               {.name = "cf.addnx",
                .arity = Exactly(3),
                .syntax = "key item",
                .complexity = kCuckooAddCost,
                .summary = "Adds an item to a cuckoo filter unless it seems to be there."});
constexpr CommandSpec kCfInsert =
    CuckooSpec(SketchAccess::kAdd, {.name = "cf.insert",
                                    .arity = AtLeast(4),
                                    .syntax = kCfInsertSyntax,
                                    .complexity = kCuckooAddCost,
                                    .summary = "Adds items to a cuckoo filter."});
constexpr CommandSpec kCfInsertNx =
    CuckooSpec(SketchAccess::kAdd,
               {.name = "cf.insertnx",
                .arity = AtLeast(4),
                .syntax = kCfInsertSyntax,
                .complexity = kCuckooAddCost,
                .summary = "Adds the items to a cuckoo filter that it does not seem to have."});
constexpr CommandSpec kCfExists = CuckooSpec(
    SketchAccess::kRead, {.name = "cf.exists",
                          .arity = Exactly(3),
                          .syntax = "key item",
                          .complexity = kCuckooLookCost,
                          .summary = "Returns whether an item may be in a cuckoo filter."});
constexpr CommandSpec kCfMexists =
    CuckooSpec(SketchAccess::kRead, {.name = "cf.mexists",
                                     .arity = AtLeast(3),
                                     .syntax = "key item [item ...]",
                                     .complexity = kCuckooLookCost,
                                     .summary = "Returns which items may be in a cuckoo filter."});
constexpr CommandSpec kCfCount = CuckooSpec(
    SketchAccess::kRead, {.name = "cf.count",
                          .arity = Exactly(3),
                          .syntax = "key item",
                          .complexity = kCuckooLookCost,
                          .summary = "Estimates how often an item is in a cuckoo filter."});
constexpr CommandSpec kCfDel =
    CuckooSpec(SketchAccess::kRemove, {.name = "cf.del",
                                       .arity = Exactly(3),
                                       .syntax = "key item",
                                       .complexity = kCuckooLookCost,
                                       .summary = "Removes an item from a cuckoo filter, once."});
constexpr CommandSpec kCfInfo =
    CuckooSpec(SketchAccess::kRead, {.name = "cf.info",
                                     .arity = Exactly(2),
                                     .flags = kFast,
                                     .syntax = "key",
                                     .complexity = "O(1)",
                                     .summary = "Describes a cuckoo filter."});
constexpr CommandSpec kCfScanDump =
    CuckooSpec(SketchAccess::kRead, {.name = "cf.scandump",
                                     .arity = Exactly(3),
                                     .syntax = "key iterator",
                                     .complexity = "O(N) with N the bytes of the chunk",
                                     .summary = "Returns the next chunk of a cuckoo filter."});
constexpr CommandSpec kCfLoadChunk =
    CuckooSpec(SketchAccess::kAdd, {.name = "cf.loadchunk",
                                    .arity = Exactly(4),
                                    .syntax = "key iterator data",
                                    .complexity = "O(N) with N the bytes of the chunk",
                                    .summary = "Restores a chunk that CF.SCANDUMP returned."});

}  // namespace

void RegisterCuckooCommands(CommandRegistry& registry) {
  registry.Add(kCfReserve, CfReserve);
  registry.Add(kCfAdd, CfAdd<CuckooRepeats::kAdded>);
  registry.Add(kCfAddNx, CfAdd<CuckooRepeats::kRefused>);
  registry.Add(kCfInsert, CfInsert<CuckooRepeats::kAdded>);
  registry.Add(kCfInsertNx, CfInsert<CuckooRepeats::kRefused>);
  registry.Add(kCfExists, CfExists);
  registry.Add(kCfMexists, CfMexists);
  registry.Add(kCfCount, CfCount);
  registry.Add(kCfDel, CfDel);
  registry.Add(kCfInfo, CfInfo);
  registry.Add(kCfScanDump, CfScanDump);
  registry.Add(kCfLoadChunk, CfLoadChunk);
}

}  // namespace torc
