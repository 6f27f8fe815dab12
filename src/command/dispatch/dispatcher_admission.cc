// Dispatcher: whether a call may run, now and here, and what its client is told if not. What Admit asks
// of a session or the process, IsCalm (dispatcher.cc) has to ask too.

#include <algorithm>
#include <string>

#include "base/ids.h"
#include "base/log.h"
#include "base/text.h"
#include "command/acl/access.h"
#include "command/cluster/cluster_router.h"
#include "command/cluster/forwarder.h"
#include "command/cluster/sentinel_view.h"
#include "command/dispatch/dispatcher.h"
#include "command/dispatch/dispatcher_run.h"
#include "command/index_control.h"
#include "command/observers/client_line.h"
#include "command/observers/process_totals.h"
#include "command/pool/pool_writes.h"
#include "command/pool/refused_writes.h"
#include "command/session/monitoring_client.h"
#include "resp/errors.h"

namespace torc {
namespace {

// Redis's text for a command that does not exist, with the beginning of its arguments.
void ReplyUnknown(ReplyWriter& reply, Argv argv) {
  errors::UnknownCommand error(argv[0]);
  for (const std::string_view argument : argv.subspan(1)) error.AddArgument(argument);
  reply.Error(error.text());
}

// Of a large command's arguments a second copy matters to the memory limit.
bool IsSmall(Argv argv) {
  constexpr size_t kSmallBytes = size_t{32} << 10;
  return ArgumentBytes(argv) <= kSmallBytes;
}

// Words that a web browser sends, made to by a page that wants to reach this server through it.
bool IsHttp(std::string_view name) {
  return EqualsIgnoreCase(name, "POST") || EqualsIgnoreCase(name, "Host:");
}

// The first line of a header of the PROXY protocol, read as an inline command: version 2, or 1.
bool IsProxyHeader(Argv argv) {
  if (argv.size() == 1) return argv[0] == std::string_view("\0", 1);
  return argv[0] == "PROXY" && (argv[1].starts_with("TCP") || argv[1] == "UNKNOWN");
}

// Whether the command would run a queued one that shows what may be old.
bool RunsFreshOnly(const Session& session, const Command& command) {
  if (!command.Has(kRunsQueue) || session.transaction == nullptr) return false;
  for (size_t i = 0; i < session.transaction->size(); ++i) {
    if (!session.transaction->command(i).Has(kStale)) return true;
  }
  return false;
}

// If such a command were refused, those behind it would run in another state than they were sent for.
bool SetsUpSession(const Command& command) {
  constexpr std::string_view kNames[] = {"select",         "readonly",        "readwrite",
                                         "asking",         "client|reply",    "client|tracking",
                                         "client|caching", "client|no-touch", "client|no-evict"};
  return command.Has(kNoAuth) || std::ranges::contains(kNames, command.full_name) ||
         (command.spec.group == Group::kTransactions && !command.Has(kRunsQueue));
}

// Why the disk keeps this command away; empty if it does not.
std::string_view RefusalOfGate(const Services& services, const Session& session,
                               const Command& command, uint32_t flags) {
  const CommandGate& gate = services.process->gate;
  if (!gate.busy.empty() && !command.Has(kAllowBusy)) return gate.busy;
  const bool writes = (flags & kWrite) != 0;
  if (writes || command.Has(kProbesHealth)) {
    if (!gate.snapshot_failure.empty()) return gate.snapshot_failure;
    if (!gate.log_failure.empty()) return gate.log_failure;
  }
  if (writes && !gate.replication_refusal.empty()) return gate.replication_refusal;
  if (gate.is_stale && ((flags & kStale) == 0 || RunsFreshOnly(session, command))) {
    return errors::kMasterDown;
  }
  if (gate.loading && !command.Has(kLoading)) return errors::kLoading;
  return {};
}

// Whether the command goes to the shard of its only key.
bool RunsElsewhere(const Services& services, const Session& session, const KeyRef& key) {
  return services.router != nullptr && key.text.data() != nullptr &&
         session.transaction == nullptr && services.borrowed_keyspaces.empty() &&
         &services.process->dataset->Owner(key.partition) != services.keyspace;
}

// Whether others will run the call. A huge one does not count: forwarding it takes a second copy.
bool OnlyPassesThrough(const Services& services, const Session& session, const Command& command,
                       Argv argv) {
  const bool is_huge =
      !IsSmall(argv) && ArgumentBytes(argv) > services.eviction->budget().limit_bytes() / 32;
  return services.cluster_router != nullptr && !is_huge &&
         services.cluster_router->LeavesToOthers(session, command, argv);
}

void ReplyNotRun(const Services& services, Session& session, const Command& command,
                 const Route& route, ReplyWriter& reply) {
  if (services.stats != nullptr) ++services.stats->by_command[command.index].rejected_calls;
  if (command.Has(kRunsQueue)) {
    // Unlike other refusals of EXEC this one says where to go: clients look for its first word.
    session.transaction.reset();
    services.router == nullptr ? Unwatch(session) : DropWatches(session);
  } else if (session.transaction != nullptr) {
    session.transaction->aborted = true;
  }
  std::string_view error = route.error;
  if (route.kind == Route::Kind::kRedirect)
    error = services.cluster_router->Redirection(session, route);
  if (route.kind == Route::Kind::kNoLeader) error = errors::kSlotNotServed;
  if (session.forward_round == 0 || !route.asks_for_repeat()) {
    reply.Error(error);
  } else {
    reply.Error(std::string(errors::kNotRun).append(error));
  }
}

}  // namespace

void Dispatcher::RefuseHttp(Session& session) {
  constexpr int64_t kLogPauseNs = 60'000'000'000;
  session.close_after_reply = true;
  const int64_t now_ns = services_->process->clock->MonoNs();
  if (http_logged_ns_ && now_ns - *http_logged_ns_ < kLogPauseNs) return;
  http_logged_ns_ = now_ns;
  const std::string address = PeerAddressOf(*services_, session);
  Log(LogLevel::kWarning,
      "Possible SECURITY ATTACK: a client sent POST or Host:, which is HTTP, perhaps from a web "
      "page that abuses its reader's browser. The connection from %s is closed.",
      address.c_str());
}

const Command* Dispatcher::Resolve(Session& session, Argv argv, const Command* command,
                                   ReplyWriter& reply) {
  if (command == nullptr) command = FindCalled(*services_, session, argv[0]);
  if (command == nullptr) {
    if (session.transaction != nullptr) session.transaction->aborted = true;
    if (IsHttp(argv[0])) {
      RefuseHttp(session);
    } else if (IsProxyHeader(argv)) {
      reply.Error(
          "ERR unknown command 'PROXY': a PROXY header is taken only from addresses in "
          "proxy-protocol-from");
    } else {
      ReplyUnknown(reply, argv);
    }
    return nullptr;
  }
  if (!command->subcommands.empty() && argv.size() > 1) {
    const Command* sub = CommandRegistry::FindSub(*command, argv[1]);
    if (sub == nullptr) {
      Refuse(session, nullptr, reply, errors::UnknownSubcommand(argv[0], argv[1]));
      return nullptr;
    }
    command = sub;
  }
  if (!command->ArityFits(argv.size()) || command->handler == nullptr) {
    Refuse(session, command, reply, errors::WrongArgumentCount(command->full_name));
    return nullptr;
  }
  return command;
}

void Dispatcher::Refuse(Session& session, const Command* command, ReplyWriter& reply,
                        std::string_view error) {
  if (command != nullptr && services_->stats != nullptr && !IsMonitoringClient(session)) {
    ++services_->stats->by_command[command->index].rejected_calls;
  }
  session.unfinished.reset();
  if (command != nullptr && command->spec.group == Group::kSearch)
    services_->process->indexes->Forget(*services_, session);
  if (command != nullptr && command->Has(kRunsQueue)) {
    session.transaction.reset();
    services_->router == nullptr ? Unwatch(session) : DropWatches(session);
    if (StartsWith(error, "ERR ")) error.remove_prefix(4);
    return reply.Error("EXECABORT Transaction discarded because of: " + std::string(error));
  }
  if (session.transaction != nullptr) session.transaction->aborted = true;
  reply.Error(error);
}

bool Dispatcher::AdmitToMemory(Session& session, const Command& command, Argv argv,
                               const KeyRef& key, ReplyWriter& reply) {
  // The shard that runs it makes room; it hears of what the arguments take here. A large one finds
  // room, or is refused, before it is sent as well: the batch may hold it a second time.
  if (!RunsElsewhere(*services_, session, key) || !services_->eviction->may_make_room() ||
      !IsSmall(argv)) {
    return RoomFor(session, command, argv, reply);
  }
  services_->eviction->EndCommand();
  return true;
}

bool Dispatcher::RoomFor(Session& session, const Command& command, Argv argv, ReplyWriter& reply) {
  const Eviction::Outcome outcome = services_->eviction->MakeRoom(0);
  if (services_->keyspace->pools().is_pressed() && command.Has(kDenyOom)) [[unlikely]] {
    const std::string refusal = RefusalOfFullPool(*services_, session.db, command, argv);
    if (!refusal.empty()) {
      NoteRefusedWrite(*services_, session.db, command, argv);
      Refuse(session, &command, reply, refusal);
      return false;
    }
  }
  if (outcome < Eviction::Outcome::kLater) [[likely]]
    return true;
  // Until another shard has made room only small commands may go on. All may if whichever shard
  // gets the value can spill it.
  if (outcome == Eviction::Outcome::kLater && (IsSmall(argv) || services_->eviction->can_spill()))
    return true;
  // How much a client may queue is limited by client-query-buffer-limit.
  if ((CallFlags(*services_, session, command, argv) & kDenyOom) == 0) return true;
  if (OnlyPassesThrough(*services_, session, command, argv)) return true;
  if (outcome == Eviction::Outcome::kFull &&
      MakeRoomInOwnPool(*services_, session.db, command, argv))
    return true;
  NoteRefusedWrite(*services_, session.db, command, argv);
  Refuse(session, &command, reply, errors::kOom);
  return false;
}

bool Dispatcher::Admit(Session& session, const Command& command, Argv argv, const KeyRef& key,
                       ReplyWriter& reply) {
  if (session.internal) return true;
  if (!session.authenticated && !command.Has(kNoAuth) &&
      !services_->process->access->users.open()) {
    Refuse(session, &command, reply, errors::kNoAuth);
    return false;
  }
  if (session.is_over_limit && !SetsUpSession(command)) [[unlikely]] {
    Refuse(session, &command, reply, kUserIsTooFast);
    return false;
  }
  if (session.on_sentinel_port && !IsCommandOfSentinel(command)) [[unlikely]] {
    ReplyUnknown(reply, argv);
    return false;
  }
  if (session.transaction != nullptr && command.Has(kNoMulti)) {
    Refuse(session, &command, reply, errors::kNotInTransaction);
    return false;
  }
  if (!MayDoEverything(session)) [[unlikely]] {
    if (!Permit(session, command, argv, reply)) return false;
  }
  if (services_->eviction->limited() && !AdmitToMemory(session, command, argv, key, reply)) {
    return false;
  }
  if (services_->process->gate.closed()) [[unlikely]] {
    const std::string_view refusal =
        RefusalOfGate(*services_, session, command, CallFlags(*services_, session, command, argv));
    if (!refusal.empty()) {
      Refuse(session, &command, reply, refusal);
      return false;
    }
  }
  if (session.subscriptions != nullptr && session.protocol == 2 && !command.SpeaksByPushes() &&
      !command.Has(kWhileSubscribed)) {
    Refuse(session, &command, reply, errors::OnlyInSubscribeContext(command.full_name));
    return false;
  }
  if (session.monitor && (command.spec.flags & (kWrite | kReadonly | kMayReplicate)) != 0) {
    Refuse(session, &command, reply, "ERR Replica can't interact with the keyspace");
    return false;
  }
  return true;
}

Route Dispatcher::FollowRoute(Session& session, const Command& command, Argv argv, Route route,
                              ReplyWriter& reply) {
  if (Route::HasOwnForm(route.kind) && !session.forwards) return route;
  if (!route.is_local() && session.reads_copy) {
    route = services_->cluster_router->ReadCopy(session, command, argv, route);
    if (route.kind == Route::Kind::kAnswered) return route;
  }
  if (Defers(session, route.cause)) return route;
  if (services_->forwarder != nullptr && !session.visiting) {
    // Paused at the other node, it would hold up the reads of all who share the link.
    if (session.standalone && route.is_for_another_node() &&
        services_->process->pause.mode != PauseMode::kNone &&
        Defers(session, CauseToWait(session, command, argv,
                                    UnixMs(services_->process->clock->WallUs() / 1000)))) {
      return Route::Parked(session.wait_cause);
    }
    route = services_->forwarder->Reroute(session, command, argv, route);
  }
  if (route.is_for_another_node() || route.kind == Route::Kind::kRefused) {
    ReplyNotRun(*services_, session, command, route, reply);
  }
  return route;
}

Outcome Dispatcher::Queue(Session& session, const Command& command, Argv argv, ReplyMode mode) {
  const size_t reply_from = session.replies.bytes().size();
  if (!session.transaction->aborted)
    session.transaction->Queue(command, CallFlags(*services_, session, command, argv), argv);
  ReplyWriter(&session.replies.bytes(), session.protocol).SimpleString("QUEUED");
  return Finish(session, reply_from, nullptr, mode);
}

Outcome Dispatcher::Coordinate(Session& session, const Command& command, Argv argv, UnixMs now) {
  if (Defers(session, CauseToWait(session, command, argv, now))) return Outcome::kDeferred;
  services_->cluster_router->Coordinate(session, command, argv);
  return Outcome::kBlocked;
}

WaitCause Dispatcher::CauseToWait(const Session& session, const Command& command, Argv argv,
                                  UnixMs now) const {
  using enum WaitCause;
  if (command.spec.group == Group::kSearch && !session.internal &&
      services_->process->indexes->MustWait(session, command, argv)) [[unlikely]] {
    return kIndex;
  }
  const PauseState& pause = services_->process->pause;
  const bool paused = pause.mode != PauseMode::kNone && pause.ActiveAt(now);
  if (session.internal || (!paused && !services_->process->gate.writes_wait)) return kNone;
  if (command.Has(kEndsPause)) return kNone;  // or nobody could end it
  const uint32_t flags = CallFlags(*services_, session, command, argv);
  if (paused && (pause.mode == PauseMode::kAll || (flags & (kWrite | kMayReplicate)) != 0))
    return kPause;
  return services_->process->gate.writes_wait && (flags & kWrite) != 0 ? kLog : kNone;
}

}  // namespace torc
