#include "node/shard/txn_link.h"

#include <utility>

namespace torc::cluster {

void PostTxnMessage(ShardState* state, ShardAddress to, TxnMessage&& message) {
  message.from.shard = static_cast<uint32_t>(state->parts.shard->index());
  state->outgoing.push_back({.kind = ToConsensus::Kind::kTxn,
                             .term = Term(to.shard),
                             .number = to.node.value(),
                             .payload = EncodeTxnMessage(message),
                             .may_stream = MayStream(message)});
}

void SendEvents(ShardState* state, const Words& events) {
  if (events.empty()) return;
  for (const ClusterNodeView& node : state->cluster_map.nodes) {
    if (!HearsEvents(node)) continue;
    PostTxnMessage(state, {NodeId(node.id), 0},
                   {.kind = TxnMessage::Kind::kEvents, .answers = events});
  }
}

std::optional<ShardAddress> TxnLink::LeaderOf(PartitionId partition) const {
  if (partition.value() >= state_->groups.size()) return std::nullopt;
  if (state_->GroupOf(partition).leading) {
    return ShardAddress{NodeId(state_->cluster_map.own_id), partition.value()};
  }
  if (!state_->PrimaryElsewhere(partition)) return std::nullopt;
  return ShardAddress{NodeId(state_->cluster_map.nodes[state_->PrimaryOf(partition)].id),
                      partition.value()};
}

void TxnLink::Send(ShardAddress to, TxnMessage&& message) {
  const size_t shard = state_->parts.shard->index();
  if (to.node.value() != state_->cluster_map.own_id || to.shard % state_->shards.size() != shard) {
    return PostTxnMessage(state_, to, std::move(message));
  }
  message.from = {to.node, static_cast<uint32_t>(shard)};
  inbox_.push_back(std::move(message));
}

void TxnLink::SendToLeader(TxnMessage&& message) {
  if (const auto leader = LeaderOf(message.partition)) Send(*leader, std::move(message));
}

void TxnLink::SendWhenSafe(PartitionId led, WriteCopies copies, ShardAddress to,
                           TxnMessage&& message) {
  state_->touched.Add(led, copies);
  SendWhenKept(to, std::move(message));
}

void TxnLink::SendWhenKept(ShardAddress to, TxnMessage&& message, IfLost if_lost) {
  const uint64_t ticket = end_run_() & ~CommitWaits::kTicketBit;
  if (ticket == 0) return SendKept(to, std::move(message));
  held_.push_back({ticket, to, std::move(message), if_lost});
}

void TxnLink::SendKept(ShardAddress to, TxnMessage&& message) {
  for (TxnPart& own : message.parts) {
    own.term = state_->GroupOf(own.partition).term;
    own.index = state_->GroupOf(own.partition).committed_index;
  }
  Send(to, std::move(message));
}

void TxnLink::Release() {
  CommitWaits& waits = state_->waits;
  std::erase_if(held_, [&](Held& held) {
    if (waits.Done(held.ticket)) {
      SendKept(held.to, std::move(held.message));
      return true;
    }
    if (!waits.Failed(held.ticket)) return false;
    waits.Forget(held.ticket);
    held.message.verdict = TxnMessage::Verdict::kNotLeader;
    held.message.answers.clear();
    held.message.parts.clear();
    if (held.message.kind == TxnMessage::Kind::kAnswer || held.if_lost == IfLost::kEmptied)
      Send(held.to, std::move(held.message));
    return true;
  });
}

}  // namespace torc::cluster
