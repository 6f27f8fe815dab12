#include "cluster/topology/topology_copy.h"

#include "base/check.h"

namespace torc::cluster {

TopologyCopy::TopologyCopy(std::string checkpoint, LogIndex index)
    : checkpoint_(std::move(checkpoint)) {
  Load(index);
}

void TopologyCopy::Load(LogIndex index) {
  state_ = TopologyState();
  applied_ = index;
  if (checkpoint_.empty()) return;
  std::optional<TopologyState> state = TopologyState::Decode(checkpoint_);
  TORC_CHECK(state.has_value(), "a checkpoint of the topology can be read");
  state_ = std::move(*state);
}

void TopologyCopy::Do(const StoreStep& step, const ReplicatedLog& log) {
  if (step.kind == StoreStep::Kind::kClear) checkpoint_.clear();
  if (step.kind != StoreStep::Kind::kApply) return Load(step.checkpoint.index);
  for (LogIndex i = step.first; i <= step.last; ++i) {
    if (!log.Has(i)) continue;
    const LogEntry& entry = log.At(i);
    if (entry.kind == LogEntry::Kind::kEffects) {
      // An undecodable command is skipped: this version cannot have proposed it, and others see the
      // same bytes.
      const auto command = DecodeTopologyCommand(entry.payload);
      if (command.has_value()) state_.Apply(*command);
    }
    applied_ = i;
  }
}

TopologyState TopologyCopy::StateAtEnd(const Replica& replica) const {
  TopologyCopy ahead = *this;
  ahead.Do({StoreStep::Kind::kApply, kTopologyGroup, applied_ + 1, replica.log().last_index(), {}},
           replica.log());
  return std::move(ahead.state_);
}

TopologyResult TopologyCopy::Propose(const TopologyCommand& command, Replica* replica, MonoUs now,
                                     Output* out) {
  const TopologyResult result = state_.Apply(command);
  if (result != TopologyResult::kOk) return result;
  replica->Propose(EncodeTopologyCommand(command), now, out);
  applied_ = replica->log().last_index();
  return result;
}

void TopologyCopy::MaybeCheckpoint(Replica* replica, MonoUs now, Output* out) {
  const bool is_due = applied_ >= replica->checkpoint().index + kCheckpointEvery;
  if (!is_due || !IsSettled(*replica)) return;
  checkpoint_ = state_.Encode();
  replica->CheckpointTaken(applied_, now, out);
}

}  // namespace torc::cluster
