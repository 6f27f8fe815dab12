// CL.THROTTLE: a rate limiter, by the generic cell rate algorithm (GCRA), with the arguments and the
// reply of the redis-cell module.
//
// The key is a string: the Unix time in nanoseconds at which the whole burst is available again. It
// expires then, so a client that is within its rate takes no memory for long.

#include <algorithm>
#include <array>

#include "base/ids.h"
#include "types/string/string.h"
#include "types/string/string_commands.h"

namespace torc {
namespace {

constexpr int64_t kThrottleNsPerS = 1000 * kNsPerMs;
// About 73 years: two such spans and the time of day fit into 63 bits.
constexpr int64_t kThrottleSpanNsMax = INT64_MAX / 4;

int64_t DivideUp(int64_t value, int64_t unit) {
  return value / unit + (value % unit > 0 ? 1 : 0);
}

struct ThrottleCall {
  int64_t limit = 1;        // so many may come at once
  int64_t interval_ns = 1;  // one more is allowed after each
  int64_t quantity = 1;
  int64_t burst_ns() const { return limit * interval_ns; }
};

ThrottleCall TakeThrottleCall(ArgCursor& args) {
  const int64_t burst = args.IntegerIn(0, INT64_MAX - 1, "ERR max_burst must not be negative");
  const int64_t count = args.IntegerIn(1, INT64_MAX, "ERR count must be a positive integer");
  const int64_t period_s = args.IntegerIn(1, kThrottleSpanNsMax / kThrottleNsPerS,
                                          "ERR period must be between 1 second and 73 years");
  const int64_t quantity =
      args.AtEnd() ? 1 : args.IntegerIn(0, INT64_MAX, "ERR quantity must not be negative");
  if (!args.ok()) return {};
  const int64_t interval_ns = period_s * kThrottleNsPerS / count;
  if (interval_ns == 0) {
    args.Fail("ERR the rate may be one for each nanosecond at most");
  } else if (burst >= kThrottleSpanNsMax / interval_ns) {
    args.Fail("ERR at this rate max_burst would take more than 73 years to come back");
  }
  return {burst + 1, interval_ns, quantity};
}

void Throttle(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  const ThrottleCall call = TakeThrottleCall(args);
  if (!args.Done(context.reply)) return;
  const WritableString string = WriteString(context, key);
  if (string.wrong_type) return;
  const int64_t now_ns = context.time_of_day().value() * kNsPerMs;
  const auto stored_ns = string.entry() == nullptr ? now_ns : IntegerOf(*string.entry());
  if (!stored_ns) return context.reply.Error(errors::kNotInteger);
  // The time that earlier calls have used up.
  int64_t used_ns = std::min(std::max(*stored_ns, now_ns) - now_ns, kThrottleSpanNsMax);
  const bool can_fit = call.quantity <= call.limit;
  const int64_t wanted_ns = can_fit ? call.quantity * call.interval_ns : 0;
  const int64_t wait_ns = used_ns + wanted_ns - call.burst_ns();
  const bool is_allowed = can_fit && wait_ns <= 0;
  if (is_allowed && wanted_ns > 0) {
    used_ns += wanted_ns;
    const int64_t expiry_ms = DivideUp(now_ns + used_ns, kNsPerMs);
    SetInteger(string.place, now_ns + used_ns, expiry_ms);
    context.Changed(EventClass::kString, "set", key.text);
    context.Notify(context.session.db, EventClass::kGeneric, "expire", key.text);
    ReplayString(context, key.text, DecimalText(now_ns + used_ns).view(), expiry_ms);
  }
  const int64_t remaining = std::max<int64_t>(call.burst_ns() - used_ns, 0) / call.interval_ns;
  const int64_t retry_s = is_allowed || !can_fit ? -1 : DivideUp(wait_ns, kThrottleNsPerS);
  const std::array<int64_t, 5> figures = {is_allowed ? 0 : 1, call.limit, remaining, retry_s,
                                          DivideUp(used_ns, kThrottleNsPerS)};
  context.reply.Array(figures.size());
  for (const int64_t figure : figures) context.reply.Integer(figure);
}

constexpr CommandSpec kThrottle = {.name = "cl.throttle",
                                   .arity = AtLeast(5),
                                   .group = Group::kString,
                                   .since = "8.0.0",
                                   .flags = kWrite | kDenyOom | kFast,
                                   .keys = {OneKey(1, kKeyReadWrite | kKeyAccess | kKeyUpdate)},
                                   .syntax = "key max_burst count period [quantity]",
                                   .complexity = "O(1)",
                                   .summary = "Takes tokens from a rate limiter, if it has them."};

}  // namespace

void RegisterThrottleCommand(CommandRegistry& registry) {
  registry.Add(kThrottle, Throttle);
}

}  // namespace torc
