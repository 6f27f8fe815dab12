#include "loop/command_router.h"

#include <optional>

#include "base/text.h"
#include "command/dispatch/routing.h"
#include "engine/shard.h"
#include "features/scripting/scripting.h"

namespace torc {
namespace {

// The shard that has all declared keys of an EVAL or EVALSHA, or `home` if it declares none.
std::optional<size_t> ShardOfScript(const Dataset& dataset, Argv argv, size_t home) {
  constexpr size_t kFirstKey = 3;
  const std::optional<uint64_t> count = ParseUint64(argv[kFirstKey - 1]);
  if (!count.has_value() || *count > argv.size() - kFirstKey) return std::nullopt;
  ShardSet shards;
  for (const std::string_view key : argv.subspan(kFirstKey, *count)) {
    const PartitionId partition = dataset.shards()[0]->Ref(key).partition;
    shards = shards | ShardSet::One(dataset.Owner(partition).shard_index());
  }
  if (shards.count() > 1) return std::nullopt;
  return shards.empty() ? home : shards.front();
}

}  // namespace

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
  if (shard_->exclusive() && !awaits) {
    connection.skips_trial = false;
    return Route::Kind::kLocal;
  }
  const Services& services = shard_->services();
  ShardSet shards = borrower_->all();
  if (shard_->has_pending_news() && !shard_->exclusive()) [[unlikely]] {
    // Who keeps copies hears of keys that were evicted for a command before its reply.
    return awaits ? AwaitReplies(connection) : AwaitShards(connection, shards);
  }
  if (command.spec.group == Group::kScripting && !awaits && TryScript(connection, command, argv))
    return Route::Kind::kSent;
  if (!services.process->monitors->any()) shards = ShardsOf(services, session, command, argv, hint);
  const bool is_observed = IsObserved(services, session, command, argv);
  if (command.reach == Reach::kKeys && !is_observed && shards.count() <= 1) {
    if (borrower_->Has(shards)) {
      return awaits && keeps_order() ? AwaitReplies(connection) : Route::Kind::kLocal;
    }
    return Send(connection, shards.front(), command, argv, hint);
  }
  if (awaits) return AwaitReplies(connection);
  // In turn, it borrows the shards of the clients that it serves or tells as it finds them.
  const bool needs_turn = is_observed || command.reach == Reach::kProcess;
  if (!borrower_->Has(shards) || (needs_turn && !borrower_->in_turn()))
    return AwaitShards(connection, shards);
  connection.skips_trial = false;
  return Route::Kind::kLocal;
}

bool CommandRouter::TryScript(Connection& connection, const Command& command, Argv argv) {
  Session& session = connection.session();
  const ProcessServices& process = *shard_->services().process;
  const bool is_plain = session.reply_mode == ReplyMode::kOn && session.tracking == nullptr &&
                        session.forward_round == 0 && !session.standalone &&
                        !connection.skips_trial;
  if (!is_plain || borrower_->in_turn() || process.scripting->ScriptToTry(command, argv) == nullptr)
    return false;
  const std::optional<size_t> owner = ShardOfScript(*process.dataset, argv, shard_->index());
  if (!owner.has_value()) return false;
  if (*owner == shard_->index())
    return shard_->dispatcher().TryScript(session, command, argv, shard_->now());
  // The script may turn out to touch any key, so no other command of the client may be under way with it.
  // A pipeline would make a round trip for each script; one borrow for all of it is cheaper.
  const CommandBatch::Work& work = batch_->current();
  const bool is_only_one = work.command_count == 1 && !connection.has_put_aside() &&
                           connection.input().size() == work.wire_bytes;
  if (!is_only_one || !remote_->Send(connection, *owner, command, argv, {}, nullptr)) return false;
  connection.waiting = Waiting::kReplies;
  return true;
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
