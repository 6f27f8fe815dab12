// Who is connected, and how it came to it: dialling, introductions, ends.
//
// A node dials only when it has no connection to the peer. Two that dial each other at the same
// time may end up with two connections; then each stays with the one that it began to write to. Who
// finds, when the peer answers its dial, that the peer has got through meanwhile, drops its own
// before it has confirmed it. The other side has then confirmed its one, so never both are dropped.

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "bus/bus_state.h"
#include "net/address_book.h"
#include "net/clock.h"

namespace torc::cluster {
namespace {

// From a connection to the peer's hello.
constexpr int64_t kIntroductionUs = 2'000'000;
// From the dial to the connection. The kernel repeats a lost first packet after a second only, so a
// new dial finds out earlier that a cut is over.
constexpr int64_t kConnectUs = 500'000;
constexpr int64_t kDialPauseUsMin = 50'000;
constexpr int64_t kDialPauseUsMax = 500'000;
constexpr int kFailuresToTell = 4;
// A process that is killed ends the connections that it has accepted, too, but accepts no more.
constexpr int kUnexplainedEndsToTell = 3;
constexpr uint64_t kWatchPeriodMs = 50;
// Connections that have not introduced themselves, at a time.
constexpr size_t kUnknownTalksMax = 1024;

std::string TextOf(const NodeAddress& address) {
  return address.host + ':' + std::to_string(address.bus_port);
}

bool IsSamePlace(const NodeAddress& a, const NodeAddress& b) {
  return a.bus_port == b.bus_port && a.host == b.host;
}

// Nearly always what is known already. A name is looked up while the name servers answer: if the
// peer has dialled this node, it may be needed much later.
void Remember(const NodeAddress& address, NodeAddress* known) {
  if (IsSamePlace(address, *known)) return;
  *known = address;
  AddressBook::OfProcess()->Learn(address.host);
}

bool IsUnknown(const Conversation& talk) {
  return talk.open() && !talk.introduced() && talk.dialled() == Dialled::kByPeer;
}

}  // namespace

Peer* Bus::State::FindKnown(NodeId id) {
  const auto found = peers.find(id);
  return found == peers.end() ? nullptr : found->second.get();
}

Peer* Bus::State::Find(NodeId to, const NodeAddress& address) {
  if (to == identity.self) return nullptr;
  const bool has_address = address.bus_port != 0;
  if (to == NodeId()) {
    if (!has_address) return nullptr;
    const std::string text = TextOf(address);
    const auto known = known_at.find(text);
    if (known != known_at.end()) return FindKnown(known->second);
    auto& stranger = strangers[text];
    if (stranger == nullptr) stranger = std::make_unique<Peer>(Peer{.address = address});
    return stranger.get();
  }
  auto& peer = peers[to];
  if (peer == nullptr) peer = std::make_unique<Peer>(Peer{.id = to});
  // A dial to another address goes on: gossip may know two names for a node, and take turns.
  if (has_address) Remember(address, &peer->address);
  return peer->talk == nullptr && peer->address.bus_port == 0 ? nullptr : peer.get();
}

std::optional<NodeId> Bus::State::NodeAt(const NodeAddress& address) const {
  const std::string text = TextOf(address);
  if (own_addresses.contains(text)) return identity.self;
  const auto known = known_at.find(text);
  return known == known_at.end() ? std::nullopt : std::optional(known->second);
}

void Bus::State::Watch() {
  if (!watch.active()) watch.StartRepeating(kWatchPeriodMs);
}

void Bus::State::Dial(Peer* peer) {
  if (peer->dialling() || !peer->has_frames()) return;
  Watch();
  const MonoUs now = MonotonicNow();
  if (now < peer->dial_again) return;
  peer->dialled = peer->address;
  const bool open = identity.authenticator == nullptr && options.tls == nullptr;
  auto dialled = Connector::Dial(
      loop, peer->dialled.host, peer->dialled.bus_port,
      open ? Connector::Reach::kThisMachine : Connector::Reach::kAnywhere,
      [this, peer](StatusOr<Stream> stream) { OnDialled(peer, std::move(stream)); });
  if (!dialled.ok()) return DialFailed(peer, dialled.status());
  peer->connector = std::move(dialled).value();
  peer->dial_deadline = now + kConnectUs + 2 * TuningOf(peer->id).distance_us;
}

void Bus::State::OnDialled(Peer* peer, StatusOr<Stream> stream) {
  if (stream.ok()) {
    const DialTarget target{Dialled::kByUs, peer->id, peer->dialled};
    talks.push_back(std::make_unique<Conversation>(this, identity, target,
                                                   std::move(stream).value(), options.tls));
    peer->dial_deadline = MonotonicNow() + kIntroductionUs;
    peer->greeting = talks.back().get();
    peer->greeting->peer = peer;
    return;
  }
  const bool refused = stream.status().code() == StatusCode::kUnavailable;
  const NodeId id = peer->id;
  peer->unexplained_ends = 0;
  const bool say_reset = refused && id != NodeId() && !std::exchange(peer->said_reset, true);
  DialFailed(peer, stream.status());
  if (say_reset) handler.OnPeerReset(id);
}

void Bus::State::DialFailed(Peer* peer, const Status& why) {
  const int doublings = std::min(peer->dial_failures++, 10);
  const bool moved = !IsSamePlace(peer->address, peer->dialled);
  const int64_t pause_us = moved ? 0 : std::min(kDialPauseUsMin << doublings, kDialPauseUsMax);
  peer->dial_again = MonotonicNow() + pause_us;
  // Once for each outage that lasts.
  const LogLevel level = doublings == kFailuresToTell ? LogLevel::kNotice : LogLevel::kVerbose;
  Log(level, "Cluster bus: %s", why.message().c_str());
  DropFrames(peer);
}

void Bus::State::DropFrames(Peer* peer) {
  counters.frames_dropped += peer->urgent.Clear(&spares) + peer->frames.Clear(&spares) +
                             peer->bulk.Clear(&spares) + peer->transfers.Clear(&spares);
}

Conversation* Bus::State::Admit(Stream stream, const TlsContext* tls) {
  const auto unknown = [](const auto& talk) { return IsUnknown(*talk); };
  if (static_cast<size_t>(std::count_if(talks.begin(), talks.end(), unknown)) >= kUnknownTalksMax) {
    // Nodes introduce themselves at once: the oldest is none.
    Conversation* const oldest = std::find_if(talks.begin(), talks.end(), unknown)->get();
    OnRefused(oldest, BusRefusal::kCrowd, {});
    Drop(oldest);
  }
  talks.push_back(
      std::make_unique<Conversation>(this, identity, DialTarget{}, std::move(stream), tls));
  talks.back()->deadline = MonotonicNow() + kIntroductionUs;
  Watch();
  return talks.back().get();
}

bool Bus::State::OnOtherReceiver(Conversation* talk, NodeId receiver, std::string_view hello) {
  const auto guest = guests.find(receiver);
  if (guest != guests.end()) moving.push_back({talk, guest->second, std::string(hello)});
  return guest != guests.end();
}

void Bus::State::MoveOn() {
  for (Moving& next : std::exchange(moving, {})) {
    if (!next.talk->open()) continue;
    some_closed = true;
    next.talk->MoveTo(next.to->loop, [to = next.to, hello = std::move(next.hello)](Stream stream) {
      to->Adopt(std::move(stream), hello);
    });
  }
}

void Bus::State::Adopt(Stream stream, std::string_view hello) {
  Admit(std::move(stream), nullptr)->TakeFirstBytes(hello);
}

// The cluster id is taken from the connection that stays: one that is dropped may have the peer's word
// from before it had an id, and never gets the next.
void Bus::State::NoteLink(Peer* peer) {
  ++link_changes;
  if (peer->talk != nullptr) peer->cluster_id = peer->talk->peer_cluster_id();
}

void Bus::State::Identify(Peer* stranger, Peer* peer) {
  if (peer->address.bus_port == 0) peer->address = stranger->address;
  peer->urgent.Append(&stranger->urgent);
  peer->frames.Append(&stranger->frames);
  peer->bulk.Append(&stranger->bulk);
  peer->transfers.Append(&stranger->transfers);
  const std::string text = TextOf(stranger->address);
  known_at[text] = peer->id;
  std::erase(to_flush, stranger);
  strangers.erase(text);
}

void Bus::State::OnIntroduced(Conversation* talk) {
  const NodeId id = talk->peer_id();
  auto& entry = peers[id];
  if (entry == nullptr) entry = std::make_unique<Peer>(Peer{.id = id});
  Peer* const peer = entry.get();
  talk->deadline = MonotonicNow() + kConnectUs + kIntroductionUs;
  peer->said_reset = false;
  peer->dial_failures = 0;
  peer->unexplained_ends = 0;
  peer->dial_again = MonoUs();
  talk->dialled() == Dialled::kByUs ? BeginDialled(talk, peer) : BeginAccepted(talk, peer);
  NoteLink(peer);
  if (peer->talk != nullptr) Write(peer);
}

void Bus::State::OnClusterId(Conversation* talk) {
  if (talk->peer != nullptr) NoteLink(talk->peer);
}

void Bus::State::BeginDialled(Conversation* talk, Peer* peer) {
  talk->peer->greeting = nullptr;
  if (talk->peer != peer) Identify(talk->peer, peer);
  talk->peer = peer;
  if (peer->talk != nullptr) return Drop(talk);
  peer->talk = talk;
  talk->Confirm();
}

void Bus::State::BeginAccepted(Conversation* talk, Peer* peer) {
  // The peer dials only when it has no connection: an earlier one is dead, unless we have dialled
  // the peer at the same time.
  const MonoUs now = MonotonicNow();
  for (const auto& other : talks) {
    const bool crossed = other->dialled() == Dialled::kByUs && now < other->deadline;
    if (other->open() && other->peer == peer && !crossed) Drop(other.get());
  }
  talk->peer = peer;
  if (peer->talk == nullptr) peer->talk = talk;
  peer->connector.Cancel();
  if (peer->greeting != nullptr) Drop(peer->greeting);
  AddressBook::OfProcess()->Learn(peer->address.host);  // it may have moved
}

bool Bus::State::OnOwnHello(SessionId session) {
  const auto own = std::find_if(talks.begin(), talks.end(), [session](const auto& talk) {
    return talk->open() && talk->dialled() == Dialled::kByUs && talk->session() == session;
  });
  if (own == talks.end()) return false;
  Peer* const peer = (*own)->peer;
  const NodeAddress address = peer->dialled;
  Drop(own->get());
  own_addresses.insert(TextOf(address));
  if (peer->id != NodeId()) peer->connector.DeferAddress();
  peer->dial_failures = kFailuresToTell + 1;  // that is no outage
  DialFailed(peer, Status::AlreadyExists(TextOf(address) + " is this node itself"));
  handler.OnSelf(address);
  return true;
}

void Bus::State::Detach(Conversation* talk) {
  some_closed = true;
  Peer* const peer = std::exchange(talk->peer, nullptr);
  if (peer == nullptr) return;
  if (peer->greeting == talk) peer->greeting = nullptr;
  if (peer->talk != talk) return;
  const auto other = std::find_if(talks.begin(), talks.end(), [peer](const auto& each) {
    return each->open() && each->introduced() && each->peer == peer;
  });
  peer->talk = other == talks.end() ? nullptr : other->get();
  NoteLink(peer);
  if (peer->talk == nullptr)
    std::erase_if(known_at, [peer](const auto& each) { return each.second == peer->id; });
  if (peer->has_frames() && !std::exchange(peer->to_flush, true)) to_flush.push_back(peer);
}

void Bus::State::Drop(Conversation* talk) {
  talk->Close();
  Detach(talk);
}

void Bus::State::OnEnded(Conversation* talk, ConversationEnd end) {
  Peer* const peer = talk->peer;
  const bool greeted = peer != nullptr && peer->greeting == talk;
  Detach(talk);
  if (greeted) {
    if (end == ConversationEnd::kByPeer) OnTurnedAway(*talk, peer);
    peer->connector.DeferAddress();
    return DialFailed(peer, Status::Unavailable(TextOf(peer->dialled) + " did not let us in"));
  }
  const bool lost = peer != nullptr && peer->talk == nullptr && end == ConversationEnd::kByPeer;
  if (lost && !std::exchange(peer->said_reset, true)) handler.OnPeerReset(peer->id);
}

void Bus::State::OnTurnedAway(const Conversation& talk, Peer* peer) {
  ++counters.refused[static_cast<size_t>(BusRefusal::kTurnedAway)];
  if (const std::optional<BusRefusal> why = talk.peer_refusal()) {
    LogRefusal(talk, *why == BusRefusal::kOtherNode ? BusRefusal::kAddressReused : *why, {});
  } else if (++peer->unexplained_ends >= kUnexplainedEndsToTell) {
    LogRefusal(talk, BusRefusal::kTurnedAway, {});
  }
}

void Bus::State::Forget(NodeId id) {
  Peer* const peer = FindKnown(id);
  if (peer == nullptr) return;
  for (const auto& talk : talks) {
    if (talk->peer == peer) Drop(talk.get());
  }
  DropFrames(peer);
  std::erase(to_flush, peer);
  peers.erase(id);
}

bool Bus::State::WatchDial(Peer* peer, MonoUs now) {
  if (!peer->dialling()) {
    if (peer->talk != nullptr || !peer->has_frames()) return false;
    Dial(peer);
    return true;
  }
  if (peer->connector.looking_up())
    peer->dial_deadline = now + kConnectUs + 2 * TuningOf(peer->id).distance_us;
  if (now < peer->dial_deadline) return true;
  peer->connector.DeferAddress();
  peer->connector.Cancel();
  if (peer->greeting != nullptr) Drop(peer->greeting);
  DialFailed(peer, Status::Unavailable(TextOf(peer->dialled) + " does not answer"));
  peer->dial_again = MonoUs();  // that was pause enough
  return false;
}

void Bus::State::Tick() {
  const MonoUs now = MonotonicNow();
  bool more = false;
  for (const auto& talk : talks) {
    if (!IsUnknown(*talk)) continue;
    if (now < talk->deadline) {
      more = true;
      continue;
    }
    OnRefused(talk.get(), BusRefusal::kSilent, {});
    Drop(talk.get());
  }
  for (const auto& [id, peer] : peers) more |= WatchDial(peer.get(), now);
  for (const auto& [address, stranger] : strangers) more |= WatchDial(stranger.get(), now);
  if (!more) watch.Stop();
}

}  // namespace torc::cluster
