// A link to another node, with the test in that node's place.
#include "loop/forward/node_link.h"

#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <vector>

#include "net/net_support.h"

namespace torc {
namespace {

class FakeEntropy final : public Entropy {
 public:
  uint64_t Seed() override { return 7; }
};

struct LinkBench {
  LinkBench() {
    link = std::make_unique<NodeLink>(
        server.loop.get(),
        NodeLink::Target{.node = "b", .host = "127.0.0.1", .port = server.listener.port()}, &proof,
        [this](NodeLink*) { ++news; });
    REQUIRE(RunUntil(server.loop.get(), [&] { return !server.accepted.empty(); }));
    peer.Start(std::move(server.accepted.back()));
    server.accepted.clear();
  }
  // Waits for what the link sends, and answers.
  void Answer(const std::string& awaited, const std::string& reply) {
    REQUIRE(RunUntil(server.loop.get(), [&] {
      Take();
      return peer.input.bytes().find(awaited) != std::string::npos;
    }));
    peer.input.Consume(peer.input.size());
    CHECK(peer.stream.TryWrite(reply).outcome == Stream::WriteOutcome::kDone);
  }
  void Greet() {
    Answer("HELLO", "$3\r\nabc\r\n");
    Answer(proof.Answer("abc"), "+OK\r\n");
  }
  void Add(const std::string& command, bool only_reads = false) {
    link->Begin(&caller)->Append(command);
    link->Add({.client = client, .caller = &caller, .only_reads = only_reads});
    link->Flush();
  }
  // Notes what has become of commands: "SET a: +OK", "GET b: not run".
  void Take() {
    NodeLink::Outcome outcome;
    while (link->Next(&outcome)) {
      std::string fate(outcome.reply.substr(0, outcome.reply.find('\r')));
      if (outcome.fate == NodeLink::Fate::kNotRun) fate = "not run";
      if (outcome.fate == NodeLink::Fate::kUnknown) fate = "unknown";
      told.push_back(std::string(outcome.command) + ": " + fate);
      last = outcome.call;
    }
  }
  void AwaitTold(size_t count) {
    REQUIRE(RunUntil(server.loop.get(), [&] {
      Take();
      return told.size() >= count;
    }));
  }

  FakeEntropy entropy;
  cluster::LinkProof proof{"secret", "torc", &entropy};
  Acceptor server;
  Recorder peer;
  int news = 0;
  std::unique_ptr<NodeLink> link;
  NodeLink::Caller caller{.user = "default", .db = {}};
  int someone = 0;
  Connection* client = reinterpret_cast<Connection*>(&someone);  // only its address is looked at
  std::vector<std::string> told;
  NodeLink::Call last;
};

using Told = std::vector<std::string>;

TEST_CASE("commands wait for the greeting, and are answered in order") {
  LinkBench bench;
  bench.Add("SET a");
  bench.Greet();
  bench.Add("GET b");
  bench.Answer("GET b", "+OK\r\n+OK\r\n$1\r\nx\r\n");  // the first is for the link: whose they are
  bench.AwaitTold(2);
  CHECK(bench.told == Told{"SET a: +OK", "GET b: $1"});
  CHECK(bench.link->idle());
}

TEST_CASE("a node that ends behind its challenge gets no answer, and has run nothing") {
  LinkBench bench;
  bench.Add("SET a");
  bench.Answer("HELLO", "$3\r\nabc\r\n");
  bench.peer.stream = {};
  REQUIRE(RunUntil(bench.server.loop.get(), [&] { return bench.link->ended(); }));
  bench.Take();
  CHECK(bench.told == Told{"SET a: not run"});
}

TEST_CASE("behind a refusal the link settles before it takes more") {
  LinkBench bench;
  bench.Greet();
  bench.Add("SET a");
  bench.Add("SET b");
  bench.Answer("SET b", "+OK\r\n-NOTRUN MOVED 1 c:1\r\n");
  bench.AwaitTold(1);
  CHECK(bench.link->settling());
  CHECK(bench.peer.stream.TryWrite("-NOTRUN TRYAGAIN\r\n").outcome == Stream::WriteOutcome::kDone);
  bench.AwaitTold(2);
  CHECK(bench.told == Told{"SET a: not run", "SET b: not run"});
  CHECK_FALSE(bench.link->settling());
  bench.Add("SET a");  // another round: it says anew for whom
  bench.Answer("FORWARD\r\n$3\r\nFOR", "+OK\r\n+OK\r\n");
  bench.AwaitTold(3);
  CHECK(bench.told.back() == "SET a: +OK");
}

TEST_CASE("of a transaction the last reply counts, also when it is sent again") {
  LinkBench bench;
  bench.Greet();
  bench.link->Begin(&bench.caller)->Append("MULTI GET EXEC");
  bench.link->Add({.client = bench.client, .caller = &bench.caller, .reply_count = 3});
  bench.link->Flush();
  bench.Answer("EXEC", "+OK\r\n+OK\r\n-NOTRUN MOVED 1 c:1\r\n-EXECABORT\r\n");
  bench.AwaitTold(1);
  CHECK(bench.told == Told{"MULTI GET EXEC: not run"});
  bench.link->Begin(&bench.caller)->Append("MULTI GET EXEC");
  bench.link->Add(bench.last);
  bench.link->Flush();
  bench.Answer("EXEC", "+OK\r\n+OK\r\n+QUEUED\r\n*0\r\n");
  bench.AwaitTold(2);
  CHECK(bench.told.back() == "MULTI GET EXEC: *0");
}

TEST_CASE("when the node is gone only a write that it had is in doubt") {
  LinkBench bench;
  bench.Greet();
  bench.Add("SET a");
  bench.Add("SET b");
  bench.Add("GET c", /*only_reads=*/true);
  bench.Answer("GET c", "+OK\r\n+OK\r\n");
  bench.AwaitTold(1);
  bench.peer.stream.Close();
  bench.AwaitTold(3);
  CHECK(bench.told == Told{"SET a: +OK", "SET b: unknown", "GET c: not run"});
  CHECK(bench.link->ended());
  bench.Add("SET d");
  bench.AwaitTold(4);
  CHECK(bench.told.back() == "SET d: not run");
}

TEST_CASE("a node that does not let us in has run nothing") {
  LinkBench bench;
  bench.Add("SET a");
  bench.Answer("HELLO", "-ERR unknown subcommand 'forward'\r\n");
  bench.AwaitTold(1);
  CHECK(bench.told == Told{"SET a: not run"});
  CHECK(bench.link->end() == "it replied: ERR unknown subcommand 'forward'");
}

TEST_CASE("whom the other node does not know it does not serve") {
  LinkBench bench;
  bench.Greet();
  bench.Add("SET a");
  bench.Answer("SET a", "-ERR this node does not know the user yet\r\n");
  bench.AwaitTold(1);
  CHECK(bench.told == Told{"SET a: not run"});
}

}  // namespace
}  // namespace torc
