#include "cluster/raft/pulse.h"

#include <doctest/doctest.h>

#include <fstream>
#include <sstream>
#include <string>

#include "cluster/raft/tiny_cluster.h"

namespace torc::cluster {
namespace {

Pulse Example() {
  return {.number = 300,
          .from = Incarnation(7),
          .to = Incarnation(UINT64_MAX),
          .groups = {{GroupId(0), Term(1), 0},
                     {GroupId(1), Term(1), 0},
                     {GroupId(5), Term(9), 65536},
                     {GroupId(16383), Term(9), 65536},
                     {kTopologyGroup, Term(2), 1}}};
}

TEST_CASE("a pulse comes back as it was, and neighbours take a byte each") {
  Pulse pulse = Example();
  std::string bytes;
  EncodePulse(pulse, &bytes);
  CHECK(DecodePulse(bytes) == pulse);
  for (size_t size = 0; size < bytes.size(); ++size) {
    CHECK_FALSE(DecodePulse(std::string_view(bytes).substr(0, size)).has_value());
  }
  CHECK_FALSE(DecodePulse(bytes + '\0').has_value());
  pulse.groups.clear();
  for (uint32_t i = 0; i < 1'000; ++i) pulse.groups.push_back({GroupId(i), Term(1), 0});
  bytes.clear();
  EncodePulse(pulse, &bytes);
  CHECK(bytes.size() < 1'030);
}

TEST_CASE("a pulse written from FORMAT.md alone is understood") {
  std::ifstream file(std::string(TORC_TEST_DIR) + "/cluster/corpus/pulse_codec_fuzz/some.bin");
  std::stringstream bytes;
  bytes << file.rdbuf();
  Pulse expected = Example();
  expected.to = Incarnation(8);
  CHECK(DecodePulse(bytes.str()) == expected);
}

TEST_CASE("an answer belongs to the pulse of its number, once, and to the same lives") {
  SentPulses sent;
  const NodeId peer(2);
  const Pulse first = sent.Add(peer, Example(), MonoUs(10));
  const Pulse second = sent.Add(peer, Example(), MonoUs(20));
  const Pulse third = sent.Add(peer, Example(), MonoUs(30));
  Pulse answer{.is_answer = true, .number = second.number, .from = second.to, .to = second.from};
  CHECK(sent.Take(peer, answer)->at == MonoUs(20));
  CHECK_FALSE(sent.Take(peer, answer).has_value());
  answer.number = first.number;
  CHECK_FALSE(sent.Take(peer, answer).has_value());
  answer.number = third.number;
  answer.from = Incarnation(8);
  CHECK_FALSE(sent.Take(peer, answer).has_value());
}

TEST_CASE("pulses keep a lease that no heartbeat renews, and only for who follows") {
  TinyCluster cluster(3, 0);
  const uint64_t primary = cluster.RunUntilAnyPrimary();
  cluster.Run(200'000);
  const uint64_t follower = primary % 3 + 1;
  Replica& leader = cluster.at(primary);
  Replica& voter = cluster.at(follower);
  const Member self = leader.self();
  const MonoUs before = leader.reign().lease().until();
  cluster.Sleep(100'000);
  const MonoUs now = cluster.now();
  CHECK_FALSE(voter.HearPulse(self.node, self.incarnation, leader.term() + 1, now));
  CHECK_FALSE(voter.HearPulse(voter.self().node, self.incarnation, leader.term(), now));
  CHECK_FALSE(voter.HearPulse(self.node, Incarnation(9), leader.term(), now));
  REQUIRE(voter.HearPulse(self.node, self.incarnation, leader.term(), now));
  leader.reign().OnPulse(voter.self(), now, now + 1'000);
  CHECK(leader.reign().lease().until() > before);
  CHECK(leader.reign().lease().until() == now + ReplicaOptions().lease_us);
}

}  // namespace
}  // namespace torc::cluster
