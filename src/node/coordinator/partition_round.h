#pragma once

// PartitionRound: has a run of partitions answer the same step, kCount or kList, for a plan. Each node answers
// in one message for those that it can read at once. The others, and all inside a transaction, are asked
// one by one under their locks.

#include <cstddef>
#include <cstdint>
#include <string>

#include "node/coordinator/plan.h"

namespace torc::cluster {

class PartitionRound {
 public:
  // Adds the steps for the partitions from `first` to before `end`.
  void Begin(Stage& stage, Step::Op op, Words args, size_t first, size_t end);
  bool is_under_way() const { return phase_ != Phase::kIdle; }
  // Whether the steps that were added last complete it.
  bool is_ending() const { return phase_ == Phase::kAsksPartitions; }
  // In each further stage. False if it has added steps.
  bool Finish(Stage& stage);

  // By partition, from `first` on.
  const Words& answers() const { return answers_; }

 private:
  enum class Phase : uint8_t { kIdle, kAsksNodes, kAsksPartitions };

  void TakeAnswerOfNode(const std::string& answer);
  void AskOpenPartitions(Stage& stage);

  Phase phase_ = Phase::kIdle;
  Step::Op op_ = Step::Op::kCount;
  Words args_;
  size_t first_ = 0;
  Words answers_;
  PartitionSet open_;
};

// A node's answer in such a round, with all its shards.
std::string AnswerRoundOfNode(ShardState& state, const Step& step);

}  // namespace torc::cluster
