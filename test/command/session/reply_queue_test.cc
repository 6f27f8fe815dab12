#include "command/session/reply_queue.h"

#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

#include "base/rng.h"

namespace torc {
namespace {

std::string SendAll(ReplyQueue& queue, uint64_t reached = 0) {
  const size_t ready_bytes = queue.ReadyBytes(reached);
  std::string out(queue.front().view().substr(0, ready_bytes));
  queue.Consume(ready_bytes);
  return out;
}

TEST_CASE("a reply from elsewhere goes to its place, and its run leaves together") {
  ReplyQueue::Spares spares;
  ReplyQueue queue;
  queue.bytes().Append("before");
  queue.BeginRun();
  queue.bytes().Append("a");
  const uint32_t slot = queue.OpenSlot(&spares);
  queue.bytes().Append("c");
  CHECK(SendAll(queue) == "before");
  CHECK(SendAll(queue).empty());
  CHECK(queue.awaited() == 1);
  CHECK(queue.pending_bytes() == 2);
  CHECK_FALSE(queue.empty());
  CHECK(queue.Fill(slot, "b", &spares));
  CHECK(queue.awaited() == 0);
  CHECK(SendAll(queue) == "abc");
  CHECK(queue.empty());
  CHECK(spares.size() == 1);
}

TEST_CASE("replies that come in any order leave in the order of the commands") {
  constexpr uint64_t kSeed = 7;
  Rng rng(kSeed);
  ReplyQueue::Spares spares;
  for (int round = 0; round < 4000; ++round) {
    ReplyQueue queue;
    std::string expected;
    std::string sent;
    std::vector<std::pair<uint32_t, std::string>> open;
    const uint64_t steps = rng.Below(40);
    const size_t padding = round % 16 == 0 ? ReplyQueue::kLargeBytes / 3 : 0;
    for (uint64_t step = 0; step < steps || !open.empty(); ++step) {
      const uint64_t choice = step < steps ? rng.Below(5) : 4;
      const std::string text = std::to_string(rng.Below(100000)) + std::string(padding, ',');
      if (choice == 0) {
        queue.bytes().Append(text);
        expected += text;
      } else if (choice == 1) {
        open.emplace_back(queue.OpenSlot(&spares), text);
        expected += text;
      } else if (choice == 2) {
        sent += SendAll(queue);
      } else if (choice == 3) {
        queue.BeginRun();
      } else if (!open.empty()) {
        const auto at = static_cast<std::ptrdiff_t>(rng.Below(open.size()));
        const auto [slot, reply] = open[static_cast<size_t>(at)];
        open.erase(open.begin() + at);
        const bool whole = queue.Fill(slot, reply, &spares);
        CHECK((whole || !open.empty()));
      }
    }
    CAPTURE(kSeed);
    CAPTURE(round);
    REQUIRE(expected.substr(0, sent.size()) == sent);
    sent += SendAll(queue);
    REQUIRE(sent == expected);
    REQUIRE(queue.empty());
    REQUIRE(queue.pending_bytes() == 0);
  }
}

TEST_CASE("a run does not wait for the replies of the next") {
  ReplyQueue::Spares spares;
  ReplyQueue queue;
  queue.BeginRun();
  const uint32_t first = queue.OpenSlot(&spares);
  const uint32_t second = queue.OpenSlot(&spares);
  queue.bytes().Append("3 ");
  queue.BeginRun();
  queue.bytes().Append("4 ");
  const uint32_t fifth = queue.OpenSlot(&spares);
  queue.bytes().Append("6");
  CHECK_FALSE(queue.Fill(second, "2 ", &spares));
  CHECK(SendAll(queue).empty());
  CHECK(queue.Fill(first, "1 ", &spares));
  CHECK(SendAll(queue) == "1 2 3 4 ");
  CHECK(queue.Fill(fifth, "5 ", &spares));
  CHECK(SendAll(queue) == "5 6");
}

TEST_CASE("what is large does not wait for the rest of its run") {
  ReplyQueue::Spares spares;
  ReplyQueue queue;
  const std::string large(ReplyQueue::kLargeBytes, 'x');
  queue.BeginRun();
  const uint32_t first = queue.OpenSlot(&spares);
  queue.bytes().Append("2 ");
  const uint32_t third = queue.OpenSlot(&spares);
  const uint32_t fourth = queue.OpenSlot(&spares);
  queue.bytes().Append("5 ");
  queue.HoldNew(9);
  queue.BeginRun();
  const uint32_t sixth = queue.OpenSlot(&spares);
  CHECK_FALSE(queue.Fill(third, large, &spares));
  CHECK(queue.Fill(first, "1 ", &spares));
  CHECK(SendAll(queue, 8).empty());
  CHECK(SendAll(queue, 9) == "1 2 " + large);
  // What is left of the run is one still, and does not wait for the next.
  CHECK(queue.Fill(fourth, " 4 ", &spares));
  CHECK(SendAll(queue, 9) == " 4 5 ");
  CHECK(queue.Fill(sixth, "6", &spares));
  CHECK(SendAll(queue, 9) == "6");
}

TEST_CASE("what leaves in the middle of a turn is judged at its end") {
  ReplyQueue::Spares spares;
  ReplyQueue queue;
  queue.BeginRun();
  queue.bytes().Append("1 ");
  const uint32_t second = queue.OpenSlot(&spares);
  const uint32_t third = queue.OpenSlot(&spares);
  const std::string large(ReplyQueue::kLargeBytes, 'x');
  CHECK(queue.Fill(second, large, &spares));
  queue.HoldNew(9);
  CHECK(SendAll(queue, 8).empty());
  CHECK(SendAll(queue, 9) == "1 " + large);
  CHECK(queue.Fill(third, "3", &spares));
  CHECK(SendAll(queue, 9) == "3");
}

TEST_CASE("a client that never waits makes nothing pile up") {
  ReplyQueue::Spares spares;
  ReplyQueue queue;
  std::vector<uint32_t> open = {queue.OpenSlot(&spares), queue.OpenSlot(&spares)};
  std::string sent;
  std::string expected;
  const std::string large(100, 'x');
  for (int i = 0; i < 20'000; ++i) {
    // The second of those that are open comes first, so that each reply waits for another.
    queue.BeginRun();
    open.push_back(queue.OpenSlot(&spares));
    queue.Fill(open[1], large, &spares);
    queue.Fill(open[0], "one ", &spares);
    open.erase(open.begin(), open.begin() + 2);
    open.push_back(queue.OpenSlot(&spares));
    expected += "one " + large;
    sent += SendAll(queue);
    REQUIRE(queue.pending_bytes() == 0);
    REQUIRE(queue.allocated_bytes() < 10'000);
  }
  CHECK(queue.awaited() == 2);
  CHECK(sent == expected);
}

TEST_CASE("an empty reply leaves nothing at its place") {
  ReplyQueue::Spares spares;
  ReplyQueue queue;
  const uint32_t slot = queue.OpenSlot(&spares);
  queue.bytes().Append("b");
  queue.Fill(slot, "", &spares);
  CHECK(SendAll(queue) == "b");
}

TEST_CASE("a run leaves when all of it may") {
  ReplyQueue::Spares spares;
  ReplyQueue queue;
  const uint32_t slot = queue.OpenSlot(&spares);
  queue.bytes().Append("local");
  queue.HoldNew(5);
  queue.Fill(slot, "away ", &spares);
  CHECK(SendAll(queue, 4).empty());
  CHECK(queue.held());
  CHECK(SendAll(queue, 5) == "away local");
}

TEST_CASE("what was held before a run holds that back, too") {
  ReplyQueue::Spares spares;
  ReplyQueue queue;
  queue.bytes().Append("1");
  queue.HoldNew(9);
  queue.BeginRun();
  const uint32_t first = queue.OpenSlot(&spares);
  queue.bytes().Append("3");
  const uint32_t second = queue.OpenSlot(&spares);
  queue.Fill(second, "4", &spares);
  queue.Fill(first, "2", &spares);
  CHECK(SendAll(queue, 8).empty());
  CHECK(SendAll(queue, 9) == "1234");
}

TEST_CASE("what was appended in the middle of a turn is judged at its end") {
  ReplyQueue::Spares spares;
  ReplyQueue queue;
  queue.BeginRun();
  const uint32_t slot = queue.OpenSlot(&spares);
  queue.bytes().Append("b");
  queue.Fill(slot, "a", &spares);
  queue.bytes().Append("c");
  queue.HoldNew(9);
  CHECK(SendAll(queue, 8).empty());
  CHECK(SendAll(queue, 9) == "abc");
}

TEST_CASE("behind an open slot every ticket counts, not the last alone") {
  ReplyQueue::Spares spares;
  ReplyQueue queue;
  CommitWaits commits;
  const ReplyGate gate(0, &commits);
  const auto send = [&] {
    const size_t ready_bytes = queue.ReadyBytes(gate);
    std::string out(queue.front().view().substr(0, ready_bytes));
    queue.Consume(ready_bytes);
    return out;
  };
  queue.BeginRun();
  const uint32_t slot = queue.OpenSlot(&spares);
  queue.bytes().Append("b");
  const uint64_t first = commits.Open(1);
  queue.HoldNew(first | CommitWaits::kTicketBit);
  queue.BeginRun();
  queue.bytes().Append("c");
  const uint64_t second = commits.Open(1);
  queue.HoldNew(second | CommitWaits::kTicketBit);
  queue.Fill(slot, "a", &spares);
  commits.Met(second);
  CHECK(send().empty());
  commits.Met(first);
  CHECK(send() == "abc");
}

}  // namespace
}  // namespace torc
