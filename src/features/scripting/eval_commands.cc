#include <string>
#include <utility>

#include "command/context.h"
#include "command/dispatch/dispatcher.h"
#include "features/scripting/script_flags.h"
#include "features/scripting/script_specs.h"
#include "features/scripting/scripting.h"
#include "features/scripting/scripting_commands.h"
#include "resp/errors.h"

namespace torc {
namespace {

constexpr size_t kShaBytes = 40;

void RunCached(CommandContext& context, Scripting::Call& call, const CachedScript& script,
               ScriptAccess access) {
  call.identity.kind = ScriptIdentity::Kind::kEval;
  call.identity.name = script.sha;
  call.identity.flags = script.flags;
  call.by_read_only_command = access == ScriptAccess::kReadOnly;
  call.identity.read_only = call.by_read_only_command || (script.flags & kScriptNoWrites) != 0;
  call.has_flags = script.has_shebang;
  call.script = &script;
  context.services.process->scripting->Run(context, call);
}

// The arguments are judged before the script is looked at.
bool TakeKeys(CommandContext& context, ArgCursor& args, Scripting::Call* call) {
  return Scripting::TakeKeys(context, args, errors::kNotInteger, &call->keys, &call->args);
}

// Other shards run meanwhile, so the cache stays as it is.
void TryCached(CommandContext& context, ArgCursor args, ScriptAccess access) {
  const CachedScript* const script =
      context.services.process->scripting->ScriptToTry(context.command, context.argv);
  context.is_trial = script != nullptr;
  if (script == nullptr) return;
  args.Next();
  Scripting::Call call;
  if (!TakeKeys(context, args, &call)) return;
  if (!script->is_used.load(std::memory_order_relaxed)) script->is_used = true;
  RunCached(context, call, *script, access);
}

void RunInTurn(CommandContext& context, Scripting::Call& call, const CachedScript& script,
               ScriptAccess access) {
  if (script.runs_alone.load(std::memory_order_relaxed) > 0) --script.runs_alone;
  RunCached(context, call, script, access);
}

void EvalWith(CommandContext& context, ArgCursor args, ScriptAccess access) {
  if (context.is_trial && !context.is_at_leader) return TryCached(context, args, access);
  context.services.dispatcher->AnnounceScript(context);
  const std::string_view body = args.Next();
  Scripting::Call call;
  if (!TakeKeys(context, args, &call)) return;
  ScriptCache& scripts = context.services.process->scripting->scripts();
  // Other shards may be asking for scripts, unless they stand still; and a log that is replayed may
  // name by its digest what it brought long before.
  if (context.services.process->exclusive && !context.session.internal) scripts.Trim();
  std::string error;
  const CachedScript* script = scripts.Get(body, ScriptCache::Source::kEval, &error);
  if (script == nullptr) return context.reply.Error(error);
  RunInTurn(context, call, *script, access);
}

void EvalShaWith(CommandContext& context, ArgCursor args, ScriptAccess access) {
  if (context.is_trial && !context.is_at_leader) return TryCached(context, args, access);
  context.services.dispatcher->AnnounceScript(context);
  const std::string_view sha = args.Next();
  if (sha.size() != kShaBytes) return context.reply.Error(errors::kNoScript);
  Scripting::Call call;
  if (!TakeKeys(context, args, &call)) return;
  const CachedScript* script = context.services.process->scripting->scripts().Find(sha);
  // The client's node has the script.
  if (script == nullptr && std::exchange(context.is_trial, false)) return;
  if (script == nullptr) return context.reply.Error(errors::kNoScript);
  RunInTurn(context, call, *script, access);
}

void Eval(CommandContext& context, ArgCursor args) {
  EvalWith(context, args, ScriptAccess::kReadWrite);
}
void EvalReadOnly(CommandContext& context, ArgCursor args) {
  EvalWith(context, args, ScriptAccess::kReadOnly);
}
void EvalSha(CommandContext& context, ArgCursor args) {
  EvalShaWith(context, args, ScriptAccess::kReadWrite);
}
void EvalShaReadOnly(CommandContext& context, ArgCursor args) {
  EvalShaWith(context, args, ScriptAccess::kReadOnly);
}

// A script that nobody knows yet is judged by its first line. It changes what all shards share when
// it becomes known.
uint32_t FlagsOfEval(const Services& services, uint32_t flags, Argv argv) {
  const ScriptHeader header = ParseScriptHeader(argv[1]);
  if (!header.has_shebang || !header.error.empty()) return flags;
  flags = CommandFlagsOfScript(flags, header.flags);
  const bool only_its_keys = (flags & kOnlyItsKeys) != 0;
  if (!only_its_keys || services.process->scripting->scripts().PeekText(argv[1]) != nullptr)
    return flags;
  return flags & ~kOnlyItsKeys;
}

uint32_t FlagsOfEvalSha(const Services& services, uint32_t flags, Argv argv) {
  const CachedScript* script = services.process->scripting->scripts().Peek(argv[1]);
  if (script == nullptr || !script->has_shebang) return flags;
  return CommandFlagsOfScript(flags, script->flags);
}

constexpr std::string_view kBodySyntax = "script numkeys [key [key ...]] [arg [arg ...]]";
constexpr std::string_view kShaSyntax = "sha1 numkeys [key [key ...]] [arg [arg ...]]";

constexpr CommandSpec kEval = With(
    kRunsText,
    ScriptRunSpec("eval", "2.6.0", ScriptAccess::kReadWrite, kBodySyntax, "Runs a Lua script."));
constexpr CommandSpec kEvalSha =
    With(kRunsDigest, ScriptRunSpec("evalsha", "2.6.0", ScriptAccess::kReadWrite, kShaSyntax,
                                    "Runs a Lua script known by its SHA1."));
constexpr CommandSpec kEvalRo =
    With(kRunsText, ScriptRunSpec("eval_ro", "7.0.0", ScriptAccess::kReadOnly, kBodySyntax,
                                  "Runs a Lua script that may not write."));
constexpr CommandSpec kEvalShaRo =
    With(kRunsDigest, ScriptRunSpec("evalsha_ro", "7.0.0", ScriptAccess::kReadOnly, kShaSyntax,
                                    "Runs a Lua script known by its SHA1 that may not write."));

}  // namespace

void RegisterEvalCommands(CommandRegistry& registry) {
  registry.Add(kEval, Eval, FlagsOfEval);
  registry.Add(kEvalSha, EvalSha, FlagsOfEvalSha);
  registry.Add(kEvalRo, EvalReadOnly, FlagsOfEval);
  registry.Add(kEvalShaRo, EvalShaReadOnly, FlagsOfEvalSha);
}

}  // namespace torc
