#include "loop/client_limits.h"

#include <doctest/doctest.h>

#include <string>

#include "loop/socket_clients.h"
#include "support/fake_clock.h"
#include "support/test_shard.h"

namespace torc {
namespace {

struct LimitsBench {
  LimitsBench() { shard.shard().BeginTurn(); }
  Connection& Add(uint64_t id) {
    Connection* const connection = sockets.AddTo(clients, id);
    shard.shard().Welcome(connection->session(), ClientId(id));
    return *connection;
  }
  void AdvanceMs(int64_t ms) {
    clock.AdvanceMs(ms);
    shard.shard().BeginTurn();
  }
  static void LeaveUnread(Connection& connection, size_t bytes) {
    connection.session().replies.bytes().Append(std::string(bytes, 'x'));
  }

  FakeClock clock;
  TestShard shard{{}, &clock};
  SocketClients sockets;
  ServerOptions options;
  ClientTable clients;
  ClientLimits limits{&shard.shard(), &options, &clients};
};

TEST_CASE("beyond the hard limit a client goes at once, beyond the soft one after a while") {
  LimitsBench bench;
  bench.options.output_limits.by_class[0] = {
      .hard_bytes = 100'000, .soft_bytes = 10'000, .soft_seconds = 5};
  Connection& client = bench.Add(1);
  LimitsBench::LeaveUnread(client, 20'000);
  CHECK_FALSE(bench.limits.IsOverOutput(client));
  bench.AdvanceMs(4'000);
  CHECK_FALSE(bench.limits.IsOverOutput(client));
  client.session().replies.Consume(15'000);  // it reads: the time begins anew
  CHECK_FALSE(bench.limits.IsOverOutput(client));
  LimitsBench::LeaveUnread(client, 15'000);
  bench.AdvanceMs(4'000);
  CHECK_FALSE(bench.limits.IsOverOutput(client));
  bench.AdvanceMs(5'001);
  CHECK(bench.limits.IsOverOutput(client));

  Connection& fast = bench.Add(2);
  LimitsBench::LeaveUnread(fast, 100'001);
  CHECK(bench.limits.IsOverOutput(fast));
  CHECK_FALSE(bench.limits.IsFarOverOutput(fast));  // it may still be sent
  LimitsBench::LeaveUnread(fast, 16'384);
  CHECK(bench.limits.IsFarOverOutput(fast));
}

TEST_CASE("who is not authenticated may make the server keep little") {
  LimitsBench bench;
  Connection& client = bench.Add(1);
  const std::string sent(20'000, 'x');
  client.input().Add(sent);
  CHECK_FALSE(bench.limits.IsOverInput(client));
  client.session().authenticated = false;
  CHECK(bench.limits.IsOverInput(client));
  CHECK(bench.clients.figures().query_limit_disconnections == 1);
  CHECK_FALSE(bench.limits.IsOverTime(client, /*waits=*/false));
  bench.AdvanceMs(60'001);
  CHECK(bench.limits.IsOverTime(client, /*waits=*/true));
}

TEST_CASE("a silent client goes after the timeout, unless it waits for something") {
  LimitsBench bench;
  Connection& client = bench.Add(1);
  bench.AdvanceMs(1'000'000);
  CHECK_FALSE(bench.limits.IsOverTime(client, /*waits=*/false));  // no timeout
  bench.options.timeout_s = 999;
  CHECK(bench.limits.IsOverTime(client, /*waits=*/false));
  CHECK_FALSE(bench.limits.IsOverTime(client, /*waits=*/true));
  bench.options.timeout_s = 1000;
  CHECK_FALSE(bench.limits.IsOverTime(client, /*waits=*/false));
}

TEST_CASE("maxmemory-clients disconnects the largest until the others fit") {
  LimitsBench bench;
  for (uint64_t id = 1; id <= 3; ++id) {
    Connection& client = bench.Add(id);
    LimitsBench::LeaveUnread(client, id * 100'000);
    bench.clients.Count(&client);
  }
  bench.limits.LimitAll();
  CHECK(bench.sockets.TakeReady().empty());  // no limit
  bench.options.clients_memory_max = 500'000;
  SUBCASE("of one shard") {
    bench.limits.LimitAll();
    CHECK(bench.clients.Find(ClientId(3))->killed());
    CHECK_FALSE(bench.clients.Find(ClientId(2))->killed());
    CHECK(bench.clients.figures().evicted == 1);
  }
  SUBCASE("who must not be evicted stays") {
    bench.clients.Find(ClientId(3))->session().no_evict = true;
    bench.limits.LimitAll();
    CHECK_FALSE(bench.clients.Find(ClientId(3))->killed());
    CHECK(bench.clients.Find(ClientId(2))->killed());
  }
  SUBCASE("of another shard whose clients take more") {
    ClientTable other;
    Connection* const largest = bench.sockets.AddTo(other, 4);
    LimitsBench::LeaveUnread(*largest, 2'000'000);
    other.Count(largest);
    bench.limits.Share({&bench.clients, &other});
    bench.limits.LimitAll();
    CHECK(bench.sockets.TakeReady().empty());
  }
}

}  // namespace
}  // namespace torc
