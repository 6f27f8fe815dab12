#include "store/tier/cold_reads.h"

#include <algorithm>
#include <utility>

#include "base/memory.h"
#include "store/eviction.h"
#include "store/keyspace.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

uint64_t RowMark(uint64_t table, uint64_t hash, bool needs_value = true) {
  return hash ^ (needs_value ? table : ~table) * 0x9e3779b97f4a7c15ULL;
}

}  // namespace

ColdReads::ColdReads(KeyspaceTier* tier, Eviction* eviction, std::function<void()> wake)
    : tier_(tier), eviction_(eviction), mailbox_(std::make_shared<ColdMailbox>(std::move(wake))) {}

KeyspaceTier* ColdReads::HolderOf(DbIndex db, PartitionId partition) const {
  for (const Keyspace* keyspace : {&tier_->keyspace(), tier_->keyspace().partitions().twin()}) {
    const PartitionTable* const table =
        keyspace == nullptr ? nullptr : keyspace->TableOf(db, partition);
    if (table != nullptr && table->cold != nullptr) return keyspace->tier();
  }
  return nullptr;
}

ColdReads::Need ColdReads::Want(DbIndex db, const KeyRef& key, FetchCause cause, FetchPart part) {
  const KeyspaceTier* const holder = HolderOf(db, key.partition);
  if (holder == nullptr || !holder->MayBeCold(db, key)) return Need::kNone;
  const ColdTable& cold = *holder->keyspace().TableOf(db, key.partition)->cold;
  const RowSize likely = cold.filter.Find(key.hash).value_or(RowSize::kSmall);
  const bool needs_value = part == FetchPart::kValue || likely == RowSize::kSmall;
  const uint64_t mark = RowMark(cold.id, key.hash, needs_value);
  for (const auto& fetched : fetched_) {
    if (const auto found = fetched.find(mark); found != fetched.end()) return found->second;
  }
  if (!awaited_.insert(mark).second) return Need::kWait;
  const Unmetered unmetered;  // the store's threads free the job
  if (gathered_ == nullptr) gathered_ = std::make_shared<ColdJob>();
  const uint64_t likely_bytes = needs_value ? cold.row_bytes / cold.filter.size() : key.text.size();
  gathered_->likely_bytes += likely_bytes;
  awaited_bytes_ += likely_bytes;
  gathered_->items.push_back({.place = {db, key.partition, cold.id},
                              .hash = key.hash,
                              .key = std::string(key.text),
                              .likely = likely,
                              .cause = cause,
                              .needs_value = needs_value});
  return Need::kWait;
}

void ColdReads::Submit() {
  if (gathered_ != nullptr) Start(std::exchange(gathered_, nullptr));
}

bool ColdReads::HasJustFailed(const RowName& name) const {
  if (tier_->shared().damaged().read_errors() == 0) return false;
  return std::ranges::any_of(fetched_, [&](const auto& fetched) {
    const auto found = fetched.find(RowMark(name.table, name.hash));
    return found != fetched.end() && found->second == Need::kUnreadable;
  });
}

std::optional<RowFacts> ColdReads::FetchedHead(const RowName& name) const {
  for (const auto& heads : heads_) {
    const auto found = heads.find(RowMark(name.table, name.hash));
    if (found != heads.end() && found->second.key == name.key) return found->second.facts;
  }
  return std::nullopt;
}

void ColdReads::KeepHead(const RowName& name, const RowFacts& facts) {
  heads_[0][RowMark(name.table, name.hash)] = {std::string(name.key), facts};
}

bool ColdReads::WasFetched(DbIndex db, const KeyRef& key) const {
  const KeyspaceTier* const holder = HolderOf(db, key.partition);
  if (holder == nullptr) return false;
  const uint64_t mark = RowMark(holder->keyspace().TableOf(db, key.partition)->cold->id, key.hash);
  return fetched_[0].contains(mark) || fetched_[1].contains(mark);
}

