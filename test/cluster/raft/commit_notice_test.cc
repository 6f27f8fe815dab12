// Commit notices, which only a driver with a MessageSink sends.
#include <doctest/doctest.h>

#include "cluster/raft/tiny_cluster.h"

namespace torc::cluster {
namespace {

// Takes the notices, and leaves all other messages to the cluster.
struct NoticeSink final : MessageSink {
  bool Add(const RaftMessage& message) override {
    if (message.kind == RaftMessage::Kind::kCommit) notices.push_back(message);
    return message.kind == RaftMessage::Kind::kCommit;
  }
  bool AddAppend(const RaftMessage& /*append*/, const ReplicatedLog& /*log*/,
                 size_t /*count*/) override {
    return false;
  }
  std::vector<RaftMessage> notices;
};

std::vector<RaftMessage> NoticesOfLeader(TinyCluster* cluster) {
  NoticeSink sink;
  Output output{.message_sink = &sink};
  cluster->at(cluster->Primary()).Flush(cluster->now(), &output);
  return sink.notices;
}

TEST_CASE("copies are told once that all have an entry, and apply it without an answer") {
  TinyCluster cluster(3, 0, {}, 3);
  const uint64_t leader = cluster.RunUntilAnyPrimary();
  const LogIndex index = cluster.Propose(leader, "a").index;
  REQUIRE(cluster.at(3 - leader).committed() < index);
  const std::vector<RaftMessage> notices = NoticesOfLeader(&cluster);
  REQUIRE(notices.size() == 1);  // none for the witness
  CHECK(NoticesOfLeader(&cluster).empty());
  cluster.table(3 - leader).Receive(notices[0], cluster.now());
  CHECK(cluster.at(3 - leader).committed() == index);
  CHECK(cluster.table(3 - leader).output()->store_steps.size() == 1);
  CHECK(cluster.table(3 - leader).output()->messages.empty());
}

TEST_CASE("no notice is sent while a member lacks an entry") {
  TinyCluster cluster(3);
  const uint64_t leader = cluster.RunUntilAnyPrimary();
  cluster.Cut(leader, leader % 3 + 1);
  REQUIRE(cluster.IsCommitted(cluster.Propose(leader, "a")));
  CHECK(NoticesOfLeader(&cluster).empty());
}

TEST_CASE("a notice commits only what the follower has verified with that leader in that term") {
  TinyCluster cluster(3);
  const uint64_t leader = cluster.RunUntilAnyPrimary();
  const LogIndex index = cluster.Propose(leader, "a").index;
  RaftMessage notice = NoticesOfLeader(&cluster).at(0);
  Replica& follower = cluster.at(notice.to.node.value());
  LogIndex expected = follower.committed();
  SUBCASE("another term") {
    notice.term = Term(notice.term.value() + 1);
  }
  SUBCASE("another sender") {
    notice.from.node = NodeId(6 - leader - notice.to.node.value());
  }
  SUBCASE("beyond its log") {
    notice.index = index + 5;
    expected = index;
  }
  cluster.table(notice.to.node.value()).Receive(notice, cluster.now());
  CHECK(follower.committed() == expected);
  CHECK(follower.term() == cluster.at(leader).term());
}

}  // namespace
}  // namespace torc::cluster
