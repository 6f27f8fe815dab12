#pragma once

// What one shard's memory may be and what it is. With one shard both are the process's; several
// share the limit through a ledger, and each knows what its lease still allows without asking.
// Memory in transit (base/memory.h) is in none of these figures.

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "store/memory_ledger.h"

namespace torc {

class MemoryBudget {
 public:
  // While memory is scarce, a shard that may evict does so rather than ask for less than this.
  static constexpr size_t kRenewedBytesMin = size_t{64} << 10;
  static constexpr auto kLeaseBytesMax = static_cast<int64_t>(MemoryLedger::kLeaseBytesMax);

  MemoryBudget() = default;
  ~MemoryBudget() { Share(nullptr); }
  MemoryBudget(const MemoryBudget&) = delete;
  MemoryBudget& operator=(const MemoryBudget&) = delete;

  MemoryMeter& meter() { return account_.meter; }
  const MemoryMeter& meter() const { return account_.meter; }

  // Now and then, by the shard's own thread: see MemoryMeter.
  void Sync() {
    if (ledger_ == nullptr) return account_.meter.Sync();
    ledger_->CountThisThread(&account_);
    if (limited()) CorrectDrift();
    TakeLease(0);
  }
  // Now and then, by a thread that has all shards to itself: see MemoryLedger.
  void Recount() {
    if (ledger_ != nullptr) ledger_->Recount();
  }
  // What the shard has allocated and another thread has freed still counts until the next Sync or
  // Recount. In a cluster that can be all of a small limit, so this measures again after each 64th.
  void CorrectDrift() {
    constexpr size_t kTurnoverBytesMin = size_t{2} << 20;
    const uint64_t turnover = account_.meter.turnover_bytes();
    if (turnover - measured_turnover_ < std::max(limit_bytes_ / 64, kTurnoverBytesMin)) return;
    measured_turnover_ = turnover;
    ledger_ == nullptr ? account_.meter.Sync() : ledger_->CorrectDrift();
  }
  // From now on the limit is shared through the ledger, which must outlive the budget; null: not
  // any more, to be called before the shard's thread ends.
  void Share(MemoryLedger* ledger) {
    if (ledger_ != nullptr) ledger_->Leave(&account_);
    ledger_ = ledger;
    if (ledger_ == nullptr) return;
    ledger_->Join(&account_);
    TakeLease(0);
  }

  // 0: no limit.
  void set_limit_bytes(size_t limit_bytes) {
    if (limit_bytes == limit_bytes_) [[likely]]
      return;
    limit_bytes_ = limit_bytes;
    TakeLease(0);
  }
  size_t limit_bytes() const { return limit_bytes_; }
  bool limited() const { return limit_bytes_ != 0; }
  // In a cluster an evicted key is freed when its group has agreed. Until then it does not count,
  // or more would go for the same room.
  void AddLeavingBytes(int64_t bytes) { leaving_bytes_ += bytes; }
  int64_t leaving_bytes() const { return leaving_bytes_; }
  int64_t staying_bytes() const { return own_bytes() - leaving_bytes_; }

  size_t used_bytes() const {
    return ledger_ == nullptr ? account_.meter.allocated_bytes() : ledger_->UsedBytes();
  }
  // What the shard's thread has allocated less what it has freed, which may have been others'.
  int64_t own_bytes() const { return static_cast<int64_t>(account_.meter.thread_bytes()); }
  // By how much the limit, or what is leased of it, would be exceeded if so many bytes were added.
  size_t ExcessBytes(size_t wanted_bytes = 0) const {
    if (!limited()) return 0;
    const MemoryMeter& meter = account_.meter;
    const auto counted =
        static_cast<int64_t>((ledger_ == nullptr ? meter.allocated_bytes() : meter.thread_bytes()) +
                             wanted_bytes) -
        leaving_bytes_;
    const int64_t allowed =
        ledger_ == nullptr ? static_cast<int64_t>(limit_bytes_) : account_.leased_to;
    return counted <= allowed ? 0 : static_cast<size_t>(counted - allowed);
  }
  // Whether the excess is more than a short stall of the disk tier may cost.
  bool IsFarExceeded() const { return ExcessBytes() > limit_bytes_ / 32; }
  // To be called when there is an excess: true if a new lease may have ended it. Asking takes a
  // lock that all shards share: one that `may_evict` does not for a small want while there is
  // little to be had.
  bool Renew(size_t wanted_bytes, bool may_evict) {
    if (ledger_ == nullptr) return false;
    if (may_evict && account_.scarce && wanted_bytes < kRenewedBytesMin) return false;
    TakeLease(wanted_bytes);
    return true;
  }
  // Before a command is admitted: another shard's overdraft voids the lease, and what this one has
  // freed since is for all.
  void RefreshLease() {
    if (ledger_ == nullptr || !limited()) return;
    const bool too_large = account_.leased_to - own_bytes() > kLeaseBytesMax;
    if (too_large || ledger_->IsVoid(account_)) [[unlikely]]
      TakeLease(0);
  }
  // After a command: if it took much more than was leased, the other shards hear of it.
  void SettleOverdraft() {
    if (ledger_ == nullptr || !limited()) return;
    if (MemoryLedger::OverdraftBytes(account_) > kLeaseBytesMax) [[unlikely]]
      TakeLease(0);
  }

 private:
  void TakeLease(size_t wanted_bytes) {
    if (ledger_ == nullptr || !limited()) return;
    ledger_->Lease(&account_, limit_bytes_, wanted_bytes);
  }

  MemoryLedger* ledger_ = nullptr;
  MemoryLedger::Account account_;
  size_t limit_bytes_ = 0;
  int64_t leaving_bytes_ = 0;
  uint64_t measured_turnover_ = 0;  // the meter's, at the last CorrectDrift that measured
};

}  // namespace torc
