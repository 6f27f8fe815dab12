#include "aof/aof_thread.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/cpu_pause.h"
#include "base/ids.h"
#include "base/log.h"
#include "net/thread_start.h"

namespace torc {
namespace {

constexpr int64_t kSyncPeriodNs = 1000 * kNsPerMs;
constexpr int64_t kLateNs = 2000 * kNsPerMs;
// So long the mark of a sync waits for something to go along with.
constexpr int64_t kMarkWaitsNs = 1 * kNsPerMs;
// Before a full disk is tried again, or whether syncs are still suspended.
constexpr int64_t kRetryNs = 100 * kNsPerMs;
// Gathered before it is written.
constexpr size_t kGatheredBytesMax = size_t{4} << 20;
// A shard writes no more than this itself, some ten microseconds' worth, and waits about as long for
// another one that is at it.
constexpr uint64_t kWrittenHereBytesMax = uint64_t{128} << 10;
constexpr int kLooksMax = 300;

// Only who holds the writer raises; others may read, and begin anew at 0.
void RaiseTo(std::atomic<int64_t>& longest, int64_t value) {
  if (value > longest.load()) longest.store(value);
}

}  // namespace

AofThread::AofThread(std::unique_ptr<AofWriter> writer, FsyncPolicy policy, Clock* clock,
                     size_t shard_count, std::function<void(size_t)> wake)
    : writer_(std::move(writer)),
      clock_(clock),
      wake_(std::move(wake)),
      awaited_(shard_count),
      policy_(policy) {
  while (channels_.size() < shard_count) channels_.push_back(std::make_unique<AofChannel>());
  last_sync_ns_ = clock_->MonoNs();
  figures_.file_bytes = writer_->file_bytes();
  figures_.position = writer_->position();
  figures_.durable_position = writer_->durable_position();
  stand_in_ = std::thread([this] { StandIn(); });
  thread_ = std::thread([this] { Main(); });
}

AofThread::~AofThread() {
  if (thread_.joinable()) Stop();
}

bool AofThread::Stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    notified_ = true;
  }
  changed_.notify_one();
  thread_.join();
  {
    const std::lock_guard lock(mutex_);
    call_ = Call::kEnd;
  }
  stand_in_called_.notify_one();
  stand_in_.join();
  return state_.load() == AofState::kWriting;
}

// A thread that is about to sleep, or to go away, says so before it looks for work a last time; we
// draw a number for the work before we look whether it is there. So one of both sees the other.
uint64_t AofThread::HandOver(size_t shard) {
  AofChannel& channel = *channels_[shard];
  handed_bytes_.fetch_add(channel.open()->bytes.size());
  const uint64_t number = channel.Publish(&numbers_);
  const bool written = policy() != FsyncPolicy::kAlways && WriteHere(number);
  if (!written && sleeping_.load()) Notify();
  if (!written && away_.load()) CallStandIn();
  return number + 1;
}

bool AofThread::WriteHere(uint64_t number) {
  for (int look = 0; look < kLooksMax; ++look, CpuPause()) {
    if (written_.load() > number) return true;
    if (waiting_bytes() > kWrittenHereBytesMax) return false;
    const std::unique_lock writing(writing_, std::try_to_lock);
    if (!writing.owns_lock()) continue;
    // Behind a task is only what the task's thread has written.
    if (has_tasks_.load() || state_.load() != AofState::kWriting) return false;
    if (!TakeBatches(numbers_.load())) continue;
    if (!Write(AofWriter::Vouch::kForMuch)) return false;
    if (sync_is_planned_ || policy() != FsyncPolicy::kEverySecond) continue;
    sync_is_planned_ = true;
    Notify();
  }
  return false;
}

void AofThread::GoAway(std::unique_lock<std::mutex>& writing, const std::function<void()>& work) {
  away_.store(true);
  writing.unlock();
  if (taken_.load() != numbers_.load()) CallStandIn();
  work();
  away_.store(false);
  writing.lock();
}

void AofThread::CallStandIn() {
  if (policy() == FsyncPolicy::kAlways) return;  // its replies wait for the next sync anyway
  {
    const std::lock_guard lock(mutex_);
    call_ = Call::kWrite;
  }
  stand_in_called_.notify_one();
}

void AofThread::StandIn() {
  BeginThread("torc-aof-relief");
  while (true) {
    {
      std::unique_lock lock(mutex_);
      stand_in_called_.wait(lock, [this] { return call_ != Call::kNone; });
      if (std::exchange(call_, Call::kNone) == Call::kEnd) return;
    }
    const std::lock_guard writing(writing_);
    while (away_.load() && !has_tasks_.load() && state_.load() == AofState::kWriting &&
           TakeBatches(numbers_.load()) && Write(AofWriter::Vouch::kForMuch)) {
    }
  }
}

void AofThread::Notify() {
  {
    const std::lock_guard lock(mutex_);
    notified_ = true;
  }
  changed_.notify_one();
}

