#include "loop/shard/shard_loop.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/check.h"
#include "base/ids.h"
#include "base/log.h"
#include "command/dispatch/dispatcher_run.h"
#include "features/connection/authentication.h"
#include "host/crash_report.h"
#include "host/scheduling.h"
#include "loop/shown_request.h"
#include "resp/errors.h"
#include "resp/reply_writer.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

// When a pipeline has made so many bytes of replies in a turn they leave before it goes on: the
// client need not wait for all of them, nor the server hold them in a buffer that grows, a page
// fault at a time.
constexpr size_t kTurnRepliesBytesMax = size_t{256} << 10;
// The same when it has taken so long: others wait.
constexpr int64_t kConnectionTurnNsMax = kNsPerMs;

void OpenRings(EventLoop* loop, ReplySender* sender) {
  sender->OpenRing();
  loop->ReadJointly();
}

// Who has not been served in this turn has the next one first, and is not read from until then.
void PutBack(CommandBatch* batch, ConnectionOwner* owner, std::vector<Connection*>* ready) {
  const auto served_count = static_cast<ptrdiff_t>(ready->size());
  batch->GiveUpUnserved([owner](Connection& connection) {
    connection.backlog = true;
    owner->Ready(&connection);
  });
  std::rotate(ready->begin(), ready->begin() + served_count, ready->end());
}

void LogSlowTurn(size_t shard, int64_t duration_ns, uint64_t count) {
  Log(LogLevel::kNotice, "Shard %zu was busy for %lld ms at a stretch (%llu times so far)", shard,
      static_cast<long long>(duration_ns / kNsPerMs), static_cast<unsigned long long>(count));
}

void AnswerBroken(Connection& connection, CommandStats* stats) {
  Session& session = connection.session();
  ReplyWriter reply(&session.replies.bytes(), session.protocol);
  reply.Error(connection.parser().error());
  stats->CountError("ERR");
  session.close_after_reply = true;
  Log(LogLevel::kVerbose, "Protocol error (%.*s) from client: %s. Query buffer: '%s'",
      static_cast<int>(connection.parser().error().size()), connection.parser().error().data(),
      connection.stream().PeerAddress().c_str(), ShownRequest(connection.input().bytes()).c_str());
}

// A cluster node refuses a write that is larger than maxmemory. It does so as soon as a header
// shows the size, since reading the request first could get the process killed.
[[gnu::cold]] void RefuseOversized(Connection& connection, Shard& shard) {
  const size_t limit_bytes = shard.eviction().budget().limit_bytes();
  const RequestParser& parser = connection.parser();
  if (limit_bytes == 0 || connection.unfinished_bytes() <= limit_bytes) return;
  if (parser.args_left() <= 0 || parser.discarding() || !connection.session().authenticated) return;
  if (connection.is_parked() || connection.waiting != Waiting::kNothing) return;
  Dispatcher& dispatcher = *shard.services().dispatcher;
  if (dispatcher.RefuseForMemory(connection.session(), connection.unfinished_name())) {
    connection.Discard();
  }
}

// The rest of a pipeline that waits for the server stays in the kernel, where it takes none of
// maxmemory. Reading goes on when what has been read is worked off, not at the end of each wait.
void Throttle(Connection& connection, bool waits) {
  if (waits && connection.input().size() >= InputBuffer::kLargeBytesMin) [[unlikely]] {
    if (!connection.stream().reading()) return;
    connection.stream().PauseReading();
    connection.throttled = true;
  } else if (connection.throttled) [[unlikely]] {
    connection.throttled = false;
    if (!connection.ended()) connection.stream().StartReading();
  }
}

// Whether reads of the disk tier have ended.
bool HasColdReads(Shard& shard) {
  const KeyspaceTier* const tier = shard.keyspace().tier();
  return tier != nullptr && tier->reads().has_finished();
}

// The keys of the commands behind one that waits are read from the disk tier at the same time.
[[gnu::noinline]] void FetchAhead(Shard& shard, const Session& session,
                                  std::span<const PreparedCommand> commands) {
  if (shard.keyspace().tier() == nullptr || !session.authenticated) return;
  FetchKeysAhead(shard.services(), session.db, commands);
}

// tls-auth-clients-user: the client is whom its certificate names.
void NameByCertificate(CertificateUser by, const Services& services, Connection& connection) {
  if (by == CertificateUser::kOff) return;
  CertificateNames names = connection.stream().PeerNames();
  std::vector<std::string> users = std::move(names.uris);
  if (by == CertificateUser::kCommonName) {
    users.clear();
    if (!names.common_name.empty()) users.push_back(std::move(names.common_name));
  }
  AuthenticateAsOneOf(services, connection.session(), users);
}

}  // namespace

