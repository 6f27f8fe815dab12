// Voters without data: what they are for, and what they must never do.
#include <doctest/doctest.h>

#include <map>
#include <string>

#include "cluster/placement/placement_codec.h"
#include "cluster/placement/placement_of_topology.h"
#include "cluster/placement/placement_witnesses.h"
#include "cluster/raft/membership_plan.h"
#include "cluster/raft/tiny_cluster.h"
#include "cluster/wire/replication_codec.h"

namespace torc::cluster {
namespace {

using Kind = MembershipChange::Kind;

constexpr uint64_t kWitness = 3;

// Two nodes with data, the third without.
struct Trio : TinyCluster {
  explicit Trio(ReplicaOptions options = {}) : TinyCluster(3, 0, options, kWitness) {
    primary = RunUntilAnyPrimary();
    other = 3 - primary;
  }
  // The other copy gets no entries; its primary still hears from it.
  void StarveOther() {
    loses = [this](const RaftMessage& message) {
      return message.kind == RaftMessage::Kind::kAppend && message.to.node == NodeId(other);
    };
  }
  uint64_t primary = 0;
  uint64_t other = 0;
};

TEST_CASE("a witness leads only to give a copy what that one lacks, and is never given data") {
  Trio trio;
  REQUIRE(trio.primary != kWitness);
  trio.StarveOther();
  const auto proposed = trio.Propose(trio.primary, "agreed on by the witness");
  CHECK(trio.IsCommitted(proposed));
  const LogIndex index = proposed.index;
  REQUIRE_FALSE(trio.at(trio.other).log().Has(index));
  trio.stopped = {trio.primary};
  trio.loses = nullptr;
  for (int i = 0; i < 500 && trio.Primary() != trio.other; ++i) {
    trio.Run(GroupTable::kTickUs);
    CHECK(trio.at(kWitness).CanPropose() != Result::kOk);
  }
  REQUIRE(trio.Primary() == trio.other);
  REQUIRE(trio.at(trio.other).log().Has(index));
  CHECK(trio.at(trio.other).log().At(index).payload == "agreed on by the witness");
  CHECK(trio.IsCommitted(trio.Propose(trio.other, "more")));
  CHECK(trio.states_sent == 0);
  CHECK(trio.steps[kWitness].empty());
}

TEST_CASE("two of three go on without any one of them") {
  for (const uint64_t lost : {1, 2, 3}) {
    CAPTURE(lost);
    Trio trio;
    const auto before = trio.Propose(trio.primary, "before");
    REQUIRE(trio.IsCommitted(before));
    trio.stopped = {lost};
    trio.Run(4'000'000);
    const uint64_t next = trio.Primary();
    REQUIRE(next != 0);
    CHECK(next != kWitness);
    CHECK(trio.IsCommitted(trio.Propose(next, "after")));
    CHECK(trio.at(next).committed() > before.index);
  }
}

TEST_CASE("a witness serves nobody while it leads") {
  Trio trio;
  trio.StarveOther();
  trio.Propose(trio.primary, "x");
  trio.stopped = {trio.primary};
  // The copy hears the witness, and cannot answer.
  trio.loses = [](const RaftMessage& message) {
    return message.from.node == NodeId(kWitness) && message.kind == RaftMessage::Kind::kAppend;
  };
  for (int i = 0; i < 500 && trio.at(kWitness).role() != Role::kPrimary; ++i) {
    trio.Run(GroupTable::kTickUs);
  }
  REQUIRE(trio.at(kWitness).role() == Role::kPrimary);
  CHECK(trio.at(kWitness).CanPropose() == Result::kTransferring);
  CHECK(trio.ResultOf(trio.Read(kWitness)) == Result::kTransferring);
  const MembershipChange remove{Kind::kRemove, NodeId(trio.primary), Incarnation(1), {}};
  CHECK(trio.Change(kWitness, remove) == Result::kTransferring);
}

TEST_CASE(
    "a witness keeps what a copy within reach lacks, and of the rest a stated number of bytes") {
  ReplicaOptions options;
  options.witness_bytes_kept = 10'000;
  Trio trio(options);
  const std::string effects(1'000, 'x');
  trio.StarveOther();
  for (int i = 0; i < 100; ++i) trio.Propose(trio.primary, effects);
  const LogIndex lacking = trio.at(trio.other).log().last_index();
  CHECK(trio.at(kWitness).log().base_index() <= lacking);
  trio.loses = nullptr;
  trio.Run(1'000'000);
  for (int i = 0; i < 100; ++i) trio.Propose(trio.primary, effects);
  CHECK(trio.at(kWitness).log().size_bytes() <= 2 * options.witness_bytes_kept);
  CHECK(trio.at(kWitness).log().size_bytes() >= options.witness_bytes_kept / 2);

  // Out of reach for long: then only the other copy can help, and nothing is lost meanwhile.
  trio.Isolate(trio.other);
  trio.Run(2'000'000);
  TinyCluster::Proposed last;
  for (int i = 0; i < 100; ++i) last = trio.Propose(trio.primary, effects);
  REQUIRE(trio.IsCommitted(last));
  trio.stopped = {trio.primary};
  trio.Heal();
  trio.Run(5'000'000);
  CHECK(trio.Primary() == 0);
  trio.stopped = {};
  trio.Run(5'000'000);
  const uint64_t next = trio.Primary();
  REQUIRE(next == trio.primary);
  CHECK(trio.at(trio.other).committed() >= last.index);
}

TEST_CASE("two witnesses keep what they have committed while the only copy was cut off") {
  TinyCluster cluster(3, 0, {.witness_bytes_kept = 0}, 2);
  cluster.RunUntilPrimary(1);
  const LogIndex shared = cluster.Propose(1, "x").index;
  cluster.Isolate(1);
  cluster.Run(8'000'000);
  for (const uint64_t witness : {2, 3}) {
    REQUIRE(cluster.at(witness).committed() > shared);
    CHECK(cluster.at(witness).log().base_index() <= shared);
  }
  cluster.Heal();
  cluster.RunUntilPrimary(1);
  REQUIRE(cluster.Primary() == 1);
  CHECK(cluster.IsCommitted(cluster.Propose(1, "y")));
}

TEST_CASE("a leader knows that its witness has not heard of a copy that has caught up") {
  ReplicaOptions options;
  options.quiesce_us = 10'000'000;
  Trio trio(options);
  const LeaderState& leader = trio.at(trio.primary).leader_state();
  trio.StarveOther();
  const LogIndex index = trio.Propose(trio.primary, "x").index;
  for (int i = 0; i < 500 && trio.at(kWitness).committed() < index; ++i)
    trio.Run(GroupTable::kTickUs);
  REQUIRE(trio.at(kWitness).committed() == index);
  CHECK_FALSE(leader.HasUntoldCommit(trio.now()));
  trio.loses = nullptr;
  for (int i = 0; i < 500 && leader.KnownToAll() < index; ++i) trio.Run(GroupTable::kTickUs);
  REQUIRE(trio.at(kWitness).state().needed < index);
  CHECK(leader.HasUntoldCommit(trio.now()));
  trio.Run(1'000'000);
  CHECK(trio.at(kWitness).state().needed == index);
  CHECK_FALSE(leader.HasUntoldCommit(trio.now()));
}

TEST_CASE("a witness has its end of the log again after a restart") {
  Trio trio;
  trio.StarveOther();
  const auto proposed = trio.Propose(trio.primary, "x");
  REQUIRE(trio.IsCommitted(proposed));
  trio.stopped = {trio.primary};
  trio.Restart(kWitness);
  trio.loses = nullptr;
  trio.Run(5'000'000);
  REQUIRE(trio.Primary() == trio.other);
  CHECK(trio.at(trio.other).committed() >= proposed.index);
}

TEST_CASE("a new witness is told where its log begins, and is sent no state") {
  TinyCluster cluster(2, 1);
  const uint64_t primary = cluster.RunUntilAnyPrimary();
  for (int i = 0; i < 10; ++i) cluster.Propose(primary, "x");
  REQUIRE(cluster.Change(primary, {Kind::kAddLearner, NodeId(3), Incarnation(1), {}, true}) ==
          Result::kOk);
  cluster.Run(500'000);
  REQUIRE(cluster.Change(primary, {Kind::kPromote, NodeId(3), Incarnation(1), {}}) == Result::kOk);
  cluster.Run(100'000);
  const Replica& witness = cluster.at(3);
  CHECK(IsWitness(witness));
  CHECK(witness.committed() == cluster.at(primary).committed());
  CHECK(witness.log().base_index() > LogIndex(10));
  CHECK(cluster.states_sent == 0);
  for (const StoreStep& step : cluster.steps[3]) CHECK(step.kind == StoreStep::Kind::kClear);
  cluster.stopped = {3 - primary};
  CHECK(cluster.IsCommitted(cluster.Propose(primary, "y")));
}

// --- From one kind of member to another

WantedOwner Wanted(uint64_t id, bool is_witness = false) {
  return {NodeId(id), Incarnation(1), is_witness};
}

Member MemberOn(uint64_t id) {
  return {NodeId(id), Incarnation(1), id};
}

Membership TwoAndWitness() {
  Membership members;
  members.voters = {MemberOn(1), MemberOn(2), MemberOn(3)};
  members.witnesses = {MemberOn(3)};
  return members;
}

// Takes all steps there are; how few voters with data there were meanwhile.
size_t FewestCopies(Membership* members, const Member& self, const std::vector<WantedOwner>& wanted,
                    const std::vector<NodeId>& gone) {
  size_t fewest = SIZE_MAX;
  for (uint64_t birth = 10; birth < 30; ++birth) {
    const auto step = NextStep(*members, self, wanted, gone, {});
    if (!step.has_value() || step->transfer_to.has_value()) break;
    const MembershipChange& change = step->change;
    if (change.kind == Kind::kAddLearner) {
      REQUIRE_FALSE(members->OnNode(change.node).has_value());
      members->learners.push_back({change.node, change.incarnation, birth});
      if (change.is_witness) members->witnesses.push_back(members->learners.back());
      continue;
    }
    const Member member = *members->OnNode(change.node);
    if (change.kind == Kind::kPromote) members->voters.push_back(member);
    if (change.kind == Kind::kRemove) std::erase(members->voters, member);
    if (change.kind == Kind::kRemove) std::erase(members->witnesses, member);
    std::erase(members->learners, member);
    fewest = std::min(fewest, members->voters.size() - members->witnesses.size());
  }
  CHECK_FALSE(NextStep(*members, self, wanted, gone, {}).has_value());
  return fewest;
}

TEST_CASE("a copy and a witness change places without a moment of one copy") {
  Membership members = TwoAndWitness();
  const std::vector<WantedOwner> wanted{Wanted(1), Wanted(3), Wanted(2, true)};
  // Until the former witness is full the copy stays, and so it is one that leaves, for a moment.
  CHECK(FewestCopies(&members, MemberOn(1), wanted, {}) == 2);
  CHECK(members.witnesses.size() == 1);
  CHECK(members.witnesses[0].node == NodeId(2));
}

TEST_CASE("of two nodes that are left the witness's gets a copy") {
  Membership members = TwoAndWitness();
  FewestCopies(&members, MemberOn(1), {Wanted(1), Wanted(3)}, {NodeId(2)});
  CHECK(members.voters.size() == 2);
  CHECK(members.witnesses.empty());
}

// --- Bytes

TEST_CASE("a membership with witnesses survives its bytes, and one without has those of before") {
  const Membership members = TwoAndWitness();
  CHECK(DecodeMembership(EncodeMembership(members)) == members);
  Membership without = members;
  without.witnesses.clear();
  CHECK(EncodeMembership(members).substr(0, EncodeMembership(without).size()) ==
        EncodeMembership(without));
  Membership stranger = members;
  stranger.witnesses = {MemberOn(9)};
  CHECK_FALSE(DecodeMembership(EncodeMembership(stranger)).has_value());
}

TEST_CASE("a witness is told where to begin by one membership, and nothing else") {
  RaftMessage begin;
  begin.kind = RaftMessage::Kind::kBegin;
  begin.from = MemberOn(1);
  begin.to = MemberOn(3);
  begin.index = LogIndex(7);
  const auto arrives = [&] {
    std::string bytes;
    EncodeBatch({NodeId(1), NodeId(3), {begin}}, &bytes);
    const auto batch = DecodeBatch(NodeId(1), NodeId(3), bytes);
    return batch.has_value() && batch->messages.at(0) == begin;
  };
  CHECK_FALSE(arrives());
  begin.entries = {{Term(1), LogEntry::Kind::kEffects, {}, "x"}};
  CHECK_FALSE(arrives());
  begin.entries = {{Term(1), LogEntry::Kind::kMembership, {}, EncodeMembership(TwoAndWitness())}};
  CHECK(arrives());
  begin.entries.push_back(begin.entries[0]);
  CHECK_FALSE(arrives());
}

// --- Placement

std::vector<PlacementNode> NodesInZones(uint64_t count, uint32_t zones) {
  std::vector<PlacementNode> nodes;
  for (uint64_t id = 1; id <= count; ++id) {
    nodes.push_back({NodeId(id), ZoneId(static_cast<uint32_t>(id % zones)), 1});
  }
  return nodes;
}

PlacementTable PlanWithWitnesses(const std::vector<PlacementNode>& nodes,
                                 const PlacementTable* previous) {
  auto table = PlanPlacement({.partition_count = 1024, .copies = 2}, nodes, previous);
  REQUIRE(table.ok());
  table->set_witnesses(PlanWitnesses(nodes, *table, previous));
  return *table;
}

TEST_CASE("witnesses are spread evenly, in a third zone where there is one") {
  for (const uint64_t count : {3, 4, 6, 9, 30}) {
    CAPTURE(count);
    // Zones of unequal size are not for an even spread.
    const uint32_t zones = count % 3 == 0 ? 3 : 4;
    const std::vector<PlacementNode> nodes = NodesInZones(count, zones);
    const PlacementTable table = PlanWithWitnesses(nodes, nullptr);
    std::map<NodeId, int> load;
    for (uint16_t i = 0; i < 1024; ++i) {
      const NodeId witness = *table.witness(PartitionId(i));
      ++load[witness];
      for (const NodeId owner : table.owners(PartitionId(i))) {
        CHECK(owner.value() % zones != witness.value() % zones);
      }
    }
    for (const auto& [node, partitions] : load) {
      CHECK(partitions * count < 1024 * 5 / 4 + count);
    }
    CHECK(DecodePlacement(EncodePlacement(table)) == table);
  }
  CHECK(PlanWithWitnesses(NodesInZones(2, 2), nullptr).witnesses().empty());
}

TEST_CASE("witnesses stay where they are unless their node goes or a copy comes") {
  const std::vector<PlacementNode> before = NodesInZones(5, 5);
  const PlacementTable first = PlanWithWitnesses(before, nullptr);
  CHECK(PlanWithWitnesses(before, &first) == first);
  std::vector<PlacementNode> after = before;
  after[4].weight = 0;
  const PlacementTable next = PlanWithWitnesses(after, &first);
  int moved = 0;
  for (uint16_t i = 0; i < 1024; ++i) {
    moved += next.witness(PartitionId(i)) != first.witness(PartitionId(i)) ? 1 : 0;
    CHECK(next.witness(PartitionId(i)) != NodeId(5));
  }
  CHECK(moved < 1024 / 2);
}

TEST_CASE("there are witnesses once every node has said that it can read of them") {
  TopologyCommand found;
  found.cluster_id = 7;
  found.copies = 2;
  for (uint64_t id = 1; id <= 3; ++id) {
    found.nodes.push_back({.id = NodeId(id), .incarnation = Incarnation(1)});
    found.nodes.back().status = NodeStatus::kActive;
  }
  found.partition_count = 16;
  TopologyState state;
  REQUIRE(state.Apply(found) == TopologyResult::kOk);
  const auto witnesses = [&] {
    const auto next = NextPlacement(PolicyOf(state), state);
    if (next.has_value()) CHECK(state.Apply(*next) == TopologyResult::kOk);
    return DecodePlacement(state.placement())->witnesses().size();
  };
  CHECK(witnesses() == 0);
  for (uint64_t id = 1; id <= 3; ++id) {
    CHECK(witnesses() == 0);
    CHECK(state.Apply(ReadsWitnesses(NodeId(id))) == TopologyResult::kOk);
  }
  CHECK(witnesses() == 16);
  CHECK(ForgetWordsOfGone(state).empty());
  CHECK(WantedOwners(*DecodePlacement(state.placement()), PartitionId(0), state).size() == 3);

  // One that joins has not said it yet, and that changes nothing.
  TopologyCommand join{.kind = TopologyCommand::Kind::kJoin};
  join.nodes = {{.id = NodeId(4), .incarnation = Incarnation(1)}};
  CHECK(state.Apply(join) == TopologyResult::kOk);
  CHECK(witnesses() == 16);
  // What the dead had said is forgotten with them.
  CHECK(state.Apply(ReadsWitnesses(NodeId(9))) == TopologyResult::kOk);
  REQUIRE(ForgetWordsOfGone(state).size() == 1);
  CHECK(state.Apply(ForgetWordsOfGone(state)[0]) == TopologyResult::kOk);
  CHECK(ForgetWordsOfGone(state).empty());
}

}  // namespace
}  // namespace torc::cluster
