#pragma once

// AofThread: writes and syncs the append-only log: what the shards have handed over, in
// the order of its numbers, as the policy says:
//
//             written by                           synced                  a reply waits for
//   always    the log's thread, all that gathered  after each write        the sync
//   everysec  the shard that hands it over         once a second           the write
//   no        likewise                             by the kernel, in time  the write
//
// So a crash of the process loses nothing that was answered. A shard writes for itself because to
// wake another thread for it, and to be woken, costs several times as much as the write. What is
// much, or comes while another shard writes for long, is left to the log's thread all the same: the
// replies wait, the shard goes on. While that thread waits for the disk a second one stands in.
//
// A full disk is tried again until there is room. A failed fsync ends the log for good.

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "aof/aof_channel.h"
#include "persist/aof_writer.h"
#include "torc/env.h"

namespace torc {

enum class FsyncPolicy : int { kNo, kAlways, kEverySecond };

enum class AofState : uint8_t {
  kWriting,
  kFull,    // what was handed over last could not be written yet; it is tried again
  kFailed,  // nothing is written any more
};

class AofThread {
 public:
  // `writer` is open; `wake` is called on this thread when something that a shard's AwaitProgress
  // asked for has come, or, for the first shard, the state has changed. The clock must outlive the
  // thread.
  AofThread(std::unique_ptr<AofWriter> writer, FsyncPolicy policy, Clock* clock, size_t shard_count,
            std::function<void(size_t shard)> wake);
  ~AofThread();
  AofThread(const AofThread&) = delete;
  AofThread& operator=(const AofThread&) = delete;

  // --- A shard's thread, for that shard ---
  AofChannel& channel(size_t shard) { return *channels_[shard]; }
  // Hands the open batch over, which must not be empty; returns the position behind it.
  uint64_t HandOver(size_t shard);
  // The next progress, of whatever kind, calls `wake`.
  void AwaitProgress(size_t shard) { awaited_[shard].store(true); }

  // --- The thread that has all shards to itself ---
  // Writes and syncs what is left and ends the thread; false if something could not be.
  bool Stop();
  // Runs `task` on the log's thread behind everything handed over so far, all of it written.
  // What is handed over later waits for its end.
  void RunInOrder(std::function<void(AofWriter&)> task);
  // The same for one that has no use for the writer: it keeps its order among tasks, and shards write
  // meanwhile.
  void RunBeside(std::function<void()> task);
  void SetPolicy(FsyncPolicy policy);
  FsyncPolicy policy() const { return policy_.load(std::memory_order_relaxed); }
  // While set, `everysec` and `no` do not sync (no-appendfsync-on-rewrite).
  void SuspendSync(bool suspended) { sync_suspended_.store(suspended); }
  // The next batch taken calls `wake`.
  void AwaitRoom() { room_awaited_.store(true); }
  // Someone needs what was handed over so far to be durable, whatever the policy.
  void RequestSync();

  // --- Any thread ---
  // Batches that were handed over, by all shards; how many of them are on disk for good; and how
  // many may be told of, as the policy is.
  uint64_t handed() const { return numbers_.load(std::memory_order_acquire); }
  uint64_t durable() const { return durable_.load(); }
  uint64_t reached() const {
    return policy() == FsyncPolicy::kAlways ? durable() : written_.load();
  }
  // Bytes that wait for this thread.
  uint64_t waiting_bytes() const {
    const uint64_t taken_bytes = taken_bytes_.load();  // first: it never overtakes the other
    return handed_bytes_.load() - taken_bytes;
  }
  AofState state() const { return state_.load(std::memory_order_acquire); }
  // Why the state is what it is, for a person.
  std::string trouble() const;
  struct Figures {
    std::atomic<uint64_t> writes{0};
    std::atomic<uint64_t> write_us{0};
    std::atomic<uint64_t> syncs{0};
    std::atomic<uint64_t> delayed_syncs{0};  // took so long that the next was overdue
    std::atomic<uint64_t> pending_syncs{0};
    std::atomic<uint64_t> file_bytes{0};
    std::atomic<uint64_t> unwritten_bytes{0};
    std::atomic<uint64_t> position{0};
    std::atomic<uint64_t> durable_position{0};
    std::atomic<int64_t> slowest_sync_us{0};
    // Since TakeLongest.
    std::atomic<int64_t> longest_write_us{0};
    std::atomic<int64_t> longest_sync_us{0};
  };
  const Figures& figures() const { return figures_; }
  struct Longest {
    int64_t write_us;
    int64_t sync_us;
  };
  // The longest call of each kind since this was asked last.
  Longest TakeLongest() {
    return {figures_.longest_write_us.exchange(0), figures_.longest_sync_us.exchange(0)};
  }