ShardLoop::ShardLoop(EventLoop* loop, Shard* shard, const ServerOptions* options)
    : loop_(loop),
      shard_(shard),
      options_(options),
      limits_(shard, options, &clients_),
      output_(loop, shard, options, &clients_, this),
      tick_(loop, &shard->clock(), &options->hz, [this] { OnTick(); }),
      deadline_timer_(loop, &shard->clock()),
      transaction_timer_(loop, &shard->clock()),
      fill_waits_(loop, &shard->clock(), this),
      quotas_(loop, &shard->clock(), this),
      replication_(shard, &clients_),
      log_(&shard->feed(), shard->index(), &replication_.stream()),
      borrower_(shard, &log_),
      remote_(shard, &log_, &borrower_, &long_command_, &wait_times_, this),
      router_(shard, options, &batch_, &borrower_, &remote_),
      order_({loop, shard, options, &batch_, &borrower_, this}) {
  shard_->services().busy_host = this;
  secured = [this](Connection& connection) {
    NameByCertificate(options_->certificate_user, shard_->services(), connection);
  };
  // A ring belongs to the thread that makes it: the others make theirs in Run.
  if (options->io_uring && shard->index() == 0) OpenRings(loop_, &sender_);
}

ShardLoop::~ShardLoop() {
  clients_.VisitSome(clients_.size(),
                     [this](Connection& connection) { shard_->Farewell(connection.session()); });
  shard_->services().busy_host = nullptr;
}

void ShardLoop::Serve(Stream stream, ClientId id, ClientProtocol protocol) {
  if (!stream.is_unix()) {
    stream.SetNoDelay();
    if (options_->tcp_keepalive_s > 0) {
      stream.SetKeepAlive(static_cast<unsigned>(options_->tcp_keepalive_s));
    }
  }
  Connection* connection = clients_.Add(std::move(stream), this, id);
  if (!serves_busy()) shard_->BeginTurn();
  shard_->Welcome(connection->session(), connection->session().id);
  connection->session().encrypted = connection->stream().encrypted();
  connection->session().standalone = (id.value() & kStandaloneClientBit) != 0;
  connection->session().on_sentinel_port = protocol == ClientProtocol::kSentinel;
  connection->session().ipv6 =
      groups_ != nullptr && connection->stream().LocalAddress().starts_with("[");
  if (protocol == ClientProtocol::kMemcached)
    connection->SpeakMemcached(&options_->memcached_value_bytes_max, &shard_->clock());
  connection->stream().JoinCrowd();
  connection->stream().StartReading();
}

void ShardLoop::Ready(Connection* connection) {
  if (connection->queued) return;
  if (connection == long_command_.client()) return long_command_.NoteReady();
  connection->queued = true;
  ready_.push_back(connection);
}

void ShardLoop::Run() {
  PreferPromptWakeUps();
  PurgeThisThreadsInPieces();
  if (options_->io_uring && shard_->index() > 0) OpenRings(loop_, &sender_);
  while (!loop_->stop_requested() || has_long_command()) {
    loop_->RunOnce(NextWait());
    if (Turn()) RestForAMoment();
  }
  if (pool_ == nullptr) return;
  pool_->world.Leave(shard_->index());
  shard_->ShareMemory(nullptr);
}

template <typename Function>
[[gnu::always_inline]] inline void ShardLoop::Measure(const Function& work) {
  tick_.NoteActivity();
  const int64_t begin_ns = shard_->clock().MonoNs();
  idle_spin_.WorkBegins(begin_ns, options_->busy_poll_us * kNsPerUs);
  const uint64_t calls_before = shard_->services().stats->total_calls;
  work();
  const int64_t end_ns = shard_->clock().MonoNs();
  idle_spin_.WorkEnds(end_ns);
  if (stats_.NoteStretch(begin_ns, end_ns)) [[unlikely]] {
    // Whoever else is served by this thread has waited so long.
    LogSlowTurn(shard_->index(), end_ns - begin_ns, stats_.figures().slow_turns);
  }
  // CONFIG RESETSTAT makes the counter smaller.
  const uint64_t calls = shard_->services().stats->total_calls;
  stats_.AddWork(end_ns - begin_ns, calls > calls_before ? calls - calls_before : 0);
}

