#pragma once

// UnitProposer: collects a command's effects into a unit, and proposes it to the partition's group.
// The command's undo images stay with the group until the unit is committed.

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "node/listeners/remote_events.h"
#include "node/reads/local_reads.h"

namespace torc::cluster {

class UnitProposer final : public EffectSink {
 public:
  // All must outlive it.
  UnitProposer(ShardState* state, LocalReads* reads, RemoteEvents* events);
  ~UnitProposer() override;
  UnitProposer(const UnitProposer&) = delete;
  UnitProposer& operator=(const UnitProposer&) = delete;

  void OnEffect(const Effect& effect) override;
  void OnUnitEnd(uint64_t unit) override;
  // Between units: one with an effect in kSystemDb that changes nothing, for a partition that this shard
  // leads.
  void ProposeWithoutChange(PartitionId partition, std::span<const std::string> effect);

 private:
  struct UnitPart {
    PartitionId partition;
    UnitEncoder encoder;
    bool has_keys = false;  // it is more than a flush
  };

  void Propose(PartitionId partition, UnitEncoder* unit, std::vector<UndoImage> images);
  std::span<UnitPart> parts() { return {parts_.data(), part_count_}; }
  UnitPart& PartOf(PartitionId partition);
  std::optional<PartitionId> PartitionOfEffect(const Effect& effect) const;

  ShardState* state_;
  LocalReads* reads_;
  RemoteEvents* events_;
  // The state of the unit that is being recorded.
  UndoLog undo_;
  std::vector<UnitPart> parts_;  // the first is kept between units, to reuse its memory
  size_t part_count_ = 0;        // of this unit
  Cause unit_cause_ = Cause::kCommand;
  DbIndex unit_db_;
  std::string unit_key_;  // of an expiry or eviction
  UndoLog::Rest unit_rest_ = UndoLog::Rest::kNothing;
};

}  // namespace torc::cluster
