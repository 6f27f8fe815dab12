#include "cluster/raft/lease_holders.h"

#include <doctest/doctest.h>

#include "cluster/raft/tiny_cluster.h"

namespace torc::cluster {
namespace {

struct WithHolder {
  WithHolder() { cluster.Propose(leader, "first"); }
  RaftMessage ToLeader(RaftMessage::Kind kind) {
    return cluster.at(holder).state().NewMessage(kind, cluster.at(leader).self());
  }
  RaftMessage Ask() {
    return cluster.at(leader).leader_state().GrantLease(ToLeader(RaftMessage::Kind::kLeaseAsk),
                                                        cluster.now());
  }
  void Return(const RaftMessage& grant) {
    RaftMessage message = ToLeader(RaftMessage::Kind::kLeaseReturn);
    message.commit = grant.commit;
    cluster.table(leader).Receive(message, cluster.now());
    cluster.Settle();
  }

  TinyCluster cluster{3};
  uint64_t leader = cluster.RunUntilAnyPrimary();
  uint64_t holder = leader % 3 + 1;
  uint64_t third = 6 - leader - holder;
};

TEST_CASE_FIXTURE(WithHolder,
                  "an entry that a holder lacks is neither committed nor sent in a snapshot") {
  const RaftMessage earlier = Ask();
  const RaftMessage grant = Ask();
  REQUIRE(grant.hint > LogIndex(0));
  CHECK(cluster.IsCommitted(cluster.Propose(leader, "a")));
  cluster.Cut(leader, holder);
  const TinyCluster::Proposed entry = cluster.Propose(leader, "b");
  Return(earlier);
  CHECK_FALSE(cluster.IsCommitted(entry));
  CHECK_FALSE(MaySendState(cluster.at(leader), cluster.at(third).self(), entry.index));
  SUBCASE("until the lease is returned") {
    Return(grant);
  }
  SUBCASE("until it lapses, and it is not renewed meanwhile") {
    cluster.Run(2 * LeaseHolders::kSlowUs);
    CHECK(Ask().hint == LogIndex(0));
    CHECK_FALSE(cluster.IsCommitted(entry));
    cluster.Run(LeaseHolders::kLeaseUsMax - LeaseHolders::kSlowUs);
    CHECK(Ask().transfer);
  }
  CHECK(cluster.IsCommitted(entry));
}

TEST_CASE_FIXTURE(WithHolder, "a copy's lease ends within its leader's") {
  cluster.Sleep(cluster.at(leader).leader_state().lease().until() - cluster.now() - 1000);
  CHECK(Ask().hint == LogIndex(1000));
  cluster.Sleep(1000);
  CHECK(Ask().hint == LogIndex(0));
}

TEST_CASE_FIXTURE(WithHolder,
                  "a leader grants nothing during a hand-over, which waits for the holders") {
  const RaftMessage grant = Ask();
  REQUIRE(cluster.at(leader).Transfer(cluster.at(third).self(), cluster.now()) == Result::kOk);
  cluster.Run(LeaseHolders::kSlowUs);
  CHECK(cluster.Primary() == leader);
  CHECK(Ask().hint == LogIndex(0));
  Return(grant);
  CHECK(cluster.Primary() == third);
}

TEST_CASE_FIXTURE(WithHolder,
                  "a holder that is removed from the group still counts until its lease ends") {
  const RaftMessage grant = Ask();
  REQUIRE(cluster.Change(leader, {MembershipChange::Kind::kRemove, NodeId(holder), Incarnation(1),
                                  Epoch(1)}) == Result::kOk);
  const TinyCluster::Proposed entry = cluster.Propose(leader, "a");
  CHECK_FALSE(cluster.IsCommitted(entry));
  Return(grant);
  CHECK(cluster.IsCommitted(entry));
}

}  // namespace
}  // namespace torc::cluster
