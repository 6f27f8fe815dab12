#include "node/transfer/snapshot_receiver.h"

#include <algorithm>
#include <utility>

#include "base/log.h"

namespace torc::cluster {
namespace {

// After this long without a piece the sender has given up, and the log may drop the partial
// snapshot.
constexpr int64_t kArrivalSilenceUs = 30'000'000;
// Small snapshots are loaded slowly as long as few are waiting.
constexpr uint64_t kSmallStateBytesMax = uint64_t{4} << 20;
constexpr ptrdiff_t kFewStatesMax = 2;
// The log is synced after this many bytes of snapshots: syncing a whole second's worth would keep
// the kernel busy for many milliseconds at a stretch.
constexpr size_t kUnsyncedStateBytesMax = size_t{1} << 20;

}  // namespace

void SnapshotReceiver::OnPiece(const TransferPiece& piece, MonoUs now) {
  const Replica* const replica = parts_.groups->Find(piece.group);
  if (replica == nullptr || replica->self() != piece.to || piece.term < replica->term()) return;
  auto found = arrivals_.find(piece.group);
  const auto is_of_own_term = [&] {
    const TransferPiece& first = found->second->first;
    return first.from == piece.from && first.to == piece.to && first.term == piece.term;
  };
  // Ignore a resend during the load: otherwise a sender that times out would restart a slow load
  // forever.
  if (found != arrivals_.end() && found->second->is_whole && is_of_own_term()) return;
  if (piece.offset == 0) {
    if (found != arrivals_.end()) Drop(found->second);
    found = arrivals_.insert_or_assign(piece.group, std::make_shared<Arrival>()).first;
    found->second->first = piece;
    found->second->first.bytes = {};
  }
  if (found == arrivals_.end() || !is_of_own_term()) return;
  const std::shared_ptr<Arrival> arrival = found->second;
  const bool follows =
      piece.checkpoint == arrival->first.checkpoint &&
      (arrival->first.total_bytes == 0 || piece.total_bytes == arrival->first.total_bytes) &&
      piece.offset == arrival->size_bytes;
  if (!follows) return;
  arrival->heard_at = now;
  arrival->size_bytes += piece.bytes.size();
  arrival->state.Receive(piece.bytes, parts_.tier);
  parts_.log->AppendState(piece.group, piece.bytes);
  if (arrival->size_bytes != piece.total_bytes) return;
  const auto is_loading = [](const auto& item) { return item.second->is_whole; };
  arrival->state.has_time = !replica->membership().IsVoter(piece.to) &&
                            piece.total_bytes <= kSmallStateBytesMax &&
                            std::ranges::count_if(arrivals_, is_loading) <= kFewStatesMax;
  arrival->is_whole = true;
  unsynced_bytes_ += piece.total_bytes;
  if (arrival->state.has_time && unsynced_bytes_ >= kUnsyncedStateBytesMax) {
    unsynced_bytes_ = 0;
    parts_.log->SyncSoon();
  }
  parts_.queue->Run(
      [arrival, load = parts_.load] { arrival->loaded = load(std::move(arrival->state)); },
      [arrival] { arrival->is_loaded = true; });
}

uint64_t SnapshotReceiver::arrived_bytes() const {
  uint64_t bytes = 0;
  for (const auto& [group, arrival] : arrivals_) bytes += arrival->size_bytes;
  return bytes;
}

void SnapshotReceiver::Drop(const std::shared_ptr<Arrival>& arrival) {
  parts_.log->DropState(arrival->first.group);
  // Freeing the keys takes as long as loading them.
  ++freeing_count_;
  parts_.queue->Run([arrival] { arrival->loaded = std::unique_ptr<LoadedPartition>(); },
                    [this] { --freeing_count_; });
}

// Returns false if the snapshot is not used.
bool SnapshotReceiver::Install(Arrival* arrival, MonoUs now) {
  const TransferPiece& first = arrival->first;
  if (!arrival->loaded.ok()) {
    Log(LogLevel::kWarning,
        "Cluster: partition %u cannot be loaded as another node sent it: %s. If that node runs a "
        "later release, update this one",
        first.group.value(), arrival->loaded.status().message().c_str());
    return false;
  }
  Replica* const replica = parts_.groups->Find(first.group);
  if (replica == nullptr || replica->self() != first.to) return false;
  const LogIndex before = replica->checkpoint().index;
  const bool had_copy = HasCopy(*replica);
  replica->SnapshotArrived(first.from, first.term, first.checkpoint, now, parts_.groups->output());
  if (replica->checkpoint().index == before) {
    if (HasCopy(*replica) == had_copy) return false;
    parts_.log->DropState(first.group);  // only the store had dropped the copy
  }
  installed_[first.group] = std::move(*arrival->loaded);
  return true;
}

bool SnapshotReceiver::Deliver(MonoUs now) {
  const auto is_over = [&](const auto& item) {
    Arrival& arrival = *item.second;
    if (arrival.is_whole ? !arrival.is_loaded : now < arrival.heard_at + kArrivalSilenceUs) {
      return false;
    }
    if (!arrival.is_whole || !Install(&arrival, now)) Drop(item.second);
    return true;
  };
  return std::erase_if(arrivals_, is_over) > 0;
}

std::unique_ptr<LoadedPartition> SnapshotReceiver::Take(GroupId group) {
  auto taken = installed_.extract(group);
  return taken.empty() ? nullptr : std::move(taken.mapped());
}

}  // namespace torc::cluster
