#pragma once

// One connection of the bus, from its first byte to its end: the hellos, what is read and what is
// written.
//
//   who dialled        who accepted
//   hello       ─►                     echoes nothing yet: proves nothing
//               ◄─     hello           names our session: the peer is introduced
//   hello       ─►                     the same for the other side
//   frames      ◄─►    frames
//
// Each end draws a random session for each connection, so that a frame opens on the connection that
// it was made for and on no other, whatever the clocks say.
//
// An end that refuses the first hello sends the reason before it closes, so that the other can tell a
// refusal from a process that was killed.

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "bus/bus.h"
#include "bus/frame_queue.h"
#include "bus/frame_stream.h"
#include "net/stream.h"

namespace torc::cluster {

struct Peer;
class Conversation;

enum class ConversationEnd : uint8_t {
  kByPeer,   // closed or reset
  kSilence,  // what we sent is not acknowledged
  kByUs,     // refused
};

// All calls but those of a Flush come from within RunOnce.
class ConversationOwner {
 public:
  // We know who the peer is. Who dialled says Confirm, or closes the conversation: then the peer
  // has never taken it for one.
  virtual void OnIntroduced(Conversation* talk) = 0;
  // A peer that is introduced has repeated its hello, with the cluster id that it has by now.
  virtual void OnClusterId(Conversation* talk) = 0;
  virtual void OnOpened(Conversation* talk, const OpenedFrame& frame, size_t frame_bytes) = 0;
  // More can be written.
  virtual void OnWritable(Conversation* talk) = 0;
  // A frame, or the whole connection, is not let in. In the latter case OnEnded follows.
  virtual void OnRefused(Conversation* talk, BusRefusal why, std::string_view detail) = 0;
  // Somebody with our node ID greets us in this session. Returns whether that is ourselves.
  virtual bool OnOwnHello(SessionId session) = 0;
  // The first frame is for another receiver. Returns whether the owner will pass the connection on
  // with MoveTo; nothing more is read then.
  virtual bool OnOtherReceiver(Conversation* talk, NodeId receiver, std::string_view hello) = 0;
  // It is closed, but still there: the owner destroys it later. Not said after a Close.
  virtual void OnEnded(Conversation* talk, ConversationEnd end) = 0;

 protected:
  ~ConversationOwner() = default;
};

enum class Dialled : bool { kByPeer, kByUs };

// Whom we have dialled; of a connection that the peer dialled, nothing.
struct DialTarget {
  Dialled dialled = Dialled::kByPeer;
  NodeId id{};  // 0: whoever is there
  NodeAddress address{};
};

class Conversation final : private StreamHandler {
 public:
  // `tls` null: plain.
  Conversation(ConversationOwner* owner, const FrameIdentity& identity, const DialTarget& target,
               Stream stream, const TlsContext* tls);
  Conversation(const Conversation&) = delete;
  Conversation& operator=(const Conversation&) = delete;

  void Confirm() { SendHello(); }
  // Tells the peer, or refuses it if it belongs to another cluster.
  void SetClusterId(uint64_t cluster_id);
  // The next frame of a lower version ends the connection.
  void SetVersionMin(uint8_t version) { identity_.versions.min = version; }
  // The kernel allows for this round trip before it gives the connection up.
  void SetDistance(int64_t distance_us);
  // Whether a block may be written.
  bool writable() const { return introduced_ && !blocked_ && stream_.open(); }
  // Seals the block and sends it; what the kernel does not take at once goes as the peer reads.
  void Write(FrameBlock block, SpareBlocks* spares);
  // As Stream::MoveTo.
  void MoveTo(EventLoop* loop, std::function<void(Stream)> take) {
    stream_.MoveTo(loop, std::move(take));
  }
  // For a stream that was moved here: what has been read from it already.
  void TakeFirstBytes(std::string_view bytes) { OnRead(bytes); }
  // Idempotent.
  void Close() { stream_.Close(); }

  bool introduced() const { return introduced_; }
  bool open() const { return stream_.open(); }
  Dialled dialled() const { return dialled_; }
  NodeId peer_id() const { return session_.peer(); }
  SessionId session() const { return identity_.session; }
  uint8_t version() const { return session_.version(); }
  std::optional<uint64_t> peer_cluster_id() const { return session_.peer_cluster_id(); }
  uint16_t peer_shard_count() const { return session_.peer_shard_count(); }
  // Why the peer has refused our hello, if it said so. Not authenticated: for the log only.
  std::optional<BusRefusal> peer_refusal() const { return peer_refusal_; }
  UnixMs created() const { return created_; }
  // Written, but not yet taken by the kernel.
  size_t pending_bytes() const { return stream_.open() ? stream_.pending_bytes() : 0; }
  // The peer's IP address.
  const std::string& host() const { return heard_from_.host; }
  // Ours, on this connection.
  std::string own_host() const;
  // Where the peer can be reached, as far as this connection tells.
  const NodeAddress& source() const { return dialled_ == Dialled::kByUs ? target_ : heard_from_; }

  // The owner's notes.
  Peer* peer = nullptr;  // null: a stranger
  // Until then it may be introduced; then, until when the peer may have dialled without knowing of
  // this connection.
  MonoUs deadline;

 private:
  std::span<char> ReadTarget() override { return frames_.ReadTarget(); }
  void OnRead(std::string_view bytes) override;
  void OnWritable() override;
  void OnSecured() override {
    if (dialled_ == Dialled::kByUs) SendHello();
  }
  void OnEnd(StreamEnd end) override;

  void Take(const FrameStream::Frame& frame);
  void TakeHello();
  // Refuses a peer of another cluster; returns whether it is one.
  bool RefuseOtherCluster();
  void TakeForeign(const FrameStream::Frame& frame);
  void Refuse(BusRefusal why, std::string_view detail = {});
  void SendHello();
  // Returns the buffer if it is not needed any more.
  Buffer Send(Buffer bytes);

  ConversationOwner& owner_;
  FrameIdentity identity_;  // with a session of its own
  FrameSession session_;
  FrameStream frames_;
  Stream stream_;
  const Dialled dialled_;
  const UnixMs created_;
  const NodeAddress target_;
  const NodeAddress heard_from_;
  std::optional<BusRefusal> peer_refusal_;
  int64_t distance_us_ = 0;
  bool has_read_ = false;
  bool began_with_hello_ = false;  // by the shape of its first bytes
  bool answered_ = false;          // a greeting
  bool introduced_ = false;
  bool blocked_ = false;  // the kernel has not taken all that was written
};

}  // namespace torc::cluster
