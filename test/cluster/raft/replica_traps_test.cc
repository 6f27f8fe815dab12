// The traps that replicated stores fall into, one test each, under its own name.
#include <doctest/doctest.h>

#include "cluster/raft/tiny_cluster.h"

namespace torc::cluster {
namespace {

using Kind = MembershipChange::Kind;

TEST_CASE("a primary that is cut off commits nothing, and comes to refuse proposals") {
  TinyCluster cluster(3);
  const uint64_t old_primary = cluster.RunUntilAnyPrimary();
  cluster.Isolate(old_primary);
  const auto proposed = cluster.Propose(old_primary, "x");
  cluster.Run(3'000'000);
  CHECK_FALSE(cluster.IsCommitted(proposed));
  CHECK(cluster.at(old_primary).CanPropose() == Result::kNotPrimary);
}

TEST_CASE("a deposed primary that already applied its tail reports it lost and reloads") {
  TinyCluster cluster(3);
  const uint64_t old_primary = cluster.RunUntilAnyPrimary();
  cluster.Isolate(old_primary);
  cluster.Propose(old_primary, "never committed");
  CHECK(cluster.at(old_primary).state().applied > cluster.at(old_primary).committed());
  cluster.Run(4'000'000);
  CHECK(cluster.at(old_primary).state().IsDirty());
  const uint64_t new_primary = cluster.Primary();
  REQUIRE(new_primary != 0);
  cluster.Propose(new_primary, "agreed on");
  cluster.steps.clear();
  cluster.Heal();
  cluster.Run(2'000'000);
  REQUIRE(cluster.lost.size() == 1);
  CHECK(cluster.lost[0].entry.payload == "never committed");
  REQUIRE_FALSE(cluster.steps[old_primary].empty());
  CHECK(cluster.steps[old_primary][0].kind == StoreStep::Kind::kReload);
  CHECK(cluster.steps[old_primary][0].first == cluster.lost[0].index);
  CHECK(cluster.at(old_primary).state().applied == cluster.at(new_primary).committed());
  CHECK_FALSE(cluster.at(old_primary).state().IsDirty());
}

TEST_CASE("entries of an old term are not committed by counting copies") {
  // A primary of term 9 finds an entry of term 2 on a majority; only its own entry may commit both.
  Recovered recovered;
  recovered.self = {NodeId(1), Incarnation(1), 0};
  recovered.term = Term(8);
  recovered.checkpoint.membership.voters = {{NodeId(1), Incarnation(1), 0},
                                            {NodeId(2), Incarnation(1), 0},
                                            {NodeId(3), Incarnation(1), 0}};
  recovered.entries.push_back({Term(2), LogEntry::Kind::kEffects, {}, "old"});
  Output out;
  MonoUs now(10'000'000);
  const ReplicaOptions options;
  Replica replica(GroupId(1), &options, recovered, 1, now);
  now += 3'000'000;
  replica.Tick(now, true, &out);
  const auto reply = [&](RaftMessage::Kind kind, uint64_t from) {
    RaftMessage message;
    message.kind = kind;
    message.group = GroupId(1);
    message.from = {NodeId(from), Incarnation(1), 0};
    message.to = recovered.self;
    message.term = Term(9);
    message.yes = true;
    return message;
  };
  replica.Receive(reply(RaftMessage::Kind::kPreVoteReply, 2), now, &out);
  replica.Receive(reply(RaftMessage::Kind::kVoteReply, 2), now, &out);
  replica.Persisted(out.writes.back().seq, Durability::kDisk, now, &out);
  REQUIRE(replica.role() == Role::kPrimary);
  replica.Persisted(out.writes.back().seq, Durability::kDisk, now, &out);
  RaftMessage kept = reply(RaftMessage::Kind::kAppendReply, 2);
  kept.index = LogIndex(1);
  replica.Receive(kept, now, &out);
  CHECK(replica.committed() == LogIndex(0));
  kept.index = LogIndex(2);
  replica.Receive(kept, now, &out);
  CHECK(replica.committed() == LogIndex(2));
}

TEST_CASE("two changes of voters are never in flight") {
  TinyCluster cluster(3, 2);
  const uint64_t primary = cluster.RunUntilAnyPrimary();
  cluster.Isolate(primary);
  CHECK(cluster.Change(primary, {Kind::kAddLearner, NodeId(4), Incarnation(1), {}}) == Result::kOk);
  CHECK(cluster.Change(primary, {Kind::kAddLearner, NodeId(5), Incarnation(1), {}}) ==
        Result::kNotReady);
}

TEST_CASE("a change of voters that was cut off is in force no more") {
  TinyCluster cluster(3);
  const uint64_t old_primary = cluster.RunUntilAnyPrimary();
  const uint64_t other = old_primary % 3 + 1;
  cluster.Isolate(old_primary);
  CHECK(cluster.Change(old_primary, {Kind::kRemove, NodeId(other), Incarnation(1), {}}) ==
        Result::kOk);
  CHECK(cluster.at(old_primary).membership().voters.size() == 2);
  cluster.Run(3'000'000);
  const uint64_t next = cluster.Primary();
  REQUIRE(next != 0);
  cluster.Heal();
  cluster.Run(500'000);
  CHECK(cluster.at(old_primary).membership().voters.size() == 3);
  CHECK(cluster.at(old_primary).membership() == cluster.at(next).membership());
}

TEST_CASE("no change of voters is begun that too few of the next voters could agree to") {
  TinyCluster cluster(4);
  const uint64_t primary = cluster.RunUntilAnyPrimary();
  std::vector<uint64_t> others;
  for (uint64_t n = 1; n <= 4; ++n) {
    if (n != primary) others.push_back(n);
  }
  cluster.stopped = {others[0]};
  cluster.Propose(primary, "x");  // the others are heard of, and this one is not
  cluster.Run(300'000);
  const auto remove = [&](uint64_t node) {
    return cluster.Change(
        primary, {MembershipChange::Kind::kRemove, NodeId(node), Incarnation(1), Epoch(1)});
  };
  // Of four voters three answer; without one of those, two of three would.
  CHECK(remove(others[1]) == Result::kOk);
  cluster.Run(100'000);
  CHECK(cluster.at(primary).membership().voters.size() == 3);
  // Without another, one of two.
  CHECK(remove(others[2]) == Result::kNotReady);
  CHECK(remove(others[0]) == Result::kOk);
  cluster.Run(100'000);
  CHECK(cluster.at(primary).membership().voters.size() == 2);
}

TEST_CASE("a silent group asks who is there before it changes voters") {
  TinyCluster cluster(3);
  const uint64_t primary = cluster.RunUntilAnyPrimary();
  cluster.Run(3'000'000);
  REQUIRE(cluster.at(primary).state().quiescent);
  const MembershipChange remove{MembershipChange::Kind::kRemove, NodeId(primary % 3 + 1),
                                Incarnation(1), Epoch(1)};
  CHECK(cluster.Change(primary, remove) == Result::kNotReady);
  cluster.Run(100'000);
  CHECK(cluster.Change(primary, remove) == Result::kOk);
}

TEST_CASE("no two members have the same name, not even if one's admission came to nothing") {
  TinyCluster cluster(3, 1);
  const uint64_t first = cluster.RunUntilAnyPrimary();
  cluster.Isolate(first);
  const MembershipChange add{MembershipChange::Kind::kAddLearner, NodeId(4), Incarnation(1),
                             Epoch(1)};
  REQUIRE(cluster.Change(first, add) == Result::kOk);
  const std::optional<Member> former = cluster.at(first).membership().OnNode(NodeId(4));
  cluster.Run(3'000'000);
  const uint64_t next = cluster.Primary();
  REQUIRE(next != first);
  REQUIRE(cluster.Change(next, add) == Result::kOk);
  const std::optional<Member> admitted = cluster.at(next).membership().OnNode(NodeId(4));
  REQUIRE(admitted.has_value());
  CHECK(admitted->birth > former->birth);
}

TEST_CASE("a new primary does not count on voters that have not answered it") {
  TinyCluster cluster(5);
  const uint64_t first = cluster.RunUntilAnyPrimary();
  cluster.stopped = {first, first % 5 + 1};
  const uint64_t next = cluster.RunUntilAnyPrimary();
  REQUIRE(next != 0);
  uint64_t third = 1;
  while (third == next || cluster.stopped.contains(third)) ++third;
  // Of the four that would be left two are there.
  const MembershipChange remove{MembershipChange::Kind::kRemove, NodeId(third), Incarnation(1),
                                Epoch(1)};
  CHECK(cluster.Change(next, remove) == Result::kNotReady);
}

TEST_CASE("a new primary changes no voters before it has committed an entry of its term") {
  TinyCluster cluster(3, 1);
  cluster.slow_disks = {2, 3};
  cluster.Run(500'000);
  for (uint64_t node : {2, 3}) {
    CHECK(cluster.Change(node, {Kind::kAddLearner, NodeId(4), Incarnation(1), {}}) ==
          Result::kNotPrimary);
  }
  cluster.slow_disks.clear();
  const uint64_t primary = cluster.RunUntilAnyPrimary();
  cluster.Isolate(primary);
  cluster.Run(3'000'000);
  const uint64_t next = cluster.Primary();
  REQUIRE(next != 0);
  CHECK(next != primary);
  CHECK(cluster.at(next).Established());
}

TEST_CASE("move and failover: a plan made for an older topology is refused") {
  TinyCluster cluster(3, 2);
  const uint64_t primary = cluster.RunUntilAnyPrimary();
  CHECK(cluster.Change(primary, {Kind::kAddLearner, NodeId(4), Incarnation(1), Epoch(7)}) ==
        Result::kOk);
  cluster.Run(100'000);
  cluster.Isolate(primary);
  cluster.Run(3'000'000);
  const uint64_t next = cluster.Primary();
  REQUIRE(next != 0);
  CHECK(cluster.Change(next, {Kind::kAddLearner, NodeId(5), Incarnation(1), Epoch(6)}) ==
        Result::kStaleEpoch);
}

TEST_CASE("a keyspace event is not published before its write is committed") {
  TinyCluster cluster(3);
  const uint64_t primary = cluster.RunUntilAnyPrimary();
  const LogIndex before = cluster.published[primary];
  cluster.Isolate(primary);
  cluster.Propose(primary, "x");
  CHECK(cluster.published[primary] == before);
  cluster.Heal();
  cluster.Run(300'000);
  CHECK(cluster.published[primary] > before);
}

TEST_CASE("a process suspended for a minute wakes as primary and answers nothing by lease") {
  TinyCluster cluster(3);
  const uint64_t primary = cluster.RunUntilAnyPrimary();
  cluster.Run(200'000);
  const Token before = cluster.Read(primary);
  REQUIRE(cluster.ResultOf(before) == Result::kOk);
  REQUIRE(cluster.outcomes[before.value()].by_lease);
  const Term term = cluster.outcomes[before.value()].term;
  CHECK(cluster.at(primary).LeaseStillHolds(term, cluster.now()));
  cluster.stopped = {primary};
  cluster.Run(60'000'000);
  // The reply that was computed before the pause may not go any more.
  CHECK_FALSE(cluster.at(primary).LeaseStillHolds(term, cluster.now()));
  CHECK(cluster.Primary() != 0);
  cluster.stopped.clear();
  cluster.Isolate(primary);
  const Token after = cluster.Read(primary);
  CHECK_FALSE(cluster.ResultOf(after).has_value());
  cluster.Run(2'000'000);
  CHECK(cluster.ResultOf(after) == Result::kNotPrimary);
}

TEST_CASE("a new primary confirms no read before it has committed an entry of its term") {
  TinyCluster cluster(3);
  cluster.loses = [](const RaftMessage& message) {
    return message.kind == RaftMessage::Kind::kAppend;
  };
  cluster.Run(3'000'000);
  uint64_t primary = 1;
  while (cluster.at(primary).role() != Role::kPrimary) ++primary;
  const Token read = cluster.Read(primary);
  cluster.Run(200'000);
  CHECK_FALSE(cluster.ResultOf(read).has_value());
  cluster.loses = nullptr;
  cluster.Run(3'000'000);
  CHECK(cluster.ResultOf(read) == Result::kOk);
}

TEST_CASE("a snapshot is installed together with its term and index") {
  TinyCluster cluster(3, 1, {.log_entries_kept = 0});
  const uint64_t primary = cluster.RunUntilAnyPrimary();
  for (int i = 0; i < 20; ++i) cluster.Propose(primary, "x");
  Replica& source = cluster.at(primary);
  source.CheckpointTaken(source.committed(), cluster.now(), cluster.table(primary).output());
  cluster.Settle();
  REQUIRE(source.log().base_index() == source.checkpoint().index);
  CHECK(cluster.Change(primary, {Kind::kAddLearner, NodeId(4), Incarnation(1), {}}) == Result::kOk);
  cluster.Run(1'000'000);
  const Replica& learner = cluster.at(4);
  CHECK(learner.checkpoint() == source.checkpoint());
  CHECK(learner.log().Matches(source.checkpoint().index, source.checkpoint().term));
  CHECK(learner.state().applied == source.committed());
  REQUIRE(cluster.steps[4].size() >= 2);
  CHECK(cluster.steps[4][0].kind == StoreStep::Kind::kClear);
  CHECK(cluster.steps[4][1].kind == StoreStep::Kind::kInstall);
  cluster.Restart(4);
  CHECK(cluster.at(4).log().Matches(source.checkpoint().index, source.checkpoint().term));
}

TEST_CASE("a learner's copy counts for nothing until it is a voter, and it must be full by then") {
  TinyCluster cluster(3, 1);
  const uint64_t primary = cluster.RunUntilAnyPrimary();
  CHECK(cluster.Change(primary, {Kind::kAddLearner, NodeId(4), Incarnation(1), {}}) == Result::kOk);
  cluster.Run(200'000);
  for (uint64_t node = 1; node <= 3; ++node) {
    if (node != primary) cluster.Cut(primary, node);
  }
  const auto proposed = cluster.Propose(primary, "x");
  CHECK_FALSE(cluster.IsCommitted(proposed));
}

TEST_CASE("a node that lost its state is nobody's voter") {
  TinyCluster cluster(3);
  const uint64_t primary = cluster.RunUntilAnyPrimary();
  const uint64_t wiped = primary == 1 ? 2 : 1;
  cluster.RestartEmpty(wiped);
  cluster.Run(500'000);
  CHECK(cluster.table(wiped).Find(TinyCluster::kGroup) == nullptr);
  CHECK(cluster.Change(primary, {Kind::kAddLearner, NodeId(wiped), Incarnation(2), {}}) ==
        Result::kOk);
  cluster.Run(500'000);
  CHECK(cluster.at(primary).membership().IsLearner(cluster.at(wiped).self()));
  CHECK(cluster.at(wiped).committed() == cluster.at(primary).committed());
}

TEST_CASE("a restarted voter keeps the promise that it may have made") {
  TinyCluster cluster(3);
  const uint64_t primary = cluster.RunUntilAnyPrimary();
  const uint64_t voter = primary % 3 + 1;
  const uint64_t rival = voter % 3 + 1;
  cluster.Restart(voter);
  RaftMessage message;
  message.kind = RaftMessage::Kind::kVoteRequest;
  message.group = TinyCluster::kGroup;
  message.from = cluster.at(rival).self();
  message.to = cluster.at(voter).self();
  message.term = cluster.at(voter).term() + 1;
  message.index = LogIndex(1000);
  message.index_term = message.term;
  cluster.table(voter).Receive(message, cluster.now());
  cluster.Settle();
  CHECK(cluster.at(voter).term() < message.term);
  // It may have been for the extended lease of a far leader.
  cluster.Sleep(900'000);
  cluster.table(voter).Receive(message, cluster.now());
  CHECK(cluster.at(voter).term() < message.term);
  cluster.Sleep(100'000);
  cluster.table(voter).Receive(message, cluster.now());
  CHECK(cluster.at(voter).term() == message.term);
}

TEST_CASE("a deposed primary votes for nobody until its lease would have lapsed") {
  TinyCluster cluster(3);
  const uint64_t primary = cluster.RunUntilAnyPrimary();
  const Replica& deposed = cluster.at(primary);
  REQUIRE(deposed.LeaseStillHolds(deposed.term(), cluster.now()));
  RaftMessage message = cluster.at(primary % 3 + 1)
                            .state()
                            .NewMessage(RaftMessage::Kind::kAppendReply, deposed.self());
  message.term = message.index_term = deposed.term() + 1;
  cluster.table(primary).Receive(message, cluster.now());
  REQUIRE(deposed.role() == Role::kFollower);
  message.kind = RaftMessage::Kind::kVoteRequest;
  cluster.table(primary).Receive(message, cluster.now());
  CHECK(!deposed.state().vote.has_value());
  cluster.Sleep(400'000);
  cluster.table(primary).Receive(message, cluster.now());
  CHECK(deposed.state().vote == message.from);
}

TEST_CASE("after a hand-over the old primary answers nothing by lease") {
  TinyCluster cluster(3);
  const uint64_t primary = cluster.RunUntilAnyPrimary();
  cluster.Run(200'000);
  const uint64_t transfer_target = primary % 3 + 1;
  const Term term = cluster.at(primary).term();
  CHECK(cluster.at(primary).Transfer(cluster.at(transfer_target).self(), cluster.now()) ==
        Result::kOk);
  cluster.at(primary).leader_state().PausedForHandOver();
  CHECK(cluster.at(primary).CanPropose() == Result::kTransferring);
  cluster.table(primary).Flush(&cluster.at(primary), cluster.now());
  CHECK_FALSE(cluster.at(primary).LeaseStillHolds(term, cluster.now()));
  cluster.Settle();
  CHECK(cluster.Primary() == transfer_target);
}

TEST_CASE(
    "a primary that hands over serves until the driver has paused, and leaves no reply behind") {
  TinyCluster cluster(3);
  cluster.pauses_for_hand_over = false;
  const uint64_t primary = cluster.RunUntilAnyPrimary();
  cluster.Run(200'000);
  const uint64_t transfer_target = primary % 3 + 1;
  CHECK(cluster.at(primary).Transfer(cluster.at(transfer_target).self(), cluster.now()) ==
        Result::kOk);
  const auto during = cluster.Propose(primary, "x");
  CHECK(cluster.Primary() == primary);
  CHECK(cluster.IsCommitted(during));
  cluster.at(primary).leader_state().PausedForHandOver();
  CHECK(cluster.at(primary).CanPropose() == Result::kTransferring);
  cluster.table(primary).Flush(&cluster.at(primary), cluster.now());
  cluster.Settle();
  CHECK(cluster.Primary() == transfer_target);
}

TEST_CASE("a hand-over that nobody pauses for is given up, and the primary goes on") {
  TinyCluster cluster(3);
  cluster.pauses_for_hand_over = false;
  const uint64_t primary = cluster.RunUntilAnyPrimary();
  cluster.Run(200'000);
  const uint64_t transfer_target = primary % 3 + 1;
  CHECK(cluster.at(primary).Transfer(cluster.at(transfer_target).self(), cluster.now()) ==
        Result::kOk);
  cluster.Run(700'000);
  CHECK(cluster.Primary() == primary);
  CHECK(cluster.at(primary).Transfer(cluster.at(transfer_target).self(), cluster.now()) ==
        Result::kOk);
}

TEST_CASE("a group without requests falls silent, holds no lease, and wakes when asked") {
  TinyCluster cluster(3);
  const uint64_t primary = cluster.RunUntilAnyPrimary();
  cluster.Run(2'500'000);
  for (uint64_t node = 1; node <= 3; ++node) CHECK(cluster.at(node).state().quiescent);
  const uint64_t batches = cluster.batches;
  const Term term = cluster.at(primary).term();
  cluster.Run(60'000'000);
  CHECK(cluster.batches == batches);
  CHECK(cluster.at(primary).term() == term);
  CHECK_FALSE(cluster.at(primary).LeaseStillHolds(term, cluster.now()));
  const Token token = cluster.Read(primary);
  CHECK(cluster.ResultOf(token) == Result::kOk);
  CHECK_FALSE(cluster.outcomes[token.value()].by_lease);
}

TEST_CASE("the loss of a silent group's primary is noticed when somebody tells") {
  TinyCluster cluster(3);
  const uint64_t primary = cluster.RunUntilAnyPrimary();
  cluster.Run(2'500'000);
  cluster.stopped = {primary};
  for (uint64_t node = 1; node <= 3; ++node) {
    if (node != primary) cluster.table(node).PeerLost(NodeId(primary), cluster.now());
  }
  cluster.Run(500'000);
  CHECK(cluster.Primary() != 0);
}

TEST_CASE("an owner counts only at its own level of durability") {
  TinyCluster cluster(3, 0, {.durability = Durability::kDisk});
  const uint64_t primary = cluster.RunUntilAnyPrimary();
  for (uint64_t node = 1; node <= 3; ++node) {
    if (node != primary) cluster.slow_disks.insert(node);
  }
  const auto proposed = cluster.Propose(primary, "x");
  cluster.Run(200'000);
  CHECK_FALSE(cluster.IsCommitted(proposed));
}

TEST_CASE("a cut that swallowed an acknowledgement is not taken for a slow link afterwards") {
  for (int64_t cut_us = 2'000'000; cut_us < 12'000'000; cut_us += 700'000) {
    CAPTURE(cut_us);
    TinyCluster cluster(3);
    const uint64_t primary = cluster.RunUntilAnyPrimary();
    const uint64_t away = primary % 3 + 1;
    cluster.loses = [&](const RaftMessage& message) { return message.from.node == NodeId(away); };
    cluster.Propose(primary, "arrives");
    cluster.loses = nullptr;
    cluster.Cut(primary, away);
    for (int64_t passed_us = 0; passed_us < cut_us; passed_us += 100'000) {
      cluster.Propose(primary, "missed");
      cluster.Run(100'000);
    }
    cluster.Heal();
    cluster.Run(900'000);
    CHECK(cluster.at(away).log().last_index() == cluster.at(primary).log().last_index());
  }
}

TEST_CASE("a member that starts from an old disk is filled again, though nothing is written") {
  TinyCluster cluster(3);
  const uint64_t primary = cluster.RunUntilAnyPrimary();
  const uint64_t member = primary % 3 + 1;
  const Recovered yesterday = cluster.DiskOf(member);
  cluster.Propose(primary, "x");
  cluster.Run(200'000);
  cluster.RestartFrom(member, yesterday);
  cluster.Run(3'000'000);
  CHECK(cluster.at(member).committed() == cluster.at(primary).committed());
}

TEST_CASE("what survives a crash depends on the level and on what crashed") {
  CHECK_FALSE(SurvivesWhole(Durability::kMem, Demise::kProcess));
  CHECK(SurvivesWhole(Durability::kOs, Demise::kProcess));
  CHECK_FALSE(SurvivesWhole(Durability::kOs, Demise::kMachine));
  CHECK(SurvivesWhole(Durability::kDisk, Demise::kMachine));
}

TEST_CASE("heartbeats of many groups travel together") {
  Membership membership;
  for (uint64_t n = 1; n <= 3; ++n) membership.voters.push_back({NodeId(n), Incarnation(1), 0});
  std::vector<RaftMessage> messages;
  for (uint32_t group = 0; group < 100; ++group) {
    for (uint64_t to : {2, 3}) {
      RaftMessage message;
      message.kind = RaftMessage::Kind::kHeartbeat;
      message.group = GroupId(group);
      message.to = membership.voters[to - 1];
      messages.push_back(message);
    }
  }
  const std::vector<MessageBatch> batches = Bundle(&messages);
  REQUIRE(batches.size() == 2);
  CHECK(batches[0].messages.size() == 100);
  CHECK(batches[1].messages.size() == 100);
}

}  // namespace
}  // namespace torc::cluster
