// FUNCTION's subcommands, FCALL and FCALL_RO.

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/glob.h"
#include "base/text.h"
#include "command/cluster/cluster_interface.h"
#include "command/context.h"
#include "command/dispatch/dispatcher.h"
#include "command/key_names.h"
#include "features/scripting/running_commands.h"
#include "features/scripting/script_flags.h"
#include "features/scripting/script_specs.h"
#include "features/scripting/scripting.h"
#include "features/scripting/scripting_commands.h"

namespace torc {
namespace {

constexpr std::string_view kAllShards = "REQUEST_POLICY:ALL_SHARDS,RESPONSE_POLICY:ALL_SUCCEEDED";

constexpr CommandSpec FunctionSub(std::string_view name, Arity arity, uint32_t flags,
                                  std::string_view syntax, std::string_view complexity,
                                  std::string_view summary, std::string_view tips = {}) {
  CommandSpec spec = ScriptingSubSpec("function", name, arity, "7.0.0", flags);
  spec.syntax = syntax;
  spec.complexity = complexity;
  spec.summary = summary;
  spec.tips = tips;
  return spec;
}

constexpr CommandSpec kFunction = {.name = "function",
                                   .arity = AtLeast(2),
                                   .group = Group::kScripting,
                                   .since = "7.0.0",
                                   .help_since = "7.0.0",
                                   .complexity = "Depends on the subcommand.",
                                   .summary = "Keeps libraries of functions."};

FunctionLibraries& Libraries(const CommandContext& context) {
  context.TellsData();
  return context.services.process->scripting->functions();
}

// --- A cluster's nodes have the same libraries

using Codes = std::map<std::string, std::string, std::less<>>;

// The libraries' code by name; nothing without a cluster.
Codes CodesOf(const CommandContext& context) {
  Codes codes;
  if (context.services.cluster == nullptr) return codes;
  for (const auto& [name, library] : Libraries(context).libraries()) codes[name] = library.code;
  return codes;
}

void ShareChanges(const CommandContext& context, const Codes& before) {
  ClusterInterface* const cluster = context.services.cluster;
  if (cluster == nullptr) return;
  const auto& libraries = Libraries(context).libraries();
  for (const auto& [name, library] : libraries) {
    const auto known = before.find(name);
    if (known != before.end() && known->second == library.code) continue;
    cluster->Share(ClusterText::kLibrary, name, library.code);
  }
  for (const auto& [name, code] : before) {
    if (!libraries.contains(name)) cluster->Share(ClusterText::kLibrary, name, std::nullopt);
  }
}

// False: replied why the cluster cannot keep so much.
bool MayShare(CommandContext& context, size_t bytes) {
  const ClusterInterface* const cluster = context.services.cluster;
  if (cluster == nullptr) return true;
  const std::string_view refusal = cluster->RefusalOfText({}, bytes);
  if (!refusal.empty()) context.reply.Error(refusal);
  return refusal.empty();
}

// Only a cluster client repeats the command on every node.
bool HasJustFollowed(const CommandContext& context, std::string_view name) {
  const ClusterInterface* const cluster = context.services.cluster;
  return cluster != nullptr && !context.session.standalone &&
         cluster->HasJustFollowed(ClusterText::kLibrary, name);
}

// The name of the library with this code; empty if there is none.
std::string NameIfLoaded(const CommandContext& context, std::string_view code) {
  const auto& libraries = Libraries(context).libraries();
  const auto found = libraries.find(ParseLibraryHeader(code).name);
  return found != libraries.end() && found->second.code == code ? found->first : "";
}

// Whether those libraries of a dump that are here have just come from another node's client.
bool AreAllNewOrJustLoaded(const CommandContext& context, std::string_view payload) {
  std::vector<std::string> codes;
  const std::string error = FunctionLibraries::ReadPayload(payload, ChecksumIf(false), &codes);
  return error.empty() && std::ranges::all_of(codes, [&](const std::string& code) {
           return !Libraries(context).libraries().contains(ParseLibraryHeader(code).name) ||
                  HasJustFollowed(context, NameIfLoaded(context, code));
         });
}

void ReplyWrongSubcommand(CommandContext& context) {
  context.reply.Error(errors::SubcommandSyntax("FUNCTION", context.argv[1]));
}

void LoadFunctions(CommandContext& context, ArgCursor args) {
  auto existing = FunctionLibraries::Existing::kRefuse;
  while (args.remaining() > 1) {
    if (!args.Take("REPLACE")) {
      return context.reply.Error("ERR Unknown option given: " +
                                 std::string(errors::ShownText(args.Next())));
    }
    existing = FunctionLibraries::Existing::kReplace;
  }
  const std::string_view given = args.Next();
  if (IsUtf16(given)) {
    return context.reply.Error(std::string("ERR The library cannot be read: ") + kUtf16Refusal);
  }
  // A Redis that gets it from a log or a snapshot would stumble over the mark.
  const std::string_view code = WithoutUtf8Mark(given);
  if (!MayShare(context, code.size())) return;
  ClusterInterface* const cluster = context.services.cluster;
  const std::string known = cluster == nullptr ? "" : NameIfLoaded(context, code);
  if (HasJustFollowed(context, known)) return context.reply.Bulk(known);
  std::string error;
  const std::string name = Libraries(context).Load(code, existing, &error);
  if (!error.empty()) return context.reply.Error(error);
  context.ChangedSilently();
  if (code.size() != given.size()) {
    context.Replay({"FUNCTION", "LOAD", "REPLACE", std::string(code)});
  }
  if (cluster != nullptr && known.empty())
    cluster->Share(ClusterText::kLibrary, name, std::string(code));
  context.reply.Bulk(name);
}

constexpr CommandSpec kLoadFunctions =
    With(Fanout::kLoadLibrary,
         FunctionSub("load", AtLeast(3), kWrite | kDenyOom, "[REPLACE] function-code",
                     "O(1), compiling aside", "Adds a library.", kAllShards));

void Delete(CommandContext& context, ArgCursor args) {
  const std::string_view name = args.Next();
  if (!Libraries(context).Delete(name)) {
    if (HasJustFollowed(context, name)) return context.reply.Ok();
    return context.reply.Error("ERR Library not found");
  }
  context.ChangedSilently();
  if (context.services.cluster != nullptr)
    context.services.cluster->Share(ClusterText::kLibrary, name, std::nullopt);
  context.reply.Ok();
}

constexpr CommandSpec kDelete =
    With(Fanout::kChangeLibraries, FunctionSub("delete", Exactly(3), kWrite, "library-name", "O(1)",
                                               "Removes a library.", kAllShards));

void FlushFunctions(CommandContext& context, ArgCursor args) {
  if (args.remaining() > 1) return ReplyWrongSubcommand(context);
  if (!args.AtEnd() && !args.Take("SYNC") && !args.Take("ASYNC")) {
    return context.reply.Error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
  }
  const Codes before = CodesOf(context);
  Libraries(context).Flush();
  context.ChangedSilently();
  ShareChanges(context, before);
  context.reply.Ok();
}

constexpr CommandSpec kFlushFunctions =
    With(Fanout::kChangeLibraries,
         FunctionSub("flush", AtLeast(2), kWrite, "[ASYNC | SYNC]",
                     "O(N) with N the number of functions", "Removes all libraries.", kAllShards));

void Dump(CommandContext& context, ArgCursor /*args*/) {
  context.reply.Bulk(Libraries(context).Dump());
}

constexpr CommandSpec kDump = With(
    kShowsMetadata, FunctionSub("dump", Exactly(2), 0, "", "O(N) with N the number of functions",
                                "Returns all libraries in a form for FUNCTION RESTORE."));

void Restore(CommandContext& context, ArgCursor args) {
  const std::string_view payload = args.Next();
  if (args.remaining() > 1) return ReplyWrongSubcommand(context);
  auto policy = FunctionLibraries::Policy::kAppend;
  if (args.Take("FLUSH")) {
    policy = FunctionLibraries::Policy::kFlush;
  } else if (args.Take("REPLACE")) {
    policy = FunctionLibraries::Policy::kReplace;
  } else if (!args.AtEnd() && !args.Take("APPEND")) {
    return context.reply.Error(
        "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.");
  }
  if (!MayShare(context, payload.size())) return;
  if (policy == FunctionLibraries::Policy::kAppend && context.services.cluster != nullptr &&
      AreAllNewOrJustLoaded(context, payload)) {
    policy = FunctionLibraries::Policy::kReplace;
  }
  const Codes before = CodesOf(context);
  // What is replayed was accepted once, whatever its checksum.
  const bool verified =
      context.services.process->options->verify_payloads && !context.session.internal;
  const std::string error = Libraries(context).Restore(payload, policy, ChecksumIf(verified));
  if (!error.empty()) return context.reply.Error(error);
  context.ChangedSilently();
  ShareChanges(context, before);
  context.reply.Ok();
}

constexpr CommandSpec kRestore =
    With(Fanout::kChangeLibraries,
         FunctionSub("restore", AtLeast(3), kWrite | kDenyOom,
                     "serialized-value [FLUSH | APPEND | REPLACE]",
                     "O(N) with N the number of functions in the payload",
                     "Adds the libraries that FUNCTION DUMP answered.", kAllShards));

void KillFunction(CommandContext& context, ArgCursor /*args*/) {
  KillRunning(context, ScriptIdentity::Kind::kFunction);
}

constexpr CommandSpec kKillFunction =
    FunctionSub("kill", Exactly(2), kAllowBusy, "", "O(1)",
                "Stops the function that is running, unless it has written.",
                "REQUEST_POLICY:ALL_SHARDS,RESPONSE_POLICY:ONE_SUCCEEDED");

void ReplyFunction(ReplyWriter& reply, const ScriptFunction& function) {
  reply.Map(3);
  reply.Bulk("name");
  reply.Bulk(function.name);
  reply.Bulk("description");
  function.has_description ? reply.Bulk(function.description) : reply.Null();
  reply.Bulk("flags");
  const auto flags = ScriptFlagNames(function.flags);
  reply.Set(flags.size());
  for (const std::string_view flag : flags) reply.SimpleString(flag);
}

void ReplyLibrary(ReplyWriter& reply, const FunctionLibrary& library, bool with_code) {
  reply.Map(with_code ? 4 : 3);
  reply.Bulk("library_name");
  reply.Bulk(library.name);
  reply.Bulk("engine");
  reply.Bulk("LUA");
  reply.Bulk("functions");
  reply.Array(library.functions.size());
  for (const ScriptFunction& function : library.functions) ReplyFunction(reply, function);
  if (!with_code) return;
  reply.Bulk("library_code");
  reply.Bulk(library.code);
}

void List(CommandContext& context, ArgCursor args) {
  bool with_code = false;
  std::optional<std::string_view> pattern;
  while (!args.AtEnd()) {
    if (!with_code && args.Take("WITHCODE")) {
      with_code = true;
    } else if (!pattern && args.Take("LIBRARYNAME")) {
      if (args.AtEnd()) return context.reply.Error("ERR library name argument was not given");
      pattern = args.Next();
    } else {
      return context.reply.Error("ERR Unknown argument " +
                                 std::string(errors::ShownText(args.Next())));
    }
  }
  std::vector<const FunctionLibrary*> shown;
  for (const auto& [name, library] : Libraries(context).libraries()) {
    if (!pattern || GlobMatch(*pattern, name, GlobCase::kInsensitive)) shown.push_back(&library);
  }
  context.reply.Array(shown.size());
  for (const FunctionLibrary* library : shown) ReplyLibrary(context.reply, *library, with_code);
}

constexpr CommandSpec kList =
    FunctionSub("list", AtLeast(2), 0, "[LIBRARYNAME library-name-pattern] [WITHCODE]",
                "O(N) with N the number of functions", "Returns what libraries there are.",
                "NONDETERMINISTIC_OUTPUT_ORDER");

void ReplyRunning(CommandContext& context, const ScriptRun& run, Argv command) {
  context.reply.Map(3);
  context.reply.Bulk("name");
  context.reply.Bulk(run.identity().name);
  context.reply.Bulk("command");
  const size_t shown = MaySeeAllKeys(context.session) ? command.size() : 1;
  context.reply.Array(shown);
  for (const std::string_view word : std::span(command).first(shown)) context.reply.Bulk(word);
  context.reply.Bulk("duration_ms");
  context.reply.Integer(run.duration_ms());
}

void Stats(CommandContext& context, ArgCursor /*args*/) {
  Scripting& scripting = *context.services.process->scripting;
  const ScriptRun* run = scripting.running();
  if (run != nullptr && run->identity().kind == ScriptIdentity::Kind::kEval) {
    return context.reply.Error(run->busy_text());
  }
  context.reply.Map(2);
  context.reply.Bulk("running_script");
  if (run == nullptr) {
    context.reply.Null();
  } else {
    ReplyRunning(context, *run, run->context().argv);
  }
  context.reply.Bulk("engines");
  context.reply.Map(1);
  context.reply.Bulk("LUA");
  context.reply.Map(2);
  context.reply.Bulk("libraries_count");
  context.reply.Integer(static_cast<int64_t>(scripting.functions().libraries().size()));
  context.reply.Bulk("functions_count");
  context.reply.Integer(static_cast<int64_t>(scripting.functions().function_count()));
}

constexpr CommandSpec kStats =
    FunctionSub("stats", Exactly(2), kAllowBusy, "", "O(1)",
                "Returns what function is running and how many there are.",
                "NONDETERMINISTIC_OUTPUT,REQUEST_POLICY:ALL_SHARDS,RESPONSE_POLICY:SPECIAL");

// --- FCALL

void CallWith(CommandContext& context, ArgCursor args, bool read_only) {
  context.services.dispatcher->AnnounceScript(context);
  const ScriptFunction* function = Libraries(context).Find(args.Next());
  if (function == nullptr) return context.reply.Error("ERR Function not found");
  Scripting::Call call;
  if (!Scripting::TakeKeys(context, args, "ERR Bad number of keys provided", &call.keys,
                           &call.args)) {
    return;
  }
  call.identity.kind = ScriptIdentity::Kind::kFunction;
  call.identity.name = function->name;
  call.identity.flags = function->flags;
  call.by_read_only_command = read_only;
  call.identity.read_only = read_only || (function->flags & kScriptNoWrites) != 0;
  call.has_flags = true;
  call.function = function->function;
  context.services.process->scripting->Run(context, call);
}

void Fcall(CommandContext& context, ArgCursor args) {
  CallWith(context, args, /*read_only=*/false);
}

void FcallReadOnly(CommandContext& context, ArgCursor args) {
  CallWith(context, args, /*read_only=*/true);
}

uint32_t FlagsOfFcall(const Services& services, uint32_t flags, Argv argv) {
  const ScriptFunction* function = services.process->scripting->functions().Find(argv[1]);
  return function == nullptr ? flags : CommandFlagsOfScript(flags, function->flags);
}

constexpr std::string_view kCallSyntax = "function numkeys [key [key ...]] [arg [arg ...]]";
constexpr CommandSpec kFcall = With(
    kRunsFunction,
    ScriptRunSpec("fcall", "7.0.0", ScriptAccess::kReadWrite, kCallSyntax, "Runs a function."));
constexpr CommandSpec kFcallRo =
    With(kRunsFunction, ScriptRunSpec("fcall_ro", "7.0.0", ScriptAccess::kReadOnly, kCallSyntax,
                                      "Runs a function that does not write."));

}  // namespace

void RegisterFunctionCommands(CommandRegistry& registry) {
  registry.Add(kFcall, Fcall, FlagsOfFcall);
  registry.Add(kFcallRo, FcallReadOnly, FlagsOfFcall);
  registry.Add(kFunction, nullptr);
  registry.Add(kLoadFunctions, LoadFunctions);
  registry.Add(kDelete, Delete);
  registry.Add(kFlushFunctions, FlushFunctions);
  registry.Add(kDump, Dump);
  registry.Add(kRestore, Restore);
  registry.Add(kKillFunction, KillFunction);
  registry.Add(kList, List);
  registry.Add(kStats, Stats);
}

}  // namespace torc
