#include "node/groups/refused_rounds.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

TEST_CASE("refused rounds: the rest of a round is refused, and the next round is not") {
  for (uint32_t Session::*round : {&Session::forward_round, &Session::visit_round}) {
    RefusedRounds rounds;
    Session client;
    client.id = ClientId(7);
    client.*round = 1;
    CHECK_FALSE(rounds.Has(client));
    rounds.Note(client);
    CHECK(rounds.Has(client));
    ++(client.*round);
    CHECK_FALSE(rounds.Has(client));
    client.*round = 1;
    client.id = ClientId(8);
    CHECK_FALSE(rounds.Has(client));
  }
}

TEST_CASE("refused rounds: an old link's new refusal outlasts those of younger clients") {
  RefusedRounds rounds;
  uint64_t next_id = 100;
  const auto refuse_others = [&](size_t count) {
    Session other;
    for (size_t i = 0; i < count; ++i) {
      other.id = ClientId(next_id++);
      rounds.Note(other);
    }
  };
  Session link;
  link.id = ClientId(1);
  link.forward_round = 3;
  refuse_others(2 * RefusedRounds::kClientsMax - 1);
  rounds.Note(link);
  refuse_others(RefusedRounds::kClientsMax);
  CHECK(rounds.Has(link));
  refuse_others(RefusedRounds::kClientsMax);
  CHECK_FALSE(rounds.Has(link));
}

}  // namespace
}  // namespace torc::cluster
