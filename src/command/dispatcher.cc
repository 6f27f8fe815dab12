#include "command/dispatcher.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/ids.h"
#include "command/access.h"
#include "command/blocking.h"
#include "command/cluster_face.h"
#include "command/key_extraction.h"
#include "command/latency_monitor.h"
#include "command/monitors.h"
#include "command/process_totals.h"
#include "command/tracking.h"
#include "resp/errors.h"

namespace torc {

PreparedCommand Dispatcher::Prepare(const Session& session, Argv argv) const {
  PreparedCommand prepared;
  prepared.command = Find(session, argv[0]);
  if (prepared.command == nullptr) return prepared;
  prepared.is_plain = prepared.command->is_plain && prepared.command->ArityFits(argv.size());
  const uint32_t position = FirstKeyPosition(*prepared.command, argv.size());
  if (position == 0) return prepared;
  const Keyspace& own = *services_->keyspace;
  prepared.key = own.Ref(argv[position]);
  if (&services_->process->dataset->Owner(prepared.key.partition) == &own) [[likely]]
    prepared.home = own.Prefetch(session.db, prepared.key);
  prepared.part = prepared.command->PartOf(argv);
  return prepared;
}

const Command* Dispatcher::Find(const Session& session, std::string_view name) const {
  const CommandRegistry& commands = *services_->process->commands;
  if (!session.internal || !commands.has_renamed()) return commands.Find(name);
  // What is replayed was recorded under the commands' own names; but a Redis logs what its clients
  // said.
  const Command* const own = commands.FindOwn(name);
  return own != nullptr ? own : commands.Find(name);
}

bool Dispatcher::IsCalm(const Session& session) const {
  const ProcessServices& process = *services_->process;
  return session.authenticated && MayDoEverything(session) && !session.internal &&
         session.reply_mode == ReplyMode::kOn && session.transaction == nullptr &&
         session.subscriptions == nullptr && session.tracking == nullptr && !session.monitor &&
         !process.gate.closed() && process.pause.mode == PauseMode::kNone &&
         !process.monitors->any();
}

template <bool kCalm>
[[gnu::always_inline]] inline void Dispatcher::RunAs(CommandContext& context, const KeyRef& hint,
                                                     size_t reply_from) {
  const Command& command = context.command;
  context.set_key_hint(hint);
  const bool runs_again = context.session.blocked != nullptr;  // monitors have seen it
  const int64_t begin_ns = last_ns_;
  command.handler(context, ArgCursor(context.argv, kCalm || command.container == nullptr ? 1 : 2));
  services_->keyspace->EndWrites();
  for (Keyspace* borrowed : services_->borrowed_keyspaces) borrowed->EndWrites();
  services_->eviction->EndCommand();
  // A log that is loaded has no use for the time.
  if (kCalm || !context.session.internal) {
    last_ns_ = services_->process->clock->MonoNs();
    if (context.session.blocked == nullptr) [[likely]] {
      // What was sent in the middle of a long command is not seen.
      const size_t reply_end = context.session.replies.bytes().size();
      Account(context, last_ns_ - begin_ns - context.yielded_ns(),
              reply_end - std::min(reply_end, reply_from));
    }
  }
  if (!kCalm && services_->process->monitors->any() && !runs_again && !command.Has(kSkipMonitor) &&
      !command.Has(kAdmin)) [[unlikely]] {
    FeedMonitors(context);
  }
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

[[gnu::always_inline]] inline Dispatcher::Place Dispatcher::PlaceInCluster(
    Session& session, const Command& command, Argv argv, const KeyRef& key, ReplyWriter& reply) {
  if (session.internal) return Place::kHere;
  const std::string_view refusal = services_->cluster->Refusal(session, command, argv, key);
  if (refusal.empty() && !session.forwards) [[likely]]
    return Place::kHere;
  return PlaceRefused(session, command, argv, refusal, reply);
}

// How the command that begins now is answered.
static ReplyMode BeginReply(Session& session) {
  if (session.reply_mode == ReplyMode::kSkipNext) session.reply_mode = ReplyMode::kSkipThis;
  return session.reply_mode;
}

// What Execute returns, by Place.
constexpr Outcome kOutcomeOfPlace[] = {Outcome::kDone, Outcome::kDone, Outcome::kDeferred,
                                       Outcome::kAway, Outcome::kMustBorrow};

// With kCalm the compiler leaves out what IsCalm and PreparedCommand::is_plain have ruled out.
template <bool kCalm>
[[gnu::always_inline]] inline Outcome Dispatcher::ExecuteAs(Session& session, Argv argv,
                                                            const PreparedCommand& prepared,
                                                            UnixMs now) {
  Buffer& out = session.replies.bytes();
  ReplyWriter reply(&out, session.protocol);
  const size_t reply_from = out.size();
  const ReplyMode mode = kCalm ? ReplyMode::kOn : BeginReply(session);
  session.last_used_unix_ms = now.value();
  const Command* command = prepared.command;
  if (!kCalm) command = Resolve(session, argv, command, reply);
  const CommandSpec* const command_before = session.last_command;
  if (kCalm || command != nullptr) session.last_command = &command->spec;
  const bool is_admitted =
      kCalm ? !services_->eviction->limited() ||
                  AdmitToMemory(session, *command, argv, prepared.key, reply)
            : command != nullptr && Admit(session, *command, argv, prepared.key, reply);
  if (!is_admitted) [[unlikely]] {
    Finish(session, reply_from, nullptr, mode);
    return Outcome::kDone;
  }
  if (services_->cluster != nullptr) [[unlikely]] {
    if (!kCalm && command->Has(kQuorumPrefix)) return ExecutePrefixed(session, *command, argv, now);
    const Place place = PlaceInCluster(session, *command, argv, prepared.key, reply);
    if (place == Place::kElsewhere) Finish(session, reply_from, nullptr, mode);
    if (place == Place::kBehindReplies) session.last_command = command_before;  // not done yet
    if (place == Place::kAvailable) {
      command = &services_->cluster->AvailableForm(*command);
    } else if (place != Place::kHere) {
      return kOutcomeOfPlace[static_cast<size_t>(place)];
    }
  }
  if (!kCalm && MustWait(session, *command, argv, now)) return Outcome::kDeferred;
  if (!kCalm && session.transaction != nullptr && !command->Has(kNeverQueued)) [[unlikely]] {
    if (!session.transaction->aborted) {
      session.transaction->Queue(*command, FlagsOf(session, *command, argv), argv);
    }
    reply.SimpleString("QUEUED");
    Finish(session, reply_from, nullptr, mode);
    return Outcome::kDone;
  }
  if (services_->router != nullptr && !session.internal) [[unlikely]] {
    const Router::Placement placement =
        services_->router->Place(session, *command, argv, prepared.key);
    if (placement == Router::Placement::kWait) {
      session.last_command = command_before;  // nobody may take it for done
      return Outcome::kMustBorrow;
    }
    if (placement == Router::Placement::kAway) return Outcome::kAway;
  }
  // Its keys are this thread's now. In the middle of a long command some of them may be held.
  if (services_->keyspace->keys_are_locked() && MustStandBack(session, *command, argv))
      [[unlikely]] {
    session.last_command = command_before;  // nobody may take it for done
    return Outcome::kDeferred;
  }
  Session* const before = services_->outbox->BeginExecuting(&session);
  CommandContext context(*command, argv, session, reply, now, *services_, &changes_);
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

Outcome Dispatcher::Execute(Session& session, Argv argv, const PreparedCommand& prepared,
                            UnixMs now) {
  return ExecuteAs<false>(session, argv, prepared, now);
}

Outcome Dispatcher::ExecuteCalmly(Session& session, Argv argv, const PreparedCommand& prepared,
                                  UnixMs now) {
  TORC_DCHECK(prepared.is_plain && IsCalm(session), "no plain command ends the calm");
  return ExecuteAs<true>(session, argv, prepared, now);
}

void Dispatcher::Serve(Session& visitor, const Command& command, Argv argv, const KeyRef& hint,
                       UnixMs now) {
  const size_t reply_from = visitor.replies.bytes().size();
  ReplyWriter reply(&visitor.replies.bytes(), visitor.protocol);
  if (services_->cluster != nullptr) [[unlikely]] {
    // Another node may lead the key by now.
    const Place place = PlaceInCluster(visitor, command, argv, hint, reply);
    TORC_CHECK(place != Place::kUndecided, "who serves others' clients lets such requests wait");
    if (place == Place::kElsewhere) return Finish(visitor, reply_from, nullptr, ReplyMode::kOn);
  }
  if (services_->process->gate.has_ended) [[unlikely]] {
    // It was on its way when the last snapshot was made.
    Refuse(visitor, &command, reply, "ERR The server is ending: the command did not run");
    return Finish(visitor, reply_from, nullptr, ReplyMode::kOn);
  }
  if (!services_->process->gate.busy.empty() && !command.Has(kAllowBusy)) [[unlikely]] {
    Refuse(visitor, &command, reply, services_->process->gate.busy);
    return Finish(visitor, reply_from, nullptr, ReplyMode::kOn);
  }
  if (services_->eviction->limited() && !RoomFor(visitor, command, argv, reply)) {
    return Finish(visitor, reply_from, nullptr, ReplyMode::kOn);
  }
  CommandContext context(command, argv, visitor, reply, now, *services_, &changes_);
  RunAs<false>(context, hint, reply_from);
  Finish(visitor, reply_from, &command, ReplyMode::kOn);
  if (services_->process->blocking->any_ready()) [[unlikely]]
    ServeReady();
}

// What CLIENT CACHING said holds for one command that is not CLIENT's, or one transaction.
void Dispatcher::EndCaching(Session& session, const Command& command) {
  const bool client = command.container != nullptr && command.container->spec.name == "client";
  if (!client && session.transaction == nullptr) {
    session.tracking->caching = TrackingMode::Caching::kUnsaid;
  }
}

void Dispatcher::RunInside(CommandContext& outer, const Command& command, Argv argv,
                           const KeyRef& hint) {
  TORC_DCHECK(outer.changes().changes == 0 && outer.changes().events.empty(),
              "the outer command has no changes of its own");
  Session& session = outer.session;
  const ReplyMode mode = session.reply_mode;
  const size_t reply_from = session.replies.bytes().size();
  ReplyWriter reply(&session.replies.bytes(), session.protocol);
  if (!MayDoEverything(session) && !PermitInside(outer, command, argv, reply)) [[unlikely]]
    return Finish(session, reply_from, nullptr, mode);
  CommandContext context(command, argv, session, reply, outer.now, outer.services, &changes_);
  Run(context, hint);
  Finish(session, reply_from, &command, mode);
}

void Dispatcher::RunForScript(CommandContext& outer, Session& session, const Command& command,
                              Argv argv) {
  TORC_DCHECK(outer.changes().changes == 0 && outer.changes().events.empty(),
              "the outer command has no changes of its own");
  ReplyWriter reply(&session.replies.bytes(), session.protocol);
  CommandContext context(command, argv, session, reply, outer.now, outer.services, &changes_);
  Run(context, {});
  outer.session.tells_data |= std::exchange(session.tells_data, false);
  const Buffer& out = session.replies.bytes();
  if (!out.empty() && out.data()[0] == '-') CountReplyError(session, 0, &command);
}

void Dispatcher::Run(CommandContext& context, const KeyRef& hint) {
  RunAs<false>(context, hint, context.session.replies.bytes().size());
}

void Dispatcher::AnnounceScript(const CommandContext& context) {
  if (services_->process->monitors->any()) FeedMonitors(context);
}

[[gnu::noinline]] void Dispatcher::FeedMonitors(const CommandContext& context) {
  std::string address;
  if (context.session.script_caller != nullptr) {
    address = "lua";
  } else if (services_->clients != nullptr) {
    address = services_->clients->TransportOf(context.session).peer_address;
  }
  services_->process->monitors->Feed(services_->process->clock->WallUs(), context.session.db,
                                     address, context.argv, context.redacted_args());
}

namespace {

void NoteLatency(const Services& services, const CommandContext& context, int64_t duration_ns) {
  const char* const event = context.command.Has(kFast) ? "fast-command" : "command";
  OnFirstShard(services, [latency = services.process->latency, event, ms = duration_ns / kNsPerMs,
                          at_s = context.now.value() / 1000] { latency->Note(event, ms, at_s); });
}

void NoteIn(CommandLog* Services::*log, const Services& services, const CommandContext& context,
            int64_t amount) {
  if (!(services.*log)->Wants(amount) || context.command.Has(kSkipSlowlog)) return;
  Session& session = context.session;
  if (session.script_caller != nullptr) return;  // the script itself is there
  if (session.visiting) {
    session.noted.emplace_back(log, amount);
    return;
  }
  std::string address;
  if (services.clients != nullptr) address = services.clients->TransportOf(session).peer_address;
  (services.*log)
      ->Add(context.argv, context.redacted_args(), context.now.value() / 1000, amount,
            std::move(address), session.name);
}

int64_t BytesOf(Argv argv) {
  size_t bytes = 0;
  for (const std::string_view arg : argv) bytes += arg.size();
  return static_cast<int64_t>(bytes);
}

[[gnu::always_inline]] inline void CountCall(CommandStats& stats, const CommandContext& context,
                                             int64_t duration_ns) {
  CommandFigures& figures = stats.by_command[context.command.index];
  ++figures.calls;
  ++stats.total_calls;
  ++context.session.commands;
  figures.duration_ns += static_cast<uint64_t>(duration_ns);
  if (stats.track_latency) figures.latency.Add(static_cast<uint64_t>(duration_ns));
}

void NoteDuration(const Services& services, const CommandContext& context, int64_t duration_ns) {
  if (duration_ns >= kNsPerMs) NoteLatency(services, context, duration_ns);
  NoteIn(&Services::slowlog, services, context, duration_ns / 1000);
}

[[gnu::noinline]] void NoteNotable(const Services& services, const CommandContext& context,
                                   int64_t duration_ns, size_t reply_bytes) {
  NoteDuration(services, context, duration_ns);
  NoteIn(&Services::large_requests, services, context, BytesOf(context.argv));
  NoteIn(&Services::large_replies, services, context, static_cast<int64_t>(reply_bytes));
  if (services.stats->hot_keys) services.stats->hot_keys->Note(context, duration_ns, reply_bytes);
  if (services.stats->slots) services.stats->slots->Note(context, duration_ns, reply_bytes);
}

}  // namespace

[[gnu::always_inline]] inline void Dispatcher::Account(const CommandContext& context,
                                                       int64_t duration_ns, size_t reply_bytes) {
  const Services& services = *services_;
  CommandStats& stats = *services.stats;
  CountCall(stats, context, duration_ns);
  const bool is_notable = duration_ns >= kNsPerMs || services.slowlog->Wants(duration_ns / 1000) ||
                          services.large_requests->Wants(BytesOf(context.argv)) ||
                          services.large_replies->Wants(static_cast<int64_t>(reply_bytes)) ||
                          stats.hot_keys != nullptr || stats.slots != nullptr;
  if (is_notable) [[unlikely]]
    NoteNotable(services, context, duration_ns, reply_bytes);
}

void Dispatcher::AccountWaited(const CommandContext& context, int64_t duration_ns) {
  CountCall(*services_->stats, context, duration_ns);
  NoteDuration(*services_, context, duration_ns);
}

void Dispatcher::OnNewKey(DbIndex db, std::string_view key) {
  if (services_->process->gate.loading) return;
  changes_.events.push_back({EventClass::kNew, "new", std::string(key), db});
}

[[gnu::noinline]] void Dispatcher::EmitEffects(const Session& session, const Command& command,
                                               Argv argv) {
  EffectFeed& feed = *services_->feed;
  std::vector<std::string_view> parts;
  const std::vector<KeyEvent> events = changes_.ToldEvents(&parts);
  feed.BeginUnit();
  Effect effect{.db = session.db, .args = {}, .events = events, .client = session.id};
  std::vector<std::string_view> views;
  if (session.unlogged) {
    if (!events.empty()) feed.Emit(effect);
    return feed.EndUnit();
  }
  if (!changes_.replays_given) {
    if (changes_.changes != 0) effect.args = argv;
    if (changes_.changes != 0 && services_->process->commands->has_renamed()) {
      views.assign(argv.begin(), argv.end());
      views[0] = command.own_name();
      effect.args = views;
    }
    feed.Emit(effect);
  }
  for (const auto& [db, form] : changes_.replays) {
    views.assign(form.begin(), form.end());
    effect.db = db;
    effect.args = views;
    feed.Emit(effect);
    effect.events = {};  // events go out with the first effect
  }
  feed.EndUnit();
}

[[gnu::noinline]] void Dispatcher::CountReplyError(Session& session, size_t reply_from,
                                                   const Command* command) {
  const Buffer& out = session.replies.bytes();
  if (session.internal) return;
  const std::string_view line(out.data() + reply_from + 1, out.size() - reply_from - 1);
  const bool counted = std::exchange(session.error_counted, false);
  if (!counted) services_->stats->CountError(line.substr(0, line.find('\r')));
  if (command != nullptr) ++services_->stats->by_command[command->index].failed_calls;
}

}  // namespace torc
