#include "node/listeners/remote_events.h"

#include <algorithm>
#include <iterator>

#include "command/observers/process_totals.h"
#include "node/wire/typed_calls.h"

namespace torc::cluster {

RemoteEvents::RemoteEvents(CallLink* link) : state_(&link->state()) {
  link->Serve<RelayedEvents>({}, [this](ShardAddress /*from*/, RelayedEvents&& events) {
    for (size_t i = 0; i < events.words.size(); i += 2) {
      PublishToAll(state_->services(), ChannelKind::kChannel, events.words[i], events.words[i + 1],
                   Audience::kStandalone);
    }
  });
}

void RemoteEvents::Add(std::string_view channel, std::string_view message) {
  if (std::ranges::none_of(state_->map().nodes, HearsEvents)) return;
  new_.emplace_back(channel);
  new_.emplace_back(message);
}

void RemoteEvents::SendHeld(PartitionId partition, uint64_t unit) {
  const auto found = held_.find(partition);
  if (found == held_.end()) return;
  Words events;
  auto& units = found->second;
  for (; !units.empty() && units.front().first <= unit; units.pop_front())
    std::ranges::move(units.front().second, std::back_inserter(events));
  if (units.empty()) held_.erase(found);
  Send(events);
}

void RemoteEvents::Send(const Words& events) {
  if (events.empty()) return;
  for (const ClusterNodeView& node : state_->map().nodes) {
    if (HearsEvents(node)) PostCall(state_, {NodeId(node.id), 0}, Pack(RelayedEvents{events}));
  }
}

}  // namespace torc::cluster
