#include <doctest/doctest.h>
#include <poll.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <string>

#include "net/net_support.h"
#include "net/tls_session.h"
#include "support/tls_identity.h"

namespace torc {
namespace {

bool IsReadable(int descriptor, int wait_ms = 0) {
  pollfd event{.fd = descriptor, .events = POLLIN, .revents = 0};
  return TEMP_FAILURE_RETRY(poll(&event, 1, wait_ms)) == 1;
}

bool IsAnswered(const Client& client) {
  return IsReadable(client.fd());
}

// Clients of a TLS port that have sent nothing yet.
struct TlsCrowd {
  static constexpr size_t kCount = 6;

  TlsCrowd() {
    for (size_t i = 0; i < kCount; ++i) {
      Stream stream = acceptor.Accept(clients.emplace_back(acceptor.listener.port()));
      stream.StartTls(*context);
      stream.JoinCrowd();
      recorders.emplace_back().Start(std::move(stream));
    }
    TlsSession session(*context, TlsSide::kClient);
    session.Read({});
    hello = session.sealed().view();
  }

  void Send(size_t client, std::string_view bytes) {
    REQUIRE(clients[client].Send(bytes));
    REQUIRE(IsReadable(recorders[client].stream.descriptor(), 10'000));
  }
  void Turn() const {
    loop->RunOnce(EventLoop::Wait::kDontWait);
    loop->EndTurn();
  }

  TlsIdentity identity;
  std::unique_ptr<TlsContext> context = std::move(TlsContext::Create(identity.Options())).value();
  Acceptor acceptor;
  EventLoop* loop = acceptor.loop.get();
  std::deque<Client> clients;
  std::deque<Recorder> recorders;
  std::string hello;
};

TEST_CASE("hellos that come together are answered in turns, and their wait is known") {
  TlsCrowd crowd;
  for (size_t i = 0; i < TlsCrowd::kCount; ++i) crowd.Send(i, crowd.hello);
  crowd.Turn();
  CHECK(std::ranges::count_if(crowd.clients, IsAnswered) <= 1);
  const Stream& last = crowd.recorders.back().stream;
  REQUIRE(!IsAnswered(crowd.clients.back()));
  while (last.HelloWaitedMs() == 0) {
  }
  REQUIRE(RunUntil(crowd.loop, [&] { return std::ranges::all_of(crowd.clients, IsAnswered); }));
  CHECK(last.HelloWaitedMs() > 0);
}

TEST_CASE("a hello may come in parts while it waits, and its stream may end or be closed") {
  TlsCrowd crowd;
  const std::string_view hello = crowd.hello;
  for (size_t i = 0; i < TlsCrowd::kCount; ++i) crowd.Send(i, i >= 4 ? hello.substr(0, 20) : hello);
  crowd.Turn();
  crowd.recorders[1].stream.Close();
  crowd.clients[2].ShutDownSending();
  REQUIRE(IsReadable(crowd.recorders[2].stream.descriptor(), 10'000));
  crowd.Send(4, hello.substr(20));
  REQUIRE(RunUntil(crowd.loop, [&] { return IsAnswered(crowd.clients[4]); }));
  crowd.Turn();
  crowd.Send(5, hello.substr(20));
  REQUIRE(RunUntil(crowd.loop, [&] { return IsAnswered(crowd.clients[5]); }));
  CHECK(IsAnswered(crowd.clients[3]));
  CHECK(crowd.recorders[2].ends == 1);
  CHECK(!IsAnswered(crowd.clients[2]));
  CHECK(crowd.clients[1].AtEnd());
}

}  // namespace
}  // namespace torc
