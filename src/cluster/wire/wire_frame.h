#pragma once

// Frames: how everything travels between nodes, in datagrams and on streams. FORMAT.md has the
// bytes.
//
//   A frame names its cluster, sender and receiver, carries a sequence number, and ends in a tag: a
//   CRC32C, or a keyed MAC if the cluster has a secret. A frame that is damaged, truncated,
//   foreign, forged or replayed has no effect.
//
//   Replays. Every process picks a session number at startup, larger than all earlier ones. A frame
//   carries its sender's session and echoes the receiver's. Only frames that echo our current
//   session are opened, so a frame recorded for an earlier process or another node is useless.
//   Within a session each sequence number is opened once. A frame that does not echo our session is
//   answered with a hello that tells it. A hello is trusted if it echoes our session, which proves
//   that it is a reply to this process.
//
//   Versions. A hello says which versions of the payloads a node speaks; both use the highest they
//   share. From version 2 on a hello also carries the cluster id of its sender, and from version 3
//   on its number of shards. Version 4 adds compressed frames, and 6 proofs. Each also stands for a
//   version of the cluster, so that a hello can refuse a node below it.
//
// Pure: sessions know no socket and no clock. The socket's owner resends frames that were refused
// before the hello, or leaves that to the protocol's own retries.

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/ids.h"

namespace torc::cluster {

// What a payload is. Values are on the wire.
enum class FrameKind : uint8_t {
  kHello = 0,  // created and consumed by FrameSession itself
  kGossip = 1,
  kReplication = 2,
  kTransfer = 3,    // snapshots and moves
  kForward = 4,     // commands run for another node
  kCompressed = 5,  // holds a frame of another kind; created and consumed by the bus
};
inline constexpr uint8_t kFrameKindMax = 5;

inline constexpr size_t kFrameHeadBytes = 60;
inline constexpr size_t kFrameTagBytesMax = 32;
// The most that a stream's reader can be made to buffer.
inline constexpr size_t kFramePayloadMax = 8 << 20;

// A keyed MAC over a shared secret. The secret never appears here.
class FrameAuthenticator {
 public:
  virtual ~FrameAuthenticator() = default;
  // 16 to kFrameTagBytesMax.
  virtual size_t tag_bytes() const = 0;
  // Writes the tag of `bytes` to `tag`, which has tag_bytes() bytes.
  virtual void Sign(std::string_view bytes, std::span<char> tag) const = 0;
  // Whether `tag` is a valid one for `bytes`; by default, whether Sign writes it. In constant time.
  virtual bool Accepts(std::string_view bytes, std::string_view tag) const;
};

// How a node proves to be one where no secret signs the frames. Thread-safe.
class NodeProofs {
 public:
  virtual ~NodeProofs() = default;
  virtual std::string Prove(std::string_view text) const = 0;
  virtual bool Admits(std::string_view text, std::string_view proofs) const = 0;
};

// Identifies the cluster on the wire: frames of another one are refused.
using ClusterTag = StrongId<struct ClusterTagTag, uint64_t>;
// Identifies one run of a process; larger than those of earlier runs.
using SessionId = StrongId<struct SessionIdTag, uint64_t>;

inline constexpr uint8_t kVersionWithClusterId = 2;
inline constexpr uint8_t kVersionWithShards = 3;
inline constexpr uint8_t kVersionWithProofs = 6;

struct FrameVersions {
  uint8_t min = 1;
  uint8_t max = 1;
};

// Shared by all sessions of a process, and must outlive them. Without `authenticator`: CRC32C only.
struct FrameIdentity {
  ClusterTag cluster;
  NodeId self;
  SessionId session;
  FrameVersions versions{};
  const FrameAuthenticator* authenticator = nullptr;
  uint64_t cluster_id = 0;   // chosen at bootstrap; 0: this node belongs to no cluster yet
  uint16_t shard_count = 0;  // of shards that have streams of their own
  const NodeProofs* proofs = nullptr;  // null: none are given or asked for
  bool has_dialled = false;  // so that the proof of who accepts is worth nothing to who dials
};

enum class FrameVerdict : uint8_t {
  kOpened,        // kind and payload are valid
  kHello,         // a hello was accepted: frames can be sealed now, and held ones sent
  kNeedsHello,    // authentic, but from or for another session: reply with MakeHello()
  kStaleSession,  // the peer has seen a later session of ours: pick one above `floor`
  kReplayed,      // opened before, or too old to tell
  kDamaged,       // not a frame, truncated, or with a wrong tag
  kForeign,       // another cluster, another receiver, another sender than the session's
  kVersion,       // no version in common, or the frame's is not one of ours
  kUnproven,      // a hello without a valid proof
};

struct OpenedFrame {
  FrameVerdict verdict = FrameVerdict::kDamaged;
  FrameKind kind = FrameKind::kHello;
  std::string_view payload{};  // into the bytes given to Open
  SessionId floor{};           // with kStaleSession
};

// The header fields needed to route a frame. Only their form is checked, not the tag.
struct FrameHead {
  ClusterTag cluster;
  NodeId sender;
  NodeId receiver;  // 0: whoever is there
  SessionId session;
  size_t frame_bytes = 0;
};
// The size of the tag that follows a payload.
size_t FrameTagBytes(const FrameIdentity& identity);
// Nothing when `bytes` cannot be the beginning of a frame of this identity's kind. `bytes` may be
// longer than the frame. With fewer than kFrameHeadBytes bytes, ask again with more.
std::optional<FrameHead> PeekFrame(std::string_view bytes, const FrameIdentity& identity);

struct FrameHeader;

// Our side of the conversation with one peer.
class FrameSession {
 public:
  // `peer` 0: not known yet (a seed's address); it is learnt from the first valid frame or hello.
  FrameSession(const FrameIdentity* identity, NodeId peer) : identity_(*identity), peer_(peer) {}