void ColdReads::Sample(DbIndex db, const KeyRef& key, ReadSample* sample) const {
  if (PeekInMemory(tier_->keyspace(), db, key) && !WasFetched(db, key)) sample->Note(db, key);
}

void ColdReads::Warm(DbIndex db, const KeyRef& key) {
  constexpr size_t kAwaitedMax = 256;
  Keyspace& copies = *tier_->keyspace().partitions().twin();
  if (const FoundEntry found = PeekInMemory(copies, db, key))
    return copies.pools().ClockOf(db, key.text).Touch(found.entry);
  if (awaited_.size() < kAwaitedMax && !is_crowded()) Want(db, key, FetchCause::kElsewhere);
}

bool ColdReads::AwaitsRows(DbIndex db, PartitionId partition, const WantedRows& wanted) {
  constexpr uint64_t kRowsMin = 256;
  constexpr uint64_t kRowsMax = 16'384;
  constexpr size_t kJobsMax = 4;
  const PartitionTable* const table = ColdTableOf(db, partition);
  if (table == nullptr) return false;
  const ColdWindows::State state = windows_.StateOf(table->cold->id, wanted);
  if (state == ColdWindows::State::kRead) return false;
  if (state == ColdWindows::State::kReading || windows_.reading_count() >= kJobsMax) return true;
  auto job = std::make_shared<ColdJob>();
  job->purpose = ColdJob::Purpose::kWalk;
  job->place = {db, partition, table->cold->id};
  job->needs_values = wanted.with_values;
  job->first_hash = wanted.position << kColdPositionShift;
  job->rows_goal = std::clamp(wanted.count, kRowsMin, kRowsMax);
  windows_.NoteStarted(job);
  Start(std::move(job));
  return true;
}

bool ColdReads::LacksRows(DbIndex db, PartitionId partition, uint64_t position) const {
  const PartitionTable* const table = ColdTableOf(db, partition);
  return table != nullptr &&
         windows_.StateOf(table->cold->id, {.position = position}) != ColdWindows::State::kRead;
}

const PartitionTable* ColdReads::ColdTableOf(DbIndex db, PartitionId partition) const {
  const KeyspaceTier* const holder = HolderOf(db, partition);
  if (holder == nullptr) return nullptr;
  const PartitionTable* const table = holder->keyspace().TableOf(db, partition);
  return table->cold_counts.keys == 0 ? nullptr : table;
}

void ColdReads::VoidJobs() {
  void_before_ = ++erased_count_;
  windows_.DropAll();
  heads_ = {};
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
  windows_.NoteChanged(name);
  const uint64_t mark = RowMark(name.table, name.hash);
  for (auto& heads : heads_) heads.erase(mark);
  if (HasJustFailed(name)) {
    for (auto& fetched : fetched_) fetched.erase(mark);
  }
  if (has_jobs()) erased_[mark] = ++erased_count_;
}

PartitionTable* ColdReads::TableAt(const ColdPlace& place) const {
  PartitionTable* const table = tier_->keyspace().TableOf(place.db, place.partition);
  return table != nullptr && table->cold != nullptr && table->cold->id == place.table ? table
                                                                                      : nullptr;
}

std::optional<ColdRow> ColdReads::RowOf(const ColdJob& job, ColdJob::Item* item) {
  const auto erased = erased_.find(RowMark(item->place.table, item->hash));
  const KeyRef key{item->key, item->hash, item->place.partition};
  const KeyspaceTier* const holder = HolderOf(item->place.db, key.partition);
  const bool is_cold =
      holder != nullptr && job.began >= void_before_ &&
      holder->keyspace().TableOf(item->place.db, key.partition)->cold->id == item->place.table &&
      (erased == erased_.end() || erased->second <= job.began) &&
      item->status.code() != StatusCode::kNotFound &&
      !PeekInMemory(holder->keyspace(), item->place.db, key);
  if (!is_cold) {
    item->status = Status::Ok();
    return std::nullopt;
  }
  std::optional<ColdRow> row = item->status.ok() ? ColdRow::Parse(item->bytes) : std::nullopt;
  if (!row && item->status.ok()) item->status = DamagedRow();
  return row;
}

