// What a thread's writes and syncs promise to those who hand batches over, on a file whose syncs end
// when the test says so.
#include "aof/aof_thread.h"

#include <doctest/doctest.h>

#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "base/text.h"
#include "resp/resp_text.h"
#include "support/fake_clock.h"
#include "support/poll.h"

namespace torc {
namespace {

// The disk behind the log: any thread.
class GatedFile final : public File {
 public:
  StatusOr<size_t> Write(std::string_view bytes) override {
    const std::lock_guard lock(mutex_);
    if (full_) return size_t{0};
    text_ += bytes;
    return bytes.size();
  }
  Status Sync() override {
    std::unique_lock lock(mutex_);
    ++syncs_;
    changed_.notify_all();
    changed_.wait(lock, [this] { return open_; });
    return Status::Ok();
  }
  StatusOr<size_t> ReadAt(uint64_t /*offset*/, std::span<char> /*into*/) override {
    return size_t{0};
  }
  StatusOr<uint64_t> Size() override { return uint64_t{0}; }
  Status Truncate(uint64_t /*size_bytes*/) override { return Status::Ok(); }

  void SetGate(bool open) {
    const std::lock_guard lock(mutex_);
    open_ = open;
    changed_.notify_all();
  }
  void SetFull(bool full) {
    const std::lock_guard lock(mutex_);
    full_ = full;
  }
  std::string text() {
    const std::lock_guard lock(mutex_);
    return text_;
  }
  int syncs() {
    const std::lock_guard lock(mutex_);
    return syncs_;
  }
  void AwaitSync(int number) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return syncs_ >= number; });
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::string text_;
  bool open_ = true;
  bool full_ = false;
  int syncs_ = 0;
};

// A log's thread with its file, and calls to be woken.
class Log {
 public:
  Log(FsyncPolicy policy, size_t shard_count) {
    auto file = std::make_unique<GatedFile>();
    file_ = file.get();
    auto writer = std::make_unique<AofWriter>(&options_);
    REQUIRE(writer->Open(std::move(file), {.id = 1}).ok());
    thread_ = std::make_unique<AofThread>(std::move(writer), policy, &clock_, shard_count,
                                          [this](size_t /*shard*/) { Wake(); });
  }
  // As a shard does at the end of a turn; returns the position.
  uint64_t HandOver(size_t shard, std::string_view word) {
    AofBatch* const batch = thread_->channel(shard).open();
    const std::string_view args[] = {"PING", word};
    AppendRequest(&batch->bytes, args);
    return thread_->HandOver(shard);
  }
  // As a loop does whose replies wait.
  void AwaitReached(size_t shard, uint64_t position) {
    while (true) {
      const uint64_t calls = calls_so_far();
      thread_->AwaitProgress(shard);
      if (thread_->reached() >= position) return;
      std::unique_lock lock(mutex_);
      woken_.wait(lock, [&] { return calls_ != calls; });
    }
  }
  AofThread& thread() { return *thread_; }
  GatedFile& file() { return *file_; }

 private:
  void Wake() {
    const std::lock_guard lock(mutex_);
    ++calls_;
    woken_.notify_all();
  }
  uint64_t calls_so_far() {
    const std::lock_guard lock(mutex_);
    return calls_;
  }

  FakeClock clock_;  // stands still: no sync is due by time
  AofWriter::Options options_;
  GatedFile* file_ = nullptr;
  std::mutex mutex_;
  std::condition_variable woken_;
  uint64_t calls_ = 0;
  std::unique_ptr<AofThread> thread_;
};

TEST_CASE("unless each write is synced, what is handed over is written when the call returns") {
  for (const FsyncPolicy policy : {FsyncPolicy::kEverySecond, FsyncPolicy::kNo}) {
    Log log(policy, 1);
    for (int i = 0; i < 100; ++i) {
      const std::string word = Format("<%d>", i);
      log.AwaitReached(0, log.HandOver(0, word));
      CHECK(log.file().text().find(word) != std::string::npos);
    }
  }
}

TEST_CASE("writes go on, and are reached, while the disk is busy with a sync") {
  Log log(FsyncPolicy::kEverySecond, 1);
  log.AwaitReached(0, log.HandOver(0, "first"));
  const int syncs = log.file().syncs();
  log.file().SetGate(false);
  log.thread().RequestSync();
  log.file().AwaitSync(syncs + 1);
  const uint64_t position = log.HandOver(0, "second");
  CHECK(log.thread().reached() == position);
  CHECK(log.thread().durable() < position);
  CHECK(log.file().text().find("second") != std::string::npos);
  log.file().SetGate(true);
}