bool ShardLoop::Turn() {
  const bool resumes = has_long_command();
  if (has_slow_script()) [[unlikely]] {
    BusyTurn();
  } else {
    BeginTurn();
    if (!ready_.empty()) Measure([this] { ExecuteReady(); });
  }
  stats_.EndTurn();
  const bool clients_wait = slices_.is_full();
  EndTurn();
  if (resumes) [[unlikely]] {
    bool has_ended = false;
    Measure([&] { has_ended = ResumeLongCommand(); });
    if (has_ended) EndTurn();
  }
  loop_->EndTurn();
  return background_work_ && !clients_wait && !has_long_command();
}

void ShardLoop::BeginTurn() {
  shard_->BeginTurn();
  output_.NotePolled(shard_->now().value());
  if (log_.BeginTurn(shard_->now())) held_.ReleaseHeld();
  const bool has_cold_news = HasColdReads(*shard_);
  if (has_cold_news) [[unlikely]] {
    tick_.NoteActivity();
    ShardSet{shard_->keyspace().tier()->reads().Finish()}.ForEach([this](size_t waiting) {
      static constexpr WaitCauses kOfDisk = {WaitCause::kTier, WaitCause::kAvailable};
      if (waiting == shard_->index()) return WakeParked(kOfDisk);
      router_.Notify(waiting, [loop = pool_->loops[waiting]] { loop->WakeParked(kOfDisk); });
    });
  }
  if (groups_ != nullptr && groups_->BeginTurn(has_cold_news)) held_.ReleaseHeld();
  if (const WaitCauses ended = groups_ == nullptr ? WaitCauses() : groups_->TakeEndedWaits();
      !ended.empty()) {
    if (pool_ == nullptr && shard_->has_unserved() && !shard_->yielding()) shard_->ServeUnserved();
    WakeEverywhere(ended);
  }
  if (pool_ == nullptr) {
    shard_->EndDueWaits();
  } else {
    ReceiveBatches();
    if (groups_ != nullptr && groups_->state().replies.TakeRelease()) held_.ReleaseHeld();
  }
  if (forwarder_ != nullptr) forwarder_->TakeReplies();
  fill_waits_.Look();
  quotas_.Look();
  order_.BeginTurn();
  CollectOutput();
}

// It ends early wherever a script turns out to be slow, whose changes must not be handed over in part.
void ShardLoop::EndTurn() {
  if (has_slow_script()) return;
  if (output_.EndTurn()) WakeParked({WaitCause::kMemory});
  if (groups_ != nullptr) {
    order_.EndTurn();
    groups_->calls().coordinator().HoldLargeReads(output_.is_spent());
    groups_->calls().Work();
    groups_->Drive();
    // What that commits is applied and answered at once: another turn would cost a system call.
    if (ready_.empty() && groups_->HasMessages() && groups_->BeginTurn()) {
      held_.ReleaseHeld();
      ExecuteReady();
      if (has_slow_script()) return;
    }
    if (groups_->state().available.has_output()) groups_->Drive();
  }
  if (background_work_) background_work_ = shard_->Tick();
  const TurnSlices::Background background = slices_.EndTurn();
  if (groups_ != nullptr && background.moves) background_work_ |= groups_->upkeep().Work();
  if (limits_.anybody_waits_for_room()) [[unlikely]]
    limits_.ContinueMakingRoom();
  if (pool_ == nullptr) {
    shard_->SendBroadcasts();
    background_steps_ = !background.snapshots || shard_->StepBackground();
  } else {
    WatchProcess();
    RunBorrowed();
    if (has_slow_script()) return;
  }
  CollectOutput();
  // The first shard watches for all.
  if (shard_->index() == 0) deadline_timer_.Watch(shard_->next_deadline_ns());
  log_.HandOver();
  if (replication_.has_replicas()) [[unlikely]] {
    replication_.Feed();
    CollectOutput();
  }
  if (groups_ != nullptr) {
    groups_->HandOver();
    transaction_timer_.WatchBy(groups_->due().value(),
                               [this] { return groups_->state().now().value(); });
  }
  if (forwarder_ != nullptr) forwarder_->Flush();
  if (pool_ == nullptr) return;
  remote_.Flush();
  if (remote_.anybody_waits_for_room()) [[unlikely]]
    remote_.RetryStalled();
}

