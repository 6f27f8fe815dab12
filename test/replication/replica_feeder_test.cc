#include "replication/replica_feeder.h"

#include <doctest/doctest.h>

#include <memory>
#include <string>

namespace torc {
namespace {

struct Follower {
  Follower() {
    session.replica = std::make_unique<ReplicaSession>();
    session.replica->phase = ReplicaSession::Phase::kFollows;
    stream.AddReader(&session.replica->position);
    feeder.Join(&stream, nullptr);
    feeder.Add(&session);
  }

  // Clients write so much. Returns how far the replica is behind then.
  uint64_t Turn(size_t written_bytes, bool reads) {
    stream.AppendCommands(std::string(written_bytes, 'x'));
    feeder.Feed([](const Session& of) { return of.replies.pending_bytes(); });
    if (reads) session.replies.bytes().Clear();
    return stream.end() - session.replica->position;
  }

  Session session;
  Outbox outbox;
  ChangeStream stream{1, [](size_t) {}};
  ReplicaFeeder feeder{&outbox, 0};
};

TEST_CASE("a replica that reads all it gets catches up, however much a turn writes") {
  Follower follower;
  uint64_t behind_bytes = 0;
  for (int turn = 0; turn < 40; ++turn) behind_bytes = follower.Turn(2'000'000, true);
  CHECK(behind_bytes == 0);
}

TEST_CASE("little is copied for a replica that reads nothing") {
  Follower follower;
  for (int turn = 0; turn < 40; ++turn) follower.Turn(200'000, false);
  CHECK(follower.session.replies.pending_bytes() < 1'500'000);
}

}  // namespace
}  // namespace torc
