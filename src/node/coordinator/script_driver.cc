#include "node/coordinator/script_driver.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "features/scripting/scripting.h"

namespace torc::cluster {
namespace {

constexpr size_t kFirstGuessesMax = 64;
// Of any one round, for which the leaders' other clients wait.
constexpr size_t kGuessesMax = 16'384;
// A guess may send a script into a loop that the true reply would not.
constexpr int64_t kGuessingNs = 2 * kNsPerMs;
// Of one run's computing. Nothing has been changed, so it is stopped instead of awaiting SCRIPT KILL.
constexpr int64_t kScriptRunNsMax = 5000 * kNsPerMs;
// A script that computes for so long between two calls takes a stack, and there yields after each slice.
constexpr int64_t kComputingNsMax = 10 * kNsPerMs;
constexpr int64_t kScriptSliceNs = 2 * kNsPerMs;
// A round to near nodes costs as much as so many replayed calls, of about a microsecond each.
constexpr int64_t kReplayedCallsPerRound = 64;
// What an interpreter costs to make, likewise.
constexpr int64_t kRestartDebtMax = 1024;
// Of one shard. Further scripts go on guessing: to wait for a stack while holding locks could deadlock.
constexpr size_t kScriptStacksMax = 32;

}  // namespace

ScriptDriver::ScriptDriver(Parts parts)
    : parts_(parts),
      hash_(HashBytes((*parts.args)[1], 0)),
      seed_(static_cast<uint32_t>(parts.calls->parts().rng->Below(INT32_MAX))),
      first_(parts.calls->size()),
      guesses_max_(kFirstGuessesMax) {}

ScriptDriver::~ScriptDriver() {
  if (stack_ == nullptr) return;
  is_stopped_ = true;
  if (paused_with_.has_value()) stack_->Resume();  // it unwinds
  --parts_.commons->stack_count;
}

ScriptDriver::Progress ScriptDriver::Run() {
  CallList& calls = *parts_.calls;
  const bool is_by_digest = parts_.command->Has(kRunsDigest);
  if (is_by_digest && !std::exchange(has_fetched_, true) &&
      services().process->scripting->scripts().Peek((*parts_.args)[1]) == nullptr) {
    calls.Add({.plan = PlanFetchScript, .args = {(*parts_.args)[1]}});
    first_ = calls.size();
    return Progress::kCalls;
  }
  services().dispatcher->BeginBatch();
  if (stack_ != nullptr) return RunOnStack();
  if (restart_debt_ <= kRestartDebtMax || !MayTakeStack()) {
    const Progress progress = RunByGuesses();
    if (!computes_long_) return progress;
  }
  ++parts_.commons->stack_count;
  stack_ = std::make_unique<Fiber>(Fiber::kThreadStackBytes);
  stack_->Begin([this] { RunFromStart(); });
  return RunOnStack();
}

void ScriptDriver::RunFromStart() {
  const Session& client = *parts_.calls->parts().client;
  next_ = first_;
  guess_count_ = 0;
  is_guessing_ = is_stopped_ = computes_long_ = false;
  computes_since_ns_.reset();
  last_calls_.clear();
  began_ns_ = NowNs();
  stop_at_ns_ = began_ns_ + kScriptRunNsMax;
  Session caller;
  caller.id = client.id;
  caller.db = parts_.db;
  caller.protocol = client.protocol;
  caller.authenticated = true;
  caller.standalone = true;
  caller.no_touch = client.no_touch;
  caller.user = client.user;
  caller.cluster = std::make_unique<ClusterSession>(0, 0);
  caller.cluster->script_calls = this;
  RunHandler(services(), caller, *parts_.command, ViewsOf(*parts_.args),
             parts_.calls->parts().attempt->time());
  if (!is_guessing_ && !is_stopped_) reply_ = caller.replies.bytes().view();
}

ScriptDriver::Progress ScriptDriver::RunByGuesses() {
  const size_t confirmed_before = std::max(confirmed_, first_);
  RunFromStart();
  if (!is_guessing_) return End();
  guesses_max_ = std::clamp(2 * guess_count_, kFirstGuessesMax, kGuessesMax);
  // Waiting for each reply would have taken a round for each call that this run has confirmed.
  const auto replayed = static_cast<int64_t>(confirmed_ - first_);
  const int64_t saved_rounds =
      static_cast<int64_t>(confirmed_) - static_cast<int64_t>(confirmed_before) - 1;
  const int64_t round_cost =
      kReplayedCallsPerRound + parts_.calls->parts().state->map().distance_us;
  restart_debt_ = std::max<int64_t>(restart_debt_ + replayed - saved_rounds * round_cost, 0);
  return Progress::kCalls;
}

bool ScriptDriver::MayTakeStack() const {
  return !parts_.command->Has(kRunsFunction) && parts_.commons->stack_count < kScriptStacksMax;
}

ScriptDriver::Progress ScriptDriver::RunOnStack() {
  paused_with_.reset();
  stack_->Resume();
  return paused_with_.has_value() ? *paused_with_ : End();
}

void ScriptDriver::Pause(Progress result) {
  const int64_t left_ns = stop_at_ns_ - NowNs();
  paused_with_ = result;
  stack_->Pause();
  if (is_stopped_) return;
  began_ns_ = NowNs();
  stop_at_ns_ = began_ns_ + left_ns;
}

ScriptDriver::Progress ScriptDriver::End() {
  if (is_stopped_) return Progress::kTooLong;
  parts_.calls->DropFrom(next_);
  Remember();
  return Progress::kDone;
}

bool ScriptDriver::MustStop() {
  if (is_stopped_) return true;
  const int64_t now_ns = NowNs();
  is_stopped_ = now_ns >= stop_at_ns_;
  if (is_stopped_ || is_guessing_) return is_stopped_;
  if (stack_ != nullptr) {
    if (now_ns >= began_ns_ + kScriptSliceNs) Pause(Progress::kYields);
  } else if (!computes_since_ns_.has_value()) {
    computes_since_ns_ = now_ns;
  } else if (now_ns >= *computes_since_ns_ + kComputingNsMax && MayTakeStack()) {
    is_stopped_ = computes_long_ = true;
  }
  return is_stopped_;
}

std::string_view ScriptDriver::RefusalOf(const Session& session, const Command& command, Argv argv,
                                         const CommandTable::Row& row) const {
  const ShardAvailable& available = parts_.calls->parts().state->available;
  if (available.in_use() && !available.AreAllStrong(session.db, command, argv)) {
    return "ERR Script attempted to access an available key (cluster-available-prefix)";
  }
  return row.refusal.empty() ? parts_.calls->RefusalOfNext(command) : row.refusal;
}

ScriptCalls::Answer ScriptDriver::Call(CommandContext& outer, Session& session,
                                       const Command& command, Argv argv, bool may_grow) {
  if (is_stopped_) return Answer::kStop;
  if (command.Has(kSelectsDatabase)) {
    RunHandler(services(), session, command, argv, outer.now);
    return Answer::kReplied;
  }
  CallList& calls = *parts_.calls;
  if (!is_guessing_ && next_ < calls.size()) {
    const cluster::Call& known = calls[next_];
    const bool is_same = known.command == &command && known.db == session.db &&
                         known.protocol == session.protocol &&
                         std::ranges::equal(std::span(known.args).subspan(1), argv.subspan(1));
    if (is_same) {
      computes_since_ns_.reset();
      session.replies.bytes().Append(*known.reply);
      last_calls_[&command] = next_++;
      confirmed_ = std::max(confirmed_, next_);
      return Answer::kReplied;
    }
    // The guesses were good for so many calls.
    guesses_max_ = std::max(kFirstGuessesMax / 4, guesses_max_ / 4);
    calls.DropFrom(next_);
  }
  cluster::Call call{.command = &command,
                     .args = {argv.begin(), argv.end()},
                     .db = session.db,
                     .protocol = static_cast<uint8_t>(session.protocol),
                     .no_touch = session.no_touch,
                     .checks_memory = !may_grow && command.Has(kDenyOom),
                     .locks_exclusively = !parts_.command->Has(kReadonly),
                     .is_inside = true,
                     .of_script = true};
  if (const auto last = last_calls_.find(&command); last != last_calls_.end())
    call.repeat_count = calls[last->second].repeat_count + 1;
  if (services().process->commands->has_renamed()) call.args[0] = command.own_name();
  return CallAnew(outer, session, command, argv, std::move(call));
}

ScriptCalls::Answer ScriptDriver::CallAnew(CommandContext& outer, Session& session,
                                           const Command& command, Argv argv, cluster::Call call) {
  const CommandTable::Row row = parts_.table->Of(command, argv);
  const std::string_view refusal = RefusalOf(session, command, argv, row);
  const bool is_local = row.way == Way::kLocal || !refusal.empty();
  // What cannot be voided, or is dear, is not done on a guess.
  const bool is_cheap = is_local ? command.Has(kFast) : row.way != Way::kDatabase;
  if (is_guessing_ && (!is_cheap || ++guess_count_ > guesses_max_)) {
    is_stopped_ = true;
    return Answer::kStop;
  }
  Buffer& replies = session.replies.bytes();
  call.plan = row.plan;
  if (is_local) {
    if (refusal.empty()) {
      RunHandler(services(), session, command, argv, outer.now);
    } else {
      ReplyWriter(&replies, session.protocol).Error(refusal);
    }
    call.reply = replies.view();
  } else if (stack_ != nullptr) {
    const cluster::Call& awaited = parts_.calls->Add(std::move(call));
    Pause(Progress::kCalls);
    if (is_stopped_) return Answer::kStop;
    replies.Append(*awaited.reply);
    last_calls_[&command] = next_++;
    return Answer::kReplied;
  } else {
    if (!std::exchange(is_guessing_, true)) {
      confirmed_ = next_ + 1;
      // The longer the way here, the more a round is worth.
      const int64_t now_ns = NowNs();
      stop_at_ns_ = now_ns + kGuessingNs + 2 * (now_ns - began_ns_);
    }
    replies.Append(Guess(command));
  }
  parts_.calls->Add(std::move(call));
  ++next_;
  is_stopped_ = replies.empty();
  return is_stopped_ ? Answer::kStop : Answer::kReplied;
}

// Empty if there is none.
std::string_view ScriptDriver::Guess(const Command& command) const {
  const std::string_view remembered =
      parts_.commons->guesses.Guess(hash_, next_ - first_, command.index);
  if (!remembered.empty()) return remembered;
  const auto last = last_calls_.find(&command);
  if (last != last_calls_.end()) {
    const std::string& reply = *(*parts_.calls)[last->second].reply;
    if (reply.size() <= ScriptGuesses::kReplyBytesMax) return reply;
  }
  // Most scripts do not look at what a write replies.
  return command.Has(kReadonly) ? "" : ":1\r\n";
}

void ScriptDriver::Remember() {
  std::vector<ScriptGuesses::Reply> replies;
  for (size_t i = first_; i < std::min(next_, first_ + ScriptGuesses::kCallsMax); ++i) {
    const cluster::Call& call = (*parts_.calls)[i];
    replies.push_back({call.command->index, *call.reply});
  }
  parts_.commons->guesses.Remember(hash_, replies);
}

}  // namespace torc::cluster