  // Appends a frame. `payload` must not exceed kFramePayloadMax.
  void Seal(FrameKind kind, std::string_view payload, std::string* out);
  // Seals a payload without copying it. `frame` has kFrameHeadBytes of room before the payload and
  // FrameTagBytes() after it, which are filled in.
  void SealInPlace(FrameKind kind, std::span<char> frame);
  // Checks exactly one frame.
  OpenedFrame Open(std::string_view frame);
  // Appends a hello: the reply to the last frame that needed one, or else the opening one.
  void MakeHello(std::string* out);

  // Whether a hello has told us the peer's session, so that it will accept our frames.
  bool ready() const { return peer_session_ != SessionId(); }
  NodeId peer() const { return peer_; }
  // The highest version that both speak; before a hello, our own highest.
  uint8_t version() const { return version_ != 0 ? version_ : identity_.versions.max; }
  // Whether hellos to this peer carry the cluster id; false until the peer has sent a hello.
  bool sends_cluster_id() const { return hello_version_ >= kVersionWithClusterId; }
  // Whether the peer's last hello offered only versions below ours.
  bool is_peer_outdated() const {
    return hello_version_ != 0 && hello_version_ < identity_.versions.min;
  }
  // The cluster id from the peer's hellos; nothing if its version sends none.
  std::optional<uint64_t> peer_cluster_id() const { return peer_cluster_id_; }
  // 0 if the peer's version sends none.
  uint16_t peer_shard_count() const { return peer_shard_count_; }

 private:
  void Write(FrameKind kind, SessionId echo, std::span<char> frame);
  void Append(FrameKind kind, SessionId echo, std::string_view payload, std::string* out);
  OpenedFrame TakeHello(const FrameHeader& head, std::string_view payload);
  // Whether `sequence` is opened for the first time; remembers it.
  bool IsFresh(SessionId session, uint64_t sequence);

  static constexpr uint64_t kWindow = 1024;

  const FrameIdentity& identity_;
  NodeId peer_;
  SessionId peer_session_;     // from the peer's hello; echoed in our frames
  SessionId greeted_session_;  // of the last frame that needed a hello
  uint8_t version_ = 0;        // agreed; 0: not yet
  uint8_t hello_version_ = 0;  // of our hellos: the highest that the peer's last one shares
  uint16_t peer_shard_count_ = 0;
  std::optional<uint64_t> peer_cluster_id_;
  uint64_t next_sequence_ = 1;

  SessionId opened_session_;  // the highest session of the peer from which a frame was opened
  uint64_t newest_ = 0;       // the highest sequence opened in it
  std::array<uint64_t, kWindow / 64>
      seen_{};  // bit (sequence % kWindow), for (newest - kWindow, newest]
};

}  // namespace torc::cluster
