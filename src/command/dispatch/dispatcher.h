#pragma once

// Dispatcher: from arguments to a reply. Looks the command up, checks arity, authentication and the
// state of the session, runs the handler, counts, and emits what changed as effects of one unit.
// One per shard.

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "command/context.h"
#include "command/prepared_command.h"

namespace torc {

enum class Outcome : uint8_t {
  kDone,
  kAway,        // sent to another shard, or node; its reply comes later
  kBlocked,     // waits for keys or other nodes: the session's further commands wait with it
  kDeferred,    // nothing happened; to be tried again when Session::wait_cause may have ended
  kUnfinished,  // a slice of it is done, and nothing is replied: again in the next turn
  kMustBorrow,  // nothing happened: again when the router has what it takes
};

class Dispatcher final : public NewKeyListener {
 public:
  // The services must outlive the dispatcher; they may be completed until the first command runs.
  explicit Dispatcher(const Services* services) : services_(services) {}

  // A command's new key is one of its events.
  void OnNewKey(DbIndex db, std::string_view key) override;

  // Time is read once per command: where one ends the next begins. To be called before the first of
  // several Execute calls that follow each other closely.
  void BeginBatch() { last_ns_ = services_->process->clock->MonoNs(); }
  // Runs one command. The reply is appended to session.replies.
  Outcome Execute(Session& session, Argv argv, const PreparedCommand& prepared, UnixMs now);
  Outcome Execute(Session& session, Argv argv, UnixMs now) {
    BeginBatch();
    return Execute(session, argv, Prepare(*services_, session, argv), now);
  }
  // Whether nothing about the session or the process could refuse, delay or observe a command. It
  // stays so as long as only plain commands run, and none lets others run in its middle.
  bool IsCalm(const Session& session) const;
  // Execute (dispatcher_run.h). With kCalm for a plain command while it is calm: in half of the
  // instructions.
  template <bool kCalm>
  Outcome ExecuteAs(Session& session, Argv argv, const PreparedCommand& prepared, UnixMs now);
  // Runs a command that a client of another shard sent, as `visitor`: it was admitted there.
  // Returns the slot if the reply is a redirect to another node, else kNoSlot.
  int Serve(Session& visitor, const Command& command, Argv argv, const KeyRef& hint, UnixMs now);
  // Replies OOM to a request that is still arriving, if its command is one that needs memory.
  // Returns whether it did; the caller then discards the request.
  bool RefuseForMemory(Session& session, std::string_view name);
  // Runs a command inside another one, which has changed nothing itself: one of EXEC's queue, a
  // script's. Over the data the outer command was given, at its time, with effects, figures and
  // reply of its own; what the caller may not run is answered with an error instead. `hint`: the
  // reference of its first key, if it is there.
  void RunInside(CommandContext& outer, const Command& command, Argv argv, const KeyRef& hint);
  // The same for a command of a script, whose calls are judged by itself: in the script's own
  // session, where the reply is then all there is.
  void RunForScript(CommandContext& outer, Session& session, const Command& command, Argv argv);
  // Runs an admitted EVAL or EVALSHA on this shard alone, as a trial (loop/THREADS.md). False if the
  // script needs more: then it has changed and replied nothing, and must be run with all shards.
  bool TryScript(Session& session, const Command& command, Argv argv, UnixMs now);
  // Tells monitors of a call of a script, whether it can run or not, before they hear of its
  // commands.
  void AnnounceScript(const CommandContext& context);

  // --- Long commands: dispatcher_yield.cc
  // Lets others run for one round while these keys are locked; returns the time when it is over. What
  // the command has changed so far must be invisible.
  int64_t LetOthersRun(CommandContext& context, const LockedKeys& locked,
                       std::span<Keyspace* const> owners);
  // Clients that were not served because a key of theirs was locked are served, if they can be now.
  bool has_unserved() const { return !not_served_.empty(); }
  void ServeUnserved();
  // Whether a command of this shard's is in the middle of that.
  bool yielding() const { return yielding_; }
  // When the command that runs began, on the monotonic clock.
  int64_t command_began_ns() const { return last_ns_; }

  // --- Commands that wait: dispatcher_blocking.cc
  // Ends the wait of a blocked session with this error, or with "nothing came" if it is empty.
  void EndWait(Session& session, std::string_view error) { EndWait(session, error, Ending::kRan); }
  // Ends the waits whose deadline has come.
  void EndDueWaits();
  // Serves those who wait for keys that became ready beside commands: what expired or was evicted.
  // With the process to itself.
  void ServeGone();
  // A pause, a slow disk or an index may hold the command back.
  WaitCause CauseToWait(const Session& session, const Command& command, Argv argv,
                        UnixMs now) const;

