// Dispatcher: a forwarded write with a stamp (stamp.h) runs once, however often it comes.

#include <string>
#include <utility>

#include "command/cluster/cluster_router.h"
#include "command/dispatch/dispatcher.h"
#include "command/session/blocked_command.h"
#include "resp/errors.h"

namespace torc {

void Dispatcher::RunStamped(CommandContext& context, const KeyRef& hint, size_t reply_from) {
  Session& session = context.session;
  const Stamp& stamp = *std::exchange(session.stamp, nullptr);
  if (!services_->cluster_router->NeedsReceipt(context.command)) return Run(context, hint);
  if (const std::string known = services_->cluster_router->Recall(session, stamp); !known.empty()) {
    if (context.command.Has(kRunsQueue)) session.transaction.reset();
    return context.reply.Raw(known);
  }
  // The sender takes a transaction of which a command was refused for one that did not run.
  const bool is_aborted = session.transaction != nullptr && session.transaction->aborted;
  const bool runs_again = session.blocked != nullptr;
  const uint64_t changes = services_->keyspace->stats().changes;
  const uint64_t sent_bytes = session.replies.sent_bytes();
  services_->feed->BeginUnit();
  has_stamped_unit_ = true;
  Run(context, hint);
  has_stamped_unit_ = false;
  const bool waits = runs_again ? session.blocked->found_nothing : session.blocked != nullptr;
  // In the middle of a long command its reply may have moved.
  const bool is_in_place = context.yielded_ns() == 0 && session.replies.sent_bytes() == sent_bytes;
  Buffer& out = session.replies.bytes();
  const std::string_view reply = is_in_place ? out.view().substr(reply_from) : std::string_view();
  if (!waits && !is_aborted) {
    services_->cluster_router->KeepReceipt(stamp, reply,
                                           services_->keyspace->stats().changes != changes);
  }
  services_->feed->EndUnit();
  if (stamp.is_repeat == 0 || !reply.starts_with('-')) return;
  const std::string marked = errors::AsRun(reply);
  out.Truncate(reply_from);
  out.Append(marked);
}

}  // namespace torc