void AofThread::RunInOrder(std::function<void(AofWriter&)> task) {
  AddTask({numbers_.load(), std::move(task)});
}

void AofThread::RunBeside(std::function<void()> task) {
  AddTask({std::nullopt, [task = std::move(task)](AofWriter& /*writer*/) { task(); }});
}

void AofThread::AddTask(Task task) {
  {
    const std::lock_guard lock(mutex_);
    if (task.behind.has_value()) has_tasks_.store(true);
    tasks_.push_back(std::move(task));
    notified_ = true;
  }
  changed_.notify_one();
}

void AofThread::SetPolicy(FsyncPolicy policy) {
  policy_.store(policy);
  Notify();
}

void AofThread::RequestSync() {
  sync_requested_.store(true);
  for (std::atomic<bool>& awaited : awaited_) awaited.store(true);
  Notify();
}

std::string AofThread::trouble() const {
  const std::lock_guard lock(mutex_);
  return trouble_;
}

void AofThread::Wake() {
  for (size_t shard = 0; shard < awaited_.size(); ++shard) {
    if (awaited_[shard].load() && awaited_[shard].exchange(false)) wake_(shard);
  }
}

void AofThread::Enter(AofState state, const Status& why) {
  if (state_.load() == state) return;
  {
    const std::lock_guard lock(mutex_);
    trouble_ = why.message();
  }
  state_.store(state, std::memory_order_release);
  wake_(0);
}

void AofThread::Main() {
  BeginThread("torc-aof");
  while (true) {
    const bool worked = Turn();
    {
      const std::lock_guard lock(mutex_);
      const bool stuck = state_.load() != AofState::kWriting;
      const bool drained = taken_ == numbers_.load() && tasks_.empty();
      if (stopping_ && (stuck || (drained && !worked))) break;
    }
    Rest();
  }
  // The last mark says that all is durable, and is durable itself.
  if (state_.load() != AofState::kWriting) return;
  std::unique_lock writing(writing_);
  if (Sync(writing) && Write(AofWriter::Vouch::kNow) && !writer_->Sync().ok()) {
    state_.store(AofState::kFailed);
  }
}

bool AofThread::Turn() {
  std::unique_lock writing(writing_);
  if (state_.load() == AofState::kFailed) {
    while (RunNextTask(writing, true)) {
    }
    return false;
  }
  const auto vouch =
      policy() == FsyncPolicy::kAlways ? AofWriter::Vouch::kNow : AofWriter::Vouch::kForMuch;
  if (state_.load() == AofState::kFull && !Write(vouch)) return false;
  // In this order: a task that comes between the two is behind all that was counted.
  const uint64_t handed = numbers_.load();
  bool worked = TakeBatches(NextTaskBehind().value_or(handed));
  if (!Write(vouch)) return false;
  worked |= RunNextTask(writing, false);
  if (state_.load() != AofState::kWriting) return false;
  if (SyncIsDue() && !Sync(writing)) return false;
  return worked;
}

std::optional<uint64_t> AofThread::NextTaskBehind() const {
  if (!has_tasks_.load()) return std::nullopt;
  const std::lock_guard lock(mutex_);
  for (const Task& task : tasks_) {
    if (task.behind.has_value()) return task.behind;
  }
  return std::nullopt;
}

bool AofThread::RunNextTask(std::unique_lock<std::mutex>& writing, bool at_once) {
  Task task;
  {
    const std::lock_guard lock(mutex_);
    if (tasks_.empty() || (!at_once && taken_ < tasks_.front().behind.value_or(0))) return false;
    task = std::move(tasks_.front());
    tasks_.pop_front();
  }
  if (task.behind.has_value()) {
    task.run(*writer_);
  } else {
    GoAway(writing, [&] { task.run(*writer_); });
  }
  {
    const std::lock_guard lock(mutex_);
    has_tasks_.store(
        std::ranges::any_of(tasks_, [](const Task& next) { return next.behind.has_value(); }));
  }
  if (writer_->failed()) {
    Enter(AofState::kFailed, Status::IoError("the log's file could not be changed or synced"));
  }
  figures_.file_bytes = writer_->file_bytes();
  figures_.position = writer_->position();
  figures_.durable_position = writer_->durable_position();
  return true;
}

bool AofThread::TakeBatches(uint64_t until) {
  bool any = false;
  while (taken_ < until && writer_->unwritten_bytes() < kGatheredBytesMax) {
    AofChannel* const channel = NextChannel();
    if (channel == nullptr) break;
    any = true;
    taken_bytes_.fetch_add(channel->front()->bytes.size());
    writer_->Add(std::move(*channel->front()));
    channel->Pop();
    ++taken_;
  }
  if (any && room_awaited_.exchange(false)) wake_(0);
  return any;
}

// A number is drawn a moment before its batch is there.
AofChannel* AofThread::NextChannel() {
  for (const auto& channel : channels_) {
    if (channel->front() != nullptr && channel->front_number() == taken_) return channel.get();
  }
  return nullptr;
}

