// The commands that read a vector set without searching it.

#include <algorithm>
#include <optional>
#include <utility>

#include "base/hash.h"
#include "base/random_choice.h"
#include "command/yield/yielder.h"
#include "types/vector_set/vector_set_access.h"
#include "types/vector_set/vector_set_commands.h"

namespace torc {
namespace {

constexpr std::string_view kLogarithmic = "O(log(N)) where N is the number of elements";

constexpr CommandSpec VectorReadSpec(CommandSpec spec) {
  spec.group = Group::kVectorSet;
  if (spec.since.empty()) spec.since = "8.0.0";
  spec.flags |= kReadonly;
  spec.keys = {OneKey(1, kKeyReadOnly | kKeyAccess)};
  return spec;
}

void Vcard(CommandContext& context, ArgCursor /*args*/) {
  const auto [set, wrong_type] = ReadVectorSet(context);
  if (!wrong_type) context.reply.Integer(set == nullptr ? 0 : static_cast<int64_t>(set->size()));
}

constexpr CommandSpec kVcard =
    VectorReadSpec({.name = "vcard",
                    .arity = Exactly(2),
                    .flags = kFast,
                    .syntax = "key",
                    .complexity = "O(1)",
                    .summary = "Returns the number of elements in a vector set."});

void Vdim(CommandContext& context, ArgCursor /*args*/) {
  const auto [set, wrong_type] = ReadVectorSet(context);
  if (wrong_type) return;
  if (set == nullptr) return context.reply.Error("ERR key does not exist");
  context.reply.Integer(set->shape().dimensions);
}

constexpr CommandSpec kVdim =
    VectorReadSpec({.name = "vdim",
                    .arity = Exactly(2),
                    .flags = kFast,
                    .syntax = "key",
                    .complexity = "O(1)",
                    .summary = "Returns the number of dimensions of the vectors in a vector set."});

void Vinfo(CommandContext& context, ArgCursor args) {
  const auto [set, wrong_type] = ReadVectorSet(context);
  if (wrong_type) return;
  ReplyWriter& reply = context.reply;
  if (set == nullptr) return reply.NullArray();
  ScheduleGraphWork(context, *set);
  const std::pair<std::string_view, uint64_t> figures[] = {
      {"hnsw-m", set->shape().links},
      {"vector-dim", set->shape().dimensions},
      {"projection-input-dim", set->shape().input_dimensions},
      {"size", set->size()},
      {"max-level", set->top_level()},
      {"attributes-count", set->attributes_count()},
      // Redis numbers the sets of a process. This is the same on every node.
      {"vset-uid", HashBytes(args.Key(), 0) >> 33},
      {"hnsw-max-node-uid", set->stored_count()}};
  reply.Map(1 + std::size(figures));
  reply.SimpleString("quant-type");
  reply.SimpleString(set->coding().quantization_name());
  for (const auto& [name, figure] : figures) {
    reply.SimpleString(name);
    reply.Integer(static_cast<int64_t>(figure));
  }
}

constexpr CommandSpec kVinfo =
    VectorReadSpec({.name = "vinfo",
                    .arity = Exactly(2),
                    .flags = kFast,
                    .syntax = "key",
                    .complexity = "O(1)",
                    .summary = "Returns the settings and the size of a vector set.",
                    .tips = "NONDETERMINISTIC_OUTPUT"});

void Vismember(CommandContext& context, ArgCursor /*args*/) {
  const auto [set, wrong_type] = ReadVectorSet(context);
  if (!wrong_type) context.reply.Bool(set != nullptr && set->Find(context.argv[2]) != nullptr);
}

constexpr CommandSpec kVismember =
    VectorReadSpec({.name = "vismember",
                    .arity = Exactly(3),
                    .since = "8.2.0",
                    .syntax = "key element",
                    .complexity = kLogarithmic,
                    .summary = "Tells whether a vector set has an element."});

void Vgetattr(CommandContext& context, ArgCursor /*args*/) {
  const auto [set, wrong_type] = ReadVectorSet(context);
  if (wrong_type) return;
  const VectorElement* const element = set == nullptr ? nullptr : set->Find(context.argv[2]);
  element == nullptr ? context.reply.Null() : ReplyAttributes(context.reply, *element);
}

constexpr CommandSpec kVgetattr =
    VectorReadSpec({.name = "vgetattr",
                    .arity = Exactly(3),
                    .flags = kFast,
                    .syntax = "key element",
                    .complexity = kLogarithmic,
                    .summary = "Returns the JSON attributes of an element."});

void ReplyRawVector(ReplyWriter& reply, const VectorCoding& coding, const CodedVector& vector) {
  const bool has_range = coding.shape().quantization == Quantization::kInt8;
  reply.Array(has_range ? 4 : 3);
  reply.SimpleString(coding.quantization_name());
  reply.Bulk(vector.record.substr(0, coding.raw_bytes()));
  reply.Double(vector.length);
  if (has_range) reply.Double(vector.range);
}

void Vemb(CommandContext& context, ArgCursor args) {
  args.Key();
  const std::string_view name = args.Next();
  ReplyWriter& reply = context.reply;
  const bool is_raw = !args.AtEnd();
  while (!args.AtEnd()) {
    if (!args.Take("RAW")) return reply.Error("ERR invalid option");
  }
  const auto [set, wrong_type] = ReadVectorSet(context);
  if (wrong_type) return;
  const VectorElement* const element = set == nullptr ? nullptr : set->Find(name);
  if (element == nullptr) return reply.Null();
  if (is_raw) return ReplyRawVector(reply, set->coding(), element->vector());
  reply.Array(set->shape().dimensions);
  for (const float value : set->coding().Decode(element->vector())) reply.Double(value);
}

constexpr CommandSpec kVemb =
    VectorReadSpec({.name = "vemb",
                    .arity = AtLeast(3),
                    .flags = kFast,
                    .syntax = "key element [RAW]",
                    .complexity = kLogarithmic,
                    .summary = "Returns the vector of an element, as far as it has been kept."});

void ReplyRandomElements(CommandContext& context, const VectorSet& set, int64_t count, Rng& rng) {
  // Elements with repetitions in one reply: some gigabytes of it.
  constexpr int64_t kRepeatedElementsMax = int64_t{1} << 26;
  if (count < -kRepeatedElementsMax) return context.reply.Error(errors::kValueOutOfRange);
  Yielder yielder(context);
  const auto reply_at = [&](uint64_t position) {
    context.reply.Bulk(set.tree().At(position).item().element->name());
    yielder.Step(kUnitsOfPick);
  };
  const uint64_t size = set.size();
  const uint64_t wanted =
      count < 0 ? static_cast<uint64_t>(-count) : std::min(static_cast<uint64_t>(count), size);
  context.reply.Array(wanted);
  if (count < 0) {
    for (uint64_t i = 0; i < wanted && !context.reply.is_over_limit(); ++i)
      reply_at(rng.Below(size));
  } else if (wanted <= size / kUnitsOfPick) {
    ForEachChosen(size, wanted, rng, reply_at);
  } else {
    EvenChoice choice(size, wanted, rng);
    for (uint64_t position = 0; !choice.complete(); ++position) {
      choice.Takes() ? reply_at(position) : yielder.Step(1);
    }
  }
}

void Vrandmember(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  if (args.remaining() > 1) args.Fail(VectorArityError(context));
  const bool has_count = !args.AtEnd();
  const int64_t count = has_count ? args.Integer("ERR COUNT value is not an integer") : 1;
  if (!args.Done(context.reply)) return;
  if (count == 0) return context.reply.Array(0);
  const auto [set, wrong_type] = ReadVectorSet(context);
  if (wrong_type) return;
  if (set == nullptr) return has_count ? context.reply.Array(0) : context.reply.Null();
  Rng& rng = context.Owner(key).rng();
  if (has_count) return ReplyRandomElements(context, *set, count, rng);
  context.reply.Bulk(set->tree().At(rng.Below(set->size())).item().element->name());
}

constexpr CommandSpec kVrandmember =
    VectorReadSpec({.name = "vrandmember",
                    .arity = AtLeast(2),
                    .flags = kMayYield,
                    .work = WorkOfPicks,
                    .syntax = "key [count]",
                    .complexity = "O(log(N)) for each element returned",
                    .summary = "Returns random elements of a vector set.",
                    .tips = "NONDETERMINISTIC_OUTPUT"});

// "-", "+", or a name after "[" or "(".
bool IsNameBound(std::string_view bound) {
  return bound == "-" || bound == "+" || (bound.size() > 1 && (bound[0] == '[' || bound[0] == '('));
}

// How many elements come before the bound's name, or with `counts_equal` not after it.
uint64_t PositionOfBound(const VectorSet& set, std::string_view bound, bool counts_equal) {
  if (bound.size() == 1) return bound == "-" ? 0 : set.size();
  const std::string_view name = bound.substr(1);
  const VectorSet::Tree::Cursor at = set.LowerBound(name);
  const bool is_equal = !at.at_end() && at.item().element->name() == name;
  return set.tree().PositionOf(at) + (is_equal && counts_equal ? 1 : 0);
}

void Vrange(CommandContext& context, ArgCursor args) {
  args.Key();
  const std::string_view start = args.Next();
  const std::string_view end = args.Next();
  if (args.remaining() > 1) args.Fail(VectorArityError(context));
  const int64_t limit = args.AtEnd() ? -1 : args.Integer("ERR invalid COUNT value");
  if (!IsNameBound(start)) args.Fail("ERR invalid start range format");
  if (!IsNameBound(end)) args.Fail("ERR invalid end range format");
  if (start == "+" || end == "-") {
    args.Fail("ERR '-' can only be used as first argument, '+' only as second");
  }
  if (!args.Done(context.reply)) return;
  const auto [set, wrong_type] = ReadVectorSet(context);
  if (wrong_type) return;
  if (set == nullptr) return context.reply.Array(0);
  const uint64_t first = PositionOfBound(*set, start, start[0] == '(');
  const uint64_t last = std::max(first, PositionOfBound(*set, end, end[0] == '['));
  // A negative limit is none.
  const uint64_t count = std::min(last - first, static_cast<uint64_t>(limit));
  context.reply.Array(count);
  Yielder yielder(context);
  VectorSet::Tree::Cursor at = set->tree().At(first);
  for (uint64_t i = 0; i < count; ++i, set->tree().Next(at)) {
    context.reply.Bulk(at.item().element->name());
    yielder.Step(kElementsOfPick);
  }
}

uint64_t WorkOfVrange(Argv argv, uint64_t element_count) {
  const int64_t limit = argv.size() > 4 ? ParseInt64(argv[4]).value_or(0) : -1;
  return std::min(element_count, static_cast<uint64_t>(limit));
}

constexpr CommandSpec kVrange =
    VectorReadSpec({.name = "vrange",
                    .arity = AtLeast(4),
                    .since = "8.4.0",
                    .flags = kMayYield,
                    .work = WorkOfVrange,
                    .syntax = "key start end [count]",
                    .complexity = "O(log(N)+M) where M is the number of elements returned",
                    .summary = "Returns the elements of a vector set within a range of names."});

}  // namespace

void RegisterVectorReadCommands(CommandRegistry& registry) {
  registry.Add(kVcard, Vcard);
  registry.Add(kVdim, Vdim);
  registry.Add(kVinfo, Vinfo);
  registry.Add(kVismember, Vismember);
  registry.Add(kVgetattr, Vgetattr);
  registry.Add(kVemb, Vemb);
  registry.Add(kVrandmember, Vrandmember);
  registry.Add(kVrange, Vrange);
}

}  // namespace torc
