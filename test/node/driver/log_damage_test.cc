#include "node/driver/log_damage.h"

#include <doctest/doctest.h>

#include "cluster/raft/group_table.h"

namespace torc::cluster {
namespace {

TEST_CASE("a founder's replica whose birth the log has lost begins again, and keeps its vote") {
  const Member self{NodeId(1), Incarnation(1), 0};
  const Member other{NodeId(2), Incarnation(1), 0};
  const GroupId lost(0);
  const GroupId moved_away(1);
  RecoveredLog log;
  for (const GroupId group : {lost, moved_away}) {
    log.groups.push_back({group, {}});
    Recovered& state = log.groups.back().state;
    state.self = self;
    state.term = Term(3);
    state.vote = other;
    state.retired = true;
  }
  log.lost_births = {lost};
  CHECK(BearLostAgain(&log).empty());
  GroupTable groups(self.node, self.incarnation, {}, 1);
  for (GroupState& group : log.groups)
    groups.Restore(group.group, std::move(group.state), MonoUs(0));
  CHECK(groups.Knows(moved_away));
  REQUIRE(!groups.Knows(lost));
  Membership first;
  first.voters = {self, other};
  groups.Found(lost, first, MonoUs(0));
  CHECK(groups.Find(lost)->term() == Term(3));
  CHECK(groups.Find(lost)->state().vote == other);
}

}  // namespace
}  // namespace torc::cluster
