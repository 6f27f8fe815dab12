// NodeForwarder: reads that this node answers under a lease, on a copy (node/reads/) or on a hot key
// (node/leases/), and their order among the client's other commands.

#include "command/spec/key_extraction.h"
#include "loop/forward/node_forwarder.h"
#include "loop/remote_requests.h"

namespace torc {

std::optional<Route> NodeForwarder::RouteUnderLease(Connection& connection, const Command& command,
                                                    Argv argv, int slot) {
  if (!command.Has(kReadonly)) return std::nullopt;
  Session& session = connection.session();
  const int ordered_slot = OrderedSlotOf(session, command, argv, slot);
  cluster::LocalReads& reads = parts_.groups->calls().local_reads();
  cluster::LeasedReplies& hot_keys = parts_.groups->calls().leased_replies();
  const bool is_covered = reads.Covers(session, command);
  const bool may_be_hot = command.reads_one_key && slot != kNoSlot;
  if (is_covered) reads.NoteDemand(command.has_one_key ? 1 : argv.size() - 1);
  if ((connection.forwarded.slot_bits & BitOfSlot(ordered_slot)) != 0 ||
      MustAwait(connection, NodeLink::Use::kShares)) {
    if (may_be_hot) hot_keys.Count(session, command, argv);
    return std::nullopt;
  }
  if (is_covered && reads.Admit(session, command, argv))
    return Route{.kind = Route::Kind::kCurrent};
  if (may_be_hot && hot_keys.Answer(session, command, argv))
    return Route{.kind = Route::Kind::kAnswered};
  if (is_covered && slot != kNoSlot && SendsToCopy(connection, command, argv, ordered_slot))
    return Route{.kind = Route::Kind::kSent};
  return std::nullopt;
}

std::optional<Route> NodeForwarder::RouteQueueUnderLease(Session& session, const Command& exec,
                                                         Argv argv) const {
  cluster::LocalReads& reads = parts_.groups->calls().local_reads();
  if (!reads.CoversQueue(session)) return std::nullopt;
  reads.NoteDemand(session.transaction->size());
  if (Router* const router = parts_.shard->services().router) {
    if (!reads.MayAdmitQueue(session)) return std::nullopt;
    const Route::Kind kind = router->RouteOf(session, exec, argv, {});
    if (kind != Route::Kind::kLocal) return Route{.kind = kind};
  }
  if (!reads.AdmitQueue(session)) return std::nullopt;
  return Route{.kind = Route::Kind::kCurrent};
}

// If a key is not current at that shard, the read comes back to TakesOver.
bool NodeForwarder::SendsToCopy(Connection& connection, const Command& command, Argv argv,
                                int slot) {
  const Services& services = parts_.shard->services();
  const uint32_t position = FirstKeyPosition(command, argv.size());
  if (position == 0 || services.router == nullptr || services.has_turn ||
      services.process->pause.mode != PauseMode::kNone)
    return false;
  const KeyRef key = services.keyspace->Ref(argv[position]);
  const size_t shard = services.process->dataset->Owner(key.partition).shard_index();
  if (shard == parts_.shard->index() ||
      !parts_.groups->calls().local_reads().IsLeased(key.partition, state_.now()))
    return false;
  if (!parts_.remote->Send(connection, shard, command, argv, key, nullptr, /*is_leased_read=*/true))
    return false;
  connection.forwarded.roles = state_.groups.role_changes();
  connection.forwarded.copy_slot_bits |= BitOfSlot(slot);
  NoteForwards(connection);
  return true;
}

bool NodeForwarder::FollowsCopyRead(Connection& connection, int slot) {
  if (connection.session().replies.awaited() > 0)
    return (connection.forwarded.copy_slot_bits & BitOfSlot(slot)) != 0;
  connection.forwarded.copy_slot_bits = 0;
  NoteForwards(connection);
  return false;
}

}  // namespace torc
