#pragma once

// RefusedRounds: keeps a pipeline in order when one of its commands is refused and sent again.
//
// By then the sender, another node or another shard, has more commands in flight, and none of them
// may run before the refused one. So each command carries its sender's round number, the rest of
// the round is refused too, and the sender starts a new round when it learns of the refusal. A link
// that only changes the user or settings of its commands stays in its round.

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "command/session/session.h"

namespace torc::cluster {

inline constexpr std::string_view kBehindRefused =
    "TRYAGAIN a command before this one belongs to another node";

class RefusedRounds {
 public:
  // A refusal is remembered at least until this many other clients have been refused.
  static constexpr size_t kClientsMax = 16384;

  // `session` is a link from another node, or stands in for a client of another shard.
  void Note(const Session& session) {
    if (newer_.size() >= kClientsMax) older_ = std::exchange(newer_, {});
    newer_[session.id.value()] = RoundOf(session);
  }
  bool Has(const Session& session) const {
    return !newer_.empty() && (IsIn(newer_, session) || IsIn(older_, session));
  }
  // A partition has come from the shard of `other`.
  void Merge(const RefusedRounds& other) {
    for (const Rounds* rounds : {&other.older_, &other.newer_}) {
      for (const auto& [client, round] : *rounds) newer_[client] = std::max(newer_[client], round);
    }
  }

 private:
  using Rounds = absl::flat_hash_map<uint64_t, uint32_t>;  // by client

  static uint32_t RoundOf(const Session& session) {
    return session.forward_round != 0 ? session.forward_round : session.visit_round;
  }
  static bool IsIn(const Rounds& rounds, const Session& session) {
    const auto found = rounds.find(session.id.value());
    return found != rounds.end() && found->second == RoundOf(session);
  }

  Rounds newer_;
  Rounds older_;
};

}  // namespace torc::cluster
