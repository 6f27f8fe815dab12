#include "node/shared/lease_trust.h"

#include <algorithm>
#include <chrono>

namespace torc::cluster {

void LeaseTrust::AwaitPeers() {
  constexpr std::chrono::microseconds kPatience(500);
  // The pass that is under way may have begun before the input came.
  const uint64_t enough = passes_ + 2;
  if (has_input == nullptr || passes_ < passes_awaited_ || !has_input()) return;
  std::unique_lock lock(mutex_);
  const auto has_heard = [&] { return passes_ >= enough || !has_input(); };
  if (!passed_.wait_for(lock, kPatience, has_heard))
    passes_awaited_ = std::max(passes_awaited_.load(), enough);
}

bool LeaseTrust::NotePass() {
  const std::lock_guard lock(mutex_);
  ++passes_;
  passed_.notify_all();
  return passes_ < passes_awaited_;
}

}  // namespace torc::cluster