 private:
  // --- dispatcher_admission.cc: finds the (sub)command or replies why it cannot run; null then.
  const Command* Resolve(Session& session, Argv argv, const Command* command, ReplyWriter& reply);
  // Closes the connection without a word, and says so in the log, once a minute at most.
  void RefuseHttp(Session& session);
  // Makes room before a command where memory is limited; false, having refused the command, if
  // there is none and it would take more.
  bool RoomFor(Session& session, const Command& command, Argv argv, ReplyWriter& reply);
  bool AdmitToMemory(Session& session, const Command& command, Argv argv, const KeyRef& key,
                     ReplyWriter& reply);
  bool Admit(Session& session, const Command& command, Argv argv, const KeyRef& key,
             ReplyWriter& reply);
  // Which node of the cluster runs the call. If it is to get an error, that has been replied.
  Route RouteInCluster(Session& session, const Command& command, Argv argv, const KeyRef& key,
                       ReplyWriter& reply);
  // The rest of that, for a route that is not local or a session with forwarded commands.
  Route FollowRoute(Session& session, const Command& command, Argv argv, Route route,
                    ReplyWriter& reply);
  Outcome Queue(Session& session, const Command& command, Argv argv, ReplyMode mode);
  Outcome Coordinate(Session& session, const Command& command, Argv argv, UnixMs now);
  Outcome ExecutePrefixed(Session& session, const Command& prefix, Argv argv, UnixMs now);
  // --- dispatcher_stamp.cc: Run for a session with a stamp.
  void RunStamped(CommandContext& context, const KeyRef& hint, size_t reply_from);
  // --- dispatcher_leader_trial.cc: an admitted script for which IsTriedAtLeader.
  Outcome ExecuteAtLeader(Session& session, const Command& command, Argv argv, UnixMs now);
  // Calls a script's handler, and counts the call unless the trial fails.
  bool RunTrial(CommandContext& context, size_t reply_from);
  // --- dispatcher_access.cc: false, with the error replied, if the session's user may not.
  bool Permit(Session& session, const Command& command, Argv argv, ReplyWriter& reply);
  bool PermitInside(const CommandContext& outer, const Command& command, Argv argv,
                    ReplyWriter& reply);
  // Whether what ended with an error counts as a call that failed, or as one that was refused.
  enum class Ending : uint8_t { kRan, kRefused };
  void EndWait(Session& session, std::string_view error, Ending ending);
  // Of a command that waits and is about to run again: its wait ends with the error.
  bool PermitAgain(Session& session, const Command& command, Argv argv);
  // Answers why a command does not run, and what follows from that for an open transaction.
  void Refuse(Session& session, const Command* command, ReplyWriter& reply, std::string_view error);
  bool MayServe(const Session& waiting) const;
  void MakeUnservedReady();
  void Run(CommandContext& context, const KeyRef& hint);
  template <bool kCalm>
  void RunAs(CommandContext& context, const KeyRef& hint, size_t reply_from);
  static ReplyMode BeginReply(Session& session);
  void EmitEffects(const Session& session, const Command& command, Argv argv);
  // Runs the commands again that wait for keys which have become ready.
  void ServeReady();
  void ServeWaiting(const std::pair<DbIndex, std::string>& key, UnixMs now);
  // Whether the session waits no longer.
  bool RunAgain(Session& session, UnixMs now);
  void Account(const CommandContext& context, int64_t duration_ns, size_t reply_bytes);
  static void CountCall(CommandStats& stats, const CommandContext& context, int64_t duration_ns);
  template <bool kCalm>
  bool NeedsRoute(Session& session, const Command& command, const KeyRef& key,
                  const Services** of_keys);
  void NoteNotable(const CommandContext& context, int64_t duration_ns, size_t reply_bytes) const;
  // Of a command whose wait has ended.
  void AccountWaited(const CommandContext& context, int64_t duration_ns);
  void FeedMonitors(const CommandContext& context);
  void CountReplyError(Session& session, size_t reply_from, const Command* command);
  // What is left to do once the reply is there. Nothing, nearly always. `mode`: the session's reply
  // mode when the command began. Returns kDone.
  [[gnu::always_inline]] Outcome Finish(Session& session, size_t reply_from, const Command* command,
                                        ReplyMode mode) {
    Buffer& out = session.replies.bytes();
    if (out.size() > reply_from && out.data()[reply_from] == '-') [[unlikely]]
      CountReplyError(session, reply_from, command);
    if (mode != ReplyMode::kOff && mode != ReplyMode::kSkipThis) [[likely]]
      return Outcome::kDone;
    if (session.reply_mode == ReplyMode::kOn) return Outcome::kDone;  // CLIENT REPLY ON
    if (command == nullptr || !command->SpeaksByPushes()) out.Truncate(reply_from);
    if (session.reply_mode == ReplyMode::kSkipThis) session.reply_mode = ReplyMode::kOn;
    return Outcome::kDone;
  }

  const Services* services_;
  ChangeRecord changes_;
  int64_t last_ns_ = 0;
  bool yielding_ = false;
  bool has_stamped_unit_ = false;                            // RunStamped has begun one
  std::vector<std::pair<DbIndex, std::string>> not_served_;  // keys that became ready meanwhile
  std::optional<int64_t> http_logged_ns_;
};

}  // namespace torc
