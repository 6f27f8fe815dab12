// Node: pulses (pulse.h), in both directions.

#include <algorithm>
#include <map>
#include <utility>

#include "cluster/node.h"
#include "cluster/raft/pulse.h"

namespace torc::cluster {

void Node::SendPulses() {
  std::map<NodeId, Pulse> pulses;
  for (const auto& [group, replica] : groups_.replicas()) {
    if (replica->role() != Role::kPrimary || replica->quiescent()) continue;
    const auto add = [&, of = group, led = replica.get()](const Member& member) {
      if (member == led->self()) return;
      Pulse& pulse = pulses[member.node];
      if (pulse.groups.empty()) pulse.to = member.incarnation;
      // A member of a former life is about to be removed; heartbeats look after it.
      if (pulse.to != member.incarnation) return;
      pulse.groups.push_back({of, led->term(), member.birth});
    };
    std::ranges::for_each(replica->membership().voters, add);
    std::ranges::for_each(replica->membership().learners, add);
  }
  for (auto& [to, pulse] : pulses) {
    pulse.from = groups_.incarnation();
    std::string payload;
    EncodePulse(sent_pulses_.Add(to, std::move(pulse), now_.mono), &payload);
    SendTo(to, std::move(payload));
  }
}

void Node::AnswerPulse(NodeId from, const NodeAddress& source, const Pulse& pulse) {
  if (pulse.to != groups_.incarnation()) return;
  Pulse answer{.is_answer = true, .number = pulse.number, .from = pulse.to, .to = pulse.from};
  for (const LedGroup& led : pulse.groups) {
    Replica* const replica = groups_.Find(led.group);
    const bool follows = replica != nullptr && replica->self().birth == led.birth &&
                         replica->HearPulse(from, pulse.from, led.term, now_.mono);
    if (!follows) answer.groups.push_back(led);
  }
  std::string payload;
  EncodePulse(answer, &payload);
  Send(from, source, std::move(payload));
}

void Node::OnPulseAnswer(NodeId from, const Pulse& answer) {
  const auto sent = sent_pulses_.Take(from, answer);
  if (!sent.has_value()) return;
  auto refused = answer.groups.begin();
  for (const LedGroup& led : sent->pulse.groups) {
    while (refused != answer.groups.end() && refused->group < led.group) ++refused;
    const bool follows = refused == answer.groups.end() || refused->group != led.group;
    Replica* const replica = groups_.Find(led.group);
    if (replica == nullptr || replica->role() != Role::kPrimary || replica->term() != led.term) {
      continue;
    }
    const Member member{from, answer.from, led.birth};
    if (follows) {
      replica->reign().OnPulse(member, sent->at, now_.mono);
    } else {
      replica->reign().AskAll();
      groups_.Flush(replica, now_.mono);
    }
  }
}

}  // namespace torc::cluster