EventLoop::Wait ShardLoop::NextWait() {
  if (has_long_command()) return EventLoop::Wait::kDontWait;
  bool busy = !ready_.empty() || background_work_ || background_steps_ ||
              limits_.anybody_waits_for_room() || log_.HasNews() || HasColdReads(*shard_);
  if (!busy) {
    const int64_t now_ns = shard_->clock().MonoNs();
    busy = idle_spin_.ShouldSpin(now_ns, options_->busy_poll_us * kNsPerUs);
    if (busy && groups_ != nullptr) groups_->load().NoteSpin(idle_spin_.Spin(now_ns));
  }
  if (groups_ != nullptr)
    busy |= groups_->HasMessages() || groups_->wants_drive() ||
            groups_->state().ended_waits.has_ended();
  if (replication_.has_replicas() && !busy) [[unlikely]]
    busy = !replication_.BeginSleep();
  if (forwarder_ != nullptr && !busy) busy = forwarder_->has_news();
  if (pool_ != nullptr && !busy) busy = !remote_.BeginSleep();
  return busy ? EventLoop::Wait::kDontWait : EventLoop::Wait::kForEvent;
}

// Connections whose clients got something they had not asked for just now, or wait no longer.
void ShardLoop::CollectOutput() {
  if (shard_->outbox().empty()) return;
  shard_->outbox().Take(&noted_);
  for (const Session* session : noted_) {
    if (Connection* connection = clients_.Find(session->id)) Ready(connection);
  }
}

void ShardLoop::ExecuteReady() {
  for (Connection* connection : ready_) connection->queued = false;
  output_.BeginTurn();
  const bool is_sliced =
      groups_ != nullptr && !serves_busy() &&
      slices_.Apply(shard_->keyspace().stats().changes, shard_->clock().MonoNs());
  if (is_sliced) slices_.Begin(&ready_, shard_->clock().MonoNs());
  batch_.Serve(&ready_);
  while (batch_.has_unserved()) {
    batch_.ParseNext(*shard_, is_sliced ? slices_.sizes() : CommandBatch::kUsualSizes);
    limits_.LimitLarge(batch_.works());
    if (groups_ != nullptr) batch_.Prefetch(groups_->state().available);
    batch_.ForEachWork([this] {
      batch_.PrefetchAhead(*shard_);
      Execute();
    });
    // Beside a slow script nobody is told of any data.
    if (!serves_busy()) {
      HandOverEffects();
      if (groups_ != nullptr && (!is_sliced || !batch_.has_unserved())) groups_->HandOver();
    }
    FinishBatch();
    if (is_sliced && !serves_busy()) {
      // The units of a slice go to the groups together.
      const int64_t now_ns = shard_->clock().MonoNs();
      slices_.EndBatch(batch_.has_unserved(), now_ns);
      if (slices_.IsOver(now_ns)) groups_->HandOver();
      if (slices_.Cuts(batch_.unserved_count(), now_ns)) PutBack(&batch_, this, &ready_);
    }
    if (pool_ != nullptr && !serves_busy()) LendIfAsked();
  }
  limits_.LimitAll();
  batch_.End(&ready_);
}

void ShardLoop::FinishBatch() {
  held_.HoldForLog(batch_.works());
  if (pool_ != nullptr) remote_.exchange()->SendNotices();
  for (const Work& work : batch_.works()) {
    if (limits_.IsFarOverOutput(*work.connection)) work.connection->Kill();
  }
  SendReplies();
  for (const Work& work : batch_.works()) Finish(work);
}

