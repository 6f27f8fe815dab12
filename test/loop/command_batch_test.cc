#include "loop/command_batch.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "loop/socket_clients.h"
#include "support/fake_clock.h"
#include "support/test_shard.h"

namespace torc {
namespace {

struct BatchBench {
  BatchBench() { shard.shard().BeginTurn(); }
  // `input` must stay until the connection has consumed it.
  Connection* Add(uint64_t id, std::string_view input) {
    Connection* const connection = sockets.AddTo(clients, id);
    connection->input().Add(input);
    return connection;
  }
  std::vector<std::string> ArgsOfBatch() {
    std::vector<std::string> out;
    for (const CommandBatch::Work& work : batch.works()) {
      for (size_t i = 0; i < work.command_count; ++i) out.emplace_back(batch.args(work, i).back());
    }
    return out;
  }

  FakeClock clock;
  TestShard shard{{}, &clock};
  SocketClients sockets;
  ClientTable clients;
  CommandBatch batch;
};

std::string Echoes(int count) {
  std::string out;
  for (int i = 0; i < count; ++i) out += "ECHO " + std::to_string(i) + "\r\n";
  return out;
}

TEST_CASE("the commands of all connections are one batch, in order") {
  BatchBench bench;
  const std::string first = "ECHO a\r\nECHO b\r\nECH";
  const std::string second = "ECHO c\r\n";
  std::vector<Connection*> ready = {bench.Add(1, first), bench.Add(2, second)};
  bench.batch.Serve(&ready);
  CHECK(ready.empty());
  bench.batch.ParseNext(bench.shard.shard());
  CHECK(bench.ArgsOfBatch() == std::vector<std::string>{"a", "b", "c"});
  CHECK(bench.batch.command_count() == 3);
  CHECK_FALSE(bench.batch.has_unserved());
  std::vector<uint64_t> run;
  bench.batch.ForEachWork(
      [&] { run.push_back(bench.batch.current().connection->session().id.value()); });
  CHECK(run == std::vector<uint64_t>{1, 2});
}

TEST_CASE("a long pipeline leaves room for others, and a full batch for the next") {
  BatchBench bench;
  const std::string many = Echoes(300);
  const std::string one = Echoes(1);
  std::vector<Connection*> ready = {bench.Add(1, many), bench.Add(2, many), bench.Add(3, one)};
  bench.batch.Serve(&ready);
  bench.batch.ParseNext(bench.shard.shard());
  CHECK(bench.batch.command_count() == 256);
  CHECK(bench.batch.works().size() == 2);
  CHECK(bench.batch.has_unserved());
  bench.batch.ParseNext(bench.shard.shard());
  CHECK(bench.batch.command_count() == 1);
}

TEST_CASE("a command is taken for the one before it only with the same name and as many words") {
  BatchBench bench;
  const std::string input =
      "GET a\r\nGET b\r\nGET\r\nSET c d\r\nGET c d\r\nGEX e\r\nget f\r\nLPUSH g h\r\nRPUSH g h\r\n"
      "HGET i j\r\nHGET k l\r\nPING\r\n";
  std::vector<Connection*> ready = {bench.Add(1, input)};
  bench.batch.Serve(&ready);
  bench.batch.ParseNext(bench.shard.shard());
  std::string seen;
  for (const PreparedCommand& command :
       std::span(bench.batch.prepared(bench.batch.works()[0]), bench.batch.command_count())) {
    seen += command.command == nullptr ? "?" : command.command->full_name;
    seen.append(command.is_plain ? "+" : "-").append(command.key.text).append(command.part) += " ";
  }
  CHECK(seen == "get+a get+b get- set+c get-c ?- get+f lpush+g rpush+g hget+ij hget+kl ping- ");
}

TEST_CASE("a connection that is given up keeps its input when the arena is used again") {
  BatchBench bench;
  std::string arena = "ECHO a\r\n";
  std::vector<Connection*> ready = {bench.Add(1, arena)};
  bench.batch.Serve(&ready);
  bench.batch.GiveUpUnserved([&](Connection& connection) { ready.push_back(&connection); });
  arena[5] = 'b';
  bench.batch.Serve(&ready);
  bench.batch.ParseNext(bench.shard.shard());
  CHECK(bench.ArgsOfBatch() == std::vector<std::string>{"a"});
}

TEST_CASE("what was not run is parsed again") {
  BatchBench bench;
  const std::string input = Echoes(5);
  Connection* const connection = bench.Add(1, input);
  std::vector<Connection*> ready = {connection};
  bench.batch.Serve(&ready);
  bench.batch.ParseNext(bench.shard.shard());
  bench.batch.works()[0].connection->ParseAgainBehind(3);
  ready = {connection};
  bench.batch.Serve(&ready);
  bench.batch.ParseNext(bench.shard.shard());
  CHECK(bench.ArgsOfBatch() == std::vector<std::string>{"3", "4"});
}

TEST_CASE("a request too large for one block is parsed in parts, and again if it was not run") {
  BatchBench bench;
  std::string input = "*60002\r\n$5\r\nRPUSH\r\n$1\r\nl\r\n";
  for (int i = 100'000; i < 160'000; ++i) input += "$6\r\n" + std::to_string(i) + "\r\n";
  input += "*2\r\n$4\r\nECHO\r\n$1\r\na\r\n";
  Connection* const connection = bench.Add(1, "");
  const auto parse = [&] {
    std::vector<Connection*> ready = {connection};
    bench.batch.Serve(&ready);
    bench.batch.ParseNext(bench.shard.shard());
    return bench.batch.command_count();
  };
  constexpr size_t kReadBytes = 50'000;
  size_t kept_bytes_max = 0;
  for (size_t at = 0; at < input.size(); at += kReadBytes) {
    const std::string piece = input.substr(at, kReadBytes);
    connection->input().Add(piece);
    if (parse() == 0) connection->PutAside();
    connection->input().Settle();
    kept_bytes_max = std::max(kept_bytes_max, connection->input().size());
  }
  CHECK(kept_bytes_max < 4 * kReadBytes);
  CHECK(connection->allocated_bytes() > input.size());
  connection->ParseAgainBehind(0);
  REQUIRE(parse() == 2);
  const Argv push = bench.batch.args(bench.batch.works()[0], 0);
  REQUIRE(push.size() == 60'002);
  CHECK(push[1] == "l");
  for (size_t i = 2; i < push.size(); ++i) REQUIRE(push[i] == std::to_string(99'998 + i));
  CHECK(bench.ArgsOfBatch() == std::vector<std::string>{"159999", "a"});
  connection->ParseAgainBehind(1);
  CHECK_FALSE(connection->has_put_aside());
  REQUIRE(parse() == 1);
  CHECK(bench.ArgsOfBatch() == std::vector<std::string>{"a"});
}

TEST_CASE("a command that yields leaves the batch, and keeps its arguments") {
  BatchBench bench;
  const std::string input = Echoes(2);
  std::vector<Connection*> ready;
  for (uint64_t id = 1; id <= 4; ++id) ready.push_back(bench.Add(id, input));
  bench.batch.Serve(&ready);
  bench.batch.ParseNext(bench.shard.shard());
  std::vector<uint64_t> put_back;
  int runs = 0;
  CommandBatch rest;
  Argv running;
  bench.batch.ForEachWork([&] {
    if (++runs < 2) return;
    running = bench.batch.args(bench.batch.current(), 0);
    bench.batch.CutAtCurrent(&rest, [&](Connection& connection) {
      put_back.push_back(connection.session().id.value());
    });
  });
  CHECK(bench.batch.works().size() == 1);  // has run, and may be answered
  CHECK(rest.current().connection->session().id == ClientId(2));
  CHECK(runs == 2);
  CHECK(put_back == std::vector<uint64_t>{3, 4});
  ready = {bench.Add(5, "PING\r\n")};
  bench.batch.Serve(&ready);
  bench.batch.ParseNext(bench.shard.shard());
  CHECK(running.data() == rest.args(rest.current(), 0).data());
  CHECK(running[0] == "ECHO");
}

TEST_CASE("only work that may yield says so") {
  BatchBench bench;
  std::vector<Connection*> ready = {bench.Add(1, "GET k\r\nSET k v\r\n"),
                                    bench.Add(2, "GET k\r\nLREM l 0 x\r\n"),
                                    bench.Add(3, "EVAL 1 0\r\n"), bench.Add(4, "EXEC\r\n")};
  bench.batch.Serve(&ready);
  bench.batch.ParseNext(bench.shard.shard());
  std::vector<bool> may_yield;
  for (const CommandBatch::Work& work : bench.batch.works()) may_yield.push_back(work.may_yield);
  CHECK(may_yield == std::vector<bool>{false, true, true, true});
}

TEST_CASE("who waits for something is not parsed") {
  BatchBench bench;
  const std::string input = Echoes(1);
  std::vector<Connection*> ready;
  for (uint64_t id = 1; id <= 4; ++id) ready.push_back(bench.Add(id, input));
  ready[0]->parked_for = WaitCause::kPause;
  ready[1]->waiting = Waiting::kShards;
  ready[2]->Kill();
  bench.batch.Serve(&ready);
  bench.batch.ParseNext(bench.shard.shard());
  CHECK(bench.batch.command_count() == 1);
  CHECK(bench.batch.works().size() == 4);  // each has its end of the turn
}

// What looks into a table that is gone is found by the address sanitizer.
TEST_CASE("keys are not fetched ahead from a database that the batch has flushed") {
  BatchBench bench;
  Shard& shard = bench.shard.shard();
  std::string reads;
  for (int i = 0; i < 100; ++i) reads += "HGET k field\r\n";
  std::vector<Connection*> ready = {bench.Add(1, reads), bench.Add(2, reads)};
  Session client;
  shard.Welcome(client, ClientId(3));
  shard.Execute(client, std::vector<std::string_view>{"HSET", "k", "field", "v"});
  bench.batch.Serve(&ready);
  bench.batch.ParseNext(shard);
  REQUIRE(bench.batch.command_count() == 200);
  const uint64_t flushes = shard.keyspace().partitions().flush_count();
  bench.batch.ForEachWork([&] {
    bench.batch.PrefetchAhead(shard);
    shard.Execute(client, std::vector<std::string_view>{"FLUSHALL", "SYNC"});
  });
  CHECK(shard.keyspace().partitions().flush_count() == flushes + 1);
}

}  // namespace
}  // namespace torc
