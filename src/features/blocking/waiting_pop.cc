#include "features/blocking/waiting_pop.h"

#include <cmath>
#include <limits>
#include <string>

#include "base/check.h"
#include "base/ids.h"
#include "command/multi_pop_args.h"
#include "command/value_type.h"
#include "resp/errors.h"

namespace torc {

std::optional<int64_t> WaitDeadlineNs(CommandContext& context, std::string_view seconds) {
  constexpr double kMsPerSecond = 1000;
  constexpr auto kMax = std::numeric_limits<int64_t>::max();
  const auto value = ParseDouble(seconds);
  if (!value || std::isnan(*value)) {
    context.reply.Error(errors::kInvalidTimeout);
    return std::nullopt;
  }
  const double ms = std::ceil(*value * kMsPerSecond);
  if (ms >= static_cast<double>(kMax - context.now.value())) {
    context.reply.Error("ERR timeout is out of range");
    return std::nullopt;
  }
  if (ms < 0) {
    context.reply.Error(errors::kNegativeTimeout);
    return std::nullopt;
  }
  if (ms == 0) return 0;
  const int64_t now_ns = context.services.process->clock->MonoNs();
  // What would end in some hundred years does not end.
  const int64_t endless_ms = (kMax - now_ns) / kNsPerMs;
  if (ms >= static_cast<double>(endless_ms)) return 0;
  return now_ns + static_cast<int64_t>(ms) * kNsPerMs;
}

void RunPlain(CommandContext& context, std::string_view name,
              const std::vector<std::string_view>& args, ReplyWriter& reply) {
  const Command* plain = context.services.process->commands->FindOwn(name);
  TORC_CHECK(plain != nullptr, "the plain form of a waiting command is registered");
  std::vector<std::string_view> argv = {name};
  argv.insert(argv.end(), args.begin(), args.end());
  CommandContext inner = context.For(*plain, argv, reply);
  plain->handler(inner, ArgCursor(argv, 1));
  const ChangeRecord& changes = context.changes();
  if (changes.changes > 0 && !changes.replays_given) {
    context.Replay(ReplayForm(argv.begin(), argv.end()));
  }
}

std::optional<std::string_view> FirstKeyOrWait(CommandContext& context, ArgCursor args,
                                               ValueType type) {
  const Argv all = args.Rest();
  const Argv keys = all.first(all.size() - 1);
  const auto deadline_ns = WaitDeadlineNs(context, all.back());
  if (!deadline_ns) return std::nullopt;
  for (const std::string_view key : keys) {
    const Entry* const entry = context.Find(context.Key(key)).entry;
    if (RefuseOtherType(context, entry, type)) return std::nullopt;
    if (entry != nullptr) return key;
  }
  context.may_block() ? context.Block(keys, type, *deadline_ns) : context.reply.NullArray();
  return std::nullopt;
}

void PopSeveralOrWait(CommandContext& context, ArgCursor args, std::string_view plain,
                      ValueType type) {
  const std::string_view seconds = args.Next();
  const Argv rest = args.Rest();
  // As in Redis, these are checked before the timeout is.
  args = ArgCursor(rest, 0);
  const Argv keys = ParseMultiPopArgs(args, type).keys;
  if (!args.Done(context.reply)) return;
  const auto deadline_ns = WaitDeadlineNs(context, seconds);
  if (!deadline_ns) return;
  Buffer& out = *context.reply.out();
  const size_t reply_from = out.size();
  RunPlain(context, plain, {rest.begin(), rest.end()});
  // "Nothing there" is the one reply that may wait.
  const std::string_view reply = out.view().substr(reply_from);
  const bool nothing = reply == "*-1\r\n" || reply == "_\r\n";
  if (!nothing || !context.may_block()) return;
  out.Truncate(reply_from);
  context.Block(keys, type, *deadline_ns);
}

}  // namespace torc
