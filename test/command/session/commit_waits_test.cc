#include "command/session/commit_waits.h"

#include <doctest/doctest.h>

#include <cstdint>

namespace torc {
namespace {

TEST_CASE("a ticket is met when all that it counts has come, in whatever order tickets are") {
  CommitWaits waits;
  const uint64_t first = waits.Open(2);
  const uint64_t second = waits.Open(1);
  CHECK(waits.Met(second));
  CHECK(waits.Done(second));
  CHECK_FALSE(waits.Done(first));
  CHECK_FALSE(waits.Met(first));
  CHECK(waits.Met(first));
  CHECK(waits.Done(first));
  CHECK(waits.open_count() == 0);
}

TEST_CASE("a failed ticket holds up nobody once it is forgotten") {
  CommitWaits waits;
  const uint64_t ticket = waits.Open(1);
  waits.Fail(ticket);
  CHECK(waits.Failed(ticket));
  CHECK_FALSE(waits.Done(ticket));
  waits.Forget(ticket);
  CHECK(waits.open_count() == 0);
}

TEST_CASE("tickets do not pile up behind a failed one that nobody forgets") {
  CommitWaits waits;
  const uint64_t failed = waits.Open(2);
  waits.Fail(failed);
  CHECK_FALSE(waits.Met(failed));
  for (int i = 0; i < 100; ++i) waits.Met(waits.Open(1));
  CHECK(waits.open_count() == 0);
  CHECK_FALSE(waits.Done(failed));
}

TEST_CASE("however far the log is, a ticket waits for its groups") {
  CommitWaits waits;
  const uint64_t awaited = waits.Open(1) | CommitWaits::kTicketBit;
  const ReplyGate gate(UINT64_MAX, &waits);
  CHECK_FALSE(gate.Opens(awaited));
  waits.Met(1);
  CHECK(gate.Opens(awaited));
  CHECK(gate.Opens(0));
  CHECK(ReplyGate(5).Opens(5));
  CHECK_FALSE(ReplyGate(5).Opens(6));
}

}  // namespace
}  // namespace torc
