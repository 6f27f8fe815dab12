#pragma once

// Quorums: questions that enough nodes of a preference list have to answer: "keep these items", or
// "show yours". They are sloppy: whoever is away is passed over for the next on the list, and where
// the list ends the question ends with fewer answers. So a client waits for a failure to be noticed,
// and never for it to be over.
//
// Time is counted in ticks, so a process that was suspended takes nobody else for silent.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "available/outbox.h"
#include "available/preference.h"
#include "available/shard_routes.h"

namespace torc::available {

class Quorums {
 public:
  // After so many a question is repeated; a node that has answered none meanwhile is silent.
  static constexpr uint64_t kPatienceTicks = 5;

  // Both must outlive it.
  Quorums(Preference* preference, PeerOutbox* out) : preference_(*preference), out_(*out) {}
  // Before the first question. Random, so that no answer to an earlier process fits.
  void NumberFrom(uint64_t random, size_t shard) { first_ = FirstQuestionOf(shard, random); }

  uint64_t next_number() const { return first_ + open_.size(); }
  // `payload` is a message with the next number; `wanted` counts this node in. All owners within
  // reach are asked, and others as far as these are too few. Batches never decrease.
  void Ask(uint64_t batch, std::shared_ptr<const Preference::List> list, size_t wanted,
           std::string payload);
  void OnAnswer(NodeId from, uint64_t number, bool has_agreed);
  void Tick();
  // Nobody waits any longer for nodes that are away by now.
  void PassOverAway();

  // The first batch that has an open question with fewer answers, this node's included; UINT64_MAX
  // if there is none.
  uint64_t FirstShortOf(size_t answers) const;
  // How many questions have ended with fewer answers than were wanted.
  uint64_t fallen_short() const { return fallen_short_; }

 private:
  struct Question {
    uint64_t batch = 0;
    std::shared_ptr<const Preference::List> list{};  // null: it has ended
    std::string payload{};
    size_t wanted = 0;
    size_t answers = 1;
    size_t next = 0;  // in the list
    std::vector<NodeId> awaited{};
    uint64_t asked_tick = 0;
  };
  void GoOn(Question* question);
  void DropEnded();

  Preference& preference_;
  PeerOutbox& out_;
  std::deque<Question> open_;
  uint64_t first_ = 1;  // the number of the first of them
  uint64_t tick_ = 0;
  std::map<NodeId, uint64_t> heard_ticks_;
  uint64_t fallen_short_ = 0;
};

}  // namespace torc::available
