#pragma once

// LostTail: the state of a replica that may have forgotten entries that it acknowledged, because
// its machine lost power before the log was synced, or because its files are damaged. Its vote
// would not keep a candidate without these entries from winning. Until a primary has refilled it,
// it votes only for a log that is as new as those of all other voters, which they show when they
// stand. So a sound majority goes on without it, and after a power cut at all nodes the longest log
// leads.
//
// A suspected loss restricts votes for a while, a known one until the replica is refilled. Either
// may take changes of membership with it; a known loss may be of any length, and take votes too.

#include <algorithm>
#include <map>
#include <utility>

#include "cluster/ids.h"
#include "cluster/raft/membership.h"

namespace torc::cluster {

class LostTail {
 public:
  static constexpr MonoUs kKnownLoss{INT64_MAX};

  // What a candidate shows of itself.
  struct Candidacy {
    Term term;  // of the election
    std::pair<Term, LogIndex> end;
    uint64_t membership_version = 0;
  };

  // From `until` on, voters that have not come are taken for lost.
  explicit LostTail(MonoUs until) : until_(until) {}

  bool is_known_loss() const { return until_ == kKnownLoss; }
  void Hear(const Member& from, const Candidacy& candidacy) { heard_[from] = candidacy; }
  bool Confirms(const Candidacy& candidacy, const Membership& members, const Member& self,
                MonoUs now) const {
    if (members.voters.empty()) return false;
    if (now >= until_) return true;
    // The voters that this replica knows of may be other ones by now.
    if (candidacy.membership_version != members.version) return false;
    return std::ranges::all_of(members.voters, [&](const Member& voter) {
      if (voter == self) return true;
      const auto heard = heard_.find(voter);
      if (heard == heard_.end() || heard->second.end > candidacy.end) return false;
      // A forgotten vote was for a term that its candidate has reached.
      return !is_known_loss() || heard->second.term <= candidacy.term;
    });
  }

 private:
  MonoUs until_;
  std::map<Member, Candidacy> heard_;
};

}  // namespace torc::cluster
