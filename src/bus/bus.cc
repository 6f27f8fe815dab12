#include "bus/bus.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/log.h"
#include "base/text.h"
#include "bus/bus_state.h"
#include "bus/exposure.h"
#include "net/clock.h"
#include "net/event_loop.h"

namespace torc::cluster {

Bus::State::State(EventLoop* on, BusOptions with, const FrameIdentity& as, BusHandler* tells)
    : loop(on),
      options(std::move(with)),
      identity(as),
      handler(*tells),
      tag_bytes(FrameTagBytes(as)),
      watch(on, [this] { Tick(); }) {
  if (options.bind.empty()) options.bind = {"*", "-::*"};
  TORC_CHECK(identity.self != NodeId(), "a node has an ID");
}

Status Bus::State::Listen() {
  const bool open = identity.authenticator == nullptr && options.tls == nullptr;
  TORC_RETURN_IF_ERROR(
      CheckExposure(options.bind, open ? BusProtection::kNone : BusProtection::kSecretOrTls));
  constexpr int kBacklog = 511;
  uint16_t port = options.port;
  for (std::string_view word : options.bind) {
    const bool optional = StartsWith(word, "-");
    if (optional) word.remove_prefix(1);
    auto listener = Listener::Tcp(loop, word, port, kBacklog,
                                  [this](Stream stream) { Admit(std::move(stream), options.tls); });
    if (listener.ok()) {
      port = listener->port();
      listeners.push_back(std::move(listener).value());
    } else if (!optional) {
      listeners.clear();
      return Status(listener.status()).WithContext("the cluster bus (see 'cluster-port')");
    }
  }
  if (!listeners.empty()) return Status::Ok();
  return Status::IoError("the cluster bus: no address to listen on is available");
}

void Bus::State::Send(NodeId to, const NodeAddress& address, FrameKind kind,
                      std::string_view payload, Lane lane) {
  Peer* const peer = Find(to, address);
  if (peer == nullptr) {
    ++counters.frames_dropped;
    return;
  }
  FrameQueue& queue = peer->QueueFor(kind, lane);
  queue.Add(kind, payload, tag_bytes, &spares);
  const size_t bytes_max =
      kind == FrameKind::kTransfer ? kPeerTransferBytesMax : kPeerWaitingBytesMax;
  if (queue.bytes() > bytes_max) {
    counters.frames_dropped += queue.ShrinkTo(bytes_max, &spares);
    ++counters.overflows;
  }
  if (!std::exchange(peer->to_flush, true)) to_flush.push_back(peer);
}

void Bus::State::Flush() {
  if (!moving.empty()) MoveOn();
  if (std::exchange(some_closed, false)) {
    std::erase_if(talks, [](const auto& talk) { return !talk->open(); });
  }
  for (Peer* peer : to_flush) {
    peer->to_flush = false;
    peer->talk != nullptr ? Write(peer) : Dial(peer);
  }
  to_flush.clear();
}

void Bus::State::Write(Peer* peer) {
  Conversation* const talk = peer->talk;
  const LinkTuning tuning = TuningOf(peer->id);
  talk->SetDistance(tuning.distance_us);
  while (talk->writable() && peer->has_frames()) {
    FrameBlock block = peer->TakeBlock();
    if (tuning.compresses) counters.bytes_saved += block.Compress(&compressor, tag_bytes);
    counters.frames_out += block.frames;
    counters.bytes_out += block.bytes.size();
    talk->Write(std::move(block), &spares);
  }
}

void Bus::State::OnWritable(Conversation* talk) {
  if (talk->peer != nullptr && talk->peer->talk == talk) Write(talk->peer);
}

void Bus::State::OnOpened(Conversation* talk, const OpenedFrame& frame, size_t frame_bytes) {
  ++counters.frames_in;
  counters.bytes_in += frame_bytes;
  const auto plain = frame.kind == FrameKind::kCompressed
                         ? compressor.Expand(frame.payload)
                         : FrameCompressor::Frame{frame.kind, frame.payload};
  if (!plain.has_value()) return OnRefused(talk, BusRefusal::kDamaged, {});
  handler.OnFrame(talk->peer_id(), talk->source(), plain->kind, plain->payload);
}

void Bus::State::OnRefused(Conversation* talk, BusRefusal why, std::string_view detail) {
  ++counters.refused[static_cast<size_t>(why)];
  LogRefusal(*talk, why, detail);
  if (why == BusRefusal::kOtherClusterId && talk->peer != nullptr)
    handler.OnForeign(talk->peer->dialled);
}

void Bus::State::LogRefusal(const Conversation& talk, BusRefusal why, std::string_view detail) {
  const bool is_successor = why == BusRefusal::kOtherNode || why == BusRefusal::kAddressReused;
  if (is_successor && options.expects_successors) return;
  const std::string line = refusals.Line(talk.host(), why, detail, MonotonicNow());
  if (!line.empty()) Log(LogLevel::kWarning, "%s", line.c_str());
}

Bus::Bus(EventLoop* loop, BusOptions options, const FrameIdentity& identity, BusHandler* handler)
    : state_(std::make_unique<State>(loop, std::move(options), identity, handler)) {}

Bus::~Bus() = default;

Status Bus::Listen() {
  return state_->Listen();
}

void Bus::ShareListeners(Bus* other) {
  state_->guests[other->state_->identity.self] = other->state_.get();
  other->state_->options.tls = state_->options.tls;
}

uint16_t Bus::port() const {
  return state_->listeners.empty() ? state_->options.port : state_->listeners.front().port();
}

void Bus::Send(NodeId to, const NodeAddress& address, FrameKind kind, std::string_view payload,
               Lane lane) {
  state_->Send(to, address, kind, payload, lane);
}

void Bus::Flush() {
  state_->Flush();
}

void Bus::Tune(NodeId peer, const LinkTuning& tuning) {
  if (tuning == LinkTuning()) {
    state_->tunings.erase(peer);
  } else {
    state_->tunings[peer] = tuning;
  }
}

void Bus::ReleaseRoom() {
  state_->compressor = {};
  state_->spares = {};
}

size_t Bus::WaitingBytes(NodeId peer) const {
  const Peer* const known = state_->FindKnown(peer);
  return known == nullptr ? 0 : known->waiting_bytes();
}

bool Bus::FailsToReach(NodeId peer) const {
  const Peer* const known = state_->FindKnown(peer);
  return known != nullptr && known->talk == nullptr && known->dial_failures > 1;
}

bool Bus::Connected(NodeId peer) const {
  const Peer* const known = state_->FindKnown(peer);
  return known != nullptr && known->talk != nullptr;
}

std::vector<ConnectedPeer> Bus::ConnectedPeers() const {
  std::vector<ConnectedPeer> connected;
  for (const auto& [id, peer] : state_->peers) {
    if (peer->talk == nullptr) continue;
    connected.push_back({id, peer->talk->session().value(), peer->cluster_id.value_or(0),
                         peer->talk->peer_shard_count()});
  }
  return connected;
}

uint64_t Bus::link_changes() const {
  return state_->link_changes;
}

std::optional<NodeId> Bus::NodeAt(const NodeAddress& address) const {
  return state_->NodeAt(address);
}

std::optional<uint64_t> Bus::PeerClusterId(NodeId peer) const {
  const Peer* const known = state_->FindKnown(peer);
  return known == nullptr ? std::nullopt : known->cluster_id;
}

void Bus::SetClusterId(uint64_t cluster_id) {
  if (std::exchange(state_->identity.cluster_id, cluster_id) == cluster_id) return;
  for (const auto& talk : state_->talks) talk->SetClusterId(cluster_id);
}

void Bus::SetVersionMin(uint8_t version) {
  if (std::exchange(state_->identity.versions.min, version) == version) return;
  for (const auto& talk : state_->talks) talk->SetVersionMin(version);
}

void Bus::Forget(NodeId peer) {
  state_->tunings.erase(peer);
  state_->Forget(peer);
}

void Bus::SetTls(const TlsContext* tls) {
  state_->options.tls = tls;
  for (const auto& [id, guest] : state_->guests)
    guest->loop->Post([to = guest, tls] { to->options.tls = tls; });
}

std::string Bus::OwnHost() const {
  for (const auto& talk : state_->talks) {
    if (talk->open() && talk->introduced()) return talk->own_host();
  }
  return {};
}

const BusCounters& Bus::counters() const {
  return state_->counters;
}

std::vector<BusLink> Bus::Links() const {
  std::vector<BusLink> links;
  for (const auto& talk : state_->talks) {
    if (!talk->open() || !talk->introduced()) continue;
    BusLink link{.node = talk->peer_id(),
                 .dialled = talk->dialled() == Dialled::kByUs,
                 .created = talk->created()};
    link.send_buffer_used_bytes = link.send_buffer_allocated_bytes = talk->pending_bytes();
    if (talk->peer != nullptr && talk->peer->talk == talk.get()) {
      const Peer& peer = *talk->peer;
      link.send_buffer_used_bytes += peer.queued_bytes();
      link.send_buffer_allocated_bytes += peer.frames.allocated_bytes() +
                                          peer.bulk.allocated_bytes() +
                                          peer.transfers.allocated_bytes();
    }
    links.push_back(link);
  }
  return links;
}

}  // namespace torc::cluster
