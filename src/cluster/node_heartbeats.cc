// Node: coalesced heartbeats (coalesced_heartbeat.h), in both directions.

#include <algorithm>
#include <map>
#include <utility>

#include "cluster/node.h"
#include "cluster/raft/coalesced_heartbeat.h"

namespace torc::cluster {

void Node::SendCoalescedHeartbeats() {
  std::map<NodeId, CoalescedHeartbeat> coalesced_heartbeats;
  for (const auto& [group, replica] : groups_.replicas()) {
    if (replica->role() != Role::kPrimary || replica->quiescent()) continue;
    const auto add = [&, of = group, led = replica.get()](const Member& member) {
      if (member == led->self()) return;
      CoalescedHeartbeat& coalesced_heartbeat = coalesced_heartbeats[member.node];
      if (coalesced_heartbeat.groups.empty()) coalesced_heartbeat.to = member.incarnation;
      // A member of a former life is about to be removed; heartbeats look after it.
      if (coalesced_heartbeat.to != member.incarnation) return;
      coalesced_heartbeat.groups.push_back({of, led->term(), member.birth});
    };
    std::ranges::for_each(replica->membership().voters, add);
    std::ranges::for_each(replica->membership().learners, add);
  }
  for (auto& [to, coalesced_heartbeat] : coalesced_heartbeats) {
    coalesced_heartbeat.from = groups_.incarnation();
    std::string payload;
    EncodeCoalescedHeartbeat(
        sent_coalesced_heartbeats_.Add(to, std::move(coalesced_heartbeat), now_.mono), &payload);
    SendTo(to, std::move(payload));
  }
}

void Node::AnswerCoalescedHeartbeat(NodeId from, const NodeAddress& source,
                                    const CoalescedHeartbeat& coalesced_heartbeat) {
  if (coalesced_heartbeat.to != groups_.incarnation()) return;
  CoalescedHeartbeat answer{.is_answer = true,
                            .number = coalesced_heartbeat.number,
                            .from = coalesced_heartbeat.to,
                            .to = coalesced_heartbeat.from};
  for (const LedGroup& led : coalesced_heartbeat.groups) {
    Replica* const replica = groups_.Find(led.group);
    const bool follows =
        replica != nullptr && replica->self().birth == led.birth &&
        replica->HearCoalescedHeartbeat(from, coalesced_heartbeat.from, led.term, now_.mono);
    if (!follows) answer.groups.push_back(led);
  }
  std::string payload;
  EncodeCoalescedHeartbeat(answer, &payload);
  Send(from, source, std::move(payload));
}

void Node::OnCoalescedHeartbeatAnswer(NodeId from, const CoalescedHeartbeat& answer) {
  const auto sent = sent_coalesced_heartbeats_.Take(from, answer);
  if (!sent.has_value()) return;
  auto refused = answer.groups.begin();
  for (const LedGroup& led : sent->coalesced_heartbeat.groups) {
    while (refused != answer.groups.end() && refused->group < led.group) ++refused;
    const bool follows = refused == answer.groups.end() || refused->group != led.group;
    Replica* const replica = groups_.Find(led.group);
    if (replica == nullptr || replica->role() != Role::kPrimary || replica->term() != led.term) {
      continue;
    }
    const Member member{from, answer.from, led.birth};
    if (follows) {
      replica->leader_state().OnCoalescedHeartbeat(member, sent->at, now_.mono);
    } else {
      replica->leader_state().AskAll();
      groups_.Flush(replica, now_.mono);
    }
  }
}

}  // namespace torc::cluster
