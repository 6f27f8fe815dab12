#include "cluster/heartbeat_exchange.h"

#include <algorithm>
#include <map>
#include <utility>

#include "cluster/distances.h"

namespace torc::cluster {

void HeartbeatExchange::SendAll(const Gossip& gossip) {
  std::map<NodeId, CoalescedHeartbeat> heartbeats;
  for (const auto& [group, replica] : groups_->replicas()) {
    if (replica->role() != Role::kPrimary || replica->state().quiescent) continue;
    const auto add = [&, of = group, led = replica.get()](const Member& member) {
      if (member == led->self()) return;
      CoalescedHeartbeat& heartbeat = heartbeats[member.node];
      if (heartbeat.groups.empty()) heartbeat.to = member.incarnation;
      // A member of an earlier incarnation is about to be removed; per-group heartbeats cover it.
      if (heartbeat.to != member.incarnation) return;
      heartbeat.groups.push_back({of, led->term(), member.birth});
    };
    std::ranges::for_each(replica->membership().voters, add);
    std::ranges::for_each(replica->membership().learners, add);
  }
  for (auto& [to, heartbeat] : heartbeats) {
    heartbeat.from = groups_->incarnation();
    heartbeat.extension_us = LeaseExtensionUs(to, gossip);
    std::string payload;
    EncodeCoalescedHeartbeat(sent_.Add(to, std::move(heartbeat), turn_->mono()), &payload);
    turn_->SendTo(to, std::move(payload));
  }
}

void HeartbeatExchange::Answer(NodeId from, const NodeAddress& source,
                               const CoalescedHeartbeat& heartbeat) {
  if (heartbeat.to != groups_->incarnation()) return;
  CoalescedHeartbeat answer{
      .is_answer = true, .number = heartbeat.number, .from = heartbeat.to, .to = heartbeat.from};
  const int64_t added_us = CoalescedHeartbeat::AddedLeaseUs(heartbeat.extension_us);
  for (const LedGroup& led : heartbeat.groups) {
    Replica* const replica = groups_->Find(led.group);
    const bool follows =
        replica != nullptr && replica->self().birth == led.birth &&
        replica->HearCoalescedHeartbeat(from, heartbeat.from, led.term, turn_->mono());
    if (!follows) answer.groups.push_back(led);
    if (follows && added_us > 0)
      replica->Promise(replica->state().options.lease_us + added_us, turn_->mono());
  }
  std::string payload;
  EncodeCoalescedHeartbeat(answer, &payload);
  turn_->Send(from, source, std::move(payload));
}

void HeartbeatExchange::OnAnswer(NodeId from, const CoalescedHeartbeat& answer) {
  const auto sent = sent_.Take(from, answer);
  if (!sent.has_value()) return;
  const int64_t added_us = CoalescedHeartbeat::AddedLeaseUs(sent->coalesced_heartbeat.extension_us);
  auto refused = answer.groups.begin();
  for (const LedGroup& led : sent->coalesced_heartbeat.groups) {
    while (refused != answer.groups.end() && refused->group < led.group) ++refused;
    const bool follows = refused == answer.groups.end() || refused->group != led.group;
    Replica* const replica = groups_->Find(led.group);
    if (replica == nullptr || replica->role() != Role::kPrimary || replica->term() != led.term) {
      continue;
    }
    const Member member{from, answer.from, led.birth};
    if (follows) {
      replica->leader_state().OnCoalescedHeartbeat(member, sent->at + added_us, turn_->mono());
    } else {
      replica->leader_state().AskAll();
      groups_->Flush(replica, turn_->mono());
    }
  }
}

}  // namespace torc::cluster
