// ARSET, ARMSET, ARINSERT, ARRING, ARSEEK, ARDEL, ARDELRANGE: commands that change an array. Each
// is replayed as it was sent.

#include <utility>
#include <vector>

#include "command/value_type.h"
#include "command/yield/working_copy.h"
#include "types/array/array_access.h"
#include "types/array/array_commands.h"
#include "types/array/array_type.h"

namespace torc {
namespace {

// The key's array; a new one must be given an element. Null if WRONGTYPE has been replied.
ArrayValue* FindOrCreateArray(CommandContext& context, const KeyRef& key) {
  Entry* entry = context.Write(key).entry;
  if (RefuseOtherType(context, entry, ValueType::kArray)) return nullptr;
  if (entry == nullptr) {
    Keyspace& owner = context.Owner(key);
    entry = owner.Put(context.session.db, key, {},
                      {.type = ValueType::kArray,
                       .boxed = true,
                       .inline_bytes = Entry::kBoxBytes,
                       .clock = owner.pools().ClockOf(context.session.db, key.text).Fresh()});
    entry->set_value_box(new ArrayValue);
  }
  return &ArrayOf(*entry);
}

// Events have the names of their commands.
void NoteChanges(CommandContext& context, const KeyRef& key, uint64_t count) {
  context.Changed(EventClass::kArray, context.command.spec.name, key.text, count);
}

bool HasRoom(uint64_t first_index, Argv values) {
  return values.size() <= kArrayIndexMax + 1 - first_index;
}

void Arset(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  uint64_t index = TakeIndex(args);
  const Argv values = args.Rest();
  if (!HasRoom(index, values)) args.Fail("ERR array index overflow");
  if (!args.Done(context.reply)) return;
  ArrayValue* const array = FindOrCreateArray(context, key);
  if (array == nullptr) return;
  int64_t added = 0;
  for (const std::string_view value : values) added += array->Set(index++, value) ? 1 : 0;
  NoteChanges(context, key, values.size());
  context.reply.Integer(added);
}

constexpr CommandSpec kArset =
    ArraySpec(kUpdatesArray, {.name = "arset",
                              .arity = AtLeast(4),
                              .flags = kWrite | kDenyOom | kFast,
                              .syntax = "key index value [value ...]",
                              .complexity = "O(log N) for each value",
                              .summary = "Stores values at an index and at those behind it."});

void Armset(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  if (args.remaining() % 2 != 0) return context.reply.Error(errors::WrongArgumentCount("armset"));
  std::vector<std::pair<uint64_t, std::string_view>> pairs(args.remaining() / 2);
  for (auto& [index, value] : pairs) {
    index = TakeIndex(args);
    value = args.Next();
  }
  if (!args.Done(context.reply)) return;
  ArrayValue* const array = FindOrCreateArray(context, key);
  if (array == nullptr) return;
  int64_t added = 0;
  for (const auto& [index, value] : pairs) added += array->Set(index, value) ? 1 : 0;
  NoteChanges(context, key, pairs.size());
  context.reply.Integer(added);
}

constexpr CommandSpec kArmset =
    ArraySpec(kUpdatesArray, {.name = "armset",
                              .arity = AtLeast(4),
                              .flags = kWrite | kDenyOom | kFast,
                              .syntax = "key index value [index value ...]",
                              .complexity = "O(log N) for each value",
                              .summary = "Stores values, each at an index of its own."});

void Arinsert(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  const Argv values = args.Rest();
  ArrayValue* const array = FindOrCreateArray(context, key);
  if (array == nullptr) return;
  if (!HasRoom(array->next_index, values)) return context.reply.Error("ERR insert index overflow");
  for (const std::string_view value : values) array->Set(array->next_index++, value);
  NoteChanges(context, key, values.size());
  ReplyIndex(context.reply, array->next_index - 1);
}

constexpr CommandSpec kArinsert =
    ArraySpec(kUpdatesArray, {.name = "arinsert",
                              .arity = AtLeast(3),
                              .flags = kWrite | kDenyOom | kFast,
                              .syntax = "key value [value ...]",
                              .complexity = "O(log N) for each value",
                              .summary = "Stores values behind the one that was inserted last."});

// Returns the key's new value. The old one is freed in slices.
ArrayValue* ResizeRing(CommandContext& context, const KeyRef& key, const ArrayValue& ring,
                       uint64_t size) {
  Yielder yielder(context);
  auto* const resized = new ArrayValue(ring.Unrolled(size, yielder));
  PrivateValue value(&context.Owner(key), ValueType::kArray, 0, resized);
  value.SwapWith(context.session.db, key, context.Find(key));
  return resized;
}

void Arring(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  const int64_t given_size = args.Integer("ERR invalid size");
  const Argv values = args.Rest();
  if (!args.Done(context.reply)) return;
  if (given_size < 1) return context.reply.Error("ERR size must be positive");
  const auto size = static_cast<uint64_t>(given_size);
  ArrayValue* array = FindOrCreateArray(context, key);
  if (array == nullptr) return;
  if (!array->FitsRing(size)) array = ResizeRing(context, key, *array, size);
  for (const std::string_view value : values) {
    array->next_index %= size;
    array->Set(array->next_index++, value);
  }
  NoteChanges(context, key, values.size());
  ReplyIndex(context.reply, array->next_index - 1);
}

// A ring that is full has as many elements as its size.
uint64_t WorkOfArring(Argv argv, uint64_t element_count) {
  return ParseUint64(argv[2]) == element_count ? 0 : element_count;
}

constexpr CommandSpec kArring =
    ArraySpec(kUpdatesArray,
              {.name = "arring",
               .arity = AtLeast(4),
               .flags = kWrite | kDenyOom | kMayYield,
               .work = WorkOfArring,
               .syntax = "key size value [value ...]",
               .complexity = "O(log N) for each value, and for each element when the size changes",
               .summary = "Inserts values in a circle of so many indexes, over the oldest ones."});

void Arseek(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  const uint64_t index = TakeIndex(args, kArrayIndexMax + 1);
  if (!args.Done(context.reply)) return;
  const Entry* const entry = context.Write(key).entry;
  if (RefuseOtherType(context, entry, ValueType::kArray)) return;
  if (entry == nullptr) return context.reply.Integer(0);
  ArrayOf(*entry).next_index = index;
  NoteChanges(context, key, 1);
  context.reply.Integer(1);
}

constexpr CommandSpec kArseek =
    ArraySpec(kUpdatesArray, {.name = "arseek",
                              .arity = Exactly(3),
                              .flags = kWrite | kFast,
                              .syntax = "key index",
                              .complexity = "O(1)",
                              .summary = "Chooses where the next value is inserted."});

void FinishRemoval(CommandContext& context, const KeyRef& key, Keyspace::Found found,
                   uint64_t removed) {
  context.reply.Integer(static_cast<int64_t>(removed));
  if (removed > 0) NoteChanges(context, key, removed);
  if (ArrayOf(*found.entry).count() > 0) return;
  context.Owner(key).Remove(context.session.db, key, found);
  context.Notify(context.session.db, EventClass::kGeneric, "del", key.text);
}

void Ardel(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  const std::vector<uint64_t> indexes = TakeAllIndexes(args);
  if (!args.Done(context.reply)) return;
  const Keyspace::Found found = context.Write(key);
  if (RefuseOtherType(context, found.entry, ValueType::kArray)) return;
  if (!found) return context.reply.Integer(0);
  SteadyPace steady;
  uint64_t removed = 0;
  for (const uint64_t index : indexes)
    removed += ArrayOf(*found.entry).Remove({index, index}, steady);
  FinishRemoval(context, key, found, removed);
}

constexpr CommandSpec kArdel =
    ArraySpec(kDeletesFromArray, {.name = "ardel",
                                  .arity = AtLeast(3),
                                  .flags = kWrite | kFast,
                                  .syntax = "key index [index ...]",
                                  .complexity = "O(log N) for each index",
                                  .summary = "Removes elements; the others keep their indexes."});

void Ardelrange(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  if (args.remaining() % 2 != 0) args.Fail(errors::WrongArgumentCount("ardelrange"));
  std::vector<IndexRange> ranges(args.remaining() / 2);
  for (IndexRange& range : ranges) range = TakeIndexRange(args);
  if (!args.Done(context.reply)) return;
  const Keyspace::Found found = context.Write(key);
  if (RefuseOtherType(context, found.entry, ValueType::kArray)) return;
  if (!found) return context.reply.Integer(0);
  uint64_t work = 0;
  for (const IndexRange range : ranges) work += ArrayOf(*found.entry).CountIn(range);
  Yielder yielder(context);
  WorkingCopy copy(context, yielder, key, found, work);
  uint64_t removed = 0;
  for (const IndexRange range : ranges)
    removed += ArrayOf(*copy.entry()).Remove(range, copy.pace());
  FinishRemoval(context, key, copy.Commit(), removed);
}

constexpr CommandSpec kArdelrange =
    ArraySpec(kDeletesFromArray, {.name = "ardelrange",
                                  .arity = AtLeast(4),
                                  .flags = kWrite | kMayYield,
                                  .syntax = "key start end [start end ...]",
                                  .complexity = "O(log N) for each range and each element removed",
                                  .summary = "Removes all elements between pairs of indexes."});

}  // namespace

void RegisterArrayWriteCommands(CommandRegistry& registry) {
  registry.Add(kArset, Arset);
  registry.Add(kArmset, Armset);
  registry.Add(kArinsert, Arinsert);
  registry.Add(kArring, Arring);
  registry.Add(kArseek, Arseek);
  registry.Add(kArdel, Ardel);
  registry.Add(kArdelrange, Ardelrange);
}

}  // namespace torc
