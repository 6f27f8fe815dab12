// INFO, TIME, LOLWUT, SHUTDOWN, MODULE: the server as a whole.

#include <string>
#include <vector>

#include "command/context.h"
#include "command/run_again.h"
#include "features/admin/admin_commands.h"
#include "resp/errors.h"
#include "torc/version.h"

namespace torc {
namespace {

void Info(CommandContext& context, ArgCursor args) {
  const Argv names = args.Rest();
  const std::string text =
      context.services.process->info.Text({names.begin(), names.end()}, &context.session);
  context.reply.Verbatim("txt", text);
}

constexpr CommandSpec kInfo = {
    .name = "info",
    .arity = AtLeast(1),
    .group = Group::kServer,
    .since = "1.0.0",
    .flags = kLoading | kStale,
    .acl = kAclDangerous,
    .syntax = "[section [section ...]]",
    .complexity = "O(1)",
    .summary = "Returns figures about the server, by sections.",
    .tips = "NONDETERMINISTIC_OUTPUT,REQUEST_POLICY:ALL_SHARDS,RESPONSE_POLICY:SPECIAL",
    .fanout = Fanout::kInfo};

void Time(CommandContext& context, ArgCursor /*args*/) {
  // Time stands still while a script runs.
  const bool in_script = context.session.script_caller != nullptr;
  const int64_t now_us =
      in_script ? context.now.value() * 1000 : context.services.process->clock->WallUs();
  context.reply.Array(2);
  context.reply.BulkInteger(now_us / 1000000);
  context.reply.BulkInteger(now_us % 1000000);
}

constexpr CommandSpec kTime = {
    .name = "time",
    .arity = Exactly(1),
    .group = Group::kServer,
    .since = "2.6.0",
    .flags = kOwnSession | kLoading | kStale | kFast,
    .complexity = "O(1)",
    .summary = "Returns the server's clock: Unix seconds and microseconds.",
    .tips = "NONDETERMINISTIC_OUTPUT"};

void Lolwut(CommandContext& context, ArgCursor args) {
  if (args.TakeWith("VERSION", 1)) {
    args.Integer();
    if (!args.ok()) return context.reply.Error(args.error());
  }
  // Some look for the beginning, to see whether this is a Redis.
  context.reply.Verbatim("txt", "Redis ver. " + context.services.process->options->redis_version +
                                    ", spoken by Torc ver. " + kTorcVersion + "\n");
}

constexpr CommandSpec kLolwut = {.name = "lolwut",
                                 .arity = AtLeast(1),
                                 .group = Group::kServer,
                                 .since = "5.0.0",
                                 .flags = kReadonly | kFast,
                                 .syntax = "[VERSION version]",
                                 .complexity = "O(1)",
                                 .summary = "Returns the version, without a picture."};

// Reads SHUTDOWN's words; false if they do not go together.
bool ParseShutdown(ArgCursor args, ShutdownRequest* request) {
  bool save = false;
  bool nosave = false;
  bool other = false;
  while (!args.AtEnd()) {
    if (args.Take("NOSAVE")) {
      nosave = true;
    } else if (args.Take("SAVE")) {
      save = true;
    } else if (args.Take("NOW")) {
      request->now = other = true;
    } else if (args.Take("FORCE")) {
      request->force = other = true;
    } else if (args.Take("ABORT")) {
      request->abort = true;
    } else {
      return false;
    }
  }
  if ((save && nosave) || (request->abort && (save || nosave || other))) return false;
  if (save) request->save = ShutdownRequest::Save::kSave;
  if (nosave) request->save = ShutdownRequest::Save::kNoSave;
  return true;
}

void Shutdown(CommandContext& context, ArgCursor args) {
  constexpr std::string_view kFailed = "ERR Errors trying to SHUTDOWN. Check logs.";
  // Its wait has ended, and the server has not.
  if (context.session.blocked != nullptr) return context.reply.Error(kFailed);
  ShutdownRequest request{.client = context.session.id};
  if (!ParseShutdown(args, &request)) return context.reply.Error(errors::kSyntax);
  const std::string_view busy = context.services.process->gate.busy;
  if (!busy.empty() && request.save != ShutdownRequest::Save::kNoSave) {
    return context.reply.Error(busy);
  }
  ServerControl* server = context.services.process->server;
  const Status status =
      server == nullptr ? Status::NotFound("no server") : server->Shutdown(request);
  if (request.abort) {
    if (!status.ok()) return context.reply.Error("ERR No shutdown in progress.");
    return context.reply.Ok();
  }
  // A server that goes down answers by closing the connection.
  if (status.code() == StatusCode::kUnavailable && context.may_block())
    return RunAgainAt(context, 0, std::vector<std::string>(1));
  if (!status.ok()) context.reply.Error(kFailed);
}

constexpr CommandSpec kShutdown = {
    .name = "shutdown",
    .arity = AtLeast(1),
    .group = Group::kServer,
    .since = "1.0.0",
    .flags = kAdmin | kNoScript | kLoading | kStale | kNoMulti | kAllowBusy,
    .syntax = "[NOSAVE | SAVE] [NOW] [FORCE] [ABORT]",
    .complexity = "O(N) with N the number of keys, when saving",
    .summary = "Stops the server in good order.",
    .traits = kDisturbsAll};

constexpr CommandSpec kModule = {.name = "module",
                                 .arity = AtLeast(2),
                                 .group = Group::kServer,
                                 .since = "4.0.0",
                                 .complexity = "Depends on the subcommand.",
                                 .summary = "Returns what modules there are."};

void ModuleList(CommandContext& context, ArgCursor /*args*/) {
  ReplyWriter& reply = context.reply;
  reply.Array(std::size(kBuiltInModules));
  for (const std::string_view name : kBuiltInModules) {
    reply.Map(4);
    for (const std::string_view word : {std::string_view("name"), name}) reply.Bulk(word);
    reply.Bulk("ver");
    reply.Integer(kBuiltInModuleVersion);
    for (const std::string_view word : {"path", "", "args"}) reply.Bulk(word);
    reply.Array(0);
  }
}

constexpr CommandSpec kModuleList = {
    .name = "list",
    .parent = "module",
    .arity = Exactly(2),
    .since = "4.0.0",
    .flags = kAdmin | kNoScript,
    .complexity = "O(N) with N the number of modules",
    .summary = "Lists Redis's modules whose commands are built in.",
    .tips = "NONDETERMINISTIC_OUTPUT_ORDER",
    .traits = kIsPolled};

}  // namespace

void RegisterServerCommands(CommandRegistry& registry) {
  registry.Add(kInfo, Info);
  registry.Add(kTime, Time);
  registry.Add(kLolwut, Lolwut);
  registry.Add(kShutdown, Shutdown);
  registry.Add(kModule, nullptr);
  registry.Add(kModuleList, ModuleList);
}

}  // namespace torc
