// Dispatcher: a script that runs at the leader of its partition as a trial (store/trial.h), and is taken back
// if it reaches further (node/txn/README.md).

#include <string>
#include <utility>

#include "command/dispatch/dispatcher_run.h"

namespace torc {

Outcome Dispatcher::ExecuteAtLeader(Session& session, const Command& command, Argv argv,
                                    UnixMs now) {
  const Stamp* const stamp = std::exchange(session.stamp, nullptr);
  Buffer& out = session.replies.bytes();
  const size_t reply_from = out.size();
  if (stamp != nullptr) out.Append(services_->cluster_router->Recall(session, *stamp));
  if (out.size() > reply_from) return Outcome::kDone;
  // Room is made before the unit begins: an eviction is not taken back with the script.
  const bool may_run = !services_->process->monitors->any() &&
                       (!services_->eviction->limited() ||
                        services_->eviction->MakeRoom(0) != Eviction::Outcome::kFull);
  ReplyWriter reply(&out, session.protocol);
  CommandContext context(command, argv, session, reply, now, *services_, &changes_);
  context.is_at_leader = true;
  const uint64_t changes = services_->keyspace->stats().changes;
  Session* const before = services_->outbox->BeginExecuting(&session);
  services_->feed->BeginUnit();
  const bool has_run = may_run && RunTrial(context, reply_from);
  if (has_run && stamp != nullptr) {
    services_->cluster_router->KeepReceipt(*stamp, out.view().substr(reply_from),
                                           services_->keyspace->stats().changes != changes);
  }
  services_->feed->EndUnit();
  if (has_run) Finish(session, reply_from, &command, session.reply_mode);
  if (stamp != nullptr && (!has_run || out.view().substr(reply_from).starts_with('-'))) {
    const std::string marked =
        has_run ? errors::AsRun(out.view().substr(reply_from)) : std::string(kTrialFailedReply);
    out.Truncate(reply_from);
    out.Append(marked);
  }
  services_->outbox->EndExecuting(before);
  if (services_->process->blocking->any_ready()) ServeReady();
  return has_run || stamp != nullptr ? Outcome::kDone : Coordinate(session, command, argv, now);
}

}  // namespace torc
