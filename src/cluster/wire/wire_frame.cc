#include "cluster/wire/wire_frame.h"

#include <algorithm>
#include <array>

#include "base/bytes.h"
#include "base/check.h"
#include "base/crc.h"

namespace torc::cluster {
namespace {

constexpr uint32_t kMagic = 0x42524f54;  // "TORB"
constexpr uint8_t kFormat = 1;
constexpr size_t kCrcBytes = 4;

// Compares in constant time.
bool EqualTags(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return false;
  unsigned difference = 0;
  for (size_t i = 0; i < a.size(); ++i) {
    difference |= static_cast<unsigned>(static_cast<uint8_t>(a[i]) ^ static_cast<uint8_t>(b[i]));
  }
  return difference == 0;
}

// `tag` has FrameTagBytes() bytes.
void WriteTag(const FrameIdentity& identity, std::string_view bytes, std::span<char> tag) {
  if (identity.authenticator == nullptr) {
    StoreLe(tag.data(), Crc32c(0, bytes));
  } else {
    identity.authenticator->Sign(bytes, tag);
  }
}

bool HasRightTag(const FrameIdentity& identity, std::string_view bytes, std::string_view tag) {
  if (identity.authenticator != nullptr) return identity.authenticator->Accepts(bytes, tag);
  return tag.size() == kCrcBytes && LoadLe<uint32_t>(tag.data()) == Crc32c(0, bytes);
}

constexpr size_t kProofBytesMax = 1024;

std::string ProvenText(bool has_dialled, NodeId sender, SessionId session, SessionId echo) {
  std::string text = has_dialled ? "torc dials:" : "torc accepts:";
  ByteWriter writer(&text);
  writer.U64(sender.value());
  writer.U64(session.value());
  writer.U64(echo.value());
  return text;
}

}  // namespace

bool FrameAuthenticator::Accepts(std::string_view bytes, std::string_view tag) const {
  if (tag.size() != tag_bytes()) return false;
  std::array<char, kFrameTagBytesMax> right;
  Sign(bytes, std::span(right).first(tag.size()));
  return EqualTags({right.data(), tag.size()}, tag);
}

size_t FrameTagBytes(const FrameIdentity& identity) {
  if (identity.authenticator == nullptr) return kCrcBytes;
  TORC_DCHECK(identity.authenticator->tag_bytes() <= kFrameTagBytesMax, "a tag within its limit");
  return identity.authenticator->tag_bytes();
}

struct FrameHeader {
  uint8_t version = 0;
  uint8_t kind = 0;
  uint32_t payload_bytes = 0;
  ClusterTag cluster;
  NodeId sender;
  NodeId receiver;
  SessionId session;
  SessionId echo;
  uint64_t sequence = 0;

