// Connecting: to addresses and names, where nobody listens, and when it is called off.
#include "net/connector.h"

#include <doctest/doctest.h>
#include <poll.h>

#include <optional>
#include <string>

#include "net/mock_resolver.h"
#include "net/net_support.h"
#include "net/uv_handle.h"

namespace torc {
namespace {

// What a dial came to.
struct DialResult {
  std::optional<Stream> stream;
  std::optional<Status> error;
  bool done() const { return stream.has_value() || error.has_value(); }

  Connector::OnDone Taker() {
    return [this](StatusOr<Stream> result) {
      if (result.ok()) {
        stream = std::move(result).value();
      } else {
        error = result.status();
      }
    };
  }
};

constexpr auto kAnywhere = Connector::Reach::kAnywhere;
constexpr auto kThisMachine = Connector::Reach::kThisMachine;

TEST_CASE("an address and a name are reached, and what is written arrives") {
  Acceptor server;
  for (const std::string host : {"127.0.0.1", "localhost"}) {
    DialResult dial;
    auto connector = Connector::Dial(server.loop.get(), host, server.listener.port(), kThisMachine,
                                     dial.Taker());
    REQUIRE(connector.ok());
    CHECK(connector->active());
    CHECK(connector->looking_up() == (host == "localhost"));
    REQUIRE(RunUntil(server.loop.get(), [&] { return dial.done() && !server.accepted.empty(); }));
    REQUIRE(dial.stream.has_value());
    CHECK_FALSE(connector->active());
    Recorder heard;
    heard.Start(std::move(server.accepted.back()));
    server.accepted.pop_back();
    CHECK(dial.stream->TryWrite("hello").outcome == Stream::WriteOutcome::kDone);
    REQUIRE(RunUntil(server.loop.get(), [&] { return heard.input.size() == 5; }));
  }
}

TEST_CASE("a host that refuses is told from a name that is not known") {
  const auto loop = std::move(EventLoop::Create()).value();
  uint16_t port = 0;
  {
    const Acceptor gone;
    port = gone.listener.port();
  }
  DialResult refused;
  const auto to_nobody = Connector::Dial(loop.get(), "127.0.0.1", port, kAnywhere, refused.Taker());
  REQUIRE(to_nobody.ok());
  REQUIRE(RunUntil(loop.get(), [&] { return refused.done(); }));
  CHECK(refused.error->code() == StatusCode::kUnavailable);
  CHECK(refused.error->message() ==
        "connecting to 127.0.0.1 port " + std::to_string(port) + ": Connection refused");
  // Too long for a name: the system does not have to ask anybody.
  DialResult unknown;
  const auto to_nowhere =
      Connector::Dial(loop.get(), std::string(64, 'a'), port, kAnywhere, unknown.Taker());
  REQUIRE(to_nowhere.ok());
  REQUIRE(RunUntil(loop.get(), [&] { return unknown.done(); }));
  CHECK(unknown.error->code() == StatusCode::kNotFound);
}

TEST_CASE("who may reach this machine only does not try another") {
  const auto loop = std::move(EventLoop::Create()).value();
  DialResult dial;
  const auto connector = Connector::Dial(loop.get(), "192.0.2.1", 1, kThisMachine, dial.Taker());
  CHECK(connector.status().code() == StatusCode::kNotFound);
  CHECK_FALSE(dial.done());
}

TEST_CASE("what was called off says nothing, whatever was under way") {
  DialResult dial;
  Acceptor server;
  for (const std::string host : {"127.0.0.1", "localhost"}) {
    auto connector = Connector::Dial(server.loop.get(), host, server.listener.port(), kThisMachine,
                                     dial.Taker());
    REQUIRE(connector.ok());
    connector->Cancel();
    connector->Cancel();
    CHECK_FALSE(connector->active());
  }
  // The loop ends with one under way as well.
  auto late = Connector::Dial(server.loop.get(), "localhost", server.listener.port(), kThisMachine,
                              dial.Taker());
  REQUIRE(late.ok());
  late->Cancel();
  server.loop->RunOnce(EventLoop::Wait::kDontWait);
  CHECK_FALSE(dial.done());
}

// A server at 127.0.0.1 that is dialled as "name". At its port, 127.0.0.2 is silent and others refuse.
struct NamedServer : MockResolver, Acceptor {
  NamedServer() {
    loop->state()->address_book = book;
    const sockaddr_storage address = SocketAddressOf("127.0.0.2", listener.port()).value();
    const auto* const at = reinterpret_cast<const sockaddr*>(&address);
    // A socket whose backlog is full ignores whoever else connects.
    REQUIRE(bind(silent, at, sizeof(sockaddr_in)) == 0);
    REQUIRE(listen(silent, 0) == 0);
    REQUIRE(connect(filler, at, sizeof(sockaddr_in)) == 0);
    pollfd filled{.fd = silent, .events = POLLIN, .revents = 0};
    REQUIRE(TEMP_FAILURE_RETRY(poll(&filled, 1, 60'000)) == 1);
  }
  ~NamedServer() {
    close(filler);
    close(silent);
  }

  void Begin(const DialOptions& options = {}) {
    dial = {};
    connector =
        Connector::Dial(loop.get(), "name", listener.port(), kAnywhere, dial.Taker(), options)
            .value();
  }
  StatusCode End() {
    REQUIRE(RunUntil(loop.get(), [&] { return dial.done(); }));
    return dial.error.value_or(Status::Ok()).code();
  }
  StatusCode Dial(const DialOptions& options = {}) {
    Begin(options);
    return End();
  }

  const int silent = socket(AF_INET, SOCK_STREAM, 0);
  const int filler = socket(AF_INET, SOCK_STREAM, 0);
  DialResult dial;
  Connector connector;
};

TEST_CASE_FIXTURE(NamedServer, "all addresses are tried, and next time first the one that worked") {
  Set("name", Addresses{"127.0.0.2", "127.0.0.3", "127.0.0.1"});
  CHECK(Dial() == StatusCode::kOk);
  CHECK(book->Find("name").addresses.front() == "127.0.0.1");
  connector.DeferAddress();
  CHECK(book->Find("name").addresses.back() == "127.0.0.1");
}

TEST_CASE_FIXTURE(NamedServer, "a silent address does not hide that another refuses") {
  Set("name", Addresses{"127.0.0.2", "127.0.0.3"});
  CHECK(Dial() == StatusCode::kUnavailable);
  CHECK(book->Find("name").addresses.back() == "127.0.0.2");
}

TEST_CASE_FIXTURE(NamedServer, "earlier addresses serve while look-ups fail or get no answer") {
  REQUIRE(Tell("name", Addresses{"127.0.0.1"}).ok());
  Set("name", Status::Unavailable("no name server"));
  CHECK(Dial() == StatusCode::kOk);
  CHECK(Dial({.stale_us_max = 0}) == StatusCode::kNotFound);
  Set("name", std::nullopt);
  CHECK(Dial() == StatusCode::kOk);
  CHECK(Dial() == StatusCode::kOk);
}

TEST_CASE_FIXTURE(NamedServer, "a late answer joins the dial to an earlier address") {
  REQUIRE(Tell("name", Addresses{"127.0.0.2"}).ok());
  Set("name", std::nullopt);
  Begin();
  REQUIRE(RunUntil(loop.get(), [&] { return !connector.looking_up(); }));
  Set("name", Addresses{"127.0.0.1"});
  CHECK(End() == StatusCode::kOk);
}

TEST_CASE_FIXTURE(NamedServer, "a name is looked up again while its addresses are silent") {
  Set("name", Addresses{"127.0.0.2"});
  Begin();
  REQUIRE(RunUntil(loop.get(), [&] { return !connector.looking_up(); }));
  Set("name", Addresses{"127.0.0.1"});
  CHECK(End() == StatusCode::kOk);
}

TEST_CASE_FIXTURE(NamedServer, "the loop ends although a look-up does not") {
  Begin();
  CHECK(connector.looking_up());
}

}  // namespace
}  // namespace torc