TEST_CASE("what a shard leaves to another thread does not wait for the disk either") {
  Log log(FsyncPolicy::kNo, 1);
  log.AwaitReached(0, log.HandOver(0, "first"));
  GatedFile directory;
  GatedFile* busy = &log.file();
  SUBCASE("during a sync") {
    const int syncs = busy->syncs();
    busy->SetGate(false);
    log.thread().RequestSync();
    busy->AwaitSync(syncs + 1);
  }
  SUBCASE("during a task") {
    busy = &directory;
    busy->SetGate(false);
    log.thread().RunBeside([&] { (void)directory.Sync(); });
    busy->AwaitSync(1);
  }
  const uint64_t position = log.HandOver(0, std::string(200'000, 'x'));
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  while (log.thread().reached() < position && std::chrono::steady_clock::now() < end) {
    std::this_thread::yield();
  }
  CHECK(log.thread().reached() == position);
  CHECK(log.thread().durable() < position);
  busy->SetGate(true);
  CHECK(log.thread().Stop());
}

TEST_CASE("writes go on beside a task that has no use for the writer, and wait for one that has") {
  Log log(FsyncPolicy::kEverySecond, 1);
  GatedFile directory;
  directory.SetGate(false);
  std::string order;
  log.thread().RunBeside([&] { order += directory.Sync().ok() ? "beside," : ""; });
  directory.AwaitSync(1);
  const uint64_t first = log.HandOver(0, "first");
  CHECK(log.thread().reached() == first);
  log.thread().RunInOrder([&](AofWriter& /*writer*/) {
    order += log.file().text().find("second") == std::string::npos ? "in order," : "too late,";
  });
  log.thread().RunBeside([&] { order += "last"; });
  const uint64_t second = log.HandOver(0, "second");
  CHECK(log.thread().reached() == first);
  directory.SetGate(true);
  log.AwaitReached(0, second);
  CHECK(log.thread().Stop());
  CHECK(order == "beside,in order,last");
}

TEST_CASE("with a sync for each write nothing is reached before it") {
  Log log(FsyncPolicy::kAlways, 1);
  const int syncs = log.file().syncs();
  log.file().SetGate(false);
  const uint64_t position = log.HandOver(0, "word");
  log.file().AwaitSync(syncs + 1);
  CHECK(log.thread().reached() < position);
  log.file().SetGate(true);
  log.AwaitReached(0, position);
  CHECK(log.thread().durable() >= position);
}

TEST_CASE("what a full disk did not take is reached when there is room again") {
  Log log(FsyncPolicy::kEverySecond, 1);
  log.file().SetFull(true);
  const uint64_t position = log.HandOver(0, "word");
  // If the log's thread holds the writer just now, the write is left to it.
  CHECK(testing::PollUntil(10'000, [&] { return log.thread().state() == AofState::kFull; }));
  CHECK(log.thread().reached() < position);
  log.file().SetFull(false);
  log.AwaitReached(0, position);
  CHECK(log.file().text().find("word") != std::string::npos);
  // It says so a moment after it has written.
  while (log.thread().state() != AofState::kWriting) std::this_thread::yield();
}

TEST_CASE("shards that write at once, or much, lose nothing and keep their order") {
  constexpr size_t kShards = 4;
  constexpr int kBatches = 2000;
  Log log(FsyncPolicy::kEverySecond, kShards);
  std::vector<std::thread> shards;
  for (size_t shard = 0; shard < kShards; ++shard) {
    shards.emplace_back([&log, shard] {
      const std::string much(200'000, 'x');
      for (int i = 0; i < kBatches; ++i) {
        std::string word = Format("<%zu:%d>", shard, i);
        if (i % 500 == 0) word += much;
        log.AwaitReached(shard, log.HandOver(shard, word));
        if (i % 100 == 0) log.thread().RequestSync();
      }
    });
  }
  for (int i = 0; i < 50; ++i) {
    log.thread().SetPolicy(i % 2 == 0 ? FsyncPolicy::kAlways : FsyncPolicy::kEverySecond);
    std::this_thread::yield();
  }
  for (std::thread& shard : shards) shard.join();
  CHECK(log.thread().Stop());
  const std::string text = log.file().text();
  for (size_t shard = 0; shard < kShards; ++shard) {
    size_t at = 0;
    for (int i = 0; i < kBatches; ++i) {
      at = text.find(Format("<%zu:%d>", shard, i), at);
      REQUIRE(at != std::string::npos);
    }
  }
}

}  // namespace
}  // namespace torc
