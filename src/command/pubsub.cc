#include "command/pubsub.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/glob.h"
#include "command/key_names.h"
#include "resp/reply_writer.h"

namespace torc {
namespace {

bool IsAmong(const Session& session, Audience audience) {
  if (audience == Audience::kAll) [[likely]]
    return !session.on_sentinel_port;
  if (audience == Audience::kStandalone) return session.standalone;
  return (session.standalone || session.on_sentinel_port) &&
         session.encrypted == (audience == Audience::kSentinelTls);
}

size_t CountReceivers(const Channel& channel) {
  return static_cast<size_t>(
      std::ranges::count(channel.subscribers, false, &Session::on_sentinel_port));
}

}  // namespace

class PubsubRegistry::Message {
 public:
  // `pattern`: the one that matched, or null data.
  Message(ChannelKind kind, std::string_view pattern, std::string_view channel,
          std::string_view text)
      : kind_(kind), pattern_(pattern), channel_(channel), text_(text) {}

  bool IsFor(const Session& session) const {
    return MayDoEverything(session) || MaySeeEvent(session, channel_, text_);
  }
  std::string_view Bytes(int protocol) {
    Buffer& out = forms_[protocol == 2 ? 0 : 1];
    if (out.empty()) Encode(&out, protocol);
    return out.view();
  }

 private:
  void Encode(Buffer* out, int protocol) {
    ReplyWriter writer(out, protocol);
    if (pattern_.data() != nullptr) {
      writer.Push(4);
      writer.Bulk("pmessage");
      writer.Bulk(pattern_);
    } else {
      writer.Push(3);
      writer.Bulk(kind_ == ChannelKind::kShardChannel ? "smessage" : "message");
    }
    writer.Bulk(channel_);
    writer.Bulk(text_);
  }

