#include "loop/wait_times.h"

#include <algorithm>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text.h"
#include "command/cluster/script_calls.h"
#include "command/prepared_command.h"
#include "command/stats/latency_monitor.h"

namespace torc {
namespace {

using WaitStage = OpenWait::Stage;

// Shorter waits are the ordinary way of a request.
constexpr int64_t kCountedWaitNsMin = kNsPerMs;
// Of a connection that sends on without reading; its further requests are not followed.
constexpr size_t kOpenWaitsMax = 32;
constexpr size_t kSpareWaitsMax = 256;

// Only a handler knows which arguments are secrets. Commands on data have none, but for MIGRATE.
Argv WithoutSecrets(const Command& command, Argv argv) {
  const bool is_on_data = command.Has(kWrite) || command.Has(kReadonly) || RunsScript(command);
  if (is_on_data && !command.Is(Fanout::kMigrate)) return argv;
  return argv.first(std::min<size_t>(argv.size(), command.container == nullptr ? 1 : 2));
}

bool MayWrite(const Command* command) {
  return command != nullptr &&
         (command->Has(kWrite) || command->Has(kRunsQueue) || RunsScript(*command));
}

// Whether the last command that has run waits, or may come to wait, because its client wants it to.
bool BlocksByRequest(const Connection& connection) {
  const Session& session = connection.session();
  return IsBlocked(session) || connection.forwarded.blocks ||
         (IsCoordinated(session) && session.last_command != nullptr &&
          (session.last_command->flags & kBlocking) != 0);
}

WaitCause CauseOfWait(const Connection& connection, const OpenWait& wait) {
  if (wait.stage == WaitStage::kUnrun) {
    const WaitCause own = connection.CauseOfNextCommand();
    if (own != WaitCause::kNone || connection.waiting == Waiting::kNothing) return own;
  }
  if (BlocksByRequest(connection)) return WaitCause::kNone;
  if (const WaitCause cause = connection.CauseOfReplies(); cause != WaitCause::kNone) return cause;
  return wait.commits ? WaitCause::kCommit : WaitCause::kOtherShard;
}

void CountWait(CommandStats& stats, const OpenWait& wait) {
  const auto waited_ns = static_cast<uint64_t>(wait.time.total_ns());
  WaitFigures& of_cause = stats.waits[NameOf(wait.time.cause())];
  for (const auto& [command, count] : wait.calls) {
    of_cause.calls += count;
    of_cause.duration_ns += waited_ns * count;
    if (!stats.track_latency) continue;
    CommandFigures& figures = stats.by_command[command->index];
    for (uint32_t i = 0; i < count; ++i) figures.latency.Add(waited_ns);
    figures.waited_calls += count;
    figures.waited_runs += uint64_t{count} * wait.runs;
  }
}

void ReportWait(const Services& services, const Connection& connection, const OpenWait& wait) {
  CountWait(*services.stats, wait);
  Clock& clock = *services.process->clock;
  const std::string cause(NameOf(wait.time.cause()));
  const int64_t waited_us = wait.time.total_ns() / kNsPerUs;
  const int64_t waited_ms = wait.time.total_ns() / kNsPerMs;
  if (LatencyMonitor* const monitor = services.process->latency)
    monitor->Note("wait-" + cause, waited_ms, clock.WallMs() / 1000);
  // The commands of a transaction have entries for their execution, but it is EXEC that waits.
  const bool is_logged = !wait.shown->Has(kSkipSlowlog) || wait.shown->Has(kRunsQueue);
  if (!is_logged || !services.slowlog->Wants(waited_us)) return;
  const int64_t now_us = clock.EventUs();
  // It may have run at the beginning of the turn in which its wait began.
  const int64_t since_us = now_us - 2 * (clock.MonoNs() - wait.began_ns) / kNsPerUs;
  services.slowlog->AddWait(
      {.id = 0,
       .unix_time_us = now_us,
       .amount = waited_us,
       .args = wait.args.Shown(0),
       .arg_count = wait.args.count(),
       .client_address = connection.addresses().peer,
       .client_name = connection.session().name},
      since_us, Format("(waited %lld ms: %s)", static_cast<long long>(waited_ms), cause.c_str()));
}

}  // namespace

void WaitTimes::Advance(Connection& connection) const {
  const int64_t now_ns = NowNs();
  const Session& session = connection.session();
  for (OpenWait& wait : connection.open_waits) {
    wait.time.Add(wait.cause, now_ns - std::exchange(wait.since_ns, now_ns));
    if (wait.stage != WaitStage::kCoordinated || IsCoordinated(session)) continue;
    wait.stage = WaitStage::kReplying;
    wait.end = session.replies.end();
  }
}

void WaitTimes::NoteRun(const CommandBatch::Work& work, size_t run) {
  Connection& connection = *work.connection;
  const Session& session = connection.session();
  // What is held of a replica's output is its stream.
  if (IsReplica(session)) return Forget(connection);
  if (work.command_count == 0) return;
  const auto writes = [&] {
    return std::ranges::any_of(std::span(batch_->prepared(work), run), MayWrite,
                               &PreparedCommand::command);
  };
  const bool commits = (session.tells_data && log_->awaited() != 0) ||
                       (session.replies.awaited() > 0 &&
                        (log_->attached() || services_->cluster != nullptr) && writes());
  const bool is_unanswered = commits || session.replies.held() || IsCoordinated(session) ||
                             connection.forwarded.awaited > 0 ||
                             connection.forwarded.overlapping != nullptr;
  const bool is_stopped = run < work.command_count &&
                          (connection.is_parked() || connection.waiting != Waiting::kNothing);
  if (!is_unanswered && !is_stopped && connection.open_waits.empty()) return;
  const bool blocks = BlocksByRequest(connection);
  const auto note_ran = [&](OpenWait& wait, bool has_last) {
    const bool is_coordinated = has_last && IsCoordinated(session) && !blocks;
    wait.stage = is_coordinated ? WaitStage::kCoordinated : WaitStage::kReplying;
    wait.end = session.replies.end();
    wait.commits = commits;
    ++wait.runs;
    wait.cause = WaitCause::kNone;
  };
  const bool had_unrun =
      !connection.open_waits.empty() && connection.open_waits.back().stage == WaitStage::kUnrun;
  if (had_unrun && run > 0) note_ran(connection.open_waits.back(), run == 1);
  const size_t first = had_unrun ? 1 : 0;
  if (is_unanswered && !blocks && first < run) {
    if (OpenWait* const wait = OpenFor(work, first, run)) note_ran(*wait, true);
  }
  if (is_stopped && !blocks && (run > 0 || !had_unrun)) OpenFor(work, run, run + 1);
  // Running is not waiting. The dispatcher has read the clock when the last command ended.
  const int64_t now_ns = run > 0 ? services_->dispatcher->command_began_ns() : NowNs();
  for (OpenWait& wait : connection.open_waits) {
    wait.since_ns = now_ns;
    wait.began_ns = std::min(wait.began_ns, now_ns);
  }
}

WaitTimes::Call WaitTimes::CallAt(const CommandBatch::Work& work, size_t index) const {
  const Connection& connection = *work.connection;
  const Command* command = batch_->prepared(work)[index].command;
  // The words of a large request may be gone with the blocks that its value has taken.
  const bool is_large =
      (work.command_count == 1 && work.wire_bytes >= InputBuffer::kLargeBytesMin) ||
      (index == 0 && connection.has_put_aside());
  Argv argv = is_large ? Argv() : batch_->args(work, index);
  if (command == nullptr && connection.session().forward_round != 0 && argv.size() > 1) {
    argv = argv.subspan(1);  // behind another node's stamp
    command = FindCalled(*services_, connection.session(), argv[0]);
  }
  if (command != nullptr && !command->subcommands.empty() && argv.size() != 1)
    command = argv.empty() ? nullptr : CommandRegistry::FindSub(*command, argv[1]);
  return {command, argv};
}

OpenWait* WaitTimes::OpenFor(const CommandBatch::Work& work, size_t first, size_t end) {
  // The last write stands for all, or else the last command.
  size_t shown_at = end - 1;
  while (shown_at > first && !MayWrite(batch_->prepared(work)[shown_at].command)) --shown_at;
  if (!MayWrite(batch_->prepared(work)[shown_at].command)) shown_at = end - 1;
  const auto [shown, argv] = CallAt(work, shown_at);
  if (shown == nullptr) return nullptr;
  const std::string_view name = shown->full_name;
  OpenWait* const wait = Open(*work.connection, *shown, argv.empty() ? Argv(&name, 1) : argv);
  for (size_t i = first; wait != nullptr && i < end; ++i) {
    const Command* const command = i == shown_at ? nullptr : CallAt(work, i).command;
    if (command == nullptr) continue;
    if (wait->calls.back().command != command) wait->calls.push_back({command, 0});
    ++wait->calls.back().count;
  }
  return wait;
}

OpenWait* WaitTimes::Open(Connection& connection, const Command& shown, Argv argv) {
  if (connection.open_waits.size() >= kOpenWaitsMax) return nullptr;
  if (spares_.empty()) spares_.emplace_back();
  connection.open_waits.splice(connection.open_waits.end(), spares_, spares_.begin());
  OpenWait& wait = connection.open_waits.back();
  wait.calls.assign(1, {&shown, 1});
  wait.shown = &shown;
  wait.args.Keep(WithoutSecrets(shown, argv));
  wait.stage = WaitStage::kUnrun;
  wait.runs = 0;
  wait.commits = false;
  wait.began_ns = INT64_MAX;
  wait.time = {};
  wait.cause = WaitCause::kNone;
  return &wait;
}

// A read that waits for a fill has run, and will run again.
void WaitTimes::FollowFill(Connection& connection) {
  const Session& session = connection.session();
  const std::vector<std::string_view> argv(session.fills->args.begin(), session.fills->args.end());
  const Command* const read = argv.empty() ? nullptr : FindCalled(*services_, session, argv[0]);
  if (read == nullptr) return;
  if (!connection.open_waits.empty() && connection.open_waits.back().shown == read) {
    connection.open_waits.back().stage = WaitStage::kUnrun;
  } else if (OpenWait* const wait = Open(connection, *read, argv)) {
    wait->runs = 1;
    wait->began_ns = wait->since_ns = NowNs();
  }
}

void WaitTimes::EndAnswered(Connection& connection) {
  const Session& session = connection.session();
  if (!connection.open_waits.empty()) Advance(connection);
  if (session.fills != nullptr && session.fills->withholds_reply()) FollowFill(connection);
  for (auto next = connection.open_waits.begin(); next != connection.open_waits.end();) {
    const auto wait = next++;
    if (wait->stage == WaitStage::kReplying && session.replies.HasReleased(wait->end)) {
      End(connection, wait);
    } else {
      wait->cause = CauseOfWait(connection, *wait);
    }
  }
}

void WaitTimes::Forget(Connection& connection) {
  if (connection.open_waits.empty()) return;
  Advance(connection);
  while (!connection.open_waits.empty()) End(connection, connection.open_waits.begin());
}

void WaitTimes::NoteLate(Connection& connection, RemoteBatch& batch) {
  if (batch.late_ns < kCountedWaitNsMin) return;
  for (OpenWait& wait : connection.open_waits) wait.time.Explain(batch.late_for, batch.late_ns);
  const bool is_followed =
      !connection.open_waits.empty() && connection.open_waits.front().stage != WaitStage::kUnrun;
  const RemoteBatch::Request& request = *batch.begin();
  OpenWait* const wait = is_followed ? nullptr : Open(connection, *request.command, request.args);
  if (wait == nullptr) return;
  wait->runs = 1;
  wait->began_ns = batch.late_since_ns;
  wait->time.Add(batch.late_for, batch.late_ns);
  End(connection, std::prev(connection.open_waits.end()));
}

void WaitTimes::End(Connection& connection, std::list<OpenWait>::iterator wait) {
  if (wait->time.total_ns() >= kCountedWaitNsMin) ReportWait(*services_, connection, *wait);
  spares_.splice(spares_.begin(), connection.open_waits, wait);
  if (spares_.size() > kSpareWaitsMax) spares_.pop_back();
}

}  // namespace torc
