#pragma once

// The cluster's bus: carries frames between nodes, over one TCP port, on the event loop of one
// thread.
//
//   A turn     The driver runs the loop (EventLoop::RunOnce); handlers are called within it and may
//              Send. Then it does what else is due, says Flush, and ends the turn. Flush writes
//              what was sent to each peer, normally with one system call for each.
//   Peers      are known by their node ID, not by their address: whoever comes back at another one
//              is the same peer. A node that has something for a peer dials it, unless there is a
//              connection already, whoever dialled that.
//   Order      Frames to a peer arrive in the order in which they were sent, while the connection
//              lasts. Only transfers, in order among themselves, let all others overtake them, so
//              that a heartbeat does not wait behind a snapshot. Nothing overtakes a frame that is
//              on its way, so a snapshot is best sent in pieces of 256 KB: beside one that fills a
//              link of 1 Gbit/s a ping takes 4 ms, with pieces of 1 MB 9. Frames of Lane::kBulk,
//              in order among themselves too, take turns with the usual ones, and have a limit of
//              their own: clients decide how many there are. Those of Lane::kUrgent overtake all.
//   Losses     The protocols above repeat what is lost, so the bus may lose frames: those that were
//              on their way when a connection ended, those that waited for a dial that failed, and
//              the oldest ones for a peer that reads too slowly. Losses are counted.
//   Protection Every connection begins with hellos (cluster/wire/wire_frame.h) and draws session numbers
//              of its own, so what was recorded on one is worth nothing on another. Without a
//              secret and without TLS there is nothing but loopback: see exposure.h.
//              Hellos carry the cluster id, and nodes with different ones refuse each other. A
//              node that gets its id later tells its peers before it sends them anything else.

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/gossip/gossip_types.h"
#include "cluster/ids.h"
#include "cluster/wire/wire_frame.h"
#include "torc/status.h"

namespace torc {
class EventLoop;
class TlsContext;
}  // namespace torc

namespace torc::cluster {

// All calls come from within EventLoop::RunOnce. They may call the bus, but not destroy it.
class BusHandler {
 public:
  // `source` is where the sender can be reached: the address that was dialled. Of a connection that
  // the sender dialled only the host is known, and bus_port is 0; answers to it find their way as
  // long as the connection lasts. The payload dies when the call returns.
  virtual void OnFrame(NodeId from, const NodeAddress& source, FrameKind kind,
                       std::string_view payload) = 0;
  // The peer's process has ended, by all appearances: its last connection was closed or reset, or
  // its host refuses new ones. Said once, until it is connected again. Silence is not reported; but
  // what one side has given up during a cut may look like an end to the other when the cut is over.
  virtual void OnPeerReset(NodeId peer) = 0;
  // Who answers at an address that was dialled for node 0 is this very process.
  virtual void OnSelf(const NodeAddress& address) = 0;
  // Who answers at an address that was dialled belongs to another cluster of this name and secret.
  virtual void OnForeign(const NodeAddress& /*address*/) {}

 protected:
  ~BusHandler() = default;
};

struct BusOptions {
  // As the directive `bind` has them: addresses or host names, "*" and "::*" for all, with a "-" in
  // front if it does not matter that one is not available. None: all.
  std::vector<std::string> bind{"127.0.0.1"};
  uint16_t port = 0;  // 0: the system chooses
  // Null: no TLS. Else every connection uses it, and both sides must present a certificate that the
  // other trusts: made with TlsClientCertificates::kYes. Must outlive the bus or a SetTls.
  const TlsContext* tls = nullptr;
  // Nodes have no disks, so another one at a known address is an ordinary restart, and is not logged.
  bool expects_successors = false;
};

// Why a frame, or a whole connection, was not let in.
enum class BusRefusal : uint8_t {
  kDamaged,         // not a frame, or not with our secret
  kOtherCluster,    // the node of a cluster with another name, or other key tags
  kOtherNode,       // meant for somebody else: the address belongs to another node now
  kReplayed,        // heard before
  kVersion,         // no common version of the payloads
  kTls,             // the handshake failed
  kSilent,          // connected, and did not introduce itself in time
  kCrowd,           // too many that have not introduced themselves
  kTurnedAway,      // the other way round: a peer has not let us in
  kOtherClusterId,  // the node of another cluster with the same name and secret
  kAddressReused,   // the other end of kOtherNode
  kUnproven,  // without a secret: it knows no password of the cluster, and has not been a member
};
inline constexpr size_t kBusRefusals = 12;

struct BusCounters {
  uint64_t frames_in = 0;  // without hellos
  uint64_t frames_out = 0;
  uint64_t bytes_in = 0;  // of frames, as on the wire without TLS
  uint64_t bytes_out = 0;
  uint64_t bytes_saved = 0;     // by compressing frames before they were sent
  uint64_t frames_dropped = 0;  // for a peer that was slow or could not be reached
  uint64_t overflows = 0;       // times that one was so slow
  std::array<uint64_t, kBusRefusals> refused{};

