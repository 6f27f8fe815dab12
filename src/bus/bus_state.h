#pragma once

// For bus.cc and bus_peers.cc only: what the bus is made of.

#include <map>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "bus/bus.h"
#include "bus/conversation.h"
#include "bus/frame_queue.h"
#include "bus/refusal_log.h"
#include "net/connector.h"
#include "net/listener.h"
#include "net/timer.h"

namespace torc::cluster {

// Somebody to send to. At most one of connector, greeting and talk is there.
struct Peer {
  NodeId id{};                       // 0: whoever answers at the address
  NodeAddress address{};             // where to dial; bus_port 0: not known
  FrameQueue urgent{};               // go first
  FrameQueue frames{};               // the usual ones
  FrameQueue bulk{};                 // takes turns with them
  FrameQueue transfers{};            // go last
  NodeAddress dialled{};             // where the last dial went
  Connector connector{};             // dials
  Conversation* greeting = nullptr;  // dialled, not introduced yet
  Conversation* talk = nullptr;      // what is written to
  MonoUs dial_deadline{};
  MonoUs dial_again{};       // not before
  int dial_failures = 0;     // since the last success
  int unexplained_ends = 0;  // consecutive dials that it accepted and ended without a reason
  std::optional<uint64_t> cluster_id{};
  bool to_flush = false;  // in State::to_flush
  bool said_reset = false;
  bool bulk_is_next = false;

  bool dialling() const { return connector.active() || greeting != nullptr; }
  bool has_frames() const { return queued_bytes() > 0; }
  size_t queued_bytes() const {
    return urgent.bytes() + frames.bytes() + bulk.bytes() + transfers.bytes();
  }
  size_t waiting_bytes() const {
    return queued_bytes() + (talk == nullptr ? 0 : talk->pending_bytes());
  }
  FrameQueue& QueueFor(FrameKind kind, Lane lane) {
    if (kind == FrameKind::kTransfer) return transfers;
    if (lane == Lane::kUrgent) return urgent;
    return lane == Lane::kBulk ? bulk : frames;
  }
  FrameBlock TakeBlock() {
    if (!urgent.empty()) return urgent.Take();
    const bool is_bulk = !bulk.empty() && (bulk_is_next || frames.empty());
    bulk_is_next = !is_bulk;
    if (is_bulk) return bulk.Take();
    return (frames.empty() ? transfers : frames).Take();
  }
};

class Bus::State final : public ConversationOwner {
 public:
  State(EventLoop* loop, BusOptions options, const FrameIdentity& identity, BusHandler* handler);

  // --- bus.cc
  Status Listen();
  void Send(NodeId to, const NodeAddress& address, FrameKind kind, std::string_view payload,
            Lane lane);
  void Flush();
  void Write(Peer* peer);
  LinkTuning TuningOf(NodeId peer) const {
    const auto found = tunings.find(peer);
    return found == tunings.end() ? LinkTuning() : found->second;
  }
  void OnWritable(Conversation* talk) override;
  void OnOpened(Conversation* talk, const OpenedFrame& frame, size_t frame_bytes) override;
  void OnRefused(Conversation* talk, BusRefusal why, std::string_view detail) override;
  void LogRefusal(const Conversation& talk, BusRefusal why, std::string_view detail);

  // --- bus_peers.cc: who is connected, and how it came to it
  // Null: there is no way to that peer.
  Peer* Find(NodeId to, const NodeAddress& address);
  Peer* FindKnown(NodeId id);
  std::optional<NodeId> NodeAt(const NodeAddress& address) const;
  void Dial(Peer* peer);
  void OnDialled(Peer* peer, StatusOr<Stream> stream);
  void DialFailed(Peer* peer, const Status& why);
  // Begins a conversation that the peer has dialled. `tls` null: plain, or the handshake is done.
  Conversation* Admit(Stream stream, const TlsContext* tls);
  bool OnOtherReceiver(Conversation* talk, NodeId receiver, std::string_view hello) override;
  void MoveOn();
  // Takes a connection that another bus has accepted, and from which it has read `hello`.
  void Adopt(Stream stream, std::string_view hello);
  void NoteLink(Peer* peer);
  void OnIntroduced(Conversation* talk) override;
  void OnClusterId(Conversation* talk) override;
  void BeginDialled(Conversation* talk, Peer* peer);
  void BeginAccepted(Conversation* talk, Peer* peer);
  // The stranger has turned out to be `peer`, and ceases to be.
  void Identify(Peer* stranger, Peer* peer);
  bool OnOwnHello(SessionId session) override;
  void OnEnded(Conversation* talk, ConversationEnd end) override;
  void OnTurnedAway(const Conversation& talk, Peer* peer);
  // Closes it without a word, and takes it from its peer.
  void Drop(Conversation* talk);
  void Detach(Conversation* talk);
  void Forget(NodeId id);
  // Looks after deadlines as long as there are any.
  void Watch();
  void Tick();
  // Whether there is still something to look after.
  bool WatchDial(Peer* peer, MonoUs now);
  // Whatever waits for the peer is lost.
  void DropFrames(Peer* peer);

  EventLoop* const loop;
  BusOptions options;
  FrameIdentity identity;
  BusHandler& handler;
  const size_t tag_bytes;
  BusCounters counters;
  std::vector<Listener> listeners;
  SpareBlocks spares;
  FrameCompressor compressor;
  std::map<NodeId, LinkTuning> tunings;  // without the usual one
  RefusalLog refusals;
  Timer watch;

  std::unordered_map<NodeId, std::unique_ptr<Peer>> peers;
  // By "host:port": seeds of which nobody knows yet who they are …
  std::unordered_map<std::string, std::unique_ptr<Peer>> strangers;
  // … and those of which we do, while they are connected.
  std::unordered_map<std::string, NodeId> known_at;
  std::unordered_set<std::string> own_addresses;  // where a dial has reached this process
  std::vector<Peer*> to_flush;
  // All conversations. Those that are closed are destroyed by the next Flush.
  std::vector<std::unique_ptr<Conversation>> talks;
  bool some_closed = false;
  uint64_t link_changes = 0;

  // The buses of ShareListeners, and the connections that go to them with the next Flush.
  struct Moving {
    Conversation* talk;
    State* to;
    std::string hello;
  };
  std::unordered_map<NodeId, State*> guests;
  std::vector<Moving> moving;
};

}  // namespace torc::cluster
