#include "loop/output_account.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "engine/shard.h"

namespace torc {
namespace {

bool MayMakeMuchOutput(const PreparedCommand& prepared) {
  const Command* const command = prepared.command;
  return command != nullptr && (command->Has(kReadonly) || command->Has(kRunsQueue) ||
                                command->Has(kMayReplicate) || RunsScript(*command));
}

}  // namespace

OutputAccount::OutputAccount(EventLoop* loop, Shard* shard, const ServerOptions* options,
                             ClientTable* clients, ConnectionOwner* owner)
    : shard_(shard),
      options_(options),
      clients_(clients),
      owner_(owner),
      tables_{clients},
      timer_(loop, [] {}) {}

void OutputAccount::Share(std::vector<const ClientTable*> tables) {
  tables_ = std::move(tables);
  limit_bytes_ = 0;  // the next turn divides the share anew
}

void OutputAccount::BeginTurn() {
  const size_t limit_bytes =
      options_->clients_memory_max == 0 ? shard_->eviction().budget().limit_bytes() : 0;
  if (std::exchange(limit_bytes_, limit_bytes) == limit_bytes) return;
  share_bytes_ = limit_bytes == 0 ? SIZE_MAX : ShareBytes(limit_bytes);
  quiet_bytes_ = share_bytes_ / tables_.size();
  owner_->unread_bytes_max = std::min(share_bytes_ / 2, ConnectionOwner::kUnreadBytesMax);
  allowed_bytes_ = 0;
  Refresh();
}

void OutputAccount::Refresh() {
  if (limit_bytes_ == 0) return;
  const size_t used_bytes = shard_->eviction().budget().used_bytes();
  // A buffer takes up to a quarter more than it holds.
  allowed_bytes_ = share_bytes_ + (limit_bytes_ - std::min(limit_bytes_, used_bytes)) / 4 * 3;
}

size_t OutputAccount::total_bytes() const {
  size_t bytes = 0;
  for (const ClientTable* table : tables_) bytes += table->unread_bytes();
  return bytes;
}

bool OutputAccount::IsOverdrawn() {
  if (clients_->unread_bytes() <= quiet_bytes_) return false;
  Refresh();
  return total_bytes() > allowed_bytes_;
}

void OutputAccount::NoteLargeOutput(Connection& connection) {
  clients_->Count(&connection);
  if (is_spent_ || !IsOverdrawn()) return;
  is_spent_ = true;
  spent_since_ms_ = shard_->now().value();
}

// The commands that a client has sent while it did not read take memory until they have run.
bool OutputAccount::HoldsBack(const Connection& connection,
                              std::span<const PreparedCommand> commands) {
  return IsOrdinaryClient(connection.session()) && !connection.input().has_put_off() &&
         std::ranges::any_of(commands, MayMakeMuchOutput);
}

bool OutputAccount::Relieve() {
  constexpr uint64_t kLookMs = 5;
  constexpr int64_t kClosesEveryMs = 100;
  const int64_t now_ms = shard_->now().value();
  if (!IsOverdrawn()) return std::exchange(is_spent_, false);
  if (!std::exchange(is_spent_, true)) spent_since_ms_ = now_ms;
  if (now_ms >= closes_at_ms_ || now_ms < closes_at_ms_ - kClosesEveryMs) {
    closes_at_ms_ = now_ms + kClosesEveryMs;
    CloseHolders(now_ms);
  }
  if (!timer_.active()) timer_.StartOnce(kLookMs);
  return false;
}

// Those that do not read go first, and of each kind the largest.
void OutputAccount::CloseHolders(int64_t now_ms) {
  std::vector<Connection*> holders;
  size_t largest_bytes = 0;
  clients_->VisitSome(clients_->size(), [&](Connection& connection) {
    if (connection.counted_unread_bytes == 0) return;
    connection.LookAtTraffic(now_ms);
    clients_->Count(&connection);
    holders.push_back(&connection);
    largest_bytes = std::max(largest_bytes, connection.counted_unread_bytes);
  });
  const auto is_stalled = [this](const Connection* one) {
    return one->traffic.StalledMs(polled_at_ms_) >= kStalledMs;
  };
  std::ranges::stable_sort(holders, std::greater(), [&](const Connection* one) {
    return std::pair(is_stalled(one), one->counted_unread_bytes);
  });
  const bool is_patient = polled_at_ms_ - spent_since_ms_ < kPatienceMs;
  // Before its reads wait, a shard may have the allowance and one reply, whatever the others have.
  const size_t own_bytes_max = allowed_bytes_ + largest_bytes;
  for (Connection* holder : holders) {
    const bool may_read_on = is_patient && !is_stalled(holder);
    if (may_read_on && !GetsMessages(holder->session()) &&
        clients_->unread_bytes() <= own_bytes_max)
      continue;
    // Messages and the replies that are under way cannot be held back.
    const size_t borne_bytes = may_read_on ? 2 * allowed_bytes_ : allowed_bytes_;
    if (!IsOverdrawn() || total_bytes() <= borne_bytes) return;
    // Small replies that are being read leave by themselves.
    if (!is_stalled(holder) && holder->counted_unread_bytes < ReplyQueue::kLargeBytes) return;
    clients_->Evict(holder, holder->counted_unread_bytes);
  }
}

}  // namespace torc
