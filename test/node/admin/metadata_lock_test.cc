#include "node/admin/metadata_lock.h"

#include <doctest/doctest.h>

#include <array>

#include "node/admin/cluster_metadata.h"

namespace torc::cluster {
namespace {

// The locks of the nodes 1 and 2, and their topology.
struct TwoLocks {
  TwoLocks() {
    TopologyCommand found{.kind = TopologyCommand::Kind::kFound, .cluster_id = 1, .copies = 1};
    found.nodes.push_back({.id = NodeId(1)});
    topology.Apply(found);
  }
  MetadataLock::Output Look(size_t node) {
    return locks[node - 1].Look(
        {&topology, NodeId(node), [this](NodeId) { return are_alive; }, has_changes, now});
  }
  void Commit(const MetadataLock::Output& output) {
    if (output.proposal && IsNews(topology, *output.proposal)) topology.Apply(*output.proposal);
  }
  // Whether a shard of the node is granted the lock.
  bool Run(size_t node) {
    bool is_granted = false;
    for (int i = 0; i < 4; ++i) {
      const MetadataLock::Output output = Look(node);
      Commit(output);
      is_granted |= output.granted.has_value();
    }
    return is_granted;
  }
  uint64_t TicketOf(size_t node) const { return locks[node - 1].TicketIn(topology, NodeId(node)); }

  TopologyState topology;
  std::array<MetadataLock, 2> locks;
  MonoUs now{1};
  bool are_alive = true;
  bool has_changes = false;
};

TEST_CASE(
    "of two nodes that ask at once, the second gets the lock when the first one's changes are "
    "kept") {
  TwoLocks it;
  for (MetadataLock& lock : it.locks) lock.Ask(0);
  const MetadataLock::Output both[] = {it.Look(1), it.Look(2)};
  for (const MetadataLock::Output& output : both) it.Commit(output);
  CHECK_FALSE(it.Run(2));
  CHECK(it.Run(1));
  it.locks[0].GiveBack();
  it.locks[0].Ask(0);
  it.has_changes = true;
  CHECK_FALSE(it.Run(1));
  CHECK_FALSE(it.Run(2));
  it.has_changes = false;
  CHECK_FALSE(it.Run(1));
  CHECK(it.Run(2));
  it.locks[1].GiveBack();
  it.Run(2);
  CHECK(it.Run(1));
}

TEST_CASE("one shard has the lock at a time, and the node keeps it for a moment after the last") {
  TwoLocks it;
  it.locks[0].Ask(0);
  it.locks[0].Ask(1);
  CHECK(it.Run(1));
  CHECK_FALSE(it.Run(1));
  it.locks[0].GiveBack();
  CHECK(it.Run(1));
  it.locks[0].GiveBack();
  it.Run(1);
  CHECK(it.TicketOf(1) != 0);
  it.now = it.now + MetadataLock::kLingerUs;
  it.Run(1);
  CHECK(it.TicketOf(1) == 0);
  CHECK_FALSE(it.locks[0].busy());
}

TEST_CASE(
    "a holder that is dead, stuck or started anew loses the lock, and its open changes fail") {
  TwoLocks it;
  it.locks[0].Ask(0);
  CHECK(it.Run(1));
  ClusterMetadata records;
  records.Change({"index/0/i", "new"}, {0, 7}, it.now, it.TicketOf(1));
  it.locks[1].Ask(0);
  CHECK_FALSE(it.Run(2));
  it.now = it.now + MetadataLock::kDeadUs;
  CHECK_FALSE(it.Run(2));
  SUBCASE("dead") {
    it.are_alive = false;
  }
  SUBCASE("stuck") {
    it.now = it.now + MetadataLock::kStuckUs;
  }
  SUBCASE("started anew") {
    it.locks[0] = {};
    CHECK_FALSE(it.Run(1));
  }
  CHECK(it.Run(2));
  ClusterMetadata::Output output;
  records.FailUnlessUnder(it.TicketOf(1), it.topology, &output);
  CHECK(output.failed.size() == 1);
  REQUIRE(output.changes.size() == 1);
  CHECK_FALSE(output.changes[0].text.has_value());
  CHECK_FALSE(records.busy());
}

}  // namespace
}  // namespace torc::cluster
