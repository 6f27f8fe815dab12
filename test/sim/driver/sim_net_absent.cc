// What sockets have in a server and lack in simulation: options, descriptors, TLS, listeners, and the
// nested loops of the real bus.

#include "base/check.h"
#include "net/event_loop.h"
#include "net/listener.h"
#include "net/loop_watch.h"
#include "net/stream.h"

namespace torc {
namespace {

[[noreturn]] void NotSimulated() {
  TORC_CHECK(false, "TLS, listeners and nested loops are not simulated");
  __builtin_unreachable();
}

}  // namespace

void Stream::JoinCrowd() {}
void Stream::SetNoDelay() {}
void Stream::SetKeepAlive(unsigned /*idle_seconds*/) {}
void Stream::SetUnsentMax(unsigned /*unsent_bytes*/) {}
int Stream::descriptor() const {
  return -1;
}
bool Stream::is_unix() const {
  return false;
}
// All peers are local, so nodes need no secret: deriving its key would take longer than a run.
std::string Stream::PeerAddress() const {
  return "127.0.0.1:50000";
}
bool Stream::peer_is_local() const {
  return true;
}

bool Stream::encrypted() const {
  return false;
}
int64_t Stream::HelloWaitedMs() const {
  return 0;
}
bool Stream::handshaking() const {
  return false;
}
void Stream::StartTls(const TlsContext& /*context*/) {
  NotSimulated();
}
void Stream::ConnectTls(const TlsContext& /*context*/) {
  NotSimulated();
}
CertificateNames Stream::PeerNames() const {
  NotSimulated();
}
bool Stream::Seal(std::string_view /*plaintext*/) {
  NotSimulated();
}
std::string_view Stream::sealed() const {
  return {};
}
void Stream::SealedSent(size_t /*sent_bytes*/) {
  NotSimulated();
}

void Stream::MoveTo(EventLoop* /*loop*/, std::function<void(Stream)> /*take*/) {
  NotSimulated();
}
bool EventLoop::HasDueWork() {
  NotSimulated();
}
LoopWatch::LoopWatch(EventLoop* /*outer*/, EventLoop* /*inner*/) {
  NotSimulated();
}
void LoopWatch::Switch(bool /*is_on*/) {
  NotSimulated();
}
bool LoopWatch::TakeEvents() {
  NotSimulated();
}
void LoopWatch::Closer::operator()(State* /*state*/) const {
  NotSimulated();
}

StatusOr<Listener> Listener::Tcp(EventLoop* /*loop*/, std::string_view /*address*/,
                                 uint16_t /*port*/, int /*backlog*/, OnAccept /*on_accept*/) {
  NotSimulated();
}
uint16_t Listener::port() const {
  NotSimulated();
}
void Listener::Closer::operator()(State* /*state*/) const {
  NotSimulated();
}

}  // namespace torc
