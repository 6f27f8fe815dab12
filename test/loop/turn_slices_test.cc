#include "loop/turn_slices.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "base/ids.h"
#include "loop/socket_clients.h"

namespace torc {
namespace {

TEST_CASE("a few single requests go before pipelines, and all others keep their order") {
  SocketClients sockets;
  ClientTable clients;
  const std::string pipeline(1000, 'x');
  const std::string single = "PING\r\n";
  std::vector<Connection*> ready;
  for (uint64_t id = 1; id <= 9; ++id) {
    ready.push_back(sockets.AddTo(clients, id));
    if (id != 2) ready.back()->input().Add(id == 1 || id == 4 ? pipeline : single);
  }
  TurnSlices slices;
  slices.Begin(&ready, 0);
  CHECK(slices.sizes().count_goal == 4);
  slices.EndBatch(true, 1000);
  CHECK(slices.sizes().count_goal == 16);
  std::vector<uint64_t> order(ready.size());
  for (size_t i = 0; i < ready.size(); ++i) order[i] = ready[i]->session().id.value();
  CHECK(order == std::vector<uint64_t>{3, 5, 6, 7, 1, 2, 4, 8, 9});
}

TEST_CASE("a turn ends with its slice, unless nobody is left or thousands are") {
  TurnSlices slices;
  std::vector<Connection*> ready;
  slices.Begin(&ready, kNsPerMs);
  CHECK_FALSE(slices.Cuts(50, kNsPerMs + 100'000));
  CHECK_FALSE(slices.Cuts(5000, 2 * kNsPerMs));
  CHECK_FALSE(slices.Cuts(50, 2 * kNsPerMs + 100'000));
  CHECK_FALSE(slices.is_full());
  CHECK(slices.Cuts(50, 3 * kNsPerMs));
  CHECK_FALSE(slices.Cuts(0, 4 * kNsPerMs));
  CHECK(slices.is_full());
}

TEST_CASE(
    "turns are sliced for a second after a write, in batches that grow while they are quick") {
  TurnSlices slices;
  CHECK_FALSE(slices.Apply(0, kNsPerMs));
  CHECK(slices.Apply(1, 2 * kNsPerMs));
  CHECK(slices.Apply(1, 900 * kNsPerMs));
  CHECK_FALSE(slices.Apply(1, 1100 * kNsPerMs));
  slices.EndBatch(false, 10'000);
  CHECK(slices.sizes().count_goal == 16);
  for (int64_t now_ns = 20'000; now_ns < 100'000; now_ns += 10'000) slices.EndBatch(true, now_ns);
  CHECK(slices.sizes().count_goal == 64);
  slices.EndBatch(true, kNsPerMs);
  CHECK(slices.sizes().count_goal == 16);
}

TEST_CASE("while clients fill their slices background work goes on, seldom and one at a time") {
  TurnSlices slices;
  int moves = 0;
  int snapshots = 0;
  for (int turn = 1; turn <= 80; ++turn) {
    REQUIRE(slices.Cuts(1, turn * kNsPerMs));
    const TurnSlices::Background background = slices.EndTurn();
    CHECK_FALSE((background.moves && background.snapshots));
    moves += background.moves ? 1 : 0;
    snapshots += background.snapshots ? 1 : 0;
  }
  CHECK(moves == 10);
  CHECK(snapshots == 40);
  const TurnSlices::Background idle = slices.EndTurn();
  CHECK((idle.moves && idle.snapshots));
}

}  // namespace
}  // namespace torc
