#include "bus/conversation.h"

#include <sys/random.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "net/clock.h"

namespace torc::cluster {
namespace {

// The connection ends when the peer's kernel has acknowledged nothing for so long: after a cut ours
// would else take as long as the cut lasted to try again.
constexpr unsigned kSilenceMaxMs = 1000;
// What the kernel takes ahead: heartbeats wait behind so much of a transfer.
constexpr unsigned kUnsentBytesMax = 128 << 10;
// A refusal is these bytes and the place of its reason in kToldRefusals (cluster/FORMAT.md).
constexpr std::string_view kRefusalMagic = "TORX";
constexpr std::array kToldRefusals = {BusRefusal::kDamaged, BusRefusal::kOtherCluster,
                                      BusRefusal::kOtherNode};

std::optional<BusRefusal> ReadRefusal(std::string_view bytes) {
  if (bytes.size() != kRefusalMagic.size() + 1 || !StartsWith(bytes, kRefusalMagic)) {
    return std::nullopt;
  }
  const auto place = static_cast<uint8_t>(bytes.back());
  return place < kToldRefusals.size() ? std::optional(kToldRefusals[place]) : std::nullopt;
}

bool LooksLikeHello(std::string_view bytes) {
  constexpr size_t kKindOffset = 6;
  return bytes.size() > kKindOffset && StartsWith(bytes, "TORB") &&
         bytes[kKindOffset] == static_cast<char>(FrameKind::kHello);
}

// As when the peer's process or machine has gone: it says nothing about certificates.
bool IsCutOff(const StreamEnd& end) {
  return end.orderly() || end.silence || end.error == "connection reset by peer" ||
         end.error == "broken pipe";
}

SessionId DrawSession() {
  uint64_t number = 0;
  while (number == 0) {
    const ssize_t count = getrandom(&number, sizeof(number), 0);
    TORC_CHECK(count == sizeof(number) || errno == EINTR, "the system has random numbers");
  }
  return SessionId(number);
}

FrameIdentity WithOwnSession(FrameIdentity identity, Dialled dialled) {
  identity.has_dialled = dialled == Dialled::kByUs;
  identity.session = DrawSession();
  return identity;
}

// "10.0.0.1" of "10.0.0.1:1234", "::1" of "[::1]:1234".
std::string HostOf(const std::string& address) {
  std::string host = address.substr(0, address.rfind(':'));
  if (host.size() > 2 && host.front() == '[') host = host.substr(1, host.size() - 2);
  return host;
}

}  // namespace

Conversation::Conversation(ConversationOwner* owner, const FrameIdentity& identity,
                           const DialTarget& target, Stream stream, const TlsContext* tls)
    : owner_(*owner),
      identity_(WithOwnSession(identity, target.dialled)),
      session_(&identity_, target.id),
      frames_(&identity_, &session_),
      stream_(std::move(stream)),
      dialled_(target.dialled),
      created_(WallClockNow()),
      target_(target.address),
      heard_from_{.host = HostOf(stream_.PeerAddress())} {
  stream_.SetNoDelay();
  stream_.SetSilenceMax(kSilenceMaxMs);
  stream_.SetUnsentMax(kUnsentBytesMax);
  stream_.Attach(this);
  if (tls != nullptr)
    dialled_ == Dialled::kByUs ? stream_.ConnectTls(*tls) : stream_.StartTls(*tls);
  stream_.StartReading();
  if (tls == nullptr && dialled_ == Dialled::kByUs) SendHello();
}

void Conversation::OnRead(std::string_view bytes) {
  if (!std::exchange(has_read_, true)) {
    began_with_hello_ = LooksLikeHello(bytes);
    peer_refusal_ = ReadRefusal(bytes);
  }
  frames_.Add(bytes);
  while (stream_.open()) {
    const auto frame = frames_.Next();
    if (!frame) return frames_.Settle();
    Take(*frame);
  }
}

void Conversation::Take(const FrameStream::Frame& frame) {
  switch (frame.opened.verdict) {
    case FrameVerdict::kOpened:
      if (!introduced_) return Refuse(BusRefusal::kReplayed);
      return owner_.OnOpened(this, frame.opened, frame.bytes.size());
    case FrameVerdict::kHello:
      return TakeHello();
    case FrameVerdict::kNeedsHello:
      // Only the first greeting has no way of knowing our session.
      if (dialled_ == Dialled::kByUs || answered_) return Refuse(BusRefusal::kReplayed);
      answered_ = true;
      SendHello();
      // The peer ends the connection on that hello, so its refusal is logged now.
      if (session_.is_peer_outdated()) Refuse(BusRefusal::kVersion);
      return;
    case FrameVerdict::kReplayed:
      return owner_.OnRefused(this, BusRefusal::kReplayed, {});
    case FrameVerdict::kStaleSession:
      return Refuse(BusRefusal::kReplayed);
    case FrameVerdict::kDamaged:
      return Refuse(BusRefusal::kDamaged);
    case FrameVerdict::kForeign:
      return TakeForeign(frame);
    case FrameVerdict::kUnproven:
      return Refuse(BusRefusal::kUnproven);
    case FrameVerdict::kVersion:
      return Refuse(BusRefusal::kVersion);
  }
}

void Conversation::TakeHello() {
  if (RefuseOtherCluster()) return;
  std::exchange(introduced_, true) ? owner_.OnClusterId(this) : owner_.OnIntroduced(this);
}

bool Conversation::RefuseOtherCluster() {
  const uint64_t ours = identity_.cluster_id;
  const uint64_t theirs = session_.peer_cluster_id().value_or(0);
  if (ours == 0 || theirs == 0 || ours == theirs) return false;
  SendHello();  // so that the peer's log has the reason, too
  Refuse(BusRefusal::kOtherClusterId,
         Format("its cluster id is %016llx, ours is %016llx",
                static_cast<unsigned long long>(theirs), static_cast<unsigned long long>(ours)));
  return true;
}

void Conversation::SetClusterId(uint64_t cluster_id) {
  identity_.cluster_id = cluster_id;
  if (stream_.open() && session_.sends_cluster_id() && !RefuseOtherCluster()) SendHello();
}

void Conversation::SetDistance(int64_t distance_us) {
  if (std::exchange(distance_us_, distance_us) == distance_us || !stream_.open()) return;
  stream_.SetSilenceMax(kSilenceMaxMs + static_cast<unsigned>(4 * distance_us / 1000));
}

void Conversation::TakeForeign(const FrameStream::Frame& frame) {
  const FrameHead& head = frame.head;
  if (head.cluster != identity_.cluster) return Refuse(BusRefusal::kOtherCluster);
  const bool is_first = dialled_ == Dialled::kByPeer && !answered_ && stream_.reading();
  if (is_first && owner_.OnOtherReceiver(this, head.receiver, frame.bytes))
    return stream_.PauseReading();
  if (head.sender != identity_.self || !owner_.OnOwnHello(head.session)) {
    return Refuse(BusRefusal::kOtherNode);
  }
  stream_.Close();
  owner_.OnEnded(this, ConversationEnd::kByUs);
}

void Conversation::Refuse(BusRefusal why, std::string_view detail) {
  owner_.OnRefused(this, why, detail);
  if (!stream_.open()) return;
  const auto* const told = std::ranges::find(kToldRefusals, why);
  if (dialled_ == Dialled::kByPeer && began_with_hello_ && !answered_ &&
      told != kToldRefusals.end()) {
    Buffer bytes;
    bytes.Append(std::string(kRefusalMagic) + static_cast<char>(told - kToldRefusals.begin()));
    Send(std::move(bytes));
  }
  stream_.Close();
  owner_.OnEnded(this, ConversationEnd::kByUs);
}

void Conversation::OnEnd(StreamEnd end) {
  if (stream_.handshaking() && !IsCutOff(end)) return Refuse(BusRefusal::kTls, end.error);
  stream_.Close();
  owner_.OnEnded(this, end.silence ? ConversationEnd::kSilence : ConversationEnd::kByPeer);
}

void Conversation::OnWritable() {
  blocked_ = stream_.pending_bytes() > 0;
  if (!blocked_ && introduced_) owner_.OnWritable(this);
}

void Conversation::SendHello() {
  std::string hello;
  session_.MakeHello(&hello);
  Buffer bytes;
  bytes.Append(hello);
  Send(std::move(bytes));
}

std::string Conversation::own_host() const {
  return HostOf(stream_.LocalAddress());
}

void Conversation::Write(FrameBlock block, SpareBlocks* spares) {
  block.Seal(&session_, FrameTagBytes(identity_));
  spares->Give(Send(std::move(block.bytes)));
}

Buffer Conversation::Send(Buffer bytes) {
  // A connection that turns out to be broken says so to its reader: OnEnd comes.
  if (stream_.encrypted()) {
    stream_.Send(bytes.view());
    blocked_ = stream_.pending_bytes() > 0;
    return bytes;
  }
  const auto result = stream_.TryWrite(bytes.view());
  if (result.outcome != Stream::WriteOutcome::kBlocked) return bytes;
  bytes.Consume(result.written_bytes);
  stream_.WriteLater(std::move(bytes));
  blocked_ = stream_.pending_bytes() > 0;
  return {};
}

}  // namespace torc::cluster
