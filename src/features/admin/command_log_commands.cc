// SLOWLOG, and COMMANDLOG for the same and for large requests and replies.

#include <algorithm>
#include <span>

#include "command/context.h"
#include "command/key_names.h"
#include "command/observers/process_totals.h"
#include "command/told_version.h"
#include "features/admin/admin_commands.h"

namespace torc {
namespace {

constexpr CommandSpec kSlowlog = {.name = "slowlog",
                                  .arity = AtLeast(2),
                                  .group = Group::kServer,
                                  .since = "2.2.12",
                                  .help_since = "6.2.0",
                                  .complexity = "Depends on the subcommand.",
                                  .summary = "Shows the commands that took long."};

void ReplyEntry(CommandContext& context, const CommandLogEntry& entry) {
  ReplyWriter& reply = context.reply;
  const bool counts = IsToldSince(context.services.process->options->redis_version, 8, 10);
  reply.Array(counts ? 7 : 6);
  reply.Integer(entry.id);
  reply.Integer(entry.unix_time_us / 1'000'000);
  reply.Integer(entry.amount);
  const size_t shown = MaySeeAllKeys(context.session) ? entry.args.size() : 1;
  reply.Array(shown);
  for (const std::string& arg : std::span(entry.args).first(shown)) reply.Bulk(arg);
  reply.Bulk(entry.client_address);
  reply.Bulk(entry.client_name);
  if (counts) reply.Integer(static_cast<int64_t>(entry.arg_count));
}

constexpr std::string_view kCountTooLow = "ERR count should be greater than or equal to -1";

int64_t TakeCount(ArgCursor& args) {
  const int64_t count = args.Integer(kCountTooLow);
  if (count < -1) args.Fail(kCountTooLow);
  return count;
}

void ReplyEntries(CommandContext& context, CommandLog* Services::*log, int64_t count) {
  const auto& entries = GatheredLog(context.services, log).entries();
  const size_t shown =
      count < 0 ? entries.size() : std::min(entries.size(), static_cast<size_t>(count));
  context.reply.Array(shown);
  for (size_t i = 0; i < shown; ++i) ReplyEntry(context, entries[i]);
}

void ReplyLength(CommandContext& context, CommandLog* Services::*log) {
  const size_t length = GatheredLog(context.services, log).entries().size();
  context.reply.Integer(static_cast<int64_t>(length));
}

void Reset(CommandContext& context, CommandLog* Services::*log) {
  GatheredLog(context.services, log).Reset();
  context.reply.Ok();
}

void SlowlogGet(CommandContext& context, ArgCursor args) {
  constexpr int64_t kCountByDefault = 10;
  const int64_t count = args.AtEnd() ? kCountByDefault : TakeCount(args);
  if (args.Done(context.reply)) ReplyEntries(context, &Services::slowlog, count);
}

constexpr CommandSpec kSlowlogGet = {
    .name = "get",
    .parent = "slowlog",
    .arity = AtLeast(2),
    .since = "2.2.12",
    .flags = kAdmin | kLoading | kStale,
    .syntax = "[count]",
    .complexity = "O(N) with N the number of entries answered",
    .summary = "Returns the newest entries: number, time, microseconds, arguments, client.",
    .tips = "REQUEST_POLICY:ALL_NODES,NONDETERMINISTIC_OUTPUT",
    .traits = kIsPolled,
    .fanout = Fanout::kNewestEntries};

void SlowlogLen(CommandContext& context, ArgCursor /*args*/) {
  ReplyLength(context, &Services::slowlog);
}

constexpr CommandSpec kSlowlogLen = {
    .name = "len",
    .parent = "slowlog",
    .arity = Exactly(2),
    .since = "2.2.12",
    .flags = kAdmin | kLoading | kStale,
    .complexity = "O(1)",
    .summary = "Returns how many entries there are.",
    .tips = "REQUEST_POLICY:ALL_NODES,RESPONSE_POLICY:AGG_SUM,NONDETERMINISTIC_OUTPUT",
    .traits = kIsPolled,
    .fanout = Fanout::kAnywhere};

void SlowlogReset(CommandContext& context, ArgCursor /*args*/) {
  Reset(context, &Services::slowlog);
}

constexpr CommandSpec kSlowlogReset = {
    .name = "reset",
    .parent = "slowlog",
    .arity = Exactly(2),
    .since = "2.2.12",
    .flags = kAdmin | kLoading | kStale,
    .complexity = "O(N) with N the number of entries",
    .summary = "Forgets all entries.",
    .tips = "REQUEST_POLICY:ALL_NODES,RESPONSE_POLICY:ALL_SUCCEEDED",
    .fanout = Fanout::kEverywhere};

constexpr CommandSpec kCommandlog = {.name = "commandlog",
                                     .arity = AtLeast(2),
                                     .group = Group::kServer,
                                     .since = "8.1.0",
                                     .help_since = "8.1.0",
                                     .complexity = "Depends on the subcommand.",
                                     .summary = "Shows the commands that took long or were large."};

// Which log is meant; null after an error.
CommandLog* Services::*TakeLog(ArgCursor& args) {
  if (args.Take("SLOW")) return &Services::slowlog;
  if (args.Take("LARGE-REQUEST")) return &Services::large_requests;
  if (args.Take("LARGE-REPLY")) return &Services::large_replies;
  args.Fail("ERR type should be one of the following: slow, large-request, large-reply");
  return nullptr;
}

constexpr CommandSpec CommandlogSub(std::string_view name, Arity arity, std::string_view syntax,
                                    std::string_view complexity, std::string_view summary,
                                    std::string_view tips) {
  return {.name = name,
          .parent = "commandlog",
          .arity = arity,
          .since = "8.1.0",
          .flags = kAdmin | kLoading | kStale,
          .syntax = syntax,
          .complexity = complexity,
          .summary = summary,
          .tips = tips};
}

void CommandlogGet(CommandContext& context, ArgCursor args) {
  const int64_t count = TakeCount(args);
  CommandLog* Services::*const log = TakeLog(args);
  if (args.Done(context.reply)) ReplyEntries(context, log, count);
}
constexpr CommandSpec kCommandlogGet = With(
    kIsPolled,
    CommandlogSub("get", Exactly(4), "count <SLOW | LARGE-REQUEST | LARGE-REPLY>",
                  "O(N) with N the number of entries returned",
                  "Returns the newest entries: number, time, microseconds or bytes, arguments, "
                  "client.",
                  "REQUEST_POLICY:ALL_NODES,NONDETERMINISTIC_OUTPUT"));

void CommandlogLen(CommandContext& context, ArgCursor args) {
  CommandLog* Services::*const log = TakeLog(args);
  if (args.Done(context.reply)) ReplyLength(context, log);
}
constexpr CommandSpec kCommandlogLen =
    With(kIsPolled,
         CommandlogSub("len", Exactly(3), "<SLOW | LARGE-REQUEST | LARGE-REPLY>", "O(1)",
                       "Returns how many entries there are.",
                       "REQUEST_POLICY:ALL_NODES,RESPONSE_POLICY:AGG_SUM,NONDETERMINISTIC_OUTPUT"));

void CommandlogReset(CommandContext& context, ArgCursor args) {
  CommandLog* Services::*const log = TakeLog(args);
  if (args.Done(context.reply)) Reset(context, log);
}
constexpr CommandSpec kCommandlogReset =
    CommandlogSub("reset", Exactly(3), "<SLOW | LARGE-REQUEST | LARGE-REPLY>",
                  "O(N) with N the number of entries", "Forgets all entries.",
                  "REQUEST_POLICY:ALL_NODES,RESPONSE_POLICY:ALL_SUCCEEDED");

}  // namespace

void RegisterCommandLogCommands(CommandRegistry& registry) {
  registry.Add(kSlowlog, nullptr);
  registry.Add(kSlowlogGet, SlowlogGet);
  registry.Add(kSlowlogLen, SlowlogLen);
  registry.Add(kSlowlogReset, SlowlogReset);
  registry.Add(kCommandlog, nullptr);
  registry.Add(kCommandlogGet, CommandlogGet);
  registry.Add(kCommandlogLen, CommandlogLen);
  registry.Add(kCommandlogReset, CommandlogReset);
}

}  // namespace torc
