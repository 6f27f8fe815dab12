#pragma once

// CopiedKeys: the state of a plan that runs its call at the coordinator, in the scratch shard, over copies
// of the keys. What the call changes is written back whole.

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/coordinator/plan.h"

namespace torc::cluster {

class CopiedKeys : public PlanState {
 public:
  // Asks for the key, unless it is known. These steps must be the first of their stage.
  void Fetch(Stage& stage, DbIndex db, std::string_view key);
  // The same for all keys of the call, and goes on with PlanOverCopies.
  void FetchAllAndRun(Stage& stage);
  bool is_fetching() const { return taken_count_ < keys_.size(); }
  // Takes the answers to Fetch out of the stage's. False if it has replied with an error.
  bool TakeAnswers(Stage& stage);
  // In the place of a copy, the key will be what this command makes of it in the call's database.
  void StandIn(Words command) { stand_ins_.push_back(std::move(command)); }

  // Puts copies and stand-ins into the scratch shard.
  Scratch& Restore(Stage& stage) const;

 private:
  struct Key {
    DbIndex db;
    std::string name;
    std::string dump{};       // DUMP's reply
    int64_t deadline_ms = 0;  // 0: none
  };

  std::vector<Key> keys_;
  size_t taken_count_ = 0;  // the others are being fetched
  std::set<Scratch::Key> known_;
  std::vector<Words> stand_ins_;
};

// Ends the plan with what has run in the scratch shard: writes the changed keys back, and replies.
void EndFromScratch(Stage& stage, Scratch& scratch, Scratch::Result result);

}  // namespace torc::cluster
