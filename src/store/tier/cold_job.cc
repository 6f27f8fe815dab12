#include "store/tier/cold_job.h"
#include "base/memory.h"

#include <algorithm>
#include <map>
#include <utility>

namespace torc {
namespace {

constexpr size_t kDueKeysPerJob = 128;
constexpr size_t kVictimsPerJob = 64;
constexpr size_t kSamplesPerVictim = 5;

ColdJob::Item ItemOfRow(const ColdJob& job, const RowName& name) {
  return {.place = job.place, .hash = name.hash, .key = std::string(name.key)};
}

// Lists the rows whose deadlines come first, as far as they are before `until_ms`.
Status ListByDeadline(ColdJob* job, ColdStore* store, int64_t until_ms) {
  const int64_t from_ms = std::exchange(job->earliest_ms, kNoColdDeadline);
  return ScanDeadlines(*store, job->place.table, from_ms, [&](const RowName& name, int64_t ms) {
    const bool is_taken = ms < until_ms && job->items.size() < kDueKeysPerJob;
    if (is_taken) job->items.push_back(ItemOfRow(*job, name));
    if (!is_taken) job->earliest_ms = ms;
    return is_taken;
  });
}

// The higher, the sooner the key goes.
uint64_t ScoreOfRow(EvictionPolicy policy, const ColdRow& head, const ColdJob& job) {
  if (policy == EvictionPolicy::kVolatileTtl) return ~static_cast<uint64_t>(head.facts.expiry_ms);
  const bool is_random = IsRandom(policy) || ClockKindOf(policy) == ClockKind::kS3Fifo;
  AccessClock clock(&job.clock, 0);
  clock.SetNow(job.now, ClockKindOf(policy));
  return is_random ? 0 : clock.Dispensability(head.clock);
}

// Samples neighbours in hash order, as eviction does in memory. Each policy gives the same share of its rows.
Status ListVictims(ColdJob* job, ColdStore* store) {
  // Rows of pools that give nothing are passed over, up to so many.
  constexpr size_t kPassedMax = 16384;
  const bool has_pools = job->pools != nullptr;
  std::map<EvictionPolicy, std::vector<std::pair<uint64_t, ColdJob::Item>>> sampled;
  const bool is_by_deadline = job->policy == EvictionPolicy::kVolatileTtl && !has_pools;
  size_t left = is_by_deadline ? 0 : kVictimsPerJob * kSamplesPerVictim;
  size_t passed_count = 0;
  const auto sample = [&](const RowName& name, const ColdRow& head) {
    const EvictionPolicy policy = job->PolicyOf(name.key);
    if (MayEvictUnder(policy, head.facts.has_expiry())) {
      sampled[policy].emplace_back(ScoreOfRow(policy, head, *job), ItemOfRow(*job, name));
    } else if (has_pools && ++passed_count < kPassedMax) {
      return true;
    }
    return --left > 0;
  };
  for (const HashRange hashes :
       {HashRange{.first = job->first_hash | 1}, HashRange{.last = (job->first_hash | 1) - 1}}) {
    if (left > 0) TORC_RETURN_IF_ERROR(ScanHeads(*store, job->place.table, hashes, sample));
  }
  if (sampled.empty() && (has_pools || ScopeOf(job->policy) == KeyScope::kVolatile))
    return ListByDeadline(job, store, kNoColdDeadline);
  for (auto& [policy, rows] : sampled) {
    std::ranges::sort(rows, [](const auto& a, const auto& b) { return a.first > b.first; });
    rows.resize((rows.size() + kSamplesPerVictim - 1) / kSamplesPerVictim);
    for (auto& [score, item] : rows) job->items.push_back(std::move(item));
  }
  return Status::Ok();
}

// Rows at one position stay together. An item that still needs its body has no bytes.
Status ListAhead(ColdJob* job, ColdStore* store) {
  constexpr uint64_t kBytesGoal = uint64_t{1} << 20;
  uint64_t bytes = 0;
  Buffer row;
  const auto take = [&](const RowName& name, const ColdRow& head) {
    const uint64_t position = name.hash >> kColdPositionShift;
    const bool has_enough = job->items.size() >= job->rows_goal || bytes >= kBytesGoal;
    if (has_enough && position != job->items.back().hash >> kColdPositionShift) {
      job->end_position = position;
      return false;
    }
    ColdJob::Item& item = job->items.emplace_back(ItemOfRow(*job, name));
    item.likely = head.facts.size();
    bytes += job->needs_values ? head.facts.bytes() : name.key.size();
    if (job->needs_values && head.value.empty()) return true;
    row.Clear();
    head.AppendHeader(&row);
    row.Append(head.value);
    item.bytes = row.view();
    return true;
  };
  return ScanHeads(*store, job->place.table, {.first = job->first_hash}, take);
}

Status ReadItem(const ColdJob& job, ColdStore* store, ColdJob::Item* item) {
  if (job.needs_values && item->needs_value)
    return ReadRow(*store, item->name(), item->likely, &item->bytes);
  TORC_RETURN_IF_ERROR(store->Get(item->name().Head(), &item->bytes));
  const std::optional<ColdRow> head = ColdRow::Parse(item->bytes);
  if (!head) return DamagedRow();
  const bool has_due_parts =
      job.purpose == ColdJob::Purpose::kExpiry && head->facts.deadline_ms != head->facts.expiry_ms;
  if (!has_due_parts || !head->value.empty()) return Status::Ok();
  return ReadRow(*store, item->name(), RowSize::kLarge, &item->bytes);
}

// Each item is work of its own, so that the disk gets them all at once.
void ReadItems(const std::shared_ptr<ColdJob>& job, ColdStore* store,
               const std::shared_ptr<ColdMailbox>& mailbox) {
  std::vector<size_t> unread;
  for (size_t i = 0; i < job->items.size(); ++i) {
    if (job->items[i].bytes.empty()) unread.push_back(i);
  }
  if (unread.empty()) return mailbox->Put(job);
  job->unread = unread.size();
  for (const size_t i : unread) {
    store->Run([job, store, mailbox, i] {
      job->items[i].status = ReadItem(*job, store, &job->items[i]);
      if (--job->unread == 0) mailbox->Put(job);
    });
  }
}

}  // namespace

void ColdMailbox::GiveBack(std::shared_ptr<ColdJob> job) {
  const Unmetered unmetered;
  const std::lock_guard lock(mutex_);
  spent_.push_back(std::move(job));
}

void ColdMailbox::FreeSpent() {
  const Unmetered unmetered;
  std::vector<std::shared_ptr<ColdJob>> spent;
  const std::lock_guard lock(mutex_);
  spent.swap(spent_);
}

void ColdMailbox::Put(std::shared_ptr<ColdJob> job) {
  FreeSpent();
  {
    const std::lock_guard lock(mutex_);
    jobs_.push_back(std::move(job));
    if (has_jobs_.exchange(true)) return;
  }
  wake_();
}

std::vector<std::shared_ptr<ColdJob>> ColdMailbox::Take() {
  const std::lock_guard lock(mutex_);
  has_jobs_ = false;
  return std::exchange(jobs_, {});
}

void StartColdJob(std::shared_ptr<ColdJob> job, ColdStore* store,
                  std::shared_ptr<ColdMailbox> mailbox) {
  using Purpose = ColdJob::Purpose;
  if (job->purpose == Purpose::kCommand) return ReadItems(job, store, mailbox);
  store->Run([job = std::move(job), store, mailbox = std::move(mailbox)] {
    if (job->purpose == Purpose::kRoom) store->AwaitRoom();
    if (job->purpose == Purpose::kEviction) job->status = ListVictims(job.get(), store);
    if (job->purpose == Purpose::kWalk || job->purpose == Purpose::kRecall)
      job->status = ListAhead(job.get(), store);
    if (job->purpose == Purpose::kExpiry) {
      job->status = ListByDeadline(job.get(), store, job->now.value());
    }
    ReadItems(job, store, mailbox);
  });
}

}  // namespace torc
