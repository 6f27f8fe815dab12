// VADD, VREM and VSETATTR. Each is replayed as it was sent. As in Redis, none has a keyspace event.

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "command/value_type.h"
#include "types/vector_set/vector_set_access.h"
#include "types/vector_set/vector_set_commands.h"
#include "types/vector_set/vector_set_type.h"

namespace torc {
namespace {

constexpr std::string_view kElementTooLarge =
    "ERR the name and the attributes of an element may have 512 MB each at most";

// A client's write pays for a slice of the graph's work, so a small set is never behind. What runs
// many writes in one go (a transaction, a script, a log) leaves all of it to the background.
void NoteVectorWrite(CommandContext& context, VectorSet& set) {
  context.Changed(EventClass::kUnannounced, context.command.spec.name, context.argv[1]);
  if (context.may_block() && set.HasWork()) set.Work();
  ScheduleGraphWork(context, set);
}

struct VectorAddition {
  VectorShape shape;
  std::vector<float> values;
  std::string_view name;
  std::optional<std::string_view> attributes;
  std::optional<uint32_t> ef;
};

void TakeAdditionOptions(ArgCursor& args, VectorAddition* addition) {
  while (args.ok() && !args.AtEnd()) {
    if (args.Take("CAS")) continue;  // asks for linking in the background, which is the rule here
    if (args.Take("NOQUANT")) {
      addition->shape.quantization = Quantization::kNone;
    } else if (args.Take("Q8")) {
      addition->shape.quantization = Quantization::kInt8;
    } else if (args.Take("BIN")) {
      addition->shape.quantization = Quantization::kBinary;
    } else if (args.TakeWith("EF", 1)) {
      addition->ef = static_cast<uint32_t>(args.IntegerIn(1, VectorSet::kEfMax, kInvalidEf));
    } else if (args.TakeWith("M", 1)) {
      addition->shape.links = static_cast<uint32_t>(
          args.IntegerIn(VectorShape::kLinksMin, VectorShape::kLinksMax, "ERR invalid M"));
    } else if (args.TakeWith("SETATTR", 1)) {
      addition->attributes = args.Next();
      if (addition->attributes->size() > VectorElement::kTextBytesMax) args.Fail(kElementTooLarge);
    } else {
      args.Fail("ERR invalid option after element");
    }
  }
}

VectorAddition TakeAddition(const CommandContext& context, ArgCursor& args) {
  VectorAddition addition;
  const int64_t reduced =
      args.Take("REDUCE") ? args.IntegerIn(1, VectorShape::kDimensionsMax, kInvalidVector) : 0;
  addition.values = TakeVector(args);
  const auto given = static_cast<uint32_t>(addition.values.size());
  if (reduced > given) args.Fail(kInvalidVector);
  addition.shape.dimensions = reduced == 0 ? given : static_cast<uint32_t>(reduced);
  addition.shape.input_dimensions = reduced == 0 ? 0 : given;
  if (args.AtEnd()) args.Fail(VectorArityError(context));
  addition.name = args.Next();
  if (addition.name.size() > VectorElement::kTextBytesMax) args.Fail(kElementTooLarge);
  TakeAdditionOptions(args, &addition);
  return addition;
}

// Empty if the vector fits the set. Every VADD has to repeat the options of the first.
std::string ShapeMismatchError(const VectorAddition& addition, const VectorShape& shape) {
  const VectorShape& asked = addition.shape;
  const size_t given = addition.values.size();
  if (asked.quantization != shape.quantization) {
    return "ERR asked quantization mismatch with existing vector set";
  }
  if (asked.links != shape.links) return "ERR asked M value mismatch with existing vector set";
  if (shape.input_dimensions == 0) {
    if (given != shape.dimensions) return DimensionMismatchError(given, shape);
    if (asked.input_dimensions == 0) return "";
    return "ERR cannot add projection to existing set without projection";
  }
  if (asked.input_dimensions == 0 || asked.dimensions != shape.dimensions) {
    return DimensionMismatchError(given, shape);
  }
  return given == shape.input_dimensions ? "" : InputMismatchError(given, shape);
}

void Vadd(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  VectorAddition addition = TakeAddition(context, args);
  if (!args.Done(context.reply)) return;
  Entry* entry = context.Write(key).entry;
  if (RefuseOtherType(context, entry, ValueType::kVectorSet)) return;
  if (entry != nullptr) {
    const std::string error = ShapeMismatchError(addition, VectorSetOf(*entry).shape());
    if (!error.empty()) return context.reply.Error(error);
  }
  std::string record;
  const auto vector = VectorCoding(addition.shape).Encode(std::move(addition.values), &record);
  if (!vector) return context.reply.Error(kInvalidVector);
  if (entry == nullptr) {
    Keyspace& owner = context.Owner(key);
    entry = owner.Put(context.session.db, key, {},
                      {.type = ValueType::kVectorSet,
                       .boxed = true,
                       .inline_bytes = Entry::kBoxBytes,
                       .clock = owner.pools().ClockOf(context.session.db, key.text).Fresh()});
    entry->set_value_box(new VectorSet(addition.shape));
  }
  VectorSet& set = VectorSetOf(*entry);
  if (addition.ef) set.set_build_ef(*addition.ef);
  context.reply.Bool(set.Put(addition.name, *vector, addition.attributes));
  NoteVectorWrite(context, set);
}

constexpr CommandSpec kVadd = {
    .name = "vadd",
    .arity = AtLeast(5),
    .group = Group::kVectorSet,
    .since = "8.0.0",
    .flags = kWrite | kDenyOom,
    .keys = {OneKey(1, kKeyReadWrite | kKeyAccess | kKeyUpdate)},
    .syntax =
        "key [REDUCE dim] <FP32 vector | VALUES count value [value ...]> element [CAS] "
        "[NOQUANT | Q8 | BIN] [EF build-exploration-factor] [SETATTR attributes] [M numlinks]",
    .complexity = "O(log(N)) where N is the number of elements",
    .summary = "Adds an element to a vector set, or gives it another vector."};

void Vrem(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  const Keyspace::Found found = context.Write(key);
  if (RefuseOtherType(context, found.entry, ValueType::kVectorSet)) return;
  const bool removed = found && VectorSetOf(*found.entry).Remove(args.Next());
  context.reply.Bool(removed);
  if (!removed) return;
  VectorSet& set = VectorSetOf(*found.entry);
  if (set.size() > 0) return NoteVectorWrite(context, set);
  context.Owner(key).Remove(context.session.db, key, found);
  context.Changed(EventClass::kUnannounced, "vrem", key.text);
}

constexpr CommandSpec kVrem = {
    .name = "vrem",
    .arity = Exactly(3),
    .group = Group::kVectorSet,
    .since = "8.0.0",
    .flags = kWrite,
    .keys = {OneKey(1, kKeyReadWrite | kKeyAccess | kKeyUpdate)},
    .syntax = "key element",
    .complexity = "O(log(N)) where N is the number of elements",
    .summary = "Removes an element from a vector set, and the key with its last one."};

void Vsetattr(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  const std::string_view name = args.Next();
  const std::string_view attributes = args.Next();
  if (attributes.size() > VectorElement::kTextBytesMax) {
    return context.reply.Error(kElementTooLarge);
  }
  const Entry* const entry = context.Write(key).entry;
  if (RefuseOtherType(context, entry, ValueType::kVectorSet)) return;
  const bool is_set = entry != nullptr && VectorSetOf(*entry).SetAttributes(name, attributes);
  context.reply.Bool(is_set);
  if (is_set) context.Changed(EventClass::kUnannounced, "vsetattr", key.text);
}

constexpr CommandSpec kVsetattr = {
    .name = "vsetattr",
    .arity = Exactly(4),
    .group = Group::kVectorSet,
    .since = "8.0.0",
    .flags = kWrite | kDenyOom | kFast,
    .keys = {OneKey(1, kKeyReadWrite | kKeyAccess | kKeyUpdate)},
    .syntax = "key element json",
    .complexity = "O(log(N)) where N is the number of elements",
    .summary = "Sets the JSON attributes of an element; an empty string removes them."};

}  // namespace

void RegisterVectorWriteCommands(CommandRegistry& registry) {
  registry.Add(kVadd, Vadd);
  registry.Add(kVrem, Vrem);
  registry.Add(kVsetattr, Vsetattr);
}

}  // namespace torc
