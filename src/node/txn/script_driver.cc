#include "node/txn/script_driver.h"

#include <algorithm>

#include "base/hash.h"
#include "features/scripting/scripting.h"

namespace torc::cluster {
namespace {

constexpr size_t kFirstGuessesMax = 64;
// Of any one round, for which the leaders' other clients wait.
constexpr size_t kGuessesMax = 16'384;
// A guess may send a script into a loop that the true reply would not.
constexpr int64_t kGuessingNs = 2 * kNsPerMs;
// Others wait meanwhile, and nobody can say SCRIPT KILL. Nothing has been changed, so it is stopped.
constexpr int64_t kScriptRunNsMax = 5000 * kNsPerMs;
constexpr size_t kRememberedScriptsMax = 256;
constexpr size_t kRememberedCallsMax = 64;
constexpr size_t kRememberedReplyBytesMax = 256;

}  // namespace

ScriptDriver::ScriptDriver(Parts parts)
    : parts_(parts),
      hash_(HashBytes((*parts.args)[1], 0)),
      seed_(static_cast<uint32_t>(parts.calls->parts().rng->Below(INT32_MAX))),
      first_(parts.calls->size()),
      guesses_max_(kFirstGuessesMax) {}

ScriptDriver::Progress ScriptDriver::Run() {
  CallList& calls = *parts_.calls;
  const Session& client = *calls.parts().client;
  const bool is_by_digest = parts_.command->full_name.starts_with("evalsha");
  if (is_by_digest && !std::exchange(has_fetched_, true) &&
      services().process->scripting->scripts().Peek((*parts_.args)[1]) == nullptr) {
    calls.Add({.plan = PlanFetchScript, .args = {(*parts_.args)[1]}});
    first_ = calls.size();
    return Progress::kCalls;
  }
  next_ = first_;
  guess_count_ = 0;
  is_guessing_ = is_stopped_ = false;
  last_calls_.clear();
  stop_at_ns_ = services().process->clock->MonoNs() + kScriptRunNsMax;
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
  services().dispatcher->BeginBatch();
  RunHandler(services(), caller, *parts_.command, ViewsOf(*parts_.args),
             calls.parts().attempt->time());
  if (is_guessing_) {
    guesses_max_ = std::clamp(2 * guess_count_, kFirstGuessesMax, kGuessesMax);
    return Progress::kCalls;
  }
  if (is_stopped_) return Progress::kTooLong;
  calls.DropFrom(next_);
  Remember();
  reply_ = caller.replies.bytes().view();
  return Progress::kDone;
}

bool ScriptDriver::MustStop() {
  is_stopped_ |= services().process->clock->MonoNs() >= stop_at_ns_;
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
  if (command.full_name == "select") {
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
  } else {
    if (!std::exchange(is_guessing_, true)) {
      confirmed_ = next_ + 1;
      // The longer the way here, the more a round is worth.
      const int64_t now_ns = services().process->clock->MonoNs();
      stop_at_ns_ = now_ns + kGuessingNs + 2 * (now_ns - (stop_at_ns_ - kScriptRunNsMax));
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
  const auto remembered = parts_.guesses->find(hash_);
  if (remembered != parts_.guesses->end() && next_ - first_ < remembered->second.size()) {
    const auto& [called, reply] = remembered->second[next_ - first_];
    if (called == &command && !reply.empty()) return reply;
  }
  const auto last = last_calls_.find(&command);
  if (last != last_calls_.end()) {
    const std::string& reply = *(*parts_.calls)[last->second].reply;
    if (reply.size() <= kRememberedReplyBytesMax) return reply;
  }
  // Most scripts do not look at what a write replies.
  return command.Has(kReadonly) ? "" : ":1\r\n";
}

void ScriptDriver::Remember() {
  ScriptGuesses& guesses = *parts_.guesses;
  if (guesses.size() >= kRememberedScriptsMax && !guesses.contains(hash_))
    guesses.erase(guesses.begin());
  auto& replies = guesses[hash_];
  replies.clear();
  for (size_t i = first_; i < std::min(next_, first_ + kRememberedCallsMax); ++i) {
    const cluster::Call& call = (*parts_.calls)[i];
    const bool is_short = call.reply->size() <= kRememberedReplyBytesMax;
    replies.emplace_back(call.command, is_short ? *call.reply : std::string());
  }
}

}  // namespace torc::cluster
