#pragma once

// Dispatcher: the way of every command. In a header, so that the loop which runs a pipeline has it
// without a call.

#include <algorithm>

#include "base/check.h"
#include "command/acl/access.h"
#include "command/acl/audit_log.h"
#include "command/blocking.h"
#include "command/cluster/cluster_router.h"
#include "command/cluster/script_calls.h"
#include "command/dispatch/dispatcher.h"
#include "command/observers/monitors.h"
#include "command/observers/tracking.h"
#include "command/pool/pool_writes.h"
#include "command/tier/readiness.h"
#include "resp/errors.h"

namespace torc {

[[gnu::cold, gnu::noinline]] inline void DropLargeReply(Session& session, size_t reply_from) {
  Buffer& out = session.replies.bytes();
  out.Truncate(std::min(reply_from, out.size()));
  ReplyWriter(&out, session.protocol).Error(errors::kReplyTooLarge);
  if (session.reply_mode == ReplyMode::kOn) NoteReplyTooLarge(session);
}

// Calls the handler within its session's ReplyLimit. `reply_from` is where its reply begins.
// The replies of one EXEC may take twice the limit together.
[[gnu::always_inline]] inline void CallHandler(CommandContext& context, size_t first_arg,
                                               size_t reply_from) {
  const size_t bytes_max = context.session.reply_limit.BytesMaxFor(context.command.Has(kReadonly));
  if (bytes_max != 0) context.reply.Limit(std::min(reply_from, bytes_max) + bytes_max);
  context.command.handler(context, ArgCursor(context.argv, first_arg));
  if (bytes_max != 0 && context.reply.is_over_limit()) [[unlikely]]
    DropLargeReply(context.session, reply_from);
}

[[gnu::always_inline]] inline void Dispatcher::CountCall(CommandStats& stats,
                                                         const CommandContext& context,
                                                         int64_t duration_ns) {
  CommandFigures& figures = stats.by_command[context.command.index];
  ++figures.calls;
  ++stats.total_calls;
  ++context.session.commands;
  figures.duration_ns += static_cast<uint64_t>(duration_ns);
  if (stats.track_latency) figures.latency.Add(static_cast<uint64_t>(duration_ns));
}

[[gnu::always_inline]] inline void Dispatcher::Account(const CommandContext& context,
                                                       int64_t duration_ns, size_t reply_bytes) {
  const Services& services = *services_;
  CommandStats& stats = *services.stats;
  CountCall(stats, context, duration_ns);
  const bool is_notable =
      duration_ns >= kNsPerMs ||
      services.slowlog->Wants(static_cast<uint32_t>(duration_ns) / 1000) ||
      services.large_requests->Wants(static_cast<int64_t>(ArgumentBytes(context.argv))) ||
      services.large_replies->Wants(static_cast<int64_t>(reply_bytes)) ||
      stats.hot_keys != nullptr || stats.slots != nullptr;
  if (is_notable) [[unlikely]]
    NoteNotable(context, duration_ns, reply_bytes);
}

template <bool kCalm>
[[gnu::always_inline]] inline void Dispatcher::RunAs(CommandContext& context, const KeyRef& hint,
                                                     size_t reply_from) {
  if (!kCalm && context.session.stamp != nullptr) [[unlikely]]
    return RunStamped(context, hint, reply_from);
  const Command& command = context.command;
  context.set_key_hint(hint);
  const bool runs_again = context.session.blocked != nullptr;  // monitors have seen it
  const int64_t begin_ns = last_ns_;
  CallHandler(context, kCalm || command.container == nullptr ? 1 : 2, reply_from);
  services_->keyspace->usage().EndWrites();
  for (Keyspace* borrowed : services_->borrowed_keyspaces) borrowed->usage().EndWrites();
  services_->eviction->EndCommand();
  // A log that is loaded has no use for the time.
  if (kCalm || !context.session.internal) {
    last_ns_ = services_->process->clock->MonoNs();
    if (context.session.blocked == nullptr) [[likely]] {
      // What was sent in the middle of a long command is not seen.
      const size_t reply_end = context.session.replies.bytes().size();
      Account(context, std::max<int64_t>(last_ns_ - begin_ns - context.yielded_ns(), 0),
              reply_end - std::min(reply_end, reply_from));
    }
  }
  if (!kCalm && MayBeAudited(command) && !runs_again) [[unlikely]]
    AuditCommand(context, reply_from);
  if (!kCalm && services_->process->monitors->any() && !runs_again && !command.Has(kSkipMonitor) &&
      !command.Has(kAdmin)) [[unlikely]] {
    FeedMonitors(context);
  }
  if (changes_.changes == 0 && command.Has(kWrite)) [[unlikely]]
    NoteWriteInVain(context);
  if (changes_.changes == 0 && changes_.events.empty()) {
    changes_.ForgetReplays();
  } else {
    context.TellsData();
    context.services.keyspace->stats().changes += changes_.changes;
    if (context.recording()) EmitEffects(context.session, command, context.argv);
    changes_.Clear();
  }
  if (kCalm) return;
  Session* const caller = context.session.script_caller;
  Session& reader = caller == nullptr ? context.session : *caller;
  // What a script has read it has read itself; the keys it was given say nothing. Behind the
  // effects: what PFCOUNT returns is not older than what it has kept.
  if (reader.tracking != nullptr && command.Has(kReadonly) &&
      command.spec.group != Group::kScripting) [[unlikely]] {
    services_->process->tracking->RememberKeys(reader, command, context.argv);
  }
}

[[gnu::always_inline]] inline Route Dispatcher::RouteInCluster(Session& session,
                                                               const Command& command, Argv argv,
                                                               const KeyRef& key,
                                                               ReplyWriter& reply) {
  if (session.internal) return {};
  const Route route = services_->cluster_router->RouteOf(session, command, argv, key);
  if (route.is_local() && !session.forwards) [[likely]]
    return route;
  return FollowRoute(session, command, argv, route, reply);
}

// In a cluster every command needs a route, except plain reads at the leader. With kCalm the
// command has its key, and the session is a client's. `*of_keys` is set for such a read.
template <bool kCalm>
[[gnu::always_inline]] inline bool Dispatcher::NeedsRoute(Session& session, const Command& command,
                                                          const KeyRef& key,
                                                          const Services** of_keys) {
  if (services_->cluster_router == nullptr) [[likely]]
    return false;
  const bool is_read =
      command.reads_one_key && (kCalm || (key.text.data() != nullptr && !session.internal));
  if (is_read)
    *of_keys = services_->cluster_router->AdmitsRead(session, key, kCalm ? &command : nullptr);
  return *of_keys == nullptr;
}

// How the command that begins now is answered.
inline ReplyMode Dispatcher::BeginReply(Session& session) {
  if (session.reply_mode == ReplyMode::kSkipNext) session.reply_mode = ReplyMode::kSkipThis;
  return session.reply_mode;
}

// What Execute returns for a command that does not run here and now.
constexpr Outcome OutcomeOf(Route::Kind route) {
  if (route == Route::Kind::kSent) return Outcome::kAway;
  if (route == Route::Kind::kSentAlone) return Outcome::kBlocked;
  if (route == Route::Kind::kParked) return Outcome::kDeferred;
  return route == Route::Kind::kWait ? Outcome::kMustBorrow : Outcome::kDone;
}

// Whether there is a cause. If so, the caller returns Outcome::kDeferred.
inline bool Defers(Session& session, WaitCause cause) {
  if (cause == WaitCause::kNone) [[likely]]
    return false;
  session.wait_cause = cause;
  return true;
}

// Nobody may take the command for done.
inline Outcome StandBack(Session& session, const CommandSpec* command_before) {
  session.last_command = command_before;
  return Outcome::kDeferred;
}

// kDone: the handler may run.
inline Outcome RunSlice(const Services& services, Session& session, const Command& command,
                        Argv argv, UnixMs now) {
  if (command.advance == nullptr) [[likely]]
    return Outcome::kDone;
  ReplyWriter reply(&session.replies.bytes(), session.protocol);
  ChangeRecord none;
  CommandContext context(command, argv, session, reply, now, services, &none);
  const Advanced advanced = command.advance(context);
  if (advanced == Advanced::kWaits) return Outcome::kDeferred;
  return advanced == Advanced::kPartly ? Outcome::kUnfinished : Outcome::kDone;
}

[[gnu::noinline, gnu::flatten]] inline bool IsPlainlyBelowLimit(const Eviction& eviction) {
  return eviction.PlainlyFits();
}

[[gnu::always_inline]] inline bool HasRoomPlainly(const Eviction& eviction,
                                                  const Command& command) {
  return (eviction.is_calm() && command.Has(kReadonly)) || !eviction.limited() ||
         IsPlainlyBelowLimit(eviction);
}

template <bool kCalm>
[[gnu::always_inline]] inline bool MayHaveToWait(const KeyLocks& locks,
                                                 const PreparedCommand& prepared) {
  return locks.keys_may_delay() && !(kCalm && prepared.is_in_memory &&
                                     prepared.command->has_one_key && !locks.keys_are_locked());
}

// With kCalm the compiler leaves out what IsCalm and PreparedCommand::is_plain have ruled out.
template <bool kCalm>
[[gnu::always_inline]] inline Outcome Dispatcher::ExecuteAs(Session& session, Argv argv,
                                                            const PreparedCommand& prepared,
                                                            UnixMs now) {
  TORC_DCHECK(!kCalm || (prepared.is_plain && IsCalm(session)), "no plain command ends the calm");
  ReplyWriter reply(&session.replies.bytes(), session.protocol);
  const size_t reply_from = reply.out()->size();
  const ReplyMode mode = kCalm ? ReplyMode::kOn : BeginReply(session);
  session.last_used_unix_ms = now.value();
  const Command* command =
      kCalm ? prepared.command : Resolve(session, argv, prepared.command, reply);
  const CommandSpec* const command_before = session.last_command;
  if (kCalm || command != nullptr) session.last_command = &command->spec;
  const bool is_admitted =
      kCalm ? __builtin_expect(HasRoomPlainly(*services_->eviction, *command), 1) != 0 ||
                  AdmitToMemory(session, *command, argv, prepared.key, reply)
            : command != nullptr && Admit(session, *command, argv, prepared.key, reply);
  if (!is_admitted) [[unlikely]]
    return Finish(session, reply_from, nullptr, mode);
  const Services* of_keys = nullptr;
  if (NeedsRoute<kCalm>(session, *command, prepared.key, &of_keys)) [[unlikely]] {
    if (!kCalm && command->Has(kQuorumPrefix)) return ExecutePrefixed(session, *command, argv, now);
    const Route::Kind route = RouteInCluster(session, *command, argv, prepared.key, reply).kind;
    if (route == Route::Kind::kCoordinated) return Coordinate(session, *command, argv, now);
    if (Route::HasOwnForm(route)) {
      const ClusterRouter::Form form = services_->cluster_router->FormOf(route, *command);
      command = form.command;
      of_keys = form.services;
    } else if (route != Route::Kind::kLocal) {
      if (route == Route::Kind::kWait) session.last_command = command_before;  // not done yet
      if (OutcomeOf(route) != Outcome::kDone) return OutcomeOf(route);
      return Finish(session, reply_from, nullptr, mode);
    }
  }
  if (!kCalm && Defers(session, CauseToWait(session, *command, argv, now)))
    return Outcome::kDeferred;
  if (!kCalm && session.transaction != nullptr && !command->Has(kNeverQueued)) [[unlikely]]
    return Queue(session, *command, argv, mode);
  if (services_->router != nullptr && !session.internal) [[unlikely]] {
    const Route::Kind route = services_->router->RouteOf(session, *command, argv, prepared.key);
    if (route == Route::Kind::kWait) session.last_command = command_before;  // not done yet
    if (route != Route::Kind::kLocal) return OutcomeOf(route);
  }
  // Its keys are this thread's now. A long command may hold some of them, or they are on disk.
  if (MayHaveToWait<kCalm>(services_->keyspace->locks(), prepared)) [[unlikely]] {
    const Readiness readiness = ReadinessOf(*services_, session, *command, argv, prepared.key);
    if (Defers(session, WaitCauseOf(readiness))) return StandBack(session, command_before);
    if (readiness != Readiness::kReady) {
      Refuse(session, command, reply, NoteUnready(session, readiness));
      return Finish(session, reply_from, nullptr, mode);
    }
  }
  const Outcome slice = kCalm ? Outcome::kDone : RunSlice(*services_, session, *command, argv, now);
  if (slice != Outcome::kDone) return slice;
  if (!kCalm && IsTriedAtLeader(session, *command))
    return ExecuteAtLeader(session, *command, argv, now);
  Session* const before = services_->outbox->BeginExecuting(&session);
  CommandContext context(*command, argv, session, reply, now,
                         of_keys == nullptr ? *services_ : *of_keys, &changes_);
  RunAs<kCalm>(context, prepared.key, reply_from);
  const bool waits = session.blocked != nullptr;
  if (!waits) [[likely]]
    Finish(session, reply_from, command, mode);
  if (!kCalm && session.tracking != nullptr) EndCaching(session, *command);
  services_->outbox->EndExecuting(before);
  if (services_->process->blocking->any_ready() && services_->process->gate.busy.empty())
      [[unlikely]]
    ServeReady();
  return waits ? Outcome::kBlocked : Outcome::kDone;
}

}  // namespace torc
