#include "node/shard/metadata_hold.h"

#include <utility>

namespace torc::cluster {
namespace {

// So long the lock waits for the command that has asked for it, and then for each further one.
constexpr int64_t kHoldUnusedUs = 300'000;
constexpr int64_t kHoldIdleUs = 30'000;
// After so long new commands ask again, which gives other nodes their turn.
constexpr int64_t kHoldUsedUsMax = 200'000;

}  // namespace

MetadataHold::Answer MetadataHold::Want(MonoUs now) {
  if (ticket_ != 0 && !first_used_at_.has_value()) first_used_at_ = now;
  if (ticket_ != 0 && now < *first_used_at_ + kHoldUsedUsMax) {
    until_ = now + kHoldIdleUs;
    return Answer::kHeld;
  }
  if (!wanted_since_.has_value()) wanted_since_ = now;
  if (ticket_ == 0) Ask();
  return now < *wanted_since_ + kPatienceUs ? Answer::kLater : Answer::kUnavailable;
}

void MetadataHold::Ask() {
  if (!std::exchange(has_asked_, true)) post_->Send({.kind = ToConsensus::Kind::kLockText});
}

void MetadataHold::Grant(uint64_t ticket, MonoUs now) {
  ticket_ = ticket;
  has_asked_ = false;
  until_ = now + kHoldUnusedUs;
  first_used_at_.reset();
  wanted_since_.reset();
}

void MetadataHold::Look(MonoUs now) {
  if (now < due()) return;
  ticket_ = 0;
  post_->Send({.kind = ToConsensus::Kind::kUnlockText});
  if (wanted_since_.has_value()) Ask();
}

}  // namespace torc::cluster