Entry* ColdReads::Install(ColdJob::Item* item, const ColdRow& row) {
  KeyspaceTier& holder = *HolderOf(item->place.db, item->place.partition);
  const auto installed =
      holder.Install(item->place.db, {item->key, item->hash, item->place.partition}, row);
  if (!installed.ok()) {
    item->status = installed.status();
    return nullptr;
  }
  if (item->cause == FetchCause::kElsewhere)
    holder.keyspace().pools().ClockOf(item->place.db, item->key).Touch(installed->entry);
  if (item->cause == FetchCause::kRead) ++holder.keyspace().stats().cold_hits;
  return installed->entry;
}

void ColdReads::FinishCommand(ColdJob* job) {
  awaited_bytes_ -= job->likely_bytes;
  for (ColdJob::Item& item : job->items) {
    const std::optional<ColdRow> row = RowOf(*job, &item);
    if (row && item.needs_value && Install(&item, *row) != nullptr && awaits_room_) {
      surplus_.push_back({item.place, item.hash, item.key, sizeof(Surplus) + item.bytes.size()});
      surplus_bytes_ += surplus_.back().size_bytes;
    }
    if (row && !item.needs_value) KeepHead(item.name(), row->facts);
    const uint64_t mark = RowMark(item.place.table, item.hash, item.needs_value);
    awaited_.erase(mark);
    fetched_[0][mark] = item.status.ok() ? Need::kNone : Need::kUnreadable;
  }
}

// The newest stay: they may have been read ahead of their commands.
void ColdReads::UnloadSurplus() {
  const MemoryBudget& budget = eviction_->budget();
  const size_t kept_bytes =
      std::min<size_t>(kCrowdBytes, budget.limit_bytes() / 16 / tier_->shared().shard_count());
  for (; surplus_bytes_ > kept_bytes; surplus_.pop_front()) {
    const auto& [place, hash, key, size_bytes] = surplus_.front();
    surplus_bytes_ -= size_bytes;
    KeyspaceTier* const holder = HolderOf(place.db, place.partition);
    if (holder != nullptr && !holder->keyspace().locks().IsLocked(hash) && budget.IsFarExceeded())
      holder->Unload(place.db, {key, hash, place.partition});
  }
}

void ColdReads::Age() {
  fetched_[1] = std::exchange(fetched_[0], {});
  heads_[1] = std::exchange(heads_[0], {});
}

void ColdReads::ForgetFetched() {
  Age();
  Age();
}

uint64_t ColdReads::Finish() {
  constexpr size_t kFetchedMax = 1024;
  constexpr size_t kErasedMax = 4096;
  if (fetched_[0].size() > kFetchedMax) Age();
  if (!surplus_.empty()) UnloadSurplus();
  for (std::shared_ptr<ColdJob>& job : mailbox_->Take()) {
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
      case ColdJob::Purpose::kWalk:
        windows_.NoteFinished(*job, tier_->keyspace().now());
        break;
      case ColdJob::Purpose::kRecall:
        FinishRecall(job.get());
        break;
      case ColdJob::Purpose::kRoom:
        awaits_room_ = false;
        break;
    }
    began_.erase(began_.find(job->began));
    if (job->purpose == ColdJob::Purpose::kWalk) continue;
    DamagedRows& damaged = tier_->shared().damaged();
    if (!job->status.ok() && TableAt(job->place) != nullptr)
      damaged.Note(job->status, {.table = job->place.table, .key = {}});
    for (const ColdJob::Item& item : job->items) {
      if (!item.status.ok()) damaged.Note(item.status, item.name());
    }
    mailbox_->GiveBack(std::move(job));
  }
  if (began_.empty()) {
    erased_.clear();
  } else if (erased_.size() > kErasedMax) {
    absl::erase_if(erased_, [this](const auto& one) { return one.second <= *began_.begin(); });
  }
  eviction_->Remind();
  if (waiters_ != 0) tier_->shared().NoteWake();
  return std::exchange(waiters_, 0);
}

}  // namespace torc