  uint64_t refusals(BusRefusal why) const { return refused[static_cast<size_t>(why)]; }
};

// A connection, as CLUSTER LINKS shows it.
struct BusLink {
  NodeId node;
  bool dialled = false;  // by us ("to"), or by the peer ("from")
  UnixMs created;
  size_t send_buffer_allocated_bytes = 0;
  size_t send_buffer_used_bytes = 0;
};

// A node with which frames can be exchanged right now.
struct ConnectedPeer {
  NodeId node;
  uint64_t link = 0;         // identifies the connection
  uint64_t cluster_id = 0;   // 0: it has none, or its release tells none
  uint16_t shard_count = 0;  // 0: its release has no streams for shards
};

// How the link to a node of another site differs from the usual one.
struct LinkTuning {
  int64_t distance_us = 0;  // its timeouts allow for this round trip
  bool compresses = false;  // if the peer's release can expand frames
  bool operator==(const LinkTuning&) const = default;
};

enum class Lane : uint8_t { kUsual, kBulk, kUrgent };

// What waits for one peer in one lane, at most. Beyond it the oldest frames are dropped.
inline constexpr size_t kPeerWaitingBytesMax = size_t{32} << 20;
// The same for transfers: reached only by a driver that does not hold transfers back.
inline constexpr size_t kPeerTransferBytesMax = size_t{256} << 20;

// What a node needs of the network: the Bus, or a simulation of it.
class Transport {
 public:
  virtual ~Transport() = default;

  // The port that is listened on.
  virtual uint16_t port() const = 0;

  // Sends a frame with the next Flush, or once there is a connection. `to` 0: whoever is at the
  // address. An address without bus_port is not dialled: then the last known one is. The payload is
  // copied, and at most kFramePayloadMax long.
  virtual void Send(NodeId to, const NodeAddress& address, FrameKind kind, std::string_view payload,
                    Lane lane = Lane::kUsual) = 0;
  // Writes what was sent. Not within RunOnce.
  virtual void Flush() = 0;
  // Frees the blocks that are kept for the next frames.
  virtual void ReleaseRoom() = 0;

  // Bytes sent to the peer that the kernel has not taken yet: hold back transfers above a few
  // megabytes. They shrink within RunOnce, which returns then.
  virtual size_t WaitingBytes(NodeId peer) const = 0;
  // Whether frames can be exchanged right now.
  virtual bool Connected(NodeId peer) const = 0;
  virtual std::vector<ConnectedPeer> ConnectedPeers() const = 0;
  // Grows whenever the result of ConnectedPeers changes.
  virtual uint64_t link_changes() const = 0;
  // Not connected, and the last dials have failed.
  virtual bool FailsToReach(NodeId peer) const = 0;
  // Who has answered a frame for node 0 at the address, while it is connected; this node, too.
  virtual std::optional<NodeId> NodeAt(const NodeAddress& address) const = 0;
  // The cluster id that the peer told last, 0 if it has none yet. Nothing if it has never been
  // connected, or its release tells none.
  virtual std::optional<uint64_t> PeerClusterId(NodeId peer) const = 0;
  // This node belongs to a cluster from now on. Not within RunOnce.
  virtual void SetClusterId(uint64_t cluster_id) = 0;
  // Refuses peers that speak only lower versions of frames, also those that are connected.
  virtual void SetVersionMin(uint8_t /*version*/) {}
  // Holds for later connections to the peer too.
  virtual void Tune(NodeId /*peer*/, const LinkTuning& /*tuning*/) {}

  // This machine's address as a connected peer reaches it; empty without a peer.
  virtual std::string OwnHost() const = 0;

  virtual const BusCounters& counters() const = 0;
  virtual std::vector<BusLink> Links() const = 0;
};

// All calls on the loop's thread, or before it runs.
class Bus final : public Transport {
 public:
  // The loop, the handler and identity.authenticator outlive the bus. identity.session is not used:
  // each connection draws its own.
  Bus(EventLoop* loop, BusOptions options, const FrameIdentity& identity, BusHandler* handler);
  ~Bus() override;
  Bus(const Bus&) = delete;
  Bus& operator=(const Bus&) = delete;

  // Begins to accept connections. The message of an error is for the operator.
  Status Listen();
  // From now on the connections that are meant for `other`, a bus of this process that does not listen,
  // are moved to its loop; and it uses this one's TLS context. Before either loop runs.
  void ShareListeners(Bus* other);
  // --- Transport
  uint16_t port() const override;
  void Send(NodeId to, const NodeAddress& address, FrameKind kind, std::string_view payload,
            Lane lane = Lane::kUsual) override;
  void Flush() override;
  void ReleaseRoom() override;
  size_t WaitingBytes(NodeId peer) const override;
  bool Connected(NodeId peer) const override;
  std::vector<ConnectedPeer> ConnectedPeers() const override;
  uint64_t link_changes() const override;
  bool FailsToReach(NodeId peer) const override;
  std::optional<NodeId> NodeAt(const NodeAddress& address) const override;
  std::optional<uint64_t> PeerClusterId(NodeId peer) const override;
  void SetClusterId(uint64_t cluster_id) override;
  void SetVersionMin(uint8_t version) override;
  void Tune(NodeId peer, const LinkTuning& tuning) override;
  std::string OwnHost() const override;
  const BusCounters& counters() const override;
  std::vector<BusLink> Links() const override;

  // The peer has left the cluster: drops its connections and what waits for it.
  void Forget(NodeId peer);
  // New connections use another context from now on, for a changed certificate.
  void SetTls(const TlsContext* tls);

 private:
  class State;
  std::unique_ptr<State> state_;
};

}  // namespace torc::cluster
