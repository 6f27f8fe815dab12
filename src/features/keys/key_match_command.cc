// DELMATCH and POOL FLUSH on a single server: they take as many turns as they need, a slice of time in each.

#include <memory>
#include <utility>
#include <vector>

#include "command/context.h"
#include "command/dispatch/dispatcher.h"
#include "command/tier/readiness.h"
#include "features/keys/key_commands.h"
#include "features/keys/match_deletion.h"
#include "resp/errors.h"

namespace torc {
namespace {

// Runs the deletion's next call as a script would: with effects and figures of its own.
void RunNextCall(CommandContext& outer, MatchDeletion& deletion, Argv argv) {
  Session proxy;
  proxy.id = outer.session.id;
  proxy.db = deletion.db();
  proxy.name = outer.session.name;
  proxy.internal = outer.session.internal;
  outer.services.dispatcher->RunForScript(outer, proxy, deletion.command(), argv);
  deletion.Take(proxy.replies.bytes().view(), outer.session);
  outer.services.dispatcher->ServeGone();
}

Advanced AdvanceDelmatch(CommandContext& context) {
  const ProcessServices& process = *context.services.process;
  Session& session = context.session;
  if (session.unfinished == nullptr)
    session.unfinished = std::make_unique<MatchDeletion>(context.services, session, context.argv);
  auto& deletion = static_cast<MatchDeletion&>(*session.unfinished);
  const bool has_turns = process.server != nullptr && !session.internal;
  const int64_t slice_ns = has_turns ? process.options->long_command_slice_us * kNsPerUs : 0;
  const int64_t end_ns = process.clock->MonoNs() + slice_ns;
  while (!deletion.is_over()) {
    const std::vector<std::string_view> argv(deletion.args().begin(), deletion.args().end());
    const DbIndex own_db = std::exchange(session.db, deletion.db());
    session.wait_cause =
        has_turns
            ? WaitCauseOf(ReadinessOf(context.services, session, deletion.command(), argv, {}))
            : WaitCause::kNone;
    session.db = own_db;
    if (session.wait_cause != WaitCause::kNone) return Advanced::kWaits;
    RunNextCall(context, deletion, argv);
    if (slice_ns > 0 && process.clock->MonoNs() >= end_ns && !deletion.is_over())
      return Advanced::kPartly;
  }
  return Advanced::kWholly;
}

void Delmatch(CommandContext& context, ArgCursor /*args*/) {
  const auto deletion = std::exchange(context.session.unfinished, nullptr);
  // A log or a primary's stream may have anything between MULTI and EXEC.
  if (deletion == nullptr) return context.reply.Error(errors::kNotInTransaction);
  context.TellsData();
  context.reply.Raw(static_cast<const MatchDeletion&>(*deletion).reply());
}

constexpr CommandSpec kDelmatch = {
    .name = "delmatch",
    .arity = Exactly(2),
    .group = Group::kGeneric,
    .since = "7.2.0",
    .flags = kWrite | kNoScript | kNoMulti | kTouchesArbitraryKeys | kAllPartitions,
    .acl = kAclKeyspace | kAclDangerous,
    .syntax = "pattern",
    .complexity = "O(N) with N the keys of the database; others are served meanwhile",
    .summary = "Deletes all keys that match a pattern.",
    .fanout = Fanout::kDeleteMatches};

constexpr CommandSpec kPoolFlush = {.name = "flush",
                                    .parent = "pool",
                                    .arity = Exactly(3),
                                    .since = "8.0.0",
                                    .flags = kDelmatch.flags,
                                    .acl = kDelmatch.acl,
                                    .syntax = "name",
                                    .complexity = kDelmatch.complexity,
                                    .summary = "Deletes all keys of a pool.",
                                    .fanout = Fanout::kDeleteMatches};

}  // namespace

void RegisterKeyMatchCommand(CommandRegistry& registry) {
  registry.Add(kDelmatch, Delmatch);
  registry.AdvancesBy(AdvanceDelmatch);
  registry.Add(kPoolFlush, Delmatch);
  registry.AdvancesBy(AdvanceDelmatch);
}

}  // namespace torc
