#include "node/coordinator/write_queues.h"

#include <algorithm>
#include <utility>

#include "node/wire/txn_times.h"

namespace torc::cluster {
namespace {

// A leader replays a batch's effects for each round, so the work grows with the square of this.
constexpr size_t kBatchWritesMax = 32;
// Of one shard. With more hot keys than that, each has few writers.
constexpr size_t kWriteQueuesMax = 64;

}  // namespace

// --- One queue

void WriteQueue::Receive(CallMessage&& message) {
  if (attempt_ != nullptr && attempt_->id() == message.id) attempt_->Receive(std::move(message));
}

WriteQueue::Next WriteQueue::Advance() {
  while (true) {
    const MonoUs now = link_->now();
    if (attempt_ == nullptr) {
      DropAbandoned();
      if (writes_.empty()) return Next::kOver;
      BeginBatch(now);
    }
    if (const std::optional<Next> next = AdvanceAttempt(now)) return *next;
  }
}

void WriteQueue::BeginBatch(MonoUs now) {
  batch_count_ = std::min(writes_.size(), kBatchWritesMax);
  known_ = {};
  for (size_t i = 0; i < batch_count_; ++i) {
    for (const auto& [partition, locks] : writes_[i]->known_locks().partitions)
      known_.Add(partition, locks);
  }
  gives_up_at_ = now + kBatchPatienceUs;
  due_ = now + kTxnLookUs;
  BeginAttempt();
}

void WriteQueue::BeginAttempt() {
  begun_count_ = done_count_ = 0;
  attempt_ = std::make_unique<Attempt>(Attempt::Parts{.link = link_,
                                                      .id = AttemptIdOf(id_, attempt_count_++),
                                                      .known = &known_,
                                                      .locks_first = true,
                                                      .copies = copies_,
                                                      .silence_us = kParticipantSilenceUs});
}

void WriteQueue::EndAttempt() {
  attempt_->Abort();
  attempt_.reset();
}

std::optional<WriteQueue::Next> WriteQueue::AdvanceAttempt(MonoUs now) {
  using State = Attempt::State;
  using Outcome = QueuedWrite::Outcome;
  if (now >= due_) {
    due_ = now + kTxnLookUs;
    attempt_->Look();
  }
  const State state = attempt_->state();
  SharedNodeState& node = *link_->state().parts.shared_state;
  if (state == State::kDeciding) return Next::kWait;
  if (state == State::kCommitted) {
    if (begun_count_ > 1) node.transactions_batched += begun_count_;
    Release(begun_count_, Outcome::kCommitted);
    EndAttempt();
  } else if (state == State::kUnknown) {
    Release(begun_count_, Outcome::kUnknown);
    Dissolve();
  } else if (now >= gives_up_at_ || state > State::kConflict) {
    Dissolve();
  } else if (state == State::kConflict) {
    ++node.transaction_conflicts;
    ++node.transaction_retries;
    BeginAttempt();
  } else if (state == State::kRunning) {
    return Next::kWait;
  } else if (attempt_->ExtendsLeases()) {
    due_ = now + kTxnRetryUs;
    return Next::kWait;
  } else {
    return AdvanceWrites(now);
  }
  return std::nullopt;
}

std::optional<WriteQueue::Next> WriteQueue::AdvanceWrites(MonoUs now) {
  using Progress = QueuedWrite::Progress;
  if (begun_count_ == 0) begins_until_ = now + kBatchBeginsUs;
  if (begun_count_ > 0 && now >= begins_until_) batch_count_ = begun_count_;
  bool has_asked = false;
  for (size_t i = done_count_; i < batch_count_; ++i) {
    QueuedWrite& write = *writes_[i];
    if (!write.has_client() && i >= begun_count_ && i > 0) {
      batch_count_ = i;
      break;
    }
    if (!write.has_client()) {
      EndAttempt();  // its steps may be only a part of it
      return std::nullopt;
    }
    if (i == begun_count_) {
      write.BeginIn(attempt_.get());
      ++begun_count_;
    }
    const Progress progress = write.RunOn();
    if (progress == Progress::kFailed) {
      Dissolve();
      return std::nullopt;
    }
    if (progress == Progress::kNeedsAllShards && !has_asked) return Next::kAllShards;
    if (progress == Progress::kNeedsAllShards || progress == Progress::kAsks) {
      attempt_->Send(false);
      return std::nullopt;
    }
    has_asked |= progress == Progress::kAsksLast;
    if (!has_asked) done_count_ = i + 1;
  }
  if (has_asked) {
    attempt_->Send(true);
  } else {
    attempt_->Commit();
  }
  return std::nullopt;
}

void WriteQueue::Release(size_t count, QueuedWrite::Outcome outcome) {
  for (; count > 0; --count, writes_.pop_front()) writes_.front()->Leave(outcome);
}

void WriteQueue::Dissolve() {
  EndAttempt();
  Release(writes_.size(), QueuedWrite::Outcome::kAlone);
}

void WriteQueue::DropAbandoned() {
  const auto look_end =
      writes_.begin() + static_cast<ptrdiff_t>(std::min(writes_.size(), kBatchWritesMax));
  const auto kept_end = std::remove_if(writes_.begin(), look_end, [](QueuedWrite* write) {
    if (write->has_client()) return false;
    write->Leave(QueuedWrite::Outcome::kAlone);
    return true;
  });
  writes_.erase(kept_end, look_end);
}

// --- The queues of a shard

template <typename Visit>
void WriteQueues::ForEachChangedKey(const QueuedWrite& write, const Visit& visit) const {
  const Keyspace& keyspace = link_->state().keyspace();
  for (const auto& [partition, locks] : write.known_locks().partitions) {
    for (const auto& [key, mode] : locks.keys) {
      if (mode == LockMode::kExclusive) visit(keyspace.HashOf(key));
    }
  }
}

void WriteQueues::Claim(const QueuedWrite& write, Entry* entry) {
  ForEachChangedKey(write, [&](uint64_t hash) {
    if (by_key_.emplace(hash, entry).second) entry->keys.push_back(hash);
  });
}

void WriteQueues::Unclaim(Entry* entry) {
  for (const uint64_t hash : std::exchange(entry->keys, {})) by_key_.erase(hash);
}

bool WriteQueues::Admit(QueuedWrite* write, IfNone if_none) {
  Entry* entry = nullptr;
  ForEachChangedKey(*write, [&](uint64_t hash) {
    const auto found = entry == nullptr ? by_key_.find(hash) : by_key_.end();
    if (found != by_key_.end() && found->second->queue.copies() == write->copies())
      entry = found->second;
  });
  if (entry == nullptr) {
    if (if_none == IfNone::kStayOut || queues_.size() >= kWriteQueuesMax) return false;
    const uint64_t number = *last_number_ += kAttemptNumbers;
    entry =
        &queues_.emplace(number, Entry{{link_, {origin_, number}, write->copies()}}).first->second;
  }
  entry->queue.Add(write);
  // The keys of writes that have left are forgotten now and then, or a busy queue would draw in all.
  if (++entry->admitted_count <= 2 * entry->queue.writes().size()) {
    Claim(*write, entry);
    return true;
  }
  Unclaim(entry);
  entry->admitted_count = entry->queue.writes().size();
  for (const QueuedWrite* each : entry->queue.writes()) Claim(*each, entry);
  return true;
}

bool WriteQueues::Receive(uint64_t number, CallMessage* message) {
  const auto found = queues_.find(number);
  if (found == queues_.end()) return false;
  found->second.queue.Receive(std::move(*message));
  found->second.is_ready = true;
  return true;
}

void WriteQueues::Advance() {
  if (queues_.empty()) return;
  const MonoUs now = link_->now();
  const bool has_all_shards = link_->state().shard().exclusive();
  for (auto next = queues_.begin(); next != queues_.end();) {
    const auto each = next++;
    Entry& entry = each->second;
    const bool is_ready = std::exchange(entry.is_ready, false);
    if (!is_ready && !(entry.needs_all_shards ? has_all_shards : now >= entry.queue.due()))
      continue;
    const WriteQueue::Next wanted = entry.queue.Advance();
    entry.needs_all_shards = wanted == WriteQueue::Next::kAllShards;
    if (wanted != WriteQueue::Next::kOver) continue;
    Unclaim(&entry);
    queues_.erase(each);
  }
}

bool WriteQueues::has_work() const {
  return std::ranges::any_of(queues_, [](const auto& each) { return each.second.is_ready; });
}

bool WriteQueues::needs_all_shards() const {
  return std::ranges::any_of(queues_,
                             [](const auto& each) { return each.second.needs_all_shards; });
}

MonoUs WriteQueues::due() const {
  MonoUs due(INT64_MAX);
  for (const auto& [number, entry] : queues_) {
    if (!entry.needs_all_shards) due = std::min(due, entry.queue.due());
  }
  return due;
}

}  // namespace torc::cluster
