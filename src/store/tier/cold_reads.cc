#include "store/tier/cold_reads.h"

#include <algorithm>
#include <utility>

#include "base/memory.h"
#include "store/eviction.h"
#include "store/keyspace.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

uint64_t RowMark(uint64_t table, uint64_t hash) {
  return hash ^ table * 0x9e3779b97f4a7c15ULL;
}

}  // namespace

ColdReads::ColdReads(KeyspaceTier* tier, Eviction* eviction, std::function<void()> wake)
    : tier_(tier), eviction_(eviction), mailbox_(std::make_shared<ColdMailbox>(std::move(wake))) {}

ColdReads::Need ColdReads::Want(DbIndex db, const KeyRef& key) {
  if (!tier_->MayBeCold(db, key)) return Need::kNone;
  const ColdTable& cold = *tier_->keyspace().TableOf(db, key.partition)->cold;
  const uint64_t mark = RowMark(cold.id, key.hash);
  for (const auto& fetched : fetched_) {
    if (const auto found = fetched.find(mark); found != fetched.end()) return found->second;
  }
  if (!awaited_.insert(mark).second) return Need::kWait;
  if (gathered_ == nullptr) gathered_ = std::make_shared<ColdJob>();
  gathered_->items.push_back({.place = {db, key.partition, cold.id},
                              .hash = key.hash,
                              .key = std::string(key.text),
                              .likely = cold.filter.Find(key.hash).value_or(RowSize::kSmall)});
  return Need::kWait;
}

void ColdReads::Submit() {
  if (gathered_ != nullptr) Start(std::exchange(gathered_, nullptr));
}

bool ColdReads::IsUnreadable(DbIndex db, const KeyRef& key) const {
  if (!tier_->MayBeCold(db, key)) return false;
  const uint64_t mark = RowMark(tier_->keyspace().TableOf(db, key.partition)->cold->id, key.hash);
  return std::ranges::any_of(fetched_, [mark](const auto& fetched) {
    const auto found = fetched.find(mark);
    return found != fetched.end() && found->second == Need::kUnreadable;
  });
}

void ColdReads::Start(std::shared_ptr<ColdJob> job) {
  job->began = erased_count_;
  began_.insert(job->began);
  // The store's threads free what this allocates.
  const Unmetered unmetered;
  StartColdJob(std::move(job), &tier_->shared().store(), mailbox_);
}

void ColdReads::AwaitRoom() {
  if (std::exchange(awaits_room_, true)) return;
  auto job = std::make_shared<ColdJob>();
  job->purpose = ColdJob::Purpose::kRoom;
  Start(std::move(job));
}

void ColdReads::NoteErased(const RowName& name) {
  if (has_jobs()) erased_[RowMark(name.table, name.hash)] = ++erased_count_;
}

PartitionTable* ColdReads::TableAt(const ColdPlace& place) const {
  PartitionTable* const table = tier_->keyspace().TableOf(place.db, place.partition);
  return table != nullptr && table->cold != nullptr && table->cold->id == place.table ? table
                                                                                      : nullptr;
}

std::optional<ColdRow> ColdReads::RowOf(const ColdJob& job, ColdJob::Item* item) {
  const auto erased = erased_.find(RowMark(item->place.table, item->hash));
  const KeyRef key{item->key, item->hash, item->place.partition};
  const bool is_cold = TableAt(item->place) != nullptr &&
                       (erased == erased_.end() || erased->second <= job.began) &&
                       item->status.code() != StatusCode::kNotFound &&
                       !PeekInMemory(tier_->keyspace(), item->place.db, key);
  if (!is_cold) {
    item->status = Status::Ok();
    return std::nullopt;
  }
  std::optional<ColdRow> row = item->status.ok() ? ColdRow::Parse(item->bytes) : std::nullopt;
  if (!row && item->status.ok()) item->status = DamagedRow();
  return row;
}

Entry* ColdReads::Install(ColdJob::Item* item, const ColdRow& row) {
  const auto installed =
      tier_->Install(item->place.db, {item->key, item->hash, item->place.partition}, row);
  if (installed.ok()) return installed->entry;
  item->status = installed.status();
  return nullptr;
}

void ColdReads::FinishCommand(ColdJob* job) {
  for (ColdJob::Item& item : job->items) {
    if (const std::optional<ColdRow> row = RowOf(*job, &item)) Install(&item, *row);
    const uint64_t mark = RowMark(item.place.table, item.hash);
    awaited_.erase(mark);
    fetched_[0][mark] = item.status.ok() ? Need::kNone : Need::kUnreadable;
    if (!item.status.ok()) ++unreadable_counts_[0];
  }
}

void ColdReads::Age() {
  fetched_[1] = std::exchange(fetched_[0], {});
  unreadable_counts_ = {0, unreadable_counts_[0]};
}

void ColdReads::ForgetFetched() {
  Age();
  Age();
}

uint64_t ColdReads::Finish() {
  constexpr size_t kFetchedMax = 1024;
  constexpr size_t kErasedMax = 4096;
  if (fetched_[0].size() > kFetchedMax) Age();
  for (const std::shared_ptr<ColdJob>& job : mailbox_->Take()) {
    switch (job->purpose) {
      case ColdJob::Purpose::kCommand:
        FinishCommand(job.get());
        break;
      case ColdJob::Purpose::kExpiry:
        FinishExpiry(job.get());
        break;
      case ColdJob::Purpose::kEviction:
        FinishEviction(job.get());
        break;
      case ColdJob::Purpose::kRoom:
        awaits_room_ = false;
        break;
    }
    began_.erase(began_.find(job->began));
    if (!job->status.ok()) tier_->shared().NoteUnreadable(job->status);
    const Unmetered unmetered;  // the store's threads have allocated the rows
    for (ColdJob::Item& item : job->items) {
      if (!item.status.ok()) tier_->shared().NoteUnreadable(item.status);
      std::string().swap(item.bytes);
    }
  }
  if (began_.empty()) {
    erased_.clear();
  } else if (erased_.size() > kErasedMax) {
    absl::erase_if(erased_, [this](const auto& one) { return one.second <= *began_.begin(); });
  }
  eviction_->Remind();
  return std::exchange(waiters_, 0);
}

}  // namespace torc
