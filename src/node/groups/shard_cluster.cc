#include "node/groups/shard_cluster.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/key_slot.h"
#include "node/shard/client_state.h"
#include "node/wire/messages.h"

namespace torc::cluster {

// The next tick would be too late for a new maxmemory: writers can fill a small one meanwhile.
void ShardCluster::NoteSettings() {
  state_->ShareSettings();
  state_->post.Send({.kind = ToConsensus::Kind::kSettings});
}

ClusterSession& ShardCluster::SessionOf(Session& session) {
  return ClusterPartOf(session, state_->parts);
}

void ShardCluster::Abandon(Session& session) {
  calls_->coordinator().Forget(session);
}

void ShardCluster::Unblock(const Session& session, std::string_view error) {
  for (const ShardCluster* peer : peers_) {
    if (peer->state_->services().outbox == session.outbox)
      peer->calls_->coordinator().Unblock(session, error);
  }
}

int ShardCluster::ListAvailable(DbIndex db, int slot, size_t count_goal,
                                std::vector<std::string>* keys) {
  if (!state_->available.in_use()) return kSlotCount;
  return state_->available.List(db, slot, count_goal, keys);
}

ClusterInterface::Scanned ShardCluster::ScanOf(PartitionId partition, int64_t began_s) const {
  ShardState& shard = state_->Of(partition);
  if (state_->GroupOf(partition).leading) return {.keyspace = &shard.keyspace()};
  const FormerLeads& former = state_->shared().former_leads;
  if (!former.IsScanned(partition, began_s)) return {};
  if (shard.copy_reads.current_us(partition) != CopyReads::kNoCopy) {
    return {.keyspace = &shard.copies()};
  }
  return {.is_gone = former.WasLostDuring(partition, began_s)};
}

void ShardCluster::Publish(ChannelKind kind, std::string_view channel, std::string_view message) {
  // A shard channel's subscribers are where its slot is, or on any standalone port.
  const auto has_standalone_port = [](const ClusterNodeView& node) {
    return !node.myself && (node.standalone_port != 0 || node.standalone_tls_port != 0);
  };
  const bool is_sharded = kind == ChannelKind::kShardChannel;
  const ClusterMap& map = state_->map();
  if (!is_sharded ||
      (map.Has(kFeatureKeyHolds) && std::ranges::any_of(map.nodes, has_standalone_port)))
    state_->post.Publish(EncodeMessage({channel, message, is_sharded}));
}

void ShardCluster::Ask(AdminRequest admin_request) {
  ToConsensus message{.kind = ToConsensus::Kind::kAdminRequest};
  message.admin_request = std::make_unique<AdminRequest>(std::move(admin_request));
  state_->post.Send(std::move(message));
}

ClusterFigures ShardCluster::figures() const {
  const SharedNodeState& shared_state = state_->shared();
  return {.messages_sent = shared_state.frames_sent,
          .messages_received = shared_state.frames_received,
          .bytes_sent = shared_state.bytes_sent,
          .bytes_saved = shared_state.bytes_saved,
          .partitions_moving = shared_state.partitions_moving,
          .partitions_lacking_copies = shared_state.partitions_lacking,
          .write_copies = *state_->parts.write_copies,
          .commands_forwarded = shared_state.commands_forwarded,
          .copy_leases = shared_state.copy_leases.held_count,
          .copy_lease_reads = shared_state.copy_leases.keys_read,
          .copy_lease_suspensions = shared_state.copy_leases.suspensions,
          .transactions = shared_state.transactions,
          .transactions_batched = shared_state.transactions_batched,
          .transaction_conflicts = shared_state.transaction_conflicts,
          .transaction_retries = shared_state.transaction_retries,
          .lock_wait_us = shared_state.lock_wait_us,
          .intents = shared_state.intents,
          .elections_won = shared_state.elections_won,
          .writes_given_up = shared_state.writes_given_up,
          .link_overflows = shared_state.link_overflows,
          .keys_compared = shared_state.keys_compared,
          .copies_damaged = shared_state.copy_faults.found_count(),
          .log_memory_bytes = shared_state.log_memory_bytes,
          .changes_memory_bytes = shared_state.changes.size_bytes(),
          .move = shared_state.move.Get(),
          .health = shared_state.health.Get()};
}

}  // namespace torc::cluster
