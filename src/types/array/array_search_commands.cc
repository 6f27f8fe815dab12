// AROP and ARGREP: commands that look at the values of a range.

#include <algorithm>
#include <cmath>
#include <cstring>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/glob.h"
#include "command/yield/yielder.h"
#include "types/array/array_access.h"
#include "types/array/array_commands.h"
#include "types/array/regex.h"

namespace torc {
namespace {

// --- AROP

// Combines what `parse` makes of the values; nothing if it takes none of them.
template <class Parse, class Combine>
auto Fold(CommandContext& context, const ArrayValue& array, IndexRange range, Parse parse,
          Combine combine) {
  constexpr uint64_t kUnitsOfParsing = 10;
  Yielder yielder(context);
  decltype(parse("")) result;
  array.ForEachIn({range.low(), range.high()}, [&](const ArrayElement& element) {
    if (const auto number = parse(element.value())) {
      result = result ? combine(*result, *number) : *number;
    }
    yielder.Step(kUnitsOfParsing + UnitsOfValue(element.value()));
    return true;
  });
  return result;
}

// A number without its decimals, if that has 64 bits.
std::optional<int64_t> WholePart(std::string_view text) {
  if (const auto integer = ParseInt64(text)) return integer;
  const auto number = ParseLongDouble(text);
  if (!number || *number < -0x1p63L || *number >= 0x1p63L) return std::nullopt;
  return static_cast<int64_t>(*number);
}

template <auto kCombine>
void ReplyOfNumbers(CommandContext& context, const ArrayValue& array, IndexRange range) {
  const auto result = Fold(context, array, range, ParseLongDouble, kCombine);
  if (!result) return context.reply.Null();
  context.reply.Bulk(std::isnan(*result) ? "nan" : Format("%.17Lg", *result));
}

template <class Combine>
void ReplyOfBits(CommandContext& context, const ArrayValue& array, IndexRange range) {
  const auto result = Fold(context, array, range, WholePart, Combine());
  result ? context.reply.Integer(*result) : context.reply.Null();
}

void ReplyEqualCount(CommandContext& context, const ArrayValue& array, IndexRange range) {
  const auto is_equal = [&](std::string_view value) {
    return std::optional<int64_t>(value == context.argv.back() ? 1 : 0);
  };
  context.reply.Integer(Fold(context, array, range, is_equal, std::plus()).value_or(0));
}

void ReplyUsedCount(CommandContext& context, const ArrayValue& array, IndexRange range) {
  ReplyIndex(context.reply, array.CountIn(range));
}

long double SumOf(long double a, long double b) {
  return a + b;
}
long double LesserOf(long double a, long double b) {
  return std::min(a, b);
}
long double GreaterOf(long double a, long double b) {
  return std::max(a, b);
}

using Operation = void (*)(CommandContext& context, const ArrayValue& array, IndexRange range);

Operation TakeOperation(ArgCursor& args) {
  if (args.Take("SUM")) return ReplyOfNumbers<SumOf>;
  if (args.Take("MIN")) return ReplyOfNumbers<LesserOf>;
  if (args.Take("MAX")) return ReplyOfNumbers<GreaterOf>;
  if (args.Take("AND")) return ReplyOfBits<std::bit_and<>>;
  if (args.Take("OR")) return ReplyOfBits<std::bit_or<>>;
  if (args.Take("XOR")) return ReplyOfBits<std::bit_xor<>>;
  if (args.Take("USED")) return ReplyUsedCount;
  if (!args.Take("MATCH")) args.Fail("ERR unknown operation");
  if (args.Rest().size() != 1) args.Fail("ERR MATCH requires a value argument");
  return ReplyEqualCount;
}

void Arop(CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  const IndexRange range = TakeIndexRange(args);
  const Operation operation = TakeOperation(args);
  if (!args.AtEnd()) args.Fail(errors::WrongArgumentCount("arop"));
  if (!args.Done(context.reply)) return;
  if (const ArrayValue* const array = ReadArray(context, key)) operation(context, *array, range);
}

constexpr CommandSpec kArop = ArraySpec(
    kReadsArray, {.name = "arop",
                  .arity = AtLeast(5),
                  .flags = kReadonly | kMayYield,
                  .work = WorkOfIndexRange,
                  .syntax = "key start end <SUM | MIN | MAX | AND | OR | XOR | MATCH value | USED>",
                  .complexity = "O(log N + M) with M the elements in the range",
                  .summary = "Reduces the elements of a range to one number."});

// --- ARGREP

struct Predicate {
  enum class Kind : uint8_t { kExact, kSubstring, kGlob, kRegex };
  Kind kind;
  std::string text;
  std::optional<Regex> regex = {};
};

struct GrepQuery {
  std::vector<Predicate> predicates;
  bool needs_all = false;
  bool with_values = false;
  GlobCase letter_case = GlobCase::kSensitive;
  uint64_t limit = UINT64_MAX;
};

// Nothing for the array's last index.
std::optional<uint64_t> TakeGrepBound(ArgCursor& args) {
  if (args.Take("+")) return std::nullopt;
  return args.Take("-") ? 0 : TakeIndex(args);
}

void TakePredicate(ArgCursor& args, GrepQuery* query) {
  using enum Predicate::Kind;
  constexpr size_t kPredicatesMax = 250;
  constexpr size_t kRegexBytesMax = 2048;
  constexpr std::pair<std::string_view, Predicate::Kind> kKinds[] = {
      {"EXACT", kExact}, {"MATCH", kSubstring}, {"GLOB", kGlob}, {"RE", kRegex}};
  for (const auto& [word, kind] : kKinds) {
    if (!args.TakeWith(word, 1)) continue;
    if (query->predicates.size() == kPredicatesMax) {
      return args.Fail("ERR too many predicates, maximum is 250");
    }
    if (kind == kRegex && args.Peek().size() > kRegexBytesMax) {
      return args.Fail("ERR regular expression is too long, maximum is 2048 bytes");
    }
    return query->predicates.push_back({.kind = kind, .text = std::string(args.Next())});
  }
  args.FailSyntax();
}

void Prepare(Predicate* predicate, GlobCase letter_case, ArgCursor& args) {
  if (predicate->kind == Predicate::Kind::kSubstring && letter_case == GlobCase::kInsensitive) {
    predicate->text = Lowercase(predicate->text);
  }
  if (predicate->kind != Predicate::Kind::kRegex || !args.ok()) return;
  if (predicate->text.empty()) return args.Fail("ERR regular expression is empty");
  RegexProgram program = CompileRegex(predicate->text, letter_case);
  if (!program.error.empty()) return args.Fail("ERR " + program.error);
  predicate->regex.emplace(std::move(program));
}

GrepQuery TakeGrepQuery(ArgCursor& args) {
  GrepQuery query;
  while (args.ok() && !args.AtEnd()) {
    if (args.Take("AND")) {
      query.needs_all = true;
    } else if (args.Take("OR")) {
      query.needs_all = false;
    } else if (args.Take("WITHVALUES")) {
      query.with_values = true;
    } else if (args.Take("NOCASE")) {
      query.letter_case = GlobCase::kInsensitive;
    } else if (args.TakeWith("LIMIT", 1)) {
      query.limit = TakeLimit(args);
    } else {
      TakePredicate(args, &query);
    }
  }
  if (query.predicates.empty()) args.FailSyntax();
  for (Predicate& predicate : query.predicates) Prepare(&predicate, query.letter_case, args);
  return query;
}

// In linear time, which string_view::find does not promise.
bool HasSubstring(std::string_view text, std::string_view part) {
  return memmem(text.data(), text.size(), part.data(), part.size()) != nullptr;
}

bool Holds(Predicate& predicate, std::string_view value, GlobCase letter_case, Pace& pace) {
  const bool folds = letter_case == GlobCase::kInsensitive;
  pace.Step(UnitsOfValue(value));
  switch (predicate.kind) {
    case Predicate::Kind::kExact:
      return folds ? EqualsIgnoreCase(value, predicate.text) : value == predicate.text;
    case Predicate::Kind::kSubstring:
      return folds ? HasSubstring(Lowercase(value), predicate.text)
                   : HasSubstring(value, predicate.text);
    case Predicate::Kind::kGlob:
      return GlobMatch(predicate.text, value, letter_case);
    case Predicate::Kind::kRegex:
      return predicate.regex->IsFoundIn(value, pace);
  }
  return false;
}

void Argrep(CommandContext& context, ArgCursor args) {
  const std::string_view key = args.Key();
  const std::optional<uint64_t> from = TakeGrepBound(args);
  const std::optional<uint64_t> to = TakeGrepBound(args);
  GrepQuery query = TakeGrepQuery(args);
  if (!args.Done(context.reply)) return;
  const ArrayValue* const array = ReadArray(context, key);
  if (array == nullptr) return;
  if (array->count() == 0) return context.reply.Array(0);
  const uint64_t last = array->length() - 1;
  Yielder yielder(context);
  std::vector<const ArrayElement*> matches;
  array->ForEachIn({from.value_or(last), to.value_or(last)}, [&](const ArrayElement& element) {
    const auto holds = [&](Predicate& predicate) {
      return Holds(predicate, element.value(), query.letter_case, yielder);
    };
    if (query.needs_all ? std::ranges::all_of(query.predicates, holds)
                        : std::ranges::any_of(query.predicates, holds)) {
      matches.push_back(&element);
    }
    return matches.size() < query.limit;
  });
  context.reply.Array(matches.size());
  for (const ArrayElement* const match : matches) {
    query.with_values ? ReplyIndexAndValue(context.reply, *match)
                      : ReplyIndex(context.reply, match->index());
    yielder.Step(UnitsOfValue(match->value()));
  }
}

constexpr CommandSpec kArgrep = ArraySpec(
    kReadsArray,
    {.name = "argrep",
     .arity = AtLeast(6),
     .flags = kReadonly | kMayYield,
     .work = WorkOfIndexRange,
     .syntax = "key start end <EXACT string | MATCH string | GLOB pattern | RE pattern ...> [AND | "
               "OR] [LIMIT limit] [WITHVALUES] [NOCASE]",
     .complexity = "O(log N + M * P) with M the bytes in the range and P the size of the patterns",
     .summary = "Returns the indexes of the elements that match strings or patterns."});

}  // namespace

void RegisterArraySearchCommands(CommandRegistry& registry) {
  registry.Add(kArop, Arop);
  registry.Add(kArgrep, Argrep);
}

}  // namespace torc
