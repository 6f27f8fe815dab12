#include "server/proxy_gate.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/log.h"
#include "net/clock.h"
#include "net/ip_address.h"
#include "net/proxy_header.h"
#include "net/timer.h"

namespace torc {
namespace {

constexpr uint64_t kProxyHeaderMs = 5000;
constexpr int64_t kProxyWarningUs = 10'000'000;

}  // namespace

// One connection. `done` runs outside of the stream's callbacks, when the header has come or will not.
class ProxyGate::Waiting final : public StreamHandler {
 public:
  Waiting(EventLoop* loop, Stream stream, std::function<void()> done)
      : stream_(std::move(stream)), timer_(loop, std::move(done)) {
    stream_.Attach(this);
    stream_.StartReading();
    timer_.StartOnce(kProxyHeaderMs);
  }

  void Conclude(ProxyGate* gate, const Admit& admit) {
    if (has_ended_ && read_bytes_ == 0) return;  // a health check that only connects
    if (!header_.error.empty()) return gate->Refuse(stream_, header_.error);
    if (header_.missing_bytes > 0)
      return gate->Refuse(stream_, read_bytes_ == 0 ? "is missing" : "is incomplete");
    // Loopback has privileges, and the loopback of another machine must not get them.
    if (header_.client.has_value() && (!header_.client->is_local || stream_.peer_is_local())) {
      stream_.SetProxiedPeer(*header_.client);
    }
    stream_.Detach();
    admit(std::move(stream_));
  }

 private:
  std::span<char> ReadTarget() override {
    bytes_.resize(read_bytes_ + header_.missing_bytes);
    return std::span(bytes_).subspan(read_bytes_);
  }
  void OnRead(std::string_view bytes) override {
    read_bytes_ += bytes.size();
    header_ = ParseProxyHeader({bytes_.data(), read_bytes_});
    if (header_.missing_bytes > 0) return;
    stream_.PauseReading();
    timer_.StartOnce(0);
  }
  void OnWritable() override {}
  void OnEnd(StreamEnd /*end*/) override {
    has_ended_ = true;
    timer_.StartOnce(0);
  }

  Stream stream_;
  Timer timer_;
  std::string bytes_;  // those read, and room for the next
  size_t read_bytes_ = 0;
  ProxyHeader header_ = ParseProxyHeader({});
  bool has_ended_ = false;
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

void ProxyGate::Take(Stream stream, Admit admit) {
  if (!IsListed(stream)) return admit(std::move(stream));
  if (std::ssize(waiting_) >= options_->clients_max) {
    return Refuse(stream, "is not read, because maxclients others are awaited");
  }
  const auto place = waiting_.emplace(waiting_.end());
  *place =
      std::make_unique<Waiting>(loop_, std::move(stream), [this, place, admit = std::move(admit)] {
        (*place)->Conclude(this, admit);
        waiting_.erase(place);
      });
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
