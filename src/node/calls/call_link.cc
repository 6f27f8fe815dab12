#include "node/calls/call_link.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace torc::cluster {

void PostCall(ShardState* state, ShardAddress to, CallMessage&& message) {
  message.from.shard = static_cast<uint32_t>(state->index());
  state->post.Send({.kind = ToConsensus::Kind::kCall,
                    .term = Term(to.shard),
                    .number = to.node.value(),
                    .payload = EncodeCallMessage(message),
                    .may_stream = MayStream(message)});
}

std::optional<ShardAddress> CallLink::LeaderOf(PartitionId partition) const {
  if (partition.value() >= state_->groups.size()) return std::nullopt;
  if (state_->GroupOf(partition).leading) {
    return ShardAddress{NodeId(state_->map().own_id), partition.value()};
  }
  if (!state_->map().PrimaryElsewhere(partition)) return std::nullopt;
  return ShardAddress{NodeId(state_->map().nodes[state_->map().PrimaryOf(partition)].id),
                      partition.value()};
}

void CallLink::Send(ShardAddress to, CallMessage&& message) {
  const size_t shard = state_->index();
  if (to.node.value() != state_->map().own_id || to.shard % state_->shards().size() != shard) {
    return PostCall(state_, to, std::move(message));
  }
  message.from = {to.node, static_cast<uint32_t>(shard)};
  inbox_.push_back(std::move(message));
}

void CallLink::SendToLeader(CallMessage&& message) {
  if (const auto leader = LeaderOf(message.partition)) Send(*leader, std::move(message));
}

void CallLink::SendWhenSafe(PartitionId led, WriteCopies copies, ShardAddress to,
                            CallMessage&& message) {
  state_->replies.touched().Add(led, copies);
  SendWhenKept(to, std::move(message));
}

void CallLink::SendWhenKept(ShardAddress to, CallMessage&& message, IfLost if_lost) {
  const uint64_t ticket = end_run_() & ~CommitWaits::kTicketBit;
  if (ticket == 0) return SendKept(to, std::move(message));
  held_.push_back({ticket, to, std::move(message), if_lost});
}

void CallLink::SendKept(ShardAddress to, CallMessage&& message) {
  for (TxnPart& own : message.parts) {
    own.term = state_->GroupOf(own.partition).term;
    own.index = state_->GroupOf(own.partition).committed_index;
  }
  Send(to, std::move(message));
}

void CallLink::Release() {
  CommitWaits& waits = state_->replies.tickets();
  std::erase_if(held_, [&](Held& held) {
    if (waits.Done(held.ticket)) {
      SendKept(held.to, std::move(held.message));
      return true;
    }
    if (!waits.Failed(held.ticket)) return false;
    waits.Forget(held.ticket);
    held.message.verdict = CallMessage::Verdict::kNotLeader;
    held.message.answers.clear();
    held.message.parts.clear();
    if (held.message.kind == CallMessage::Kind::kAnswer || held.if_lost == IfLost::kEmptied)
      Send(held.to, std::move(held.message));
    return true;
  });
}

void CallLink::Serve(std::initializer_list<CallMessage::Kind> kinds, const Service& service,
                     const std::function<void(CallMessage&&)>& receive) {
  for (const CallMessage::Kind kind : kinds) {
    Server& server = servers_[static_cast<size_t>(kind)];
    TORC_CHECK(server.receive == nullptr, "a kind of message has one service");
    server = {service, receive};
  }
}

void CallLink::Receive(NodeId from, std::string_view bytes) {
  std::optional<CallMessage> message = DecodeCallMessage(bytes);
  if (!message.has_value()) return;
  message->from.node = from;
  inbox_.push_back(*std::move(message));
}

void CallLink::Deliver() {
  constexpr size_t kInboxRoomMax = 512;
  if (state_->shard().exclusive()) {
    for (CallMessage& message : std::exchange(for_all_shards_, {})) Deliver(std::move(message));
  }
  std::vector<CallMessage> arrived = std::exchange(inbox_, {});
  inbox_.reserve(std::min(arrived.size(), kInboxRoomMax));
  for (CallMessage& message : arrived) Deliver(std::move(message));
}

void CallLink::Deliver(CallMessage&& message) {
  Shard& shard = state_->shard();
  const auto& [service, receive] = servers_[static_cast<size_t>(message.kind)];
  const bool names_partition =
      service.is_for_partition && message.partition.value() < state_->groups.size();
  CallLink* const owner = names_partition ? &peers_.Of(message.partition) : this;
  if (owner != this) {
    shard.services().router->Notify(owner->state_->index(),
                                    [owner, passed = std::move(message)]() mutable {
                                      owner->inbox_.push_back(std::move(passed));
                                    });
  } else if (!shard.exclusive() && service.needs_all_shards && service.needs_all_shards(message)) {
    for_all_shards_.push_back(std::move(message));
  } else {
    receive(std::move(message));
  }
}

}  // namespace torc::cluster
