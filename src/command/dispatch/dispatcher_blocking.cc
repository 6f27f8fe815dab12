// The dispatcher's part in waiting: commands that wait run again when a key they wait for is ready.

#include <string>
#include <vector>

#include "command/acl/access.h"
#include "command/blocking.h"
#include "command/cluster/cluster_router.h"
#include "command/dispatch/dispatcher.h"
#include "command/dispatch/routing.h"

namespace torc {
namespace {

// Borrows the shards of a blocked session and of its command.
void BorrowForWaiting(const Services& services, const Session& waiting) {
  if (services.process->exclusive) return;
  const BlockedCommand& blocked = *waiting.blocked;
  const std::vector<std::string_view> argv(blocked.args.begin(), blocked.args.end());
  services.process->Borrow(Outbox::HomeOf(waiting) |
                           ShardsOf(services, waiting, *blocked.command, argv, {}));
}

}  // namespace

void Dispatcher::ServeReady() {
  // What is there for a moment while a log is read was taken long ago. The keys stay noted.
  if (services_->process->gate.loading || !services_->ReachesObservers()) return;
  BlockingTable& blocking = *services_->process->blocking;
  // Not the time of the command that made the keys ready: a transaction may have taken long, and
  // what it left may have expired.
  const UnixMs now(services_->process->clock->WallMs());
  // What one client is served with may make keys ready for others: BLMOVE.
  while (blocking.any_ready()) {
    blocking.FindReady([this](DbIndex db, std::string_view key) {
      const KeyRef ref = services_->process->dataset->shards()[0]->Ref(key);
      return static_cast<bool>(services_->process->dataset->Owner(ref.partition).Peek(db, ref));
    });
    if (const auto key = blocking.TakeReady()) ServeWaiting(*key, now);
  }
}

void Dispatcher::ServeGone() {
  if (!services_->process->gate.busy.empty()) return;
  if (services_->process->blocking->any_gone()) services_->process->blocking->TakeGone();
  if (services_->process->blocking->any_ready()) ServeReady();
}

void Dispatcher::ServeWaiting(const std::pair<DbIndex, std::string>& key, UnixMs now) {
  const KeyRef ref = services_->process->dataset->shards()[0]->Ref(key.second);
  const Keyspace& owner = services_->process->dataset->Owner(ref.partition);
  services_->process->Borrow(ShardSet::One(owner.shard_index()));
  BlockingTable::Place place;
  bool stands_back = false;
  while (Session* const session = services_->process->blocking->Next(key, &place)) {
    const BlockedCommand& blocked = *session->blocked;
    const Keyspace::Found found = owner.Peek(key.first, ref);
    const bool serves = found && found.entry->type() == blocked.type;
    if (!serves && !blocked.needs_key) {
      place.LeaveQueue();
      continue;
    }
    BorrowForWaiting(*services_, *session);
    if (session->close_after_reply) continue;  // killed: it takes nothing any more
    if ((owner.locks().locks_keys() || services_->cluster_router != nullptr) &&
        !MayServe(*session)) {
      stands_back = true;
      continue;
    }
    const bool shares = blocked.shares();
    if (!RunAgain(*session, now) && shares) place.LeaveQueue();
  }
  if (stands_back) not_served_.push_back(key);
}

bool Dispatcher::RunAgain(Session& session, UnixMs now) {
  // The command's text must live through the end of the wait.
  const std::vector<std::string> args = session.blocked->args;
  const std::vector<std::string_view> argv(args.begin(), args.end());
  const Command& command = *session.blocked->command;
  if (!MayDoEverything(session) && !PermitAgain(session, command, argv)) return true;
  const ReplyMode mode = session.blocked->reply_mode;
  Outbox& outbox = services_->outbox->Of(session);
  Session* const before = outbox.BeginExecuting(&session);
  const size_t reply_from = session.replies.bytes().size();
  ReplyWriter reply(&session.replies.bytes(), session.protocol);
  CommandContext context(command, argv, session, reply, now, *services_, &changes_);
  session.blocked->found_nothing = false;
  BeginBatch();
  const int64_t begin_ns = last_ns_;
  if (session.blocked->stamp.has_value()) session.stamp = &*session.blocked->stamp;
  Run(context, {});
  const bool served = !session.blocked->found_nothing;
  if (served) {
    services_->process->blocking->Remove(session);
    AccountWaited(context, last_ns_ - begin_ns);
    Finish(session, reply_from, &command, mode);
  }
  outbox.EndExecuting(before);
  if (served && services_->cluster_router != nullptr)
    services_->cluster_router->HoldServed(session);
  if (served) services_->outbox->NoteOutput(session);
  return served;
}

void Dispatcher::EndWait(Session& session, std::string_view error, Ending ending) {
  if (error.empty() && session.blocked != nullptr && session.blocked->keys.empty()) {
    // A command that waits for no key knows itself what to answer. An empty last word, in the place
    // of the deadline that it keeps there, tells it that the wait is over.
    session.blocked->args.back().clear();
    RunAgain(session, UnixMs(services_->process->clock->WallMs()));
    return;
  }
  const auto blocked = services_->process->blocking->Remove(session);
  if (blocked == nullptr) return;
  const size_t reply_from = session.replies.bytes().size();
  ReplyWriter reply(&session.replies.bytes(), session.protocol);
  if (error.empty()) {
    reply.NullArray();
  } else {
    reply.Error(error);
  }
  if (ending == Ending::kRan) {
    // Only now is the command over; what it took while it waited was nobody's time.
    const std::vector<std::string_view> argv(blocked->args.begin(), blocked->args.end());
    const UnixMs now(services_->process->clock->WallMs());
    AccountWaited(
        CommandContext(*blocked->command, argv, session, reply, now, *services_, &changes_), 0);
    Finish(session, reply_from, blocked->command, blocked->reply_mode);
  } else {
    ++services_->stats->by_command[blocked->command->index].rejected_calls;
    Finish(session, reply_from, nullptr, blocked->reply_mode);
  }
  services_->outbox->NoteOutput(session);
}

void Dispatcher::EndDueWaits() {
  const int64_t now_ns = services_->process->clock->MonoNs();
  BlockingTable& blocking = *services_->process->blocking;
  bool any_look_again = false;
  while (Session* session = blocking.Due(now_ns)) {
    const BlockedCommand& blocked = *session->blocked;
    const bool is_over = blocked.deadline_ns != 0 && blocked.deadline_ns <= now_ns;
    if (blocked.keys.empty()) {
      // It may go on, with a later deadline.
      RunAgain(*session, UnixMs(services_->process->clock->WallMs()));
    } else if (is_over) {
      EndWait(*session, {});
    } else {
      any_look_again = true;
      blocking.LookAgainAt(*session, 0);
      for (const std::string& key : blocked.keys) blocking.MakeReady(blocked.db, key);
    }
  }
  if (any_look_again) ServeGone();
}

}  // namespace torc
