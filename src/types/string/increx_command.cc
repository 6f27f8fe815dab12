// INCREX: adds to a number within bounds and sets its key's time to live, at once.
//
// Redis 8.8 has it, and Valkey 9.2 with NX and XX on top; both ways are taken. The result is logged
// and replayed as a SET: another machine's long double may round otherwise.

#include <algorithm>
#include <cfloat>
#include <cmath>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <utility>

#include "command/context.h"
#include "command/expiry_args.h"
#include "resp/errors.h"
#include "types/string/string.h"
#include "types/string/string_commands.h"

namespace torc {
namespace {

struct IncrexArgs {
  std::optional<std::string_view> by_int;
  std::optional<std::string_view> by_float;
  std::optional<std::string_view> low;
  std::optional<std::string_view> high;
  std::optional<ExpiryArg> expiry;
  bool saturate = false;
  bool persist = false;
  bool if_no_expiry = false;
  bool if_absent = false;
  bool if_present = false;
};

// A word that may be given once.
bool TakeOnce(ArgCursor& args, std::string_view word, bool* given) {
  if (!args.Take(word)) return false;
  if (std::exchange(*given, true)) args.FailSyntax();
  return true;
}

bool TakeOnce(ArgCursor& args, std::string_view word, std::optional<std::string_view>* value) {
  if (!args.TakeWith(word, 1)) return false;
  if (value->has_value()) args.FailSyntax();
  *value = args.Next();
  return true;
}

IncrexArgs ParseIncrex(ArgCursor& args) {
  IncrexArgs given;
  while (!args.AtEnd() && args.ok()) {
    if (TakeOnce(args, "BYINT", &given.by_int) || TakeOnce(args, "BYFLOAT", &given.by_float) ||
        TakeOnce(args, "LBOUND", &given.low) || TakeOnce(args, "UBOUND", &given.high) ||
        TakeOnce(args, "SATURATE", &given.saturate) || TakeOnce(args, "PERSIST", &given.persist) ||
        TakeOnce(args, "ENX", &given.if_no_expiry) || TakeOnce(args, "NX", &given.if_absent) ||
        TakeOnce(args, "XX", &given.if_present)) {
      continue;
    }
    const auto expiry = TakeExpiry(args);
    if (!expiry || given.expiry) args.FailSyntax();
    given.expiry = expiry;
  }
  if (given.by_int && given.by_float) args.FailSyntax();
  if (given.persist && (given.expiry || given.if_no_expiry)) args.FailSyntax();
  if (given.if_absent && given.if_present) args.FailSyntax();
  return given;
}

// What differs between integers and numbers with decimals.
struct IntegerMode {
  using Number = int64_t;
  static constexpr Number kMin = std::numeric_limits<int64_t>::min();
  static constexpr Number kMax = std::numeric_limits<int64_t>::max();
  static constexpr std::string_view kEvent = "incrby";
  static constexpr std::string_view kNoNumber = " is not an integer or out of range";
  static constexpr std::string_view kTooFar = "ERR applied increment would overflow";

  static std::optional<Number> Parse(std::string_view text) { return ParseInt64(text); }
  static std::optional<Number> Held(CommandContext& context, const Entry& entry) {
    const auto value = IntegerOf(entry);
    if (!value) context.reply.Error(errors::kNotInteger);
    return value;
  }
  // The limit that the sum would pass, if it would.
  static Number Add(Number a, Number b, bool* passes) {
    Number sum = 0;
    *passes = __builtin_add_overflow(a, b, &sum);
    return *passes ? (b > 0 ? kMax : kMin) : sum;
  }
  static std::optional<Number> Difference(Number a, Number b) {
    Number difference = 0;
    if (__builtin_sub_overflow(a, b, &difference)) return std::nullopt;
    return difference;
  }
  static void Store(const StringPlace& place, Number value, int64_t expiry_ms) {
    SetInteger(place, value, expiry_ms);
  }
  static std::string Text(Number value) { return std::to_string(value); }
  static void Reply(ReplyWriter& reply, Number value) { reply.Integer(value); }
};

struct FloatMode {
  using Number = long double;
  static constexpr Number kMin = -LDBL_MAX;
  static constexpr Number kMax = LDBL_MAX;
  static constexpr std::string_view kEvent = "incrbyfloat";
  static constexpr std::string_view kNoNumber = " is not a valid float";
  static constexpr std::string_view kTooFar = "ERR applied increment would be Infinity";

