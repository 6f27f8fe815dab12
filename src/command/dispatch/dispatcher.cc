#include "command/dispatch/dispatcher.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/ids.h"
#include "command/acl/access.h"
#include "command/blocking.h"
#include "command/cluster/cluster_router.h"
#include "command/dispatch/dispatcher_run.h"
#include "command/observers/client_line.h"
#include "command/observers/monitors.h"
#include "command/observers/tracking.h"
#include "command/session/monitoring_client.h"
#include "resp/errors.h"

namespace torc {
namespace {

[[gnu::noinline]] Outcome ExecuteStamped(Dispatcher* dispatcher, const Services& services,
                                         Session& link, const Stamp& stamp, Argv argv, UnixMs now) {
  link.stamp = &stamp;
  const Outcome outcome = dispatcher->Execute(link, argv, Prepare(services, link, argv), now);
  link.stamp = nullptr;
  if (outcome == Outcome::kBlocked && link.blocked != nullptr) link.blocked->stamp = stamp;
  return outcome;
}

}  // namespace

bool Dispatcher::IsCalm(const Session& session) const {
  const ProcessServices& process = *services_->process;
  return session.authenticated && MayDoEverything(session) && !session.internal &&
         session.reply_mode == ReplyMode::kOn && session.transaction == nullptr &&
         session.subscriptions == nullptr && session.tracking == nullptr && !session.monitor &&
         !session.on_sentinel_port && !session.is_over_limit && !process.gate.closed() &&
         process.pause.mode == PauseMode::kNone && !process.monitors->any();
}

Outcome Dispatcher::Execute(Session& session, Argv argv, const PreparedCommand& prepared,
                            UnixMs now) {
  if (prepared.command == nullptr && session.forward_round != 0 && session.stamp == nullptr &&
      argv.size() > 1) [[unlikely]] {
    if (const std::optional<Stamp> stamp = ParseStamp(argv[0])) {
      return ExecuteStamped(this, *services_, session, *stamp, argv.subspan(1), now);
    }
  }
  return ExecuteAs<false>(session, argv, prepared, now);
}

int Dispatcher::Serve(Session& visitor, const Command& command, Argv argv, const KeyRef& hint,
                      UnixMs now) {
  const size_t reply_from = visitor.replies.bytes().size();
  ReplyWriter reply(&visitor.replies.bytes(), visitor.protocol);
  const Services* of_keys = services_;
  if (services_->cluster_router != nullptr) [[unlikely]] {
    // Another node may lead the key by now.
    const Route route = RouteInCluster(visitor, command, argv, hint, reply);
    TORC_CHECK(route.kind != Route::Kind::kParked,
               "who serves others' clients lets such requests wait");
    if (route.kind == Route::Kind::kCurrent) {
      of_keys = services_->cluster_router->FormOf(route.kind, command).services;
      TORC_CHECK(of_keys != nullptr, "a read under a lease has services of its own");
    } else if (!route.is_local()) {
      Finish(visitor, reply_from, nullptr, ReplyMode::kOn);
      return route.kind == Route::Kind::kRedirect ? route.slot : kNoSlot;
    }
  }
  const CommandGate& gate = services_->process->gate;
  if (gate.has_ended) [[unlikely]] {
    // It was on its way when the last snapshot was made.
    Refuse(visitor, &command, reply, "ERR The server is ending: the command did not run");
  } else if (!gate.busy.empty() && !command.Has(kAllowBusy)) [[unlikely]] {
    Refuse(visitor, &command, reply, gate.busy);
  } else if (!services_->eviction->limited() || RoomFor(visitor, command, argv, reply)) {
    CommandContext context(command, argv, visitor, reply, now, *of_keys, &changes_);
    Run(context, hint);
    Finish(visitor, reply_from, &command, ReplyMode::kOn);
    if (services_->process->blocking->any_ready()) [[unlikely]]
      ServeReady();
    return kNoSlot;
  }
  Finish(visitor, reply_from, nullptr, ReplyMode::kOn);
  return kNoSlot;
}

bool Dispatcher::RunTrial(CommandContext& context, size_t reply_from) {
  const int64_t begin_ns = last_ns_;
  context.is_trial = true;
  CallHandler(context, 1, reply_from);
  services_->eviction->EndCommand();
  last_ns_ = services_->process->clock->MonoNs();
  if (!context.is_trial) return false;
  Account(context, last_ns_ - begin_ns, context.session.replies.bytes().size() - reply_from);
  return true;
}

bool Dispatcher::TryScript(Session& session, const Command& command, Argv argv, UnixMs now) {
  const ProcessServices& process = *services_->process;
  if (process.gate.closed() || process.gate.has_ended || process.monitors->any() ||
      services_->keyspace->locks().keys_are_locked()) {
    return false;
  }
  if (services_->keyspace->locks().keys_may_delay() &&
      ReadinessOf(*services_, session, command, argv, {}) != Readiness::kReady) {
    return false;
  }
  const size_t reply_from = session.replies.bytes().size();
  ReplyWriter reply(&session.replies.bytes(), session.protocol);
  if (session.visiting) {
    // Another node may lead the keys by now, and it is this shard that makes room.
    ClusterRouter* const cluster = services_->cluster_router;
    if (cluster != nullptr && !cluster->RouteOf(session, command, argv, {}).is_local())
      return false;
    if (services_->eviction->limited() && !RoomFor(session, command, argv, reply)) {
      Finish(session, reply_from, nullptr, ReplyMode::kOn);
      return true;
    }
  }
  CommandContext context(command, argv, session, reply, now, *services_, &changes_);
  if (!RunTrial(context, reply_from)) return false;
  Finish(session, reply_from, &command, ReplyMode::kOn);
  return true;
}

bool Dispatcher::RefuseForMemory(Session& session, std::string_view name) {
  const Command* const command = FindCalled(*services_, session, name);
  if (command == nullptr || !command->Has(kDenyOom)) return false;
  const size_t reply_from = session.replies.bytes().size();
  ReplyWriter reply(&session.replies.bytes(), session.protocol);
  const ReplyMode mode = BeginReply(session);
  Refuse(session, command, reply, errors::kOom);
  Finish(session, reply_from, nullptr, mode);
  return true;
}

void Dispatcher::RunInside(CommandContext& outer, const Command& command, Argv argv,
                           const KeyRef& hint) {
  TORC_DCHECK(outer.changes().changes == 0 && outer.changes().events.empty(),
              "the outer command has no changes of its own");
  Session& session = outer.session;
  const ReplyMode mode = session.reply_mode;
  const size_t reply_from = session.replies.bytes().size();
  ReplyWriter reply(&session.replies.bytes(), session.protocol);
  // The limit is that of the whole transaction, but each command can begin its reply.
  reply.Limit(std::max(outer.reply.size_bytes_max(), reply_from));
  if (!MayDoEverything(session) && !PermitInside(outer, command, argv, reply)) [[unlikely]] {
    Finish(session, reply_from, nullptr, mode);
    return;
  }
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
  std::optional<LoadedKeys> keys;
  if (context.services.keyspace->locks().keys_may_delay()) [[unlikely]] {
    keys.emplace(context.services, context.session, context.command, context.argv);
    if (keys->readiness() != Readiness::kReady)
      return context.reply.Error(NoteUnready(context.session, keys->readiness()));
  }
  RunAs<false>(context, hint, context.session.replies.bytes().size());
  if (keys) keys->UnloadIfPressed();
}

void Dispatcher::AnnounceScript(const CommandContext& context) {
  // One that may run several times is shown when it has committed.
  if (RemoteCallsOf(context.session) != nullptr) return;
  if (services_->process->monitors->any()) FeedMonitors(context);
}

[[gnu::noinline]] void Dispatcher::FeedMonitors(const CommandContext& context) {
  const std::string address =
      context.session.script_caller != nullptr ? "lua" : PeerAddressOf(*services_, context.session);
  services_->process->monitors->Feed(services_->process->clock->WallUs(), context.session.db,
                                     address, context.argv, context.redacted_args());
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
  // The copies of a cluster take the place of this node, so they get all effects.
  if (session.unlogged && services_->cluster == nullptr) {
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
  if (session.internal || IsMonitoringClient(session)) return;
  const std::string_view line(out.data() + reply_from + 1, out.size() - reply_from - 1);
  const bool counted = std::exchange(session.error_counted, false);
  if (!counted) services_->stats->CountError(line.substr(0, line.find('\r')));
  if (command != nullptr) ++services_->stats->by_command[command->index].failed_calls;
}

}  // namespace torc
