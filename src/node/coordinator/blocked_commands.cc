#include "node/coordinator/blocked_commands.h"

#include <algorithm>

#include "base/check.h"
#include "base/cluster_version.h"
#include "node/wire/txn_times.h"
#include "node/wire/typed_calls.h"

namespace torc::cluster {

void BlockedCommands::Add(uint64_t number, const Words& awaited) {
  for (size_t i = 0; i < awaited.size(); i += 2)
    numbers_[link_->state().keyspace().Ref(awaited[i]).partition].insert(number);
  ++counts_[HashOf(awaited)];
  due_ = std::min(due_, link_->now() + kWaitRenewUs);
}

void BlockedCommands::Remove(uint64_t number, const Words& awaited) {
  for (size_t i = 0; i < awaited.size(); i += 2) {
    const auto numbers = numbers_.find(link_->state().keyspace().Ref(awaited[i]).partition);
    if (numbers == numbers_.end()) continue;  // two of its keys are there
    numbers->second.erase(number);
    if (numbers->second.empty()) numbers_.erase(numbers);
  }
  const auto count = counts_.find(HashOf(awaited));
  TORC_CHECK(count != counts_.end(), "a blocked command is removed once");
  if (--count->second == 0) counts_.erase(count);
  if (counts_.empty()) due_ = MonoUs(INT64_MAX);
}

void BlockedCommands::Renew(MonoUs now) {
  if (now < due_) return;
  due_ = now + kWaitRenewUs;
  if (!link_->state().map().Has(kFeatureWaitRenewals)) return;
  for (const auto& [partition, numbers] : numbers_)
    link_->SendToLeader(Pack(WaitRenewal{partition, origin_, {numbers.begin(), numbers.end()}}));
}

}  // namespace torc::cluster
