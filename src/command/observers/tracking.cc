#include "command/observers/tracking.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "command/cluster/cluster_interface.h"
#include "command/key_names.h"
#include "command/services.h"
#include "command/spec/key_extraction.h"
#include "resp/reply_writer.h"
#include "store/key_change.h"

namespace torc {
namespace {

constexpr std::string_view kInvalidationChannel = "__redis__:invalidate";

std::string EncodedKeys(const std::vector<std::string_view>& keys) {
  Buffer out;
  ReplyWriter writer(&out, 3);
  writer.Array(keys.size());
  for (const std::string_view key : keys) writer.Bulk(key);
  return std::string(out.view());
}

}  // namespace

TrackingTable::~TrackingTable() {
  if (sessions_.empty()) return;
  for (TrackingFeed* feed : feeds_) feed->Leave();
}

void EndCaching(Session& session, const Command& command) {
  if (!command.Has(kKeepsCaching) && session.transaction == nullptr) {
    session.tracking->caching = TrackingMode::Caching::kUnsaid;
  }
}

void TrackingFeed::OnEffect(const Effect& effect) {
  if (effect.db == kSystemDb) return;
  if (hears_copies_ && table_->client_count() == table_->standalone_count()) return;
  ProcessServices& process = *shard_->process;
  if (hears_copies_ ? process.exclusive : shard_->ReachesObservers())
    return table_->OnEffect(effect);
  const auto reading = process.observers_lock.Read(shard_->keyspace->shard_index());
  for (const KeyEvent& event : effect.events) {
    if (!ChangesKey(event, effect) || !table_->Observes(event.key)) continue;
    kept_.emplace_back(event.db, event.key);
  }
}

void TrackingFeed::SendPending() {
  for (const auto& [db, key] : kept_) {
    const KeyEvent event{EventClass::kExpired, "expired", key, db};
    table_->OnEffect({.db = db, .args = {}, .events = {&event, 1}});
  }
  kept_.clear();
}

bool TrackingTable::Observes(std::string_view key) const {
  if (sessions_.empty()) return false;
  if (!readers_.empty() && readers_.contains(std::string(key))) return true;
  return std::any_of(prefixes_.begin(), prefixes_.end(),
                     [key](const auto& prefix) { return StartsWith(key, prefix.first); });
}

void TrackingTable::Enable(Session& session, TrackingMode mode) {
  if (session.tracking == nullptr) {
    session.tracking = std::make_unique<TrackingMode>();
    if (sessions_.empty()) {
      for (TrackingFeed* feed : feeds_) feed->Follow();
    }
    sessions_.emplace(session.id.value(), &session);
    standalone_count_ += session.standalone ? 1 : 0;
  }
  std::vector<std::string> prefixes = std::move(session.tracking->prefixes);
  for (std::string& prefix : mode.prefixes) {
    if (std::find(prefixes.begin(), prefixes.end(), prefix) != prefixes.end()) continue;
    ++prefixes_[prefix].client_count;
    prefixes.push_back(std::move(prefix));
  }
  mode.prefixes = std::move(prefixes);
  if (mode.redirect != ClientId{} && services_->clients != nullptr) {
    const Session* const target = services_->clients->SessionOf(mode.redirect);
    if (target != nullptr) mode.redirect_home = Outbox::HomeOf(*target);
  }
  *session.tracking = std::move(mode);
}

void TrackingTable::Disable(Session& session) {
  if (session.tracking == nullptr) return;
  for (const std::string& prefix : session.tracking->prefixes) {
    const auto it = prefixes_.find(prefix);
    if (--it->second.client_count == 0) prefixes_.erase(it);
  }
  session.tracking.reset();
  sessions_.erase(session.id.value());
  standalone_count_ -= session.standalone ? 1 : 0;
  if (!sessions_.empty()) return;
  for (TrackingFeed* feed : feeds_) feed->Leave();
  readers_.clear();
  item_count_ = 0;
}

void TrackingTable::RememberKeys(Session& session, const Command& command, Argv argv) {
  const TrackingMode& mode = *session.tracking;
  if (mode.broadcast || (mode.opt_in && mode.caching != TrackingMode::Caching::kYes) ||
      (mode.opt_out && mode.caching == TrackingMode::Caching::kNo)) {
    return;
  }
  const auto keys = KeysOf(command, argv);
  if (!keys) return;
  const uint64_t id = session.id.value();
  for (const KeyArgument& key : *keys) {
    if ((key.use & kKeyNotKey) != 0) continue;
    const ObserversLock::Writing writing(&services_->process->observers_lock);
    std::vector<uint64_t>& ids = readers_[std::string(argv[key.position])];
    const auto at = std::lower_bound(ids.begin(), ids.end(), id);
    if (at != ids.end() && *at == id) continue;
    ids.insert(at, id);
    ++item_count_;
  }
  TrimTable();
}

void TrackingTable::TrimTable() {
  const auto keys_max = static_cast<size_t>(services_->process->options->tracking_table_keys_max);
  while (keys_max > 0 && readers_.size() > keys_max) {
    const std::string key = readers_.begin()->first;
    ForgetKey(key, {});
  }
}

void TrackingTable::InvalidateIf(const std::function<bool(std::string_view)>& is_meant) {
  std::vector<std::string> keys;
  for (const auto& [key, readers] : readers_) {
    if (is_meant(key)) keys.push_back(key);
  }
  for (const std::string& key : keys) ForgetKey(key, {});
}

void TrackingTable::ForgetKey(std::string_view key, ClientId changed_by) {
  const auto it = readers_.find(std::string(key));
  if (it == readers_.end()) return;
  const std::vector<uint64_t> ids = std::move(it->second);
  {
    const ObserversLock::Writing writing(&services_->process->observers_lock);
    readers_.erase(it);
  }
  item_count_ -= ids.size();
  if (!services_->process->exclusive) {
    ShardSet shards;
    for (const uint64_t id : ids) {
      if (const auto session = sessions_.find(id); session != sessions_.end())
        shards = shards | ShardsFor(*session->second);
    }
    services_->process->Borrow(shards);
  }
  const std::string encoded = EncodedKeys({key});
  for (const uint64_t id : ids) {
    const auto session = sessions_.find(id);
    if (session == sessions_.end() || session->second->tracking->broadcast) continue;
    if (session->second->tracking->no_loop && session->second->id == changed_by) continue;
    SendMessage(*session->second, encoded);
  }
}

void TrackingTable::InvalidateAll() {
  for (const auto& [id, session] : sessions_) {
    SendMessage(*session, session->protocol == 2 ? "$-1\r\n" : "_\r\n");
  }
  readers_.clear();
  item_count_ = 0;
}

Session* TrackingTable::Target(Session& session) {
  TrackingMode& mode = *session.tracking;
  if (mode.redirect == ClientId{}) return &session;
  Session* const target =
      mode.redirect_home.empty()
          ? nullptr
          : services_->clients->SessionAt(mode.redirect_home.front(), mode.redirect);
  if (target != nullptr) return target;
  mode.redirect_broken = true;
  if (session.protocol == 2) return nullptr;
  Buffer out;
  ReplyWriter writer(&out, 3);
  writer.Push(2);
  writer.Bulk("tracking-redir-broken");
  writer.Integer(static_cast<int64_t>(mode.redirect.value()));
  services_->outbox->Send(session, out.view());
  return nullptr;
}

ShardSet TrackingTable::ShardsFor(const Session& session) const {
  if (IsClientOfAnotherNode(session.id, session.tracking->redirect))
    return ShardSet::First(services_->process->shards.size());
  return Outbox::HomeOf(session) | session.tracking->redirect_home;
}

void TrackingTable::SendMessage(Session& session, std::string_view keys) {
  services_->process->Borrow(ShardsFor(session));
  ++session.tracking->sent_count;
  const ClientId redirect = session.tracking->redirect;
  if (IsClientOfAnotherNode(session.id, redirect) && services_->cluster != nullptr) {
    return services_->cluster->Redirect(redirect, keys);
  }
  if (Session* const target = Target(session)) SendTo(*target, target != &session, keys);
}

void TrackingTable::InvalidateFor(Session& session, const std::vector<std::string_view>& keys) {
  SendMessage(session, EncodedKeys(keys));
}

void TrackingTable::SendRedirected(ClientId target, std::string_view keys) {
  Session* const session =
      services_->clients == nullptr ? nullptr : services_->clients->SessionOf(target);
  if (session != nullptr) SendTo(*session, true, keys);
}

void TrackingTable::SendTo(Session& target, bool is_redirected, std::string_view keys) {
  Buffer out;
  ReplyWriter writer(&out, target.protocol);
  if (target.protocol > 2) {
    writer.Push(2);
    writer.Bulk("invalidate");
  } else if (is_redirected && target.subscriptions != nullptr) {
    writer.Push(3);
    writer.Bulk("message");
    writer.Bulk(kInvalidationChannel);
  } else {
    return;  // RESP2 has no way to say it
  }
  writer.Raw(keys);
  services_->outbox->Send(target, out.view());
}

void TrackingTable::OnEffect(const Effect& effect) {
  for (const KeyEvent& event : effect.events) {
    if (!ChangesKey(event, effect)) continue;
    ForgetKey(event.key, effect.client);
    for (auto& [prefix, gathered] : prefixes_) {
      if (!StartsWith(event.key, prefix)) continue;
      gathered.changed[std::string(event.key)] = effect.client;
      broadcasts_pending_ = true;
    }
  }
}

void TrackingTable::SendGathered() {
  broadcasts_pending_ = false;
  for (auto& [prefix, gathered] : prefixes_) {
    if (gathered.changed.empty()) continue;
    const std::map<std::string, ClientId> changed = std::move(gathered.changed);
    gathered.changed.clear();
    for (const auto& [id, session] : sessions_) {
      const TrackingMode& mode = *session->tracking;
      if (std::find(mode.prefixes.begin(), mode.prefixes.end(), prefix) == mode.prefixes.end()) {
        continue;
      }
      std::vector<std::string_view> keys;
      for (const auto& [key, changed_by] : changed) {
        if ((!mode.no_loop || changed_by != session->id) && MaySeeKey(*session, {}, key))
          keys.push_back(key);
      }
      if (!keys.empty()) SendMessage(*session, EncodedKeys(keys));
    }
  }
}

}  // namespace torc
