#pragma once

// LogDoubt: of a replica whose machine lost power before its log was synced. It may have forgotten
// entries that it acknowledged, and then its vote would not keep a candidate without them from
// winning. Until a primary has filled it up again it vouches only for a log that is as new as those
// of all other voters, which they show when they stand. So a sound majority goes on without it, and
// after a power cut at all nodes the longest log leads.

#include <algorithm>
#include <map>
#include <utility>

#include "cluster/ids.h"
#include "cluster/membership.h"

namespace torc::cluster {

class LogDoubt {
 public:
  using End = std::pair<Term, LogIndex>;

  // From `until` on, voters that have not come are taken for lost.
  explicit LogDoubt(MonoUs until) : until_(until) {}

  void Hear(NodeId node, End end) { ends_[node] = end; }
  bool Vouches(End candidate, const Membership& members, const Member& self, MonoUs now) const {
    return now >= until_ || std::ranges::all_of(members.voters, [&](const Member& voter) {
             const auto heard = ends_.find(voter.node);
             return voter == self || (heard != ends_.end() && heard->second <= candidate);
           });
  }

 private:
  MonoUs until_;
  std::map<NodeId, End> ends_;
};

}  // namespace torc::cluster
