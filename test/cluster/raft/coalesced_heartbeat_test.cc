#include "cluster/raft/coalesced_heartbeat.h"

#include <doctest/doctest.h>

#include <fstream>
#include <sstream>
#include <string>

#include "cluster/raft/tiny_cluster.h"

namespace torc::cluster {
namespace {

CoalescedHeartbeat Example() {
  return {.number = 300,
          .from = Incarnation(7),
          .to = Incarnation(UINT64_MAX),
          .groups = {{GroupId(0), Term(1), 0},
                     {GroupId(1), Term(1), 0},
                     {GroupId(5), Term(9), 65536},
                     {GroupId(16383), Term(9), 65536},
                     {kTopologyGroup, Term(2), 1}}};
}

TEST_CASE("a coalesced heartbeat comes back as it was, and neighbours take a byte each") {
  CoalescedHeartbeat coalesced_heartbeat = Example();
  std::string bytes;
  EncodeCoalescedHeartbeat(coalesced_heartbeat, &bytes);
  CHECK(DecodeCoalescedHeartbeat(bytes) == coalesced_heartbeat);
  for (size_t size = 0; size < bytes.size(); ++size) {
    CHECK_FALSE(DecodeCoalescedHeartbeat(std::string_view(bytes).substr(0, size)).has_value());
  }
  CHECK_FALSE(DecodeCoalescedHeartbeat(bytes + '\0').has_value());
  coalesced_heartbeat.groups.clear();
  for (uint32_t i = 0; i < 1'000; ++i)
    coalesced_heartbeat.groups.push_back({GroupId(i), Term(1), 0});
  bytes.clear();
  EncodeCoalescedHeartbeat(coalesced_heartbeat, &bytes);
  CHECK(bytes.size() < 1'030);
}

TEST_CASE("a coalesced heartbeat written from FORMAT.md alone is understood") {
  std::ifstream file(std::string(TORC_TEST_DIR) +
                     "/cluster/corpus/coalesced_heartbeat_codec_fuzz/some.bin");
  std::stringstream bytes;
  bytes << file.rdbuf();
  CoalescedHeartbeat expected = Example();
  expected.to = Incarnation(8);
  CHECK(DecodeCoalescedHeartbeat(bytes.str()) == expected);
}

TEST_CASE(
    "an answer belongs to the coalesced heartbeat of its number, once, and to the same lives") {
  SentCoalescedHeartbeats sent;
  const NodeId peer(2);
  const CoalescedHeartbeat first = sent.Add(peer, Example(), MonoUs(10));
  const CoalescedHeartbeat second = sent.Add(peer, Example(), MonoUs(20));
  const CoalescedHeartbeat third = sent.Add(peer, Example(), MonoUs(30));
  CoalescedHeartbeat answer{
      .is_answer = true, .number = second.number, .from = second.to, .to = second.from};
  CHECK(sent.Take(peer, answer)->at == MonoUs(20));
  CHECK_FALSE(sent.Take(peer, answer).has_value());
  answer.number = first.number;
  CHECK_FALSE(sent.Take(peer, answer).has_value());
  answer.number = third.number;
  answer.from = Incarnation(8);
  CHECK_FALSE(sent.Take(peer, answer).has_value());
}

TEST_CASE("coalesced heartbeats keep a lease that no heartbeat renews, and only for who follows") {
  TinyCluster cluster(3, 0);
  const uint64_t primary = cluster.RunUntilAnyPrimary();
  cluster.Run(200'000);
  const uint64_t follower = primary % 3 + 1;
  Replica& leader = cluster.at(primary);
  Replica& voter = cluster.at(follower);
  const Member self = leader.self();
  const MonoUs before = leader.leader_state().lease().until();
  cluster.Sleep(100'000);
  const MonoUs now = cluster.now();
  CHECK_FALSE(voter.HearCoalescedHeartbeat(self.node, self.incarnation, leader.term() + 1, now));
  CHECK_FALSE(
      voter.HearCoalescedHeartbeat(voter.self().node, self.incarnation, leader.term(), now));
  CHECK_FALSE(voter.HearCoalescedHeartbeat(self.node, Incarnation(9), leader.term(), now));
  REQUIRE(voter.HearCoalescedHeartbeat(self.node, self.incarnation, leader.term(), now));
  leader.leader_state().OnCoalescedHeartbeat(voter.self(), now, now + 1'000);
  CHECK(leader.leader_state().lease().until() > before);
  CHECK(leader.leader_state().lease().until() == now + ReplicaOptions().lease_us);
}

TEST_CASE("a lease by the slowest clock ends before its promise by the fastest") {
  // Linux lets a time daemon slew a clock by a tenth.
  const auto by_fastest = [](int64_t slowest_us) { return slowest_us * 11 / 9; };
  CHECK(by_fastest(LeastLocalUs(200'000)) < 200'000);
  for (const int64_t extension_us : {0L, 80'000L, CoalescedHeartbeat::kExtensionUsMax}) {
    CAPTURE(extension_us);
    TinyCluster cluster(3, 0);
    Replica& voter = cluster.at(cluster.RunUntilAnyPrimary() % 3 + 1);
    const int64_t lease_us =
        ReplicaOptions().lease_us + CoalescedHeartbeat::AddedLeaseUs(extension_us);
    const MonoUs now = cluster.now();
    voter.Promise(lease_us, now);
    CHECK(voter.PromiseHolds(now + by_fastest(lease_us)));
    // The promise is part of the protocol (FORMAT.md).
    const MonoUs promised_until = now + 340'000 + extension_us * 17 / 15;
    CHECK(voter.PromiseHolds(promised_until - 10));
    CHECK_FALSE(voter.PromiseHolds(promised_until));
  }
}

}  // namespace
}  // namespace torc::cluster