  // Returns nothing if the header is malformed.
  static std::optional<FrameHeader> Read(std::string_view bytes, const FrameIdentity& identity) {
    ByteReader in(bytes.substr(0, kFrameHeadBytes));
    if (in.U32() != kMagic || in.U8() != kFormat) return std::nullopt;
    FrameHeader head;
    head.version = in.U8();
    head.kind = in.U8();
    const uint8_t tag_bytes = in.U8();
    head.payload_bytes = in.U32();
    head.cluster = ClusterTag(in.U64());
    head.sender = NodeId(in.U64());
    head.receiver = NodeId(in.U64());
    head.session = SessionId(in.U64());
    head.echo = SessionId(in.U64());
    head.sequence = in.U64();
    if (!in.done() || tag_bytes != FrameTagBytes(identity) || head.kind > kFrameKindMax ||
        head.payload_bytes > kFramePayloadMax || head.sender == NodeId() ||
        head.session == SessionId()) {
      return std::nullopt;
    }
    return head;
  }
  size_t frame_bytes(const FrameIdentity& identity) const {
    return kFrameHeadBytes + payload_bytes + FrameTagBytes(identity);
  }
};

std::optional<FrameHead> PeekFrame(std::string_view bytes, const FrameIdentity& identity) {
  const auto header = FrameHeader::Read(bytes, identity);
  if (!header) return std::nullopt;
  return FrameHead{header->cluster, header->sender, header->receiver, header->session,
                   header->frame_bytes(identity)};
}

void FrameSession::Write(FrameKind kind, SessionId echo, std::span<char> frame) {
  const size_t tag_bytes = FrameTagBytes(identity_);
  const size_t payload_bytes = frame.size() - kFrameHeadBytes - tag_bytes;
  TORC_CHECK(payload_bytes <= kFramePayloadMax, "a payload within its limit");
  char* at = frame.data();
  const auto put = [&at](auto value) {
    StoreLe(at, value);
    at += sizeof(value);
  };
  put(kMagic);
  put(kFormat);
  put(version());
  put(static_cast<uint8_t>(kind));
  put(static_cast<uint8_t>(tag_bytes));
  put(static_cast<uint32_t>(payload_bytes));
  put(identity_.cluster.value());
  put(identity_.self.value());
  put(peer_.value());
  put(identity_.session.value());
  put(echo.value());
  put(next_sequence_++);
  const size_t signed_bytes = frame.size() - tag_bytes;
  WriteTag(identity_, {frame.data(), signed_bytes}, frame.subspan(signed_bytes));
}

void FrameSession::Append(FrameKind kind, SessionId echo, std::string_view payload,
                          std::string* out) {
  const size_t start = out->size();
  out->append(kFrameHeadBytes, '\0');
  out->append(payload);
  out->append(FrameTagBytes(identity_), '\0');
  Write(kind, echo, std::span(*out).subspan(start));
}

void FrameSession::Seal(FrameKind kind, std::string_view payload, std::string* out) {
  TORC_DCHECK(kind != FrameKind::kHello, "hellos are made by MakeHello");
  Append(kind, peer_session_, payload, out);
}

void FrameSession::SealInPlace(FrameKind kind, std::span<char> frame) {
  TORC_DCHECK(kind != FrameKind::kHello, "hellos are made by MakeHello");
  Write(kind, peer_session_, frame);
}

void FrameSession::MakeHello(std::string* out) {
  std::string payload;
  ByteWriter writer(&payload);
  writer.U8(identity_.versions.min);
  writer.U8(identity_.versions.max);
  writer.U64(opened_session_.value());
  if (sends_cluster_id()) writer.U64(identity_.cluster_id);
  if (hello_version_ >= kVersionWithShards) writer.U16(identity_.shard_count);
  const SessionId echo = greeted_session_ != SessionId() ? greeted_session_ : peer_session_;
  if (hello_version_ >= kVersionWithProofs && identity_.proofs != nullptr) {
    writer.Blob(identity_.proofs->Prove(
        ProvenText(identity_.has_dialled, identity_.self, identity_.session, echo)));
  }
  Append(FrameKind::kHello, echo, payload, out);
}

OpenedFrame FrameSession::Open(std::string_view frame) {
  const auto head = FrameHeader::Read(frame, identity_);
  if (!head || frame.size() != head->frame_bytes(identity_)) return {FrameVerdict::kDamaged};
  if (head->cluster != identity_.cluster || head->sender == identity_.self ||
      (head->receiver != identity_.self && head->receiver != NodeId()) ||
      (peer_ != NodeId() && head->sender != peer_)) {
    return {FrameVerdict::kForeign};
  }
  const size_t tag_bytes = FrameTagBytes(identity_);
  const std::string_view signed_part = frame.substr(0, frame.size() - tag_bytes);
  if (!HasRightTag(identity_, signed_part, frame.substr(signed_part.size()))) {
    return {FrameVerdict::kDamaged};
  }
  const std::string_view payload = signed_part.substr(kFrameHeadBytes);
  if (head->kind == static_cast<uint8_t>(FrameKind::kHello)) return TakeHello(*head, payload);
  // The frame is for another session of ours, or from an earlier session of its sender.
  if (head->echo != identity_.session || head->session < opened_session_) {
    greeted_session_ = head->session;
    return {FrameVerdict::kNeedsHello};
  }
  if (head->version < identity_.versions.min || head->version > identity_.versions.max) {
    return {FrameVerdict::kVersion};
  }
  if (!IsFresh(head->session, head->sequence)) return {FrameVerdict::kReplayed};
  peer_ = head->sender;
  return {FrameVerdict::kOpened, static_cast<FrameKind>(head->kind), payload};
}

OpenedFrame FrameSession::TakeHello(const FrameHeader& head, std::string_view payload) {
  ByteReader in(payload);
  const FrameVersions theirs{in.U8(), in.U8()};
  const SessionId seen(in.U64());
  const uint8_t highest = std::min(theirs.max, identity_.versions.max);
  std::optional<uint64_t> cluster_id;
  if (highest >= kVersionWithClusterId && !in.done()) cluster_id = in.U64();
  const uint16_t shard_count = highest >= kVersionWithShards && cluster_id ? in.U16() : 0;
  const bool has_proofs = highest >= kVersionWithProofs;
  const std::string_view proofs = has_proofs && !in.done() ? in.Blob(kProofBytesMax) : "";
  if (!in.done()) return {FrameVerdict::kDamaged};
  hello_version_ = highest;
  if (head.echo != identity_.session) {
    // The hello does not echo our session, so it may be a replay. Reply with our current session.
    greeted_session_ = head.session;
    return {FrameVerdict::kNeedsHello};
  }
  if (seen > identity_.session) return {.verdict = FrameVerdict::kStaleSession, .floor = seen};
  if (highest < std::max(theirs.min, identity_.versions.min)) return {FrameVerdict::kVersion};
  // An older hello of the same conversation may arrive late.
  if (head.session < peer_session_) return {FrameVerdict::kReplayed};
  if (has_proofs && identity_.proofs != nullptr && head.session != peer_session_ &&
      !identity_.proofs->Admits(
          ProvenText(!identity_.has_dialled, head.sender, head.session, head.echo), proofs)) {
    return {FrameVerdict::kUnproven};
  }
  peer_ = head.sender;
  peer_session_ = head.session;
  version_ = highest;
  peer_shard_count_ = shard_count;
  // A node keeps the first id that it gets, so a repeated hello changes nothing.
  if (peer_cluster_id_.value_or(0) == 0) peer_cluster_id_ = cluster_id;
  return {FrameVerdict::kHello};
}

bool FrameSession::IsFresh(SessionId session, uint64_t sequence) {
  if (session > opened_session_) {
    opened_session_ = session;
    newest_ = 0;
    seen_.fill(0);
  }
  if (sequence == 0 || sequence + kWindow <= newest_) return false;
  const auto bit = [](uint64_t s) { return uint64_t{1} << (s % 64); };
  const auto word = [this](uint64_t s) -> uint64_t& { return seen_[s % kWindow / 64]; };
  if (sequence > newest_) {
    // Clear the bits of the skipped numbers: they are left over from numbers outside the window.
    if (sequence - newest_ >= kWindow) {
      seen_.fill(0);
    } else {
      for (uint64_t s = newest_ + 1; s < sequence; ++s) word(s) &= ~bit(s);
    }
    newest_ = sequence;
  } else if ((word(sequence) & bit(sequence)) != 0) {
    return false;
  }
  word(sequence) |= bit(sequence);
  return true;
}

}  // namespace torc::cluster
