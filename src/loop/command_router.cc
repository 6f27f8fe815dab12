#include "loop/command_router.h"

#include "command/routing.h"
#include "engine/shard.h"

namespace torc {

[[gnu::flatten]] Route::Kind CommandRouter::RouteOf(Session& /*session*/, const Command& command,
                                                    Argv argv, const KeyRef& hint) {
  Connection& connection = *batch_->current().connection;
  const Services& services = shard_->services();
  const bool one_key =
      command.has_one_key && command.reach == Reach::kKeys && hint.text.data() != nullptr;
  if (one_key && !shard_->exclusive() && !shard_->has_pending_news() && !AnybodyObserves(services))
      [[likely]] {
    const size_t owner = services.process->dataset->Owner(hint.partition).shard_index();
    if (!borrower_->Has(ShardSet::One(owner))) {
      return Send(connection, owner, command, argv, hint);
    }
    if (!keeps_order()) return Route::Kind::kLocal;
  }
  return RouteAny(connection, command, argv, hint);
}

[[gnu::noinline]] Route::Kind CommandRouter::RouteAny(Connection& connection,
                                                      const Command& command, Argv argv,
                                                      const KeyRef& hint) {
  Session& session = connection.session();
  const bool awaits = session.replies.awaited() > 0;
  if (shard_->exclusive() && !awaits) return Route::Kind::kLocal;
  const Services& services = shard_->services();
  ShardSet shards = borrower_->all();
  if (shard_->has_pending_news() && !shard_->exclusive()) [[unlikely]] {
    // Who keeps copies hears of keys that were evicted for a command before its reply.
    return awaits ? AwaitReplies(connection) : AwaitShards(connection, shards);
  }
  bool alone = shard_->exclusive();
  if (!IsObserved(services, session, command, argv)) {
    shards = ShardsOf(services, session, command, argv, hint);
    alone = true;
  }
  if (command.reach == Reach::kKeys && alone && shards.count() <= 1) {
    if (borrower_->Has(shards)) {
      return awaits && keeps_order() ? AwaitReplies(connection) : Route::Kind::kLocal;
    }
    return Send(connection, shards.front(), command, argv, hint);
  }
  if (awaits) return AwaitReplies(connection);
  // Scripts share what they run in: they have their turn, whatever they touch.
  const bool may_run = command.reach != Reach::kProcess || borrower_->in_turn();
  if (borrower_->Has(shards) && alone && may_run) return Route::Kind::kLocal;
  return AwaitShards(connection, shards);
}

Route::Kind CommandRouter::Send(Connection& connection, size_t shard, const Command& command,
                                Argv argv, const KeyRef& hint) {
  if (keeps_order() && connection.sent_to != shard && connection.session().replies.awaited() > 0) {
    return AwaitReplies(connection);
  }
  Buffer* const block = CommandBatch::BlockOf(batch_->current());
  if (remote_->Send(connection, shard, command, argv, hint, block)) return Route::Kind::kSent;
  remote_->AwaitRoom(connection, shard);
  return Route::Kind::kWait;
}

Route::Kind CommandRouter::AwaitShards(Connection& connection, ShardSet shards) {
  borrower_->Await(connection, shards);
  return Route::Kind::kWait;
}

Route::Kind CommandRouter::AwaitReplies(Connection& connection) {
  connection.waiting = Waiting::kReplies;
  return Route::Kind::kWait;
}

}  // namespace torc