  ChannelKind kind_;
  std::string_view pattern_;
  std::string_view channel_;
  std::string_view text_;
  std::array<Buffer, 2> forms_;
};

bool PubsubRegistry::Subscribe(Session& session, ChannelKind kind, std::string_view name) {
  if (session.subscriptions == nullptr) session.subscriptions = std::make_unique<Subscriptions>();
  auto& places = session.subscriptions->places[static_cast<size_t>(kind)];
  if (places.contains(name)) return false;
  Channels& channels = channels_[static_cast<size_t>(kind)];
  auto it = channels.find(name);
  if (it == channels.end()) {
    auto channel = std::make_unique<Channel>(Channel{.name = std::string(name), .subscribers = {}});
    const std::string_view key = channel->name;
    it = channels.emplace(key, std::move(channel)).first;
  }
  Channel& channel = *it->second;
  places.emplace(channel.name, Subscriptions::Place{&channel, channel.subscribers.size()});
  channel.subscribers.push_back(&session);
  return true;
}

bool PubsubRegistry::Unsubscribe(Session& session, ChannelKind kind, std::string_view name) {
  if (session.subscriptions == nullptr) return false;
  const auto at = static_cast<size_t>(kind);
  auto& places = session.subscriptions->places[at];
  const auto it = places.find(name);
  if (it == places.end()) return false;
  const Subscriptions::Place place = it->second;
  places.erase(it);
  // The last subscriber takes the place of the one that goes.
  std::vector<Session*>& subscribers = place.channel->subscribers;
  Session* const last = subscribers.back();
  subscribers.pop_back();
  if (last != &session) {
    subscribers[place.index] = last;
    last->subscriptions->places[at].at(place.channel->name).index = place.index;
  }
  if (subscribers.empty()) channels_[at].erase(channels_[at].find(place.channel->name));
  if (session.subscriptions->total() == 0) session.subscriptions.reset();
  return true;
}

void PubsubRegistry::EndShardChannels(const std::function<bool(std::string_view)>& is_meant) {
  std::vector<std::pair<std::string, std::vector<Session*>>> ended;
  ForEach(ChannelKind::kShardChannel, [&](const Channel& channel) {
    if (is_meant(channel.name)) ended.emplace_back(channel.name, channel.subscribers);
  });
  for (const auto& [name, subscribers] : ended) {
    for (Session* session : subscribers) {
      if (session->standalone) continue;  // it hears of all nodes
      Unsubscribe(*session, ChannelKind::kShardChannel, name);
      // ioredis takes no notice of the message, and would hear nothing for good. When its connection ends
      // it asks where the slots are, and subscribes there.
      if (session->name.starts_with("ioredis-cluster(ssubscriber)")) {
        session->close_after_reply = true;
        outbox_->NoteOutput(*session);
        continue;
      }
      const Subscriptions* const left = session->subscriptions.get();
      Buffer message;
      ReplyWriter writer(&message, session->protocol);
      writer.Push(3);
      writer.Bulk("sunsubscribe");
      writer.Bulk(name);
      writer.Integer(
          left == nullptr ? 0 : static_cast<int64_t>(left->Count(ChannelKind::kShardChannel)));
      outbox_->Send(*session, message.view());
    }
  }
}

void PubsubRegistry::UnsubscribeAll(Session& session) {
  for (size_t kind = 0; kind < kChannelKindCount; ++kind) {
    while (session.subscriptions != nullptr && !session.subscriptions->places[kind].empty()) {
      const std::string name(session.subscriptions->places[kind].begin()->first);
      Unsubscribe(session, static_cast<ChannelKind>(kind), name);
    }
  }
}

bool PubsubRegistry::IsReserved(ChannelKind kind, std::string_view channel) const {
  const auto* const reserved = reserved_.load(std::memory_order_relaxed);
  return kind == ChannelKind::kChannel && reserved != nullptr &&
         std::ranges::count(*reserved, channel) > 0;
}

size_t PubsubRegistry::SendToAll(const Channel& channel, Message& message, Audience audience) {
  size_t receivers = 0;
  for (Session* session : channel.subscribers) {
    receivers += session->on_sentinel_port ? 0 : 1;
    if (IsAmong(*session, audience) && message.IsFor(*session))
      outbox_->Send(*session, message.Bytes(session->protocol));
  }
  return receivers;
}

size_t PubsubRegistry::Publish(ChannelKind kind, std::string_view channel, std::string_view text,
                               Audience audience) {
  if (audience < Audience::kSentinelPlain && IsReserved(kind, channel)) return 0;
  size_t receivers = 0;
  const Channels& channels = channels_[static_cast<size_t>(kind)];
  const auto it = channels.find(channel);
  if (it != channels.end()) {
    Message message(kind, {}, channel, text);
    receivers += SendToAll(*it->second, message, audience);
  }
  if (kind == ChannelKind::kShardChannel) return receivers;
  for (const auto& [pattern, subscribed] : channels_[static_cast<size_t>(ChannelKind::kPattern)]) {
    if (!GlobMatch(pattern, channel)) continue;
    Message message(kind, pattern, channel, text);
    receivers += SendToAll(*subscribed, message, audience);
  }
  return receivers;
}

size_t PubsubRegistry::ReceiverCount(ChannelKind kind, std::string_view channel) const {
  if (IsReserved(kind, channel)) return 0;
  const Channels& channels = channels_[static_cast<size_t>(kind)];
  const auto it = channels.find(channel);
  size_t count = it == channels.end() ? 0 : CountReceivers(*it->second);
  if (kind == ChannelKind::kShardChannel) return count;
  for (const auto& [pattern, subscribed] : channels_[static_cast<size_t>(ChannelKind::kPattern)]) {
    if (GlobMatch(pattern, channel)) count += CountReceivers(*subscribed);
  }
  return count;
}

size_t PubsubRegistry::SubscriberCount(ChannelKind kind, std::string_view name) const {
  const Channels& channels = channels_[static_cast<size_t>(kind)];
  const auto it = channels.find(name);
  return it == channels.end() ? 0 : it->second->subscribers.size();
}

void PubsubRegistry::ForEach(ChannelKind kind,
                             const std::function<void(const Channel&)>& visit) const {
  for (const auto& [name, channel] : channels_[static_cast<size_t>(kind)]) visit(*channel);
}

}  // namespace torc
