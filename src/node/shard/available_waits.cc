#include "node/shard/available_waits.h"

#include <algorithm>

#include "node/shard/shard_state.h"

namespace torc::cluster {

AvailableWaits::AvailableWaits(ShardState* state)
    : state_(*state), window_(&state->shared().available_window) {}

void AvailableWaits::Await(Awaited awaited) {
  const auto same = std::ranges::find(awaited_, awaited.at, &Awaited::at);
  if (same == awaited_.end()) return awaited_.push_back(awaited);
  same->copies = std::max(same->copies, awaited.copies);
  same->job = std::max(same->job, awaited.job);
}

size_t AvailableWaits::CountAwaited() {
  for (Awaited& awaited : awaited_) {
    Vnode& at = *awaited.at->vnode_;
    at.MoveStats(&state_.keyspace());
    if (awaited.job <= at.values().copier().ended_count()) awaited.job = 0;
    awaited.batch = at.coordinator().batch();
  }
  std::erase_if(awaited_, [](const Awaited& awaited) {
    return awaited.job == 0 && awaited.batch <= awaited.at->vnode_->Kept(awaited.copies);
  });
  return awaited_.size();
}

void AvailableWaits::Hold(GroupWait wait) {
  for (const Awaited& awaited : awaited_) awaited.at->waits_.emplace_back(awaited, wait);
  awaited_.clear();
}

void AvailableWaits::EndBorrow() {
  std::erase_if(awaited_, [this](const Awaited& awaited) { return awaited.at != this; });
}

void AvailableWaits::AddToWindow(size_t bytes, available::Copies copies) {
  window_.Add(bytes);
  unkept_.push_back({vnode_->coordinator().batch(), bytes, copies});
}

void AvailableWaits::Release() {
  for (size_t i = 0; i < (empty() ? 1 : kept_.size()); ++i)
    kept_[i] = vnode_->Kept(static_cast<available::Copies>(i));
  std::erase_if(unkept_, [this](const Unkept& write) {
    const bool is_kept = write.batch <= kept_[static_cast<size_t>(write.copies)];
    if (is_kept) window_.Remove(write.bytes);
    return is_kept;
  });
  if (window_.TakeOpened()) state_.ended_waits.End({WaitCause::kMemory});
  for (auto& [awaited, wait] : waits_) {
    if (awaited.job != 0 && awaited.job <= vnode_->values().copier().ended_count())
      awaited = {this, awaited.copies, 0, vnode_->coordinator().batch()};
  }
  std::erase_if(waits_, [this](const auto& held) {
    const bool is_met =
        held.first.job == 0 && held.first.batch <= kept_[static_cast<size_t>(held.first.copies)];
    if (is_met) state_.replies.Met(held.second);
    return is_met;
  });
}

}  // namespace torc::cluster