size_t ShardLoop::RunCommands(const Work& work) {
  Session& session = work.connection->session();
  const size_t replies_bytes_max = session.replies.bytes().size() + kTurnRepliesBytesMax;
  shard_->BeginBatch();
  const int64_t end_ns = shard_->dispatcher().command_began_ns() + kConnectionTurnNsMax;
  Dispatcher& dispatcher = shard_->dispatcher();
  bool is_calm = false;
  const bool checks_order = order_.is_needed() && !serves_busy();
  const std::span<const RequestBatch::Command> commands = batch_.commands(work);
  const std::string_view* const words = batch_.words();
  const PreparedCommand* next = batch_.prepared(work);
  for (const RequestBatch::Command& command : commands) {
    const Argv argv(words + command.first_arg, command.arg_count);
    const PreparedCommand& prepared = *next++;
    const auto run_count = [&] { return static_cast<size_t>(&command - commands.data()) + 1; };
    if (checks_order && !order_.Admits(work, run_count() - 1, prepared)) return run_count() - 1;
    NoteExecuting({argv.data(), argv.size()});
    // A plain command changes no limit.
    if (!is_calm) limits_.LimitReplies(*work.connection, output_.allowed_bytes());
    is_calm = prepared.is_plain && (is_calm || dispatcher.IsCalm(session));
    const Outcome outcome = is_calm
                                ? dispatcher.ExecuteAs<true>(session, argv, prepared, shard_->now())
                                : shard_->Execute(session, argv, prepared);
    if (long_command_.client() == work.connection) [[unlikely]] {
      is_calm = false;
      EndLongCommand();
      // Who stood back comes first.
      if (outcome == Outcome::kDone && run_count() < work.command_count) {
        batch_.current().has_more = true;
        return run_count();
      }
    }
    if (outcome > Outcome::kAway) [[unlikely]] {
      if (outcome == Outcome::kDeferred) {
        parked_.Park(work.connection, session.wait_cause);
        FetchAhead(*shard_, session, {next, work.command_count - run_count()});
      }
      if (outcome == Outcome::kUnfinished) batch_.current().has_more = true;
      return outcome == Outcome::kBlocked ? run_count() : run_count() - 1;
    }
    if (session.close_after_reply) return run_count();
    const bool is_enough = session.replies.bytes().size() > replies_bytes_max ||
                           dispatcher.command_began_ns() > end_ns;
    const bool may_add_much =
        is_enough || (outcome == Outcome::kAway && prepared.command != nullptr &&
                      prepared.command->Has(kReadonly));
    const bool is_ahead = may_add_much && output_.IsAhead(*work.connection);
    if (is_ahead) work.connection->waiting = Waiting::kReplies;
    if ((is_enough || is_ahead) && run_count() < work.command_count) {
      batch_.current().has_more = true;
      return run_count();
    }
  }
  return work.command_count;
}

size_t ShardLoop::RunWork(const Work& work) {
  if (output_.is_spent() && !serves_busy() &&
      OutputAccount::HoldsBack(*work.connection, {batch_.prepared(work), work.command_count}))
      [[unlikely]] {
    parked_.Park(work.connection, WaitCause::kMemory);
    return 0;
  }
  const bool has_put_aside = work.command_count > 0 && work.connection->has_put_aside();
  Buffer* const block = CommandBatch::BlockOf(work);
  if (!has_put_aside && block == nullptr) [[likely]]
    return RunCommands(work);
  RequestBlock request =
      has_put_aside ? RequestBlock(work.connection->AsideBlocks()) : RequestBlock(block);
  Keyspace& keyspace = shard_->keyspace();
  RequestBlock* const outer = keyspace.OfferRequest(&request);
  const size_t run = RunCommands(work);
  keyspace.OfferRequest(outer);
  return run;
}

void ShardLoop::ExecuteCurrent() {
  const Work work = batch_.current();  // the list may change meanwhile
  Connection& connection = *work.connection;
  Session& session = connection.session();
  if (connection.killed()) return;  // by a command before its own
  sender_.LendBuffer(session);
  if (pool_ != nullptr || forwarder_ != nullptr) session.replies.BeginRun();
  wait_times_.BeginRun(connection);
  const ExecutingCommand outer = NoteExecuting({});
  const size_t run =
      UserQuotas::Concerns(connection)
          ? quotas_.Run(&batch_, [this](const Work& allowed) { return RunWork(allowed); })
          : RunWork(work);
  // A client that has just named a user counts among its connections.
  if (connection.seat.meter == nullptr && UserQuotas::Concerns(connection)) [[unlikely]]
    UserQuotas::Seat(connection);
  NoteExecuting(outer);
  if (order_.is_needed()) WriteOrder::NoteRun(&connection.order, run);
  if (session.fills != nullptr) [[unlikely]]
    FillWaits::TakeBackReply(connection, run == work.command_count ? work.wire_bytes : 0);
  if (groups_ != nullptr) held_.HoldForGroups(work);
  wait_times_.EndRun(work, run);
  // A value that has kept its request's block must not count twice either.
  if (std::max(session.replies.bytes().size(), connection.counted_bytes) >= ReplyQueue::kLargeBytes)
      [[unlikely]]
    output_.NoteLargeOutput(connection);
  if (run < work.command_count || session.blocked != nullptr ||
      (groups_ != nullptr && run > 0 &&
       (IsCoordinated(session) || connection.forwarded.tried != nullptr))) {
    return connection.ParseAgainBehind(run);
  }
  connection.Consume(work.wire_bytes, run);
  if (work.broken && !session.close_after_reply) {
    AnswerBroken(connection, shard_->services().stats);
  } else if (groups_ != nullptr && !connection.parser().idle() && !session.close_after_reply) {
    RefuseOversized(connection, *shard_);
  }
  // The parser stopped because it had parsed enough, not because there is no more.
  batch_.current().has_more |=
      !work.broken && run > 0 && !connection.input().empty() && connection.parser().idle();
}

