#include "node/shared/proposal_tracker.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "cluster/raft/tiny_cluster.h"

namespace torc::cluster {
namespace {

using Kind = ToShard::Kind;

std::string Text(const std::vector<ToShard>& messages) {
  std::string text;
  for (const ToShard& message : messages) {
    static constexpr const char* kNames[] = {
        "apply",     "clear",     "install",   "lead", "pause",      "resume",  "follow", "undo>",
        "committed", "keptbyall", "readsdone", "save", "checkpoint", "message", "picture"};
    text += (text.empty() ? "" : " ") + std::string(kNames[static_cast<size_t>(message.kind)]);
    if (message.kind == Kind::kUndoAfter || message.kind == Kind::kCommitted ||
        message.kind == Kind::kKeptByAll) {
      text += std::to_string(message.number);
    }
  }
  return text;
}

TEST_CASE("units are committed by the places they got in the log") {
  ProposalTracker tracker(PartitionId(3));
  std::vector<ToShard> out;
  tracker.Lead(Term(2), &out);
  CHECK(tracker.Accepts(Term(2)));
  CHECK_FALSE(tracker.Accepts(Term(1)));
  tracker.Appended(10, LogIndex(5));
  tracker.Appended(12, LogIndex(7));
  tracker.Committed(LogIndex(4), &out);
  tracker.Committed(LogIndex(6), &out);
  tracker.Committed(LogIndex(7), &out);
  CHECK(Text(out) == "lead committed10 committed12");
  CHECK(out[1].partition == PartitionId(3));
}

TEST_CASE("a shard hears when all copies have what it waits for") {
  ProposalTracker tracker(PartitionId(0));
  std::vector<ToShard> out;
  tracker.Lead(Term(2), &out);
  tracker.Appended(10, LogIndex(5));
  tracker.Appended(12, LogIndex(7));
  tracker.AwaitAll(10, LogIndex(4));
  tracker.AwaitAll(12, LogIndex(4));
  tracker.Committed(LogIndex(7), &out);
  tracker.KeptByAll(LogIndex(4), &out);
  CHECK(Text(out) == "lead committed12");
  tracker.KeptByAll(LogIndex(6), &out);
  CHECK(tracker.awaits_all());
  tracker.KeptByAll(LogIndex(7), &out);
  CHECK(Text(out) == "lead committed12 keptbyall10 keptbyall12");
  CHECK_FALSE(tracker.awaits_all());
  // What was committed before it asked is not beyond what was committed then.
  tracker.AwaitAll(12, LogIndex(7));
  CHECK(tracker.awaits_all());
  tracker.Yield(&out);
  CHECK_FALSE(tracker.awaits_all());
}

TEST_CASE("the next term's messages wait until the shard has stopped") {
  ProposalTracker tracker(PartitionId(0));
  std::vector<ToShard> out;
  tracker.Lead(Term(2), &out);
  tracker.Appended(10, LogIndex(5));
  tracker.Yield(&out);
  CHECK_FALSE(tracker.Accepts(Term(2)));
  tracker.Committed(LogIndex(5), &out);
  CHECK(Text(out) == "lead follow");
  tracker.Stopped(&out);
  CHECK(Text(out) == "lead follow undo>10 committed10");
}

TEST_CASE("each leadership that ends while the shard lags waits for a stop of its own") {
  ProposalTracker tracker(PartitionId(0));
  std::vector<ToShard> out;
  for (const uint64_t term : {2, 4}) {
    tracker.Lead(Term(term), &out);
    tracker.Yield(&out);
  }
  tracker.Lead(Term(6), &out);
  tracker.Stopped(&out);
  CHECK(Text(out) == "lead follow undo>0 lead follow");
  tracker.Stopped(&out);
  CHECK(Text(out) == "lead follow undo>0 lead follow undo>0 lead");
  CHECK(tracker.Accepts(Term(6)));
}

TEST_CASE("a late unit is not taken for one of a new leadership in the same term") {
  ProposalTracker tracker(PartitionId(0));
  std::vector<ToShard> out;
  tracker.Lead(Term(2), &out);
  tracker.Yield(&out);
  tracker.Lead(Term(2), &out);
  CHECK_FALSE(tracker.Accepts(Term(2)));
  tracker.Stopped(&out);
  CHECK(tracker.Accepts(Term(2)));
}

TEST_CASE("only a shard that leads is told to pause") {
  ProposalTracker tracker(PartitionId(0));
  std::vector<ToShard> out;
  tracker.Pause(true, &out);
  CHECK(out.empty());
  tracker.Lead(Term(2), &out);
  tracker.Pause(true, &out);
  tracker.Pause(false, &out);
  CHECK(Text(out) == "lead pause resume");
}

TEST_CASE("what another primary replaced is taken back") {
  ProposalTracker tracker(PartitionId(0));
  std::vector<ToShard> out;
  tracker.Lead(Term(2), &out);
  tracker.Appended(10, LogIndex(5));
  tracker.Appended(11, LogIndex(6));
  tracker.Yield(&out);
  tracker.Stopped(&out);
  tracker.Lost(LogIndex(6));
  tracker.StoreStep({.kind = StoreStep::Kind::kReload,
                     .group = GroupId(0),
                     .first = {},
                     .last = {},
                     .checkpoint = {}},
                    nullptr, nullptr, &out);
  tracker.Committed(LogIndex(6), &out);
  CHECK(Text(out) == "lead follow undo>11 undo>10 committed10");
}

TEST_CASE("a new term or a snapshot ends an open unit") {
  const LogEntry part{Term(1), LogEntry::Kind::kEffects, {}, "\2first"};
  const LogEntry no_op{Term(2), LogEntry::Kind::kNoOp, {}, {}};
  ProposalTracker tracker(PartitionId(0));
  tracker.Followed(LogIndex(5), part);
  CHECK(tracker.whole_index() == LogIndex(4));
  SUBCASE("term") {
    CHECK(tracker.Followed(LogIndex(6), no_op).view() == kUnitWithoutEffects);
  }
  SUBCASE("snapshot") {
    tracker.Replaced(nullptr);
  }
  tracker.Restored(LogIndex(6));
  CHECK(tracker.whole_index() == LogIndex(6));
  CHECK(tracker.Followed(LogIndex(7), no_op).empty());
}

TEST_CASE("an entry that the shard has not executed reaches it only once it is committed") {
  TinyCluster cluster(3);
  const uint64_t node = cluster.RunUntilAnyPrimary();
  cluster.Propose(node, "committed");
  cluster.Isolate(node);
  cluster.Propose(node, "in doubt");
  const Replica& primary = cluster.at(node);
  ProposalTracker tracker(PartitionId(0));
  std::vector<ToShard> out;
  tracker.StoreStep(
      {StoreStep::Kind::kApply, GroupId(0), LogIndex(1), primary.log().last_index(), {}}, &primary,
      nullptr, &out);
  CHECK(Text(out) == "apply");
  CHECK(tracker.is_behind());
  cluster.Heal();
  cluster.Run(500'000);
  REQUIRE(primary.committed() == primary.log().last_index());
  tracker.ApplyCommitted(primary, &out);
  CHECK(Text(out) == "apply apply");
  CHECK_FALSE(tracker.is_behind());
}

}  // namespace
}  // namespace torc::cluster
