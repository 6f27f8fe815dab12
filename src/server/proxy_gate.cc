#include "server/proxy_gate.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "base/log.h"
#include "net/clock.h"
#include "net/ip_address.h"
#include "net/proxy_header.h"
#include "net/stream_peek.h"
#include "net/timer.h"

namespace torc {
namespace {

// From a header's first byte to its last, and for a connection that has no place.
constexpr uint64_t kProxyHeaderMs = 5000;
constexpr int64_t kProxyWarningUs = 10'000'000;

}  // namespace

// One connection. `done` runs outside of the stream's callbacks, when the header has come or will not.
class ProxyGate::Waiting final : public StreamHandler {
 public:
  Waiting(EventLoop* loop, Stream stream, Terms terms, std::function<void()> done)
      : terms_(terms), stream_(std::move(stream)), timer_(loop, std::move(done)) {
    if (!terms.has_place) {
      timer_.StartOnce(kProxyHeaderMs);
    } else if (terms.silence_ms_max > 0) {
      timer_.StartOnce(static_cast<uint64_t>(terms.silence_ms_max));
    }
    if (terms.header == Header::kRequired) {
      ReadHeader();
    } else {
      peek_.emplace(loop, stream_, std::bind_front(&Waiting::OnPeeked, this));
    }
  }

  void Conclude(ProxyGate* gate, const Admit& admit) {
    peek_.reset();
    if (has_no_header_) return admit(std::move(stream_));
    if (read_bytes_ == 0) return;  // a health check that only connects, or an idle client
    if (!header_.error.empty()) return gate->Refuse(stream_, header_.error);
    if (header_.missing_bytes > 0) return gate->Refuse(stream_, "is incomplete");
    if (header_.client.has_value()) NoteClient(*header_.client);
    stream_.Detach();
    admit(std::move(stream_));
  }

 private:
  void NoteClient(ProxiedPeer client) {
    // Loopback has privileges, and the loopback of another machine must not get them.
    if (client.is_local && !stream_.peer_is_local()) return;
    if (terms_.header == Header::kOptional) client.address = stream_.PeerAddress();
    stream_.SetProxiedPeer(client);
  }

  void OnPeeked(std::string_view bytes, bool is_last) {
    const std::optional<bool> has_header = BeginsWithProxyHeader(bytes);
    if (!has_header.has_value() && !is_last) return;
    peek_.reset();
    if (has_header.value_or(false)) return ReadHeader();
    has_no_header_ = !bytes.empty();
    timer_.StartOnce(0);
  }

  void ReadHeader() {
    stream_.Attach(this);
    stream_.StartReading();
  }

  std::span<char> ReadTarget() override {
    bytes_.resize(read_bytes_ + header_.missing_bytes);
    return std::span(bytes_).subspan(read_bytes_);
  }
  void OnRead(std::string_view bytes) override {
    if (read_bytes_ == 0) timer_.StartOnce(kProxyHeaderMs);
    read_bytes_ += bytes.size();
    header_ = ParseProxyHeader({bytes_.data(), read_bytes_});
    if (header_.missing_bytes > 0) return;
    stream_.PauseReading();
    timer_.StartOnce(0);
  }
  void OnWritable() override {}
  void OnEnd(StreamEnd /*end*/) override { timer_.StartOnce(0); }

  const Terms terms_;
  Stream stream_;
  std::optional<StreamPeek> peek_;  // until it is clear whether there is a header
  Timer timer_;
  std::string bytes_;  // those read, and room for the next
  size_t read_bytes_ = 0;
  ProxyHeader header_ = ParseProxyHeader({});
  bool has_no_header_ = false;
};

ProxyGate::ProxyGate(EventLoop* loop, const ServerOptions* options)
    : loop_(loop), options_(options) {}

ProxyGate::~ProxyGate() = default;

bool ProxyGate::IsListed(const Stream& stream) const {
  if (options_->proxies.empty() || stream.is_unix()) return false;
  const std::optional<IpAddress> peer = IpAddress::OfPeer(stream.PeerAddress());
  return std::ranges::any_of(options_->proxies, [&](const std::string& word) {
    const std::optional<IpRange> range = IpRange::Parse(word);
    return peer.has_value() && range.has_value() && range->Contains(*peer);
  });
}

void ProxyGate::Take(Stream stream, Terms terms, Admit admit) {
  const auto placeless_count = static_cast<int64_t>(waiting_.size() - place_count_);
  if (!terms.has_place && placeless_count >= options_->clients_max) {
    return Refuse(stream, "is not read, because maxclients others are awaited");
  }
  stream.SetKeepAlive(static_cast<unsigned>(options_->tcp_keepalive_s));
  place_count_ += terms.has_place ? 1 : 0;
  const auto waiting = waiting_.emplace(waiting_.end());
  auto done = [this, waiting, terms, admit = std::move(admit)] {
    place_count_ -= terms.has_place ? 1 : 0;
    (*waiting)->Conclude(this, admit);
    waiting_.erase(waiting);
  };
  *waiting = std::make_unique<Waiting>(loop_, std::move(stream), terms, std::move(done));
}

void ProxyGate::Refuse(Stream& stream, std::string_view fault) {
  const std::string cause =
      "this address is in proxy-protocol-from, and its PROXY header " + std::string(fault);
  const MonoUs now = MonotonicNow();
  if (now >= warn_at_) {
    warn_at_ = now + kProxyWarningUs;
    Log(LogLevel::kWarning,
        "Closing a connection of %s: %s. Make the load balancer send one, or take it off the list",
        stream.PeerAddress().c_str(), cause.c_str());
  }
  stream.TryWrite("-ERR " + cause + "\r\n");
}

}  // namespace torc