bool AofThread::Write(AofWriter::Vouch vouch) {
  const bool note_is_due = vouch == AofWriter::Vouch::kNow && !writer_->vouched();
  if (writer_->unwritten_bytes() == 0 && !note_is_due) return true;
  const int64_t begin_ns = clock_->MonoNs();
  const Status written = writer_->Flush(vouch);
  const int64_t duration_us = (clock_->MonoNs() - begin_ns) / kNsPerUs;
  RaiseTo(figures_.longest_write_us, duration_us);
  figures_.write_us += static_cast<uint64_t>(duration_us);
  ++figures_.writes;
  figures_.unwritten_bytes = writer_->unwritten_bytes();
  figures_.file_bytes = writer_->file_bytes();
  figures_.position = writer_->position();
  if (!written.ok()) {
    if (state_.load() != AofState::kFull) {
      Log(LogLevel::kWarning,
          "Error writing to the AOF file: %s. Writes are refused until it can "
          "be written again.",
          written.message().c_str());
    }
    Enter(AofState::kFull, written);
    return false;
  }
  written_.store(taken_.load());
  if (policy() != FsyncPolicy::kAlways) Wake();
  if (state_.load() == AofState::kFull) {
    Log(LogLevel::kWarning, "AOF write error looks solved: the log is written again.");
    Enter(AofState::kWriting, {});
  }
  return true;
}

bool AofThread::SyncIsDue() const {
  if (!writer_->dirty()) return false;
  if (sync_requested_.load()) return true;
  switch (policy_.load()) {
    case FsyncPolicy::kAlways:
      return true;
    case FsyncPolicy::kEverySecond:
      return !sync_suspended_.load() && clock_->MonoNs() - last_sync_ns_ >= kSyncPeriodNs;
    case FsyncPolicy::kNo:
      return false;
  }
  return false;
}

bool AofThread::Sync(std::unique_lock<std::mutex>& writing) {
  sync_requested_.store(false);
  if (!Write(AofWriter::Vouch::kNow)) return false;
  const AofWriter::Flushed flushed = writer_->flushed();
  const uint64_t batches = written_.load();
  Status synced;
  const int64_t begin_ns = clock_->MonoNs();
  last_sync_ns_ = begin_ns;
  if (writer_->dirty()) {
    figures_.pending_syncs = 1;
    GoAway(writing, [&] { synced = writer_->file().Sync(); });
    figures_.pending_syncs = 0;
    synced = writer_->EndSync(flushed, synced);
  }
  NoteSync(begin_ns, clock_->MonoNs());
  if (!synced.ok()) {
    Log(LogLevel::kWarning,
        "Can't persist the AOF, fsync failed: %s. It is not tried again, because what the kernel "
        "dropped would be taken for written: writes are refused from now on. Repair the disk. "
        "Then CONFIG SET appendonly no and yes begins a new AOF with all the data; a restart "
        "loads only what the disk has.",
        synced.message().c_str());
    Enter(AofState::kFailed, synced);
    return false;
  }
  figures_.durable_position = writer_->durable_position();
  durable_.store(batches);
  if (writer_->unwritten_bytes() == 0) writer_->MarkDurable();
  Wake();
  return true;
}

void AofThread::NoteSync(int64_t begin_ns, int64_t end_ns) {
  ++figures_.syncs;
  RaiseTo(figures_.slowest_sync_us, (end_ns - begin_ns) / kNsPerUs);
  RaiseTo(figures_.longest_sync_us, (end_ns - begin_ns) / kNsPerUs);
  if (end_ns - begin_ns < kLateNs || taken_ == numbers_.load()) return;
  ++figures_.delayed_syncs;
  Log(LogLevel::kNotice,
      "Asynchronous AOF fsync is taking too long (disk is busy?). Writes wait for it.");
}

int64_t AofThread::PlanRest() {
  const std::lock_guard writing(writing_);
  sync_is_planned_ = false;
  const AofState state = state_.load();
  if (state != AofState::kWriting) return state == AofState::kFull ? kRetryNs : -1;
  if (writer_->unwritten_bytes() > 0) return kMarkWaitsNs;
  if (!writer_->dirty() || policy() != FsyncPolicy::kEverySecond) return -1;
  sync_is_planned_ = true;
  if (sync_suspended_.load()) return kRetryNs;
  return std::max(last_sync_ns_ + kSyncPeriodNs - clock_->MonoNs(), kNsPerMs);
}

void AofThread::Rest() {
  const int64_t rest_ns = PlanRest();
  std::unique_lock lock(mutex_);
  const auto notified = [this] { return notified_ || stopping_; };
  sleeping_.store(true);
  if ((taken_.load() == numbers_.load() && tasks_.empty()) || state_.load() != AofState::kWriting) {
    if (rest_ns < 0) {
      changed_.wait(lock, notified);
    } else {
      changed_.wait_for(lock, std::chrono::nanoseconds(rest_ns), notified);
    }
  }
  sleeping_.store(false, std::memory_order_relaxed);
  notified_ = false;
}

}  // namespace torc