void ShardLoop::SendReplies() {
  // The ring belongs to the loop's own thread; a slow script's turns may run on another.
  if (serves_busy()) return ReplySender::SendEach(batch_.works(), held_.Reached());
  sender_.Send(batch_.works(), held_.Reached());
}

void ShardLoop::Finish(const Work& work) {
  Connection& connection = *work.connection;
  Session& session = connection.session();
  bool has_more = (session.fills != nullptr && fill_waits_.Follow(connection)) || work.has_more;
  if (order_.is_needed() &&
      (!connection.order.is_idle() || connection.waiting == Waiting::kOwnWrites))
    has_more |= order_.Follow(connection, has_more);
  connection.backlog = has_more;
  wait_times_.Follow(connection);
  sender_.TakeBuffer(session);
  if (connection.seat.meter != nullptr) [[unlikely]]
    quotas_.NoteSent(connection);
  const bool awaits_disk = connection.is_parked() && shard_->keyspace().tier() != nullptr &&
                           shard_->pause().mode == PauseMode::kNone;
  if (connection.ended()) {
    // Who said farewell is heard to the end, and answered; of who was killed nothing more runs. A
    // pause may last for ever, and in Redis too it drops the commands of who leaves.
    const bool is_delayed = connection.is_held_up() && connection.parked_for != WaitCause::kPause;
    const bool goes_on =
        !connection.forwarded.blocks && !IsBlocked(session) &&
        (has_more || is_delayed || IsCoordinated(session) || session.replies.awaited() > 0 ||
         session.replies.held() || connection.waiting != Waiting::kNothing);
    if (!goes_on || session.close_after_reply || connection.killed()) return SeeOff(connection);
  }
  if (session.close_after_reply && connection.drained() && !IsCoordinated(session))
    return SeeOff(connection);
  if (limits_.IsOverOutput(connection)) return Close(&connection);
  if (!held_.Watch(connection)) return Close(&connection);
  if (!connection.parser().idle()) [[unlikely]] {
    limits_.JudgeRequest(connection);
    connection.PutAside();
  }
  // Under a limit room is made first: see ClientLimits::MakeRoomFor.
  const bool limited = shard_->eviction().limited();
  connection.input().Settle(limited ? 0 : connection.parser().wanted_bytes());
  if (!has_more && limits_.IsOverInput(connection)) return Close(&connection);
  clients_.Count(&connection);
  const bool waits = awaits_disk || connection.parked_for == WaitCause::kMemory ||
                     connection.waiting != Waiting::kNothing || IsCoordinated(session);
  // A blocked client is read from, to notice when it leaves.
  Throttle(connection, waits && !connection.forwarded.blocks && !IsBlocked(session));
  if (has_more) return Ready(&connection);
  limits_.MakeRoomFor(connection);
}

void ShardLoop::SeeOff(Connection& connection) {
  const bool goes_on = connection.session().fills != nullptr &&
                       FillWaits::ReleaseLeases(connection, shard_->services());
  goes_on ? Ready(&connection) : Close(&connection);
}

void ShardLoop::Close(Connection* connection) {
  if (forwarder_ != nullptr) forwarder_->Abandon(*connection);
  if ((pool_ != nullptr || forwarder_ != nullptr) && !MayClose(*connection)) return;
  if (connection->queued) std::erase(ready_, connection);
  wait_times_.Forget(*connection);
  parked_.Forget(connection);
  if (connection->session().fills != nullptr) fill_waits_.Forget(*connection);
  quotas_.Forget(*connection);
  if (order_.is_needed()) order_.Forget(*connection);
  shard_->Farewell(connection->session());
  held_.Forget(connection);
  limits_.Forget(connection);
  clients_.Remove(connection);
}

void ShardLoop::WakeParked(WaitCauses causes) {
  parked_.Wake(causes, [this](Connection* connection) { Ready(connection); });
}

void ShardLoop::CloseAll() {
  std::vector<Connection*> all;
  log_.HandOver();
  replication_.Feed();
  clients_.VisitSome(clients_.size(), [&](Connection& connection) {
    connection.Flush(held_.Reached());
    all.push_back(&connection);
  });
  for (Connection* connection : all) Close(connection);
}

}  // namespace torc
