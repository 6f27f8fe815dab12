#include "node/admin/cluster_metadata.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

TopologyState Founded() {
  TopologyState topology;
  TopologyCommand found{.kind = TopologyCommand::Kind::kFound, .cluster_id = 1, .copies = 1};
  found.nodes.push_back({.id = NodeId(1)});
  topology.Apply(found);
  return topology;
}

TEST_CASE("a change is kept once the topology has it, and others follow") {
  TopologyState topology = Founded();
  ClusterMetadata author;
  ClusterMetadata other;
  author.Change({"user/a", "on"}, {0, 5}, MonoUs(0));
  ClusterMetadata::Output proposed;
  author.Look(topology, MonoUs(1), &proposed);
  REQUIRE(proposed.proposals.size() == 1);
  CHECK(proposed.kept.empty());
  CHECK(topology.Apply(proposed.proposals[0]) == TopologyResult::kOk);
  ClusterMetadata::Output kept;
  author.Look(topology, MonoUs(2), &kept);
  REQUIRE(kept.kept.size() == 1);
  CHECK(kept.kept[0].number == 5);
  CHECK(kept.changes.empty());
  CHECK_FALSE(author.busy());
  ClusterMetadata::Output followed;
  other.Look(topology, MonoUs(2), &followed);
  REQUIRE(followed.changes.size() == 1);
  CHECK(followed.changes[0].name == "user/a");
  CHECK(followed.changes[0].text == "on");
  ClusterMetadata::Output again;
  other.Look(topology, MonoUs(3), &again);
  CHECK(again.changes.empty());
}

TEST_CASE("an edited user holds here at once, and is proposed until the cluster has it") {
  TopologyState topology = Founded();
  topology.Apply(ProposalForRecord("text/user/a", {1, "on #1 #2 -get"}));
  ClusterMetadata texts;
  texts.SetEdits({{{"a", "on #3 +get"}}, UserRules{{"a", "on #1 +get"}}});
  CHECK(texts.Begin(topology).at(0).text == "on -get #3 ");
  CHECK(texts.ShareEdits(topology, MonoUs(0)).notices.size() == 1);
  ClusterMetadata::Output output;
  for (const int64_t now_us :
       {int64_t{0}, ClusterMetadata::kKeepUs, ClusterMetadata::kKeepUs + 1}) {
    texts.Look(topology, MonoUs(now_us), &output);
  }
  REQUIRE(output.proposals.size() == 2);
  CHECK_FALSE(texts.has_shared_edits());
  topology.Apply(output.proposals[1]);
  texts.Look(topology, MonoUs(ClusterMetadata::kKeepUs + 2), &output);
  CHECK(texts.has_shared_edits());
  CHECK(output.changes.empty());
}

TEST_CASE("of two changes at a time the last one counts, everywhere") {
  TopologyState topology = Founded();
  ClusterMetadata one;
  ClusterMetadata two;
  one.Change({"function/f", "first"}, {}, MonoUs(0));
  two.Change({"function/f", std::nullopt}, {}, MonoUs(0));
  ClusterMetadata::Output proposals;
  one.Look(topology, MonoUs(1), &proposals);
  two.Look(topology, MonoUs(1), &proposals);
  REQUIRE(proposals.proposals.size() == 2);
  topology.Apply(proposals.proposals[0]);
  CHECK_FALSE(IsNews(topology, proposals.proposals[1]));
  ClusterMetadata::Output kept;
  one.Look(topology, MonoUs(2), &kept);
  CHECK(kept.kept.size() == 1);
  ClusterMetadata::Output second;
  two.Look(topology, MonoUs(2), &second);
  CHECK(second.changes.empty());  // what it has is newer
  REQUIRE(second.proposals.size() == 1);
  CHECK(IsNews(topology, second.proposals[0]));
  topology.Apply(second.proposals[0]);
  ClusterMetadata::Output first;
  one.Look(topology, MonoUs(3), &first);
  REQUIRE(first.changes.size() == 1);
  CHECK_FALSE(first.changes[0].text.has_value());
}

TEST_CASE("what the topology never gets has failed, and the cluster's text comes back") {
  TopologyState topology = Founded();
  ClusterMetadata texts;
  texts.Change({"user/a", "on"}, {}, MonoUs(0));
  ClusterMetadata::Output output;
  texts.Look(topology, MonoUs(1), &output);
  topology.Apply(output.proposals[0]);
  texts.Look(topology, MonoUs(2), &output);
  texts.Change({"user/a", "off"}, {1, 9}, MonoUs(3));
  ClusterMetadata::Output late;
  texts.Look(topology, MonoUs(3 + ClusterMetadata::kKeepUs), &late);
  REQUIRE(late.failed.size() == 1);
  CHECK(late.failed[0].shard == 1);
  REQUIRE(late.changes.size() == 1);
  CHECK(late.changes[0].text == "on");
}

TEST_CASE("many changes take turns, and none fails while others are kept") {
  constexpr size_t kCount = 5 * ClusterMetadata::kProposedMax;
  TopologyState topology = Founded();
  ClusterMetadata texts;
  for (size_t i = 0; i < kCount; ++i)
    texts.Change({"user/" + std::to_string(i), "on"}, {0, i}, MonoUs(0));
  size_t kept = 0;
  for (int64_t turn = 0; texts.busy(); ++turn) {
    ClusterMetadata::Output output;
    texts.Look(topology, MonoUs(turn * ClusterMetadata::kKeepUs / 2), &output);
    CHECK(output.proposals.size() <= ClusterMetadata::kProposedMax);
    CHECK(output.failed.empty());
    kept += output.kept.size();
    for (const TopologyCommand& proposal : output.proposals) topology.Apply(proposal);
  }
  CHECK(kept == kCount);
}

TEST_CASE("after a start a text goes back only if it turns out not to be agreed on") {
  TopologyState older = Founded();
  older.Apply(ProposalForRecord("text/user/a", {1, "old"}));
  TopologyState newest = older;
  newest.Apply(ProposalForRecord("text/user/a", {2, "new"}));
  ClusterMetadata texts;
  const std::vector<SharedChange> first = texts.Begin(newest);
  REQUIRE(first.size() == 1);
  CHECK(first[0].text == "new");
  ClusterMetadata::Output output;
  texts.Look(older, MonoUs(1), &output);
  CHECK(output.changes.empty());
  SUBCASE("it is agreed on") {
    texts.Look(newest, MonoUs(2), &output);
    CHECK(output.changes.empty());
  }
  SUBCASE("it is given up") {
    texts.ForgetBeginning();
    texts.Look(older, MonoUs(2), &output);
    REQUIRE(output.changes.size() == 1);
    CHECK(output.changes[0].text == "old");
  }
  SUBCASE("another text has its version") {
    older.Apply(ProposalForRecord("text/user/a", {2, "other"}));
    texts.Look(older, MonoUs(2), &output);
    REQUIRE(output.changes.size() == 1);
    CHECK(output.changes[0].text == "other");
  }
}

}  // namespace
}  // namespace torc::cluster
