#include "node/listeners/remote_listeners.h"

#include <algorithm>

#include "node/listeners/remote_events.h"
#include "node/wire/txn_times.h"
#include "store/key_change.h"

namespace torc::cluster {

RemoteListeners::RemoteListeners(CallLink* link) : state_(&link->state()) {
  const CallLink::Service with_all = {.needs_all_shards = CallLink::Always};
  link->Serve<ChangedKeys>(with_all, [this](ShardAddress from, ChangedKeys&& changed) {
    first().TakeChanged(from, changed);
  });
  link->Serve<MonitorLine>(with_all, [this](ShardAddress /*from*/, MonitorLine&& line) {
    process().monitors->Show(line.text, Audience::kStandalone);
  });
  link->Serve<RedirectedKeys>(with_all, [this](ShardAddress /*from*/, RedirectedKeys&& redirected) {
    process().tracking->SendRedirected(redirected.client, redirected.keys);
  });
}

RemoteListeners::~RemoteListeners() {
  if (!for_keys_.empty()) state_->shard().feed().Remove(this);
  if (!for_commands_.empty()) process().monitors->set_relay(nullptr);
}

// --- Telling

void RemoteListeners::Listen(NodeId node, const Step& step) {
  const MonoUs now = state_->now();
  const bool is_self = node.value() == state_->map().own_id;
  if (!is_self && std::ranges::count(step.args, kCommands) > 0) {
    first().for_commands_[node] = now + kListenLeaseUs;
    first().SetMonitorRelay();
  }
  if (std::ranges::count(step.args, kKeys) == 0) return;
  if (is_self && process().tracking->standalone_count() == 0) first().listens_since_ = now;
  for (RemoteListeners* peer : peers_) {
    if (peer->for_keys_.empty()) peer->SetWatching(true);
    Listener& listener = peer->for_keys_[node];
    listener.until = now + kListenLeaseUs;
    if (!is_self) peer->Tell(node, &listener, {});
  }
}

void RemoteListeners::SetWatching(bool is_watching) {
  EffectFeed& feed = state_->shard().feed();
  is_watching ? feed.Add(this) : feed.Remove(this);
  state_->shared().has_key_listeners = is_watching;
}

void RemoteListeners::Redirect(ClientId target, std::string_view keys) {
  for (const ClusterNodeView& node : state_->map().nodes) {
    if (HearsEvents(node))
      PostCall(state_, {NodeId(node.id), 0}, Pack(RedirectedKeys{target, std::string(keys)}));
  }
}

void RemoteListeners::SetMonitorRelay() {
  if (for_commands_.empty()) return process().monitors->set_relay(nullptr);
  process().monitors->set_relay([this](const std::string& line) {
    for (const auto& [node, until] : for_commands_) {
      PostCall(state_, {node, 0}, Pack(MonitorLine{line}));
    }
  });
}

void RemoteListeners::Tell(NodeId node, Listener* listener, ChangedKeys changed) {
  changed.serial = ++listener->serial;
  PostCall(state_, {node, 0}, Pack(changed));
}

// Before the commit: a client that reads again waits for it, and a change that is undone costs a read.
void RemoteListeners::OnEffect(const Effect& effect) {
  has_flushed_ |= !effect.args.empty() && IsFlush(effect.args[0]);
  for (const KeyEvent& event : effect.events) {
    if (ChangesKey(event, effect)) changed_.push_back({effect.client, std::string(event.key)});
  }
}

void RemoteListeners::OnUnitEnd(uint64_t /*unit*/) {
  if (changed_.empty()) return;
  for (auto& [node, listener] : for_keys_) {
    if (node.value() != state_->map().own_id) Tell(node, &listener, {.keys = changed_});
  }
  changed_.clear();
}

void RemoteListeners::EndTurn() {
  if (!std::exchange(has_flushed_, false)) return;
  for (auto& [node, listener] : for_keys_) Tell(node, &listener, {.is_flush = true});
}

// --- Listening

void RemoteListeners::TakeChanged(ShardAddress from, const ChangedKeys& changed) {
  const MonoUs now = state_->now();
  TrackingTable& tracking = *process().tracking;
  bool has_gap = false;
  if (from.node.value() != state_->map().own_id) {
    const auto [speaker, is_new] = speakers_.try_emplace({from.node, from.shard});
    // One that begins to speak long after this node began to listen may have changed keys meanwhile.
    has_gap = is_new ? now > listens_since_ + kListenStartUs
                     : changed.serial != speaker->second.serial + 1;
    speaker->second = {now, changed.serial};
  }
  if (tracking.standalone_count() == 0) return;
  if (has_gap || changed.is_flush) tracking.InvalidateAll();
  for (const auto& [writer, key] : changed.keys) {
    const KeyEvent event{EventClass::kUnannounced, "", key, DbIndex()};
    tracking.OnEffect({.db = {}, .args = {}, .events = {&event, 1}, .client = writer});
  }
  tracking.SendBroadcasts();
}

bool RemoteListeners::is_needed() const {
  return !for_keys_.empty() || process().monitors->has_relay() ||
         process().monitors->has_standalone() || process().tracking->standalone_count() > 0;
}

MonoUs RemoteListeners::Look() {
  const MonoUs now = state_->now();
  for (RemoteListeners* peer : peers_) {
    auto& for_keys = peer->for_keys_;
    const size_t ended =
        std::erase_if(for_keys, [=](const auto& one) { return one.second.until <= now; });
    if (ended > 0 && for_keys.empty()) peer->SetWatching(false);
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
  for (const ClusterNodeView& node : state_->map().nodes) {
    if (listen.args.empty() || node.failed) continue;
    PostCall(state_, {NodeId(node.id), 0},
             {.kind = CallMessage::Kind::kNodeCall, .steps = {listen}});
  }
  return is_needed() ? now + kListenRenewUs : MonoUs(INT64_MAX);
}

}  // namespace torc::cluster
