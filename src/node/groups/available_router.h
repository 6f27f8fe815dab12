#pragma once

// AvailableRouter: CallRouter's part for available keys. It says whether a call is about them, and then
// whether this node runs it, another owner does, or nobody may.

#include <string>
#include <string_view>

#include "node/groups/refused_rounds.h"
#include "node/shard/peers.h"

namespace torc::cluster {

class AvailableRouter {
 public:
  // `state` must outlive it.
  explicit AvailableRouter(ShardState* state) : state_(*state), keys_(state->available) {}
  Peers<AvailableRouter>& peers() { return peers_; }
  // A partition has come from the shard of `other`.
  void TakeRefusedRounds(const AvailableRouter& other) { refused_.Merge(other.refused_); }

  // ClusterRouter::AdmitsRead for a key that is not plainly strong.
  const Services* AdmitsRead(const Session& session, const KeyRef& key, const Command* unobserved) {
    return unobserved == nullptr || (session.forward_round != 0 && refused_.Has(session))
               ? nullptr
               : keys_.AdmitsRead(session, *unobserved, key);
  }
  // Returns a local route if the call's keys are strong. Otherwise it sets Session::slot.
  Route Judge(Session& session, const Command& command, Argv argv, const KeyRef& hint);
  // Routes a command's form for available keys, which another shard has sent.
  Route JudgeVisitor(Session& session, const Command& command, Argv argv, const KeyRef& hint) {
    return JudgeRound(session, command, JudgeSentForm(session, command, argv, hint));
  }

 private:
  // Returns `route`, unless the call's round has to be sent again.
  Route JudgeRound(const Session& session, const Command& command, Route route);
  Route JudgeKeys(Session& session, const Command& command, Argv argv, const KeyRef& hint);
  Route JudgeSentForm(Session& session, const Command& command, Argv argv, const KeyRef& hint);
  Route JudgeStrong(const Session& session, const Command& command, Argv argv);
  Route JudgeAvailable(Session& session, const Command& command, Argv argv);
  Route JudgeAcrossSlots(Session& session, const Command& command, Argv argv, bool is_mixed);
  Route JudgeAtShard(const Session& session, const Command& command, Argv argv);
  Route Refuse(const Command& command, std::string_view why);

  ShardState& state_;
  ShardAvailable& keys_;
  Peers<AvailableRouter> peers_{&state_, this};
  RefusedRounds
      refused_;  // apart from CallRouter's, because available keys do not wait for strong ones
  StaleLinks stale_links_;
  std::string refusal_;
};

}  // namespace torc::cluster