  static std::optional<Number> Parse(std::string_view text) { return ParseLongDouble(text); }
  static std::optional<Number> Held(CommandContext& context, const Entry& entry) {
    const auto value = ParseLongDouble(StringView(entry).text());
    if (!value) {
      context.reply.Error(errors::kNotFloat);
    } else if (std::isinf(*value)) {
      context.reply.Error("ERR value cannot be Infinity");
      return std::nullopt;
    }
    return value;
  }
  static Number Add(Number a, Number b, bool* passes) {
    const Number sum = a + b;
    *passes = std::isinf(sum);
    return std::clamp(sum, kMin, kMax);
  }
  static std::optional<Number> Difference(Number a, Number b) {
    const Number difference = a - b;
    if (std::isinf(difference)) return std::nullopt;
    return difference;
  }
  static void Store(const StringPlace& place, Number value, int64_t expiry_ms) {
    SetString(place, FormatLongDouble(value), expiry_ms, StringForm::kText);
  }
  static std::string Text(Number value) { return FormatLongDouble(value); }
  static void Reply(ReplyWriter& reply, Number value) {
    const std::string text = FormatLongDouble(value);
    reply.protocol() == 2 ? reply.Bulk(text) : reply.Raw("," + text + "\r\n");
  }
};

template <class Mode>
struct Addition {
  typename Mode::Number increment = 1;
  typename Mode::Number low = Mode::kMin;
  typename Mode::Number high = Mode::kMax;
};

template <class Mode>
Addition<Mode> ParseAddition(const IncrexArgs& given, std::optional<std::string_view> increment,
                             ArgCursor& args) {
  Addition<Mode> addition;
  const auto parse = [&](std::optional<std::string_view> text, typename Mode::Number* number,
                         std::string_view name) {
    if (!text) return;
    const auto value = Mode::Parse(*text);
    if (!value) return args.Fail(std::string("ERR ").append(name).append(Mode::kNoNumber));
    *number = *value;
  };
  parse(increment, &addition.increment, "Increment");
  parse(given.low, &addition.low, "LBOUND");
  parse(given.high, &addition.high, "UBOUND");
  if (addition.low > addition.high) args.Fail("ERR LBOUND can't be greater than UBOUND");
  return addition;
}

template <class Number>
struct Sum {
  Number value;
  Number applied;
  bool is_refused = false;
};

// Nothing, with the reason replied, if what is applied has no number.
template <class Mode>
std::optional<Sum<typename Mode::Number>> Add(CommandContext& context, typename Mode::Number old,
                                              const Addition<Mode>& addition, bool saturate) {
  bool passes = false;
  const auto sum = Mode::Add(old, addition.increment, &passes);
  const auto value = std::clamp(sum, addition.low, addition.high);
  if ((passes || value != sum) && !saturate) return Sum<typename Mode::Number>{old, 0, true};
  const auto applied = Mode::Difference(value, old);
  if (!applied) {
    context.reply.Error(Mode::kTooFar);
    return std::nullopt;
  }
  return Sum<typename Mode::Number>{value, *applied};
}

template <class Mode>
void ReplySum(ReplyWriter& reply, typename Mode::Number value, typename Mode::Number applied) {
  reply.Array(2);
  Mode::Reply(reply, value);
  Mode::Reply(reply, applied);
}

template <class Mode>
void Increase(CommandContext& context, const KeyRef& key, const IncrexArgs& given,
              const Addition<Mode>& addition, std::optional<int64_t> deadline_ms) {
  const WritableString string = WriteString(context, key);
  if (string.wrong_type) return;
  const Entry* const entry = string.entry();
  typename Mode::Number old = 0;
  if (entry != nullptr) {
    const auto held = Mode::Held(context, *entry);
    if (!held) return;
    old = *held;
  }
  const bool is_skipped = entry != nullptr ? given.if_absent : given.if_present;
  if (is_skipped) return ReplySum<Mode>(context.reply, old, 0);
  const auto sum = Add<Mode>(context, old, addition, given.saturate);
  if (!sum) return;
  ReplySum<Mode>(context.reply, sum->value, sum->applied);
  if (sum->is_refused) return;

  const int64_t old_expiry_ms = string.expiry_ms();
  const bool had_expiry = old_expiry_ms != Entry::kNoExpiry;
  const bool sets_expiry = deadline_ms && !(given.if_no_expiry && had_expiry);
  if (sets_expiry && *deadline_ms <= context.now.value()) {
    if (entry != nullptr) context.Delete(key, string.place.found);
    return;
  }
  int64_t expiry_ms = given.persist ? Entry::kNoExpiry : old_expiry_ms;
  if (sets_expiry) expiry_ms = *deadline_ms;
  Mode::Store(string.place, sum->value, expiry_ms);
  context.Changed(EventClass::kString, Mode::kEvent, key.text);
  if (sets_expiry) {
    context.Notify(context.session.db, EventClass::kGeneric, "expire", key.text);
  } else if (given.persist && had_expiry) {
    context.Notify(context.session.db, EventClass::kGeneric, "persist", key.text);
  }
  if (context.recording()) {
    ReplayString(context, key.text, Mode::Text(sum->value), expiry_ms);
  }
}

template <class Mode>
void ParseAndIncrease(CommandContext& context, const KeyRef& key, const IncrexArgs& given,
                      std::optional<std::string_view> increment, ArgCursor& args) {
  const Addition<Mode> addition = ParseAddition<Mode>(given, increment, args);
  std::optional<int64_t> deadline_ms;
  if (given.expiry && args.ok()) {
    deadline_ms = DeadlineMs(*given.expiry, context.time_of_day(), "increx", args);
  }
  if (given.if_no_expiry && !given.expiry) args.Fail("ERR ENX flag requires an expiration");
  if (args.Done(context.reply)) Increase<Mode>(context, key, given, addition, deadline_ms);
}

void Increx(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  const IncrexArgs given = ParseIncrex(args);
  if (!args.ok()) return context.reply.Error(args.error());
  if (!given.by_float) {
    return ParseAndIncrease<IntegerMode>(context, key, given, given.by_int, args);
  }
  const auto increment = ParseLongDouble(*given.by_float);
  if (increment && std::isinf(*increment)) {
    return context.reply.Error("ERR BYFLOAT increment cannot be Infinity");
  }
  ParseAndIncrease<FloatMode>(context, key, given, given.by_float, args);
}

constexpr CommandSpec kIncrex = {
    .name = "increx",
    .arity = AtLeast(2),
    .group = Group::kString,
    .since = "8.8.0",
    .flags = kWrite | kDenyOom | kFast,
    .keys = {OneKey(1, kKeyReadWrite | kKeyAccess | kKeyUpdate)},
    .syntax =
        "key [NX | XX] [BYFLOAT increment | BYINT increment] [LBOUND lowerbound] "
        "[UBOUND upperbound] [SATURATE] [EX seconds | PX milliseconds | "
        "EXAT unix-time-seconds | PXAT unix-time-milliseconds | PERSIST] [ENX]",
    .complexity = "O(1)",
    .summary = "Adds to a number within bounds and changes how long its key lives."};

}  // namespace

void RegisterIncrexCommand(CommandRegistry& registry) {
  registry.Add(kIncrex, Increx);
}

}  // namespace torc