 private:
  struct Task {
    std::optional<uint64_t> behind;  // runs once so many batches have been taken; none: beside them
    std::function<void(AofWriter&)> run;
  };

  void Main();
  // Takes, writes, syncs. True if there was anything to do.
  bool Turn();
  // Writes, on a shard's thread, all that was handed over up to this batch; false if that is left
  // to the log's thread.
  bool WriteHere(uint64_t number);
  // Does what waits for the disk. Others write meanwhile.
  void GoAway(std::unique_lock<std::mutex>& writing, const std::function<void()>& work);
  void CallStandIn();
  void StandIn();
  bool TakeBatches(uint64_t until);
  // The channel whose front is the next in order; null if it is not there yet.
  AofChannel* NextChannel();
  bool Write(AofWriter::Vouch vouch);
  bool SyncIsDue() const;
  bool Sync(std::unique_lock<std::mutex>& writing);
  void NoteSync(int64_t begin_ns, int64_t end_ns);
  void AddTask(Task task);
  // False if there is none, or its batches have not been taken and `at_once` is not set.
  bool RunNextTask(std::unique_lock<std::mutex>& writing, bool at_once);
  void Rest();
  void Enter(AofState state, const Status& why);
  void Wake();
  void Notify();
  // When there is something to do without a notice: in so many nanoseconds; negative: never.
  int64_t PlanRest();
  std::optional<uint64_t> NextTaskBehind() const;

  std::unique_ptr<AofWriter> writer_;
  Clock* clock_;
  std::function<void(size_t)> wake_;
  std::vector<std::unique_ptr<AofChannel>> channels_;  // by shard
  std::vector<std::atomic<bool>> awaited_;             // by shard
  std::atomic<uint64_t> numbers_{0};                   // of the next batch handed over
  std::atomic<uint64_t> handed_bytes_{0};
  std::atomic<uint64_t> taken_bytes_{0};
  std::atomic<FsyncPolicy> policy_;
  std::atomic<bool> sync_suspended_{false};
  std::atomic<bool> sync_requested_{false};
  std::atomic<bool> room_awaited_{false};
  std::atomic<bool> sleeping_{false};
  std::atomic<bool> away_{false};
  std::atomic<bool> has_tasks_{false};  // that batches wait for
  std::atomic<uint64_t> durable_{0};
  std::atomic<AofState> state_{AofState::kWriting};
  Figures figures_;

  // Held by whoever takes batches and writes: with the writer, and what changes with it. Never asked
  // for by who holds mutex_.
  std::mutex writing_;
  std::atomic<uint64_t> taken_{0};    // batches
  std::atomic<uint64_t> written_{0};  // of these
  int64_t last_sync_ns_ = 0;
  bool sync_is_planned_ = false;  // the log's thread wakes for the next one by itself

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Task> tasks_;  // guarded by mutex_
  std::string trouble_;     // guarded by mutex_
  bool stopping_ = false;   // guarded by mutex_
  bool notified_ = false;   // guarded by mutex_
  std::condition_variable stand_in_called_;
  enum class Call : uint8_t { kNone, kWrite, kEnd };
  Call call_ = Call::kNone;  // for the stand-in; guarded by mutex_
  std::thread stand_in_;
  std::thread thread_;
};

}  // namespace torc
