#include "node/integrity/store_watch.h"

#include <utility>

#include "cluster/health/node_report.h"
#include "command/index_control.h"
#include "store/tier/keyspace_tier.h"

namespace torc::cluster {

void StoreWatch::Look(MonoUs now) {
  constexpr int64_t kStoreLookUs = 200'000;
  if (now < look_at_) return;
  look_at_ = now + kStoreLookUs;
  const KeyspaceTier* const tier = state_->keyspace().tier();
  if (tier != nullptr) LookAtPartitions(*tier);
  if (state_->index() == 0) LookAtProcess(tier);
}

void StoreWatch::LookAtPartitions(const KeyspaceTier& tier) {
  if (!std::exchange(has_damaged_rows_, false) && tier.shared().damaged().count() == 0) return;
  CopyFaults& faults = state_->shared().copy_faults;
  for (const PartitionId partition : PartitionSet::All(state_->groups.size())) {
    if (&state_->Of(partition) != state_) continue;
    if (tier.HasDamagedRows(partition) || state_->copies().tier()->HasDamagedRows(partition)) {
      has_damaged_rows_ = true;
      faults.Add(partition, CopyFaults::kUnreadable);
    } else {
      faults.Remove(partition, CopyFaults::kUnreadable);
    }
  }
}

void StoreWatch::LookAtProcess(const KeyspaceTier* tier) {
  const ColdStoreStats store = tier == nullptr ? ColdStoreStats() : tier->shared().store().stats();
  SharedNodeState& shared = state_->shared();
  // The checkpoint has links to the tier's files.
  if (store.is_damaged && !std::exchange(has_damaged_files_, true)) shared.is_base_stale = true;
  const IndexControl* const indexes = state_->services().process->indexes;
  const bool is_stalled = indexes != nullptr && !indexes->StalledBuild().empty();
  shared.store_troubles = static_cast<uint8_t>((store.is_failing ? kTierTakesNoKeys : 0) |
                                               (is_stalled ? kIndexBuildStalls : 0));
}

}  // namespace torc::cluster
