#include "engine/exchange.h"

#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace torc {
namespace {

// To a shard that takes none, its open batch included.
constexpr size_t kRequestsMax = (Exchange::kUnderWayMax + 1) * RemoteBatch::kRequestsMax;

// Answers each request with its arguments, until it is told to stop or has much to say.
class Echo final : public Exchange::Handler {
 public:
  bool Serve(RemoteBatch& batch) override {
    size_t index = 0;
    for (const RemoteBatch::Request& request : batch) {
      if (index++ < batch.served) continue;
      if (serve_at_most == 0 || batch.replies.size() >= RemoteBatch::kRepliesMax) return false;
      --serve_at_most;
      for (const std::string_view arg : request.args) batch.replies.Append(arg);
      batch.replies.Append(padding);
      batch.reply_ends.push_back(batch.replies.size());
      ++batch.served;
    }
    if (ticket != 0) batch.tickets.push_back(ticket);
    return true;
  }
  void Deliver(RemoteBatch& batch) override {
    in_doubt = batch.in_doubt;
    size_t from = 0;
    for (size_t i = batch.told; i < batch.served; ++i) {
      const size_t end = batch.reply_ends[i];
      replies.emplace_back(batch.replies.view().substr(from, end - from));
      from = end;
    }
  }

  size_t serve_at_most = SIZE_MAX;
  std::string padding;  // behind each reply
  uint64_t ticket = 0;  // that they wait for
  bool in_doubt = false;
  std::vector<std::string> replies;
};

struct Pair {
  Pair() : world(2, false, [](size_t) {}), all(2) {
    for (size_t i = 0; i < 2; ++i) {
      exchanges.push_back(std::make_unique<Exchange>(i, &world, &all));
      all[i] = exchanges.back().get();
    }
  }
  // False if there is no room.
  bool Add(size_t from, std::string_view text) {
    const std::vector<std::string_view> argv = {"echo", text};
    return exchanges[from]->Add(1 - from, argv) != nullptr;
  }
  World world;
  std::vector<Exchange*> all;
  std::vector<std::unique_ptr<Exchange>> exchanges;
};

struct Three {
  Three() : world(3, false, [](size_t) {}), all(3) {
    for (size_t i = 0; i < 3; ++i) {
      exchanges.push_back(std::make_unique<Exchange>(i, &world, &all));
      all[i] = exchanges.back().get();
    }
  }
  // Tells the first shard.
  void Tell(size_t from, char what) {
    exchanges[from]->Notify(0, [this, what] { seen += what; });
    exchanges[from]->SendNotices();
  }
  World world;
  std::vector<Exchange*> all;
  std::vector<std::unique_ptr<Exchange>> exchanges;
  std::string seen;
};

TEST_CASE("requests of a turn travel as one batch, and come back in order") {
  Pair pair;
  Echo handler;
  for (int i = 0; i < 5; ++i) pair.Add(0, std::to_string(i));
  CHECK(pair.exchanges[1]->idle());
  pair.exchanges[0]->Flush(0);
  CHECK_FALSE(pair.exchanges[1]->idle());
  CHECK(pair.exchanges[0]->figures().batches_sent == 1);
  CHECK(pair.exchanges[1]->Receive(handler));
  pair.exchanges[1]->Flush(0);
  CHECK(pair.exchanges[0]->Receive(handler));
  CHECK(handler.replies == std::vector<std::string>{"echo0", "echo1", "echo2", "echo3", "echo4"});
}

TEST_CASE("a large request travels in the block that it came in, and nothing behind it") {
  Pair pair;
  Echo handler;
  Buffer block;
  block.Append("large");
  const std::vector<std::string_view> argv = {block.view()};
  pair.Add(0, "before");
  REQUIRE(pair.exchanges[0]->AddWhole(1, argv, &block) != nullptr);
  CHECK(block.empty());
  pair.Add(0, "behind");
  pair.exchanges[0]->Flush(0);
  CHECK(pair.exchanges[0]->figures().batches_sent == 2);
  pair.exchanges[1]->Receive(handler);
  pair.exchanges[1]->Flush(0);
  pair.exchanges[0]->Receive(handler);
  CHECK(handler.replies == std::vector<std::string>{"echobefore", "large", "echobehind"});
}

TEST_CASE("a shard that stands still takes a bounded number of requests") {
  Pair pair;
  CHECK(pair.exchanges[0]->Room(1) == kRequestsMax);
  size_t sent = 0;
  for (; pair.Add(0, "x"); ++sent) REQUIRE(sent < 1000000);
  CHECK(sent == kRequestsMax);
  CHECK(pair.exchanges[0]->Room(1) == 0);
  pair.exchanges[0]->Flush(0);
  CHECK_FALSE(pair.Add(0, "x"));
  // It moves again: there is room, and nothing was lost.
  Echo handler;
  while (handler.replies.size() < sent) {
    pair.exchanges[1]->Receive(handler);
    pair.exchanges[1]->Flush(0);
    pair.exchanges[0]->Receive(handler);
    pair.exchanges[0]->Flush(0);
  }
  CHECK(pair.exchanges[0]->Room(1) == kRequestsMax);
}

TEST_CASE("a request that is taken out of its batch is answered by one of its own, later") {
  Pair pair;
  for (const char* text : {"1", "2", "3"}) pair.Add(0, text);
  pair.exchanges[0]->Flush(0);
  class Takes final : public Exchange::Handler {
   public:
    explicit Takes(Exchange* exchange) : exchange_(exchange) {}
    bool Serve(RemoteBatch& batch) override {
      late = exchange_->TakeOut(batch, *++batch.begin());
      batch.served = batch.size();
      return true;
    }
    void Deliver(RemoteBatch& /*batch*/) override {}
    std::unique_ptr<RemoteBatch> late;

   private:
    Exchange* exchange_;
  } takes(pair.exchanges[1].get());
  pair.exchanges[1]->Receive(takes);
  pair.exchanges[1]->Flush(0);
  struct Sees final : public Exchange::Handler {
    bool Serve(RemoteBatch& /*batch*/) override { return true; }
    void Deliver(RemoteBatch& batch) override {
      for (const RemoteBatch::Request& request : batch) late.push_back(request.late);
      of_late_batch.push_back(batch.late);
    }
    std::vector<bool> late;
    std::vector<bool> of_late_batch;
  } sees;
  pair.exchanges[0]->Receive(sees);
  CHECK(sees.late == std::vector<bool>{false, true, false});
  REQUIRE(takes.late != nullptr);
  CHECK(takes.late->begin()->args[1] == "2");
  pair.exchanges[1]->SendLate(std::move(takes.late));
  pair.exchanges[1]->Flush(0);
  pair.exchanges[0]->Receive(sees);
  CHECK(sees.of_late_batch == std::vector<bool>{false, true});
  // It is not counted among those under way: all of the room is there again.
  size_t sent = 0;
  while (pair.Add(0, "x")) ++sent;
  CHECK(sent == kRequestsMax);
}

TEST_CASE("large replies come ahead of the rest of their batch") {
  Pair pair;
  Echo handler;
  handler.padding = std::string(RemoteBatch::kRepliesMax / 3, 'x');
  std::vector<std::string> expected;
  for (int i = 0; i < 10; ++i) {
    pair.Add(0, std::to_string(i));
    expected.push_back("echo" + std::to_string(i) + handler.padding);
  }
  pair.exchanges[0]->Flush(0);
  std::vector<size_t> told;
  while (handler.replies.size() < expected.size()) {
    REQUIRE(pair.exchanges[1]->Receive(handler));
    CHECK(pair.exchanges[1]->idle() == (handler.replies.size() + 3 >= expected.size()));
    pair.exchanges[1]->Flush(0);
    pair.exchanges[0]->Receive(handler);
    told.push_back(handler.replies.size());
  }
  CHECK(told == std::vector<size_t>{3, 6, 9, 10});
  CHECK(handler.replies == expected);
  // Parts are not counted among those under way: all of the room is there again.
  CHECK(pair.exchanges[0]->Room(1) == kRequestsMax);
}

TEST_CASE("large requests fill a batch by their bytes") {
  Pair pair;
  const std::string large(RemoteBatch::kBytesMax, 'x');
  size_t sent = 0;
  while (pair.Add(0, large)) ++sent;
  CHECK(sent == Exchange::kUnderWayMax + 1);
}

TEST_CASE("a batch that must wait keeps those behind it waiting") {
  Pair pair;
  Echo handler;
  handler.serve_at_most = 1;
  for (const char* text : {"1", "2"}) pair.Add(0, text);
  pair.exchanges[0]->Flush(0);
  pair.Add(0, "3");
  pair.exchanges[0]->Flush(0);
  pair.exchanges[1]->Receive(handler);
  pair.exchanges[1]->Flush(0);
  pair.exchanges[0]->Receive(handler);
  CHECK(handler.replies.empty());
  handler.serve_at_most = SIZE_MAX;
  pair.exchanges[1]->Receive(handler);
  pair.exchanges[1]->Flush(0);
  pair.exchanges[0]->Receive(handler);
  CHECK(handler.replies == std::vector<std::string>{"echo1", "echo2", "echo3"});
}

TEST_CASE("replies are told once the log is durable up to what they show") {
  Pair pair;
  Echo handler;
  pair.Add(0, "x");
  pair.exchanges[0]->Flush(0);
  pair.exchanges[1]->set_log_position(7);
  pair.exchanges[1]->Receive(handler);
  pair.exchanges[1]->Flush(6);
  CHECK(pair.exchanges[1]->holds_replies());
  CHECK(pair.exchanges[0]->idle());
  pair.exchanges[1]->Flush(7);
  CHECK_FALSE(pair.exchanges[1]->holds_replies());
  CHECK(pair.exchanges[0]->Receive(handler));
}

TEST_CASE("while a write waits for a full disk, replies that wait for nothing pass it") {
  Pair pair;
  Echo handler;
  for (const auto& [text, position] : {std::pair{"write", 7}, {"read", 0}}) {
    pair.Add(0, text);
    pair.exchanges[0]->Flush(0);
    pair.exchanges[1]->set_log_position(position);
    pair.exchanges[1]->Receive(handler);
  }
  pair.exchanges[1]->Flush(6);
  pair.exchanges[0]->Receive(handler);
  CHECK(handler.replies == std::vector<std::string>{"echoread"});
  pair.exchanges[1]->Flush(7);
  pair.exchanges[0]->Receive(handler);
  CHECK(handler.replies == std::vector<std::string>{"echoread", "echowrite"});
}

TEST_CASE("a batch that was begun before the disk was full still waits for it") {
  Pair pair;
  Echo handler;
  handler.serve_at_most = 1;
  for (const char* text : {"write", "read"}) pair.Add(0, text);
  pair.exchanges[0]->Flush(0);
  pair.exchanges[1]->set_log_position(7);
  pair.exchanges[1]->Receive(handler);
  handler.serve_at_most = SIZE_MAX;
  pair.exchanges[1]->set_log_position(0);
  pair.exchanges[1]->Receive(handler);
  pair.exchanges[1]->Flush(6);
  CHECK(pair.exchanges[0]->idle());
  pair.exchanges[1]->Flush(7);
  CHECK_FALSE(pair.exchanges[1]->holds_replies());
}

TEST_CASE("replies are told once the groups have agreed, and what nobody knows is said so") {
  for (const bool agree : {true, false}) {
    CAPTURE(agree);
    Pair pair;
    CommitWaits commits;
    const uint64_t ticket = commits.Open(1);
    Echo handler;
    handler.ticket = ticket;
    pair.Add(0, "x");
    pair.exchanges[0]->Flush(0);
    pair.exchanges[1]->Receive(handler);
    pair.exchanges[1]->Flush(0, &commits);
    CHECK(pair.exchanges[1]->holds_replies());
    if (agree) {
      commits.Met(ticket);
    } else {
      commits.Fail(ticket);
    }
    pair.exchanges[1]->Flush(0, &commits);
    CHECK_FALSE(pair.exchanges[1]->holds_replies());
    CHECK(commits.open_count() == 0);
    pair.exchanges[0]->Receive(handler);
    CHECK(handler.replies.size() == 1);
    CHECK(handler.in_doubt == !agree);
  }
}

TEST_CASE("a turn serves some of what is there, and each shard's in turn") {
  Three three;
  auto& exchanges = three.exchanges;
  const std::vector<std::string_view> argv = {"x"};
  for (int i = 0; i < 5; ++i) {
    while (exchanges[1]->Room(0) > 0) exchanges[1]->Add(0, argv);
    exchanges[1]->Flush(0);
  }
  for (int batch = 0; batch < 2; ++batch) {
    exchanges[2]->Add(0, argv);
    exchanges[2]->Flush(0);
  }
  Echo handler;
  for (int look = 0; look < 3; ++look) {
    CHECK(exchanges[0]->Receive(handler));
    CHECK_FALSE(exchanges[0]->idle());
    exchanges[0]->Flush(0);
  }
  CHECK(exchanges[0]->figures().requests_served <= 3 * (Exchange::kServedMax + 1));
  CHECK(exchanges[2]->Receive(handler));
  CHECK(handler.replies.size() == 2);
  while (exchanges[0]->Receive(handler)) {
  }
  CHECK(exchanges[0]->idle());
}

TEST_CASE("a batch's arguments stay what they were, wherever they came from") {
  RemoteBatch batch;
  const std::string received = "*3\r\n$3\r\nSET\r\n$3\r\nkey\r\n$5\r\nvalue\r\n";
  const std::string_view view = received;
  const std::string elsewhere(100, 'y');
  std::vector<std::vector<std::string>> expected;
  for (int i = 0; i < 300; ++i) {
    std::vector<std::string_view> argv = {view.substr(8, 3), view.substr(17, 3),
                                          view.substr(26, 5)};
    if (i % 3 == 1) argv = {view.substr(8, 3), elsewhere, ""};
    if (i % 3 == 2) argv = {view.substr(26, 5), view.substr(17, 3)};
    RemoteBatch::Request& request = batch.Add(argv);
    request.key.text = request.args[1];
    expected.emplace_back(argv.begin(), argv.end());
  }
  REQUIRE(batch.size() == expected.size());
  auto next = expected.begin();
  for (const RemoteBatch::Request& request : batch) {
    REQUIRE(std::vector<std::string>(request.args.begin(), request.args.end()) == *next++);
    CHECK(request.key.text == request.args[1]);
    CHECK(request.key.text.data() == request.args[1].data());
  }
}

TEST_CASE("a notice runs at the other shard") {
  Pair pair;
  Echo handler;
  int seen = 0;
  pair.Add(0, "x");
  pair.exchanges[0]->Notify(1, [&seen] { ++seen; });
  pair.exchanges[0]->Flush(0);
  CHECK(seen == 0);
  pair.exchanges[1]->Receive(handler);
  CHECK(seen == 1);
}

TEST_CASE("notices of several shards run in the order in which they were sent") {
  Three three;
  Echo handler;
  three.Tell(2, 'a');
  three.Tell(1, 'b');
  three.Tell(2, 'c');
  three.Tell(1, 'd');
  CHECK(three.exchanges[0]->Receive(handler));
  CHECK(three.seen == "abcd");
  CHECK_FALSE(three.exchanges[0]->Receive(handler));
}

TEST_CASE("notices run before requests and replies that others sent after them") {
  Three three;
  struct Notes final : public Exchange::Handler {
    explicit Notes(std::string* out) : seen(out) {}
    bool Serve(RemoteBatch& batch) override {
      *seen += 'R';
      batch.served = batch.size();
      return true;
    }
    void Deliver(RemoteBatch& /*batch*/) override { *seen += 'r'; }
    std::string* seen;
  } notes(&three.seen);
  const std::vector<std::string_view> argv = {"x"};
  three.exchanges[0]->Add(1, argv);
  three.exchanges[0]->Flush(0);
  three.exchanges[1]->Receive(notes);
  three.seen.clear();
  three.Tell(2, 'a');
  three.exchanges[1]->Add(0, argv);
  three.exchanges[1]->Flush(0);  // the reply, too
  three.Tell(2, 'b');
  three.exchanges[0]->Receive(notes);
  CHECK(three.seen == "abrR");
}

TEST_CASE("while a notice finds no place nothing else leaves") {
  Three three;
  Echo handler;
  const std::vector<std::string_view> argv = {"x"};
  three.exchanges[2]->Add(1, argv);
  three.exchanges[2]->Flush(0);
  three.exchanges[1]->Receive(handler);
  const size_t count = Exchange::kRingSize + 1;
  for (size_t i = 0; i < count; ++i) three.Tell(1, 'a');
  three.exchanges[1]->Flush(0);
  CHECK_FALSE(three.exchanges[2]->Receive(handler));
  CHECK_FALSE(three.exchanges[1]->idle());
  three.exchanges[0]->Receive(handler);
  three.exchanges[1]->Flush(0);
  CHECK(three.exchanges[2]->Receive(handler));
  three.exchanges[0]->Receive(handler);
  CHECK(three.seen == std::string(count, 'a'));
}

}  // namespace
}  // namespace torc
