#include "node/shard/remote_listeners.h"

#include <algorithm>

#include "base/text.h"
#include "node/wire/txn_times.h"
#include "store/key_change.h"

namespace torc::cluster {

RemoteListeners::RemoteListeners(ShardState* state) : state_(state) {
  state_->listeners = this;
}

RemoteListeners::~RemoteListeners() {
  if (!for_keys_.empty()) state_->parts.shard->feed().Remove(this);
  if (!for_commands_.empty()) process().monitors->set_relay(nullptr);
}

// --- Telling

void RemoteListeners::Listen(NodeId node, const Step& step) {
  const MonoUs now = state_->parts.now();
  const bool is_self = node.value() == state_->cluster_map.own_id;
  if (!is_self && std::ranges::count(step.args, kCommands) > 0) {
    first().for_commands_[node] = now + kListenLeaseUs;
    first().SetMonitorRelay();
  }
  if (std::ranges::count(step.args, kKeys) == 0) return;
  if (is_self && process().tracking->standalone_count() == 0) first().listens_since_ = now;
  for (const ShardState* shard : state_->shards) {
    RemoteListeners& of_shard = *shard->listeners;
    if (of_shard.for_keys_.empty()) shard->parts.shard->feed().Add(&of_shard);
    Listener& listener = of_shard.for_keys_[node];
    listener.until = now + kListenLeaseUs;
    if (!is_self) of_shard.Tell(node, &listener, {});
  }
}

void RemoteListeners::SetMonitorRelay() {
  if (for_commands_.empty()) return process().monitors->set_relay(nullptr);
  process().monitors->set_relay([this](const std::string& line) {
    for (const auto& [node, until] : for_commands_) {
      PostTxnMessage(state_, {node, 0}, {.kind = TxnMessage::Kind::kMonitored, .answers = {line}});
    }
  });
}

void RemoteListeners::Tell(NodeId node, Listener* listener, TxnMessage message) {
  message.kind = TxnMessage::Kind::kChanged;
  message.serial = ++listener->serial;
  PostTxnMessage(state_, {node, 0}, std::move(message));
}

// Before the commit: a client that reads again waits for it, and a change that is undone costs a read.
void RemoteListeners::OnEffect(const Effect& effect) {
  has_flushed_ |= !effect.args.empty() && IsFlush(effect.args[0]);
  for (const KeyEvent& event : effect.events) {
    if (!ChangesKey(event, effect)) continue;
    changed_.insert(changed_.end(),
                    {std::to_string(effect.client.value()), std::string(event.key)});
  }
}

void RemoteListeners::OnUnitEnd(uint64_t /*unit*/) {
  if (changed_.empty()) return;
  for (auto& [node, listener] : for_keys_) {
    if (node.value() != state_->cluster_map.own_id) Tell(node, &listener, {.answers = changed_});
  }
  changed_.clear();
}

void RemoteListeners::EndTurn() {
  if (!std::exchange(has_flushed_, false)) return;
  for (auto& [node, listener] : for_keys_) Tell(node, &listener, {.has_effects = true});
}

// --- Listening

void RemoteListeners::Receive(const TxnMessage& message) {
  if (message.kind == TxnMessage::Kind::kChanged) return first().TakeChanged(message);
  if (message.answers.size() != 1) return;
  if (message.kind == TxnMessage::Kind::kMonitored) {
    process().monitors->Show(message.answers[0], Audience::kStandalone);
  } else {
    process().tracking->SendRedirected(ClientId(message.serial), message.answers[0]);
  }
}

void RemoteListeners::TakeChanged(const TxnMessage& message) {
  const MonoUs now = state_->parts.now();
  TrackingTable& tracking = *process().tracking;
  bool has_gap = false;
  if (message.from.node.value() != state_->cluster_map.own_id) {
    const auto [speaker, is_new] = speakers_.try_emplace({message.from.node, message.from.shard});
    // One that begins to speak long after this node began to listen may have changed keys meanwhile.
    has_gap = is_new ? now > listens_since_ + kListenStartUs
                     : message.serial != speaker->second.serial + 1;
    speaker->second = {now, message.serial};
  }
  if (tracking.standalone_count() == 0) return;
  if (has_gap || message.has_effects) tracking.InvalidateAll();
  for (size_t i = 0; i + 1 < message.answers.size(); i += 2) {
    const KeyEvent event{EventClass::kUnannounced, "", message.answers[i + 1], DbIndex()};
    const ClientId writer(ParseUint64(message.answers[i]).value_or(0));
    tracking.OnEffect({.db = {}, .args = {}, .events = {&event, 1}, .client = writer});
  }
  tracking.SendBroadcasts();
}

bool RemoteListeners::is_needed() const {
  return !for_keys_.empty() || process().monitors->has_relay() ||
         process().monitors->has_standalone() || process().tracking->standalone_count() > 0;
}

MonoUs RemoteListeners::Look() {
  const MonoUs now = state_->parts.now();
  for (const ShardState* shard : state_->shards) {
    auto& for_keys = shard->listeners->for_keys_;
    const size_t ended =
        std::erase_if(for_keys, [=](const auto& one) { return one.second.until <= now; });
    if (ended > 0 && for_keys.empty()) shard->parts.shard->feed().Remove(shard->listeners);
  }
  std::erase_if(first().for_commands_, [=](const auto& one) { return one.second <= now; });
  first().SetMonitorRelay();
  const bool tracks = process().tracking->standalone_count() > 0;
  const size_t silent_count = std::erase_if(first().speakers_, [=](const auto& one) {
    return now >= one.second.heard_at + kSpeakerSilenceUs;
  });
  if (tracks && silent_count > 0) process().tracking->InvalidateAll();
  Step listen{.op = Step::Op::kListen};
  if (tracks) listen.args.emplace_back(kKeys);
  if (process().monitors->has_standalone()) listen.args.emplace_back(kCommands);
  for (const ClusterNodeView& node : state_->cluster_map.nodes) {
    if (listen.args.empty() || node.failed) continue;
    PostTxnMessage(state_, {NodeId(node.id), 0},
                   {.kind = TxnMessage::Kind::kNodeCall, .steps = {listen}});
  }
  return is_needed() ? now + kListenRenewUs : MonoUs(INT64_MAX);
}

}  // namespace torc::cluster
