#include "lsm/lsm_store.h"

#include <doctest/doctest.h>
#include <rocksdb/env.h>

#include <array>
#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include "base/log.h"
#include "base/text.h"
#include "lsm/lsm_archive.h"
#include "support/file_size_limit.h"
#include "support/poll.h"

namespace torc {
namespace {

struct StoreInFolder {
  StoreInFolder() {
    std::string name = std::filesystem::temp_directory_path() / "torc-lsm-XXXXXX";
    options.directory = mkdtemp(name.data());
    SetLogSink([](LogLevel, std::string_view) {});
    Reopen();
  }
  ~StoreInFolder() {
    store.reset();
    std::filesystem::remove_all(options.directory);
    SetLogSink({});
  }

  void Reopen() {
    store.reset();
    auto opened = LsmStore::Open(options);
    REQUIRE_MESSAGE(opened.ok(), opened.status().message());
    store = std::move(*opened);
  }
  StatusCode Put(std::string_view key, std::string_view value) const {
    return store->Put(std::array{ColdStore::Pair{key, value}}).code();
  }
  void Erase(std::string key) const { store->Erase(std::array{std::move(key)}); }
  void Keep(ColdSnapshot* snapshot) const {
    const auto directory = snapshot->Keep();
    REQUIRE(directory.ok());
    std::ofstream(*directory + "/tables") << "by the snapshot";
    snapshot->ReplaceKept();
  }

  LsmOptions options;
  std::unique_ptr<LsmStore> store;
};

std::string AllRowsOf(ColdReader& reader) {
  std::string text;
  const Status scanned = reader.Scan("a", "z", [&](std::string_view key, std::string_view value) {
    text.append(key).append("=").append(value.substr(0, 3)).append(" ");
    return true;
  });
  return scanned.ok() ? text : scanned.message();
}

using testing::PollUntil;
constexpr int kPatienceMs = 60'000;

// Occupies all threads of one of RocksDB's pools, so that its jobs are scheduled and do not start.
class BusyPool {
 public:
  explicit BusyPool(rocksdb::Env::Priority pool) : pool_(pool) {
    const int thread_count = rocksdb::Env::Default()->GetBackgroundThreads(pool);
    for (int i = 0; i < thread_count; ++i) rocksdb::Env::Default()->Schedule(Occupy, this, pool);
    REQUIRE(PollUntil(kPatienceMs, [&] { return busy_count_ == thread_count; }));
  }
  ~BusyPool() {
    is_over_ = true;
    PollUntil(kPatienceMs, [this] { return busy_count_ == 0; });
  }

  bool has_waiting_job() const { return rocksdb::Env::Default()->GetThreadPoolQueueLen(pool_) > 0; }

 private:
  static void Occupy(void* argument) {
    auto* const self = static_cast<BusyPool*>(argument);
    ++self->busy_count_;
    PollUntil(kPatienceMs, [self] { return self->is_over_.load(); });
    --self->busy_count_;
  }

  rocksdb::Env::Priority pool_;
  std::atomic<int> busy_count_{0};
  std::atomic<bool> is_over_{false};
};

TEST_CASE("a store recovers with all rows if a compaction fails just before a flush starts") {
  StoreInFolder folder;
  size_t row_count = 0;
  const auto fill_until_job_waits = [&](const BusyPool& pool) {
    return PollUntil(kPatienceMs, [&] {
      for (int i = 0; i < 500; ++i) {
        // Files overlap, so that a compaction has to write.
        const std::string key = Format("k%zu:%zu", row_count % 1000, row_count);
        if (folder.Put(key, "row") == StatusCode::kOk) ++row_count;
      }
      return pool.has_waiting_job();
    });
  };
  const auto is_failing = [&] {
    folder.store->Tidy(UINT32_MAX);
    return folder.store->stats().is_failing;
  };
  auto compactions = std::make_unique<BusyPool>(rocksdb::Env::LOW);
  REQUIRE(fill_until_job_waits(*compactions));
  auto flushes = std::make_unique<BusyPool>(rocksdb::Env::HIGH);
  REQUIRE(fill_until_job_waits(*flushes));
  bool has_failed = false;
  {
    const FileSizeLimit limit(1000);
    compactions.reset();
    has_failed = PollUntil(kPatienceMs, is_failing);
    flushes.reset();
    const BusyPool after_that_flush(rocksdb::Env::HIGH);
  }
  REQUIRE(has_failed);
  REQUIRE(PollUntil(kPatienceMs, [&] { return !is_failing(); }));

  folder.Keep(folder.store->TakeSnapshot(ColdStore::Purpose::kToKeep).get());
  folder.Reopen();
  size_t found_count = 0;
  CHECK(folder.store->Scan("a", "z", [&](auto, auto) { return ++found_count > 0; }).ok());
  CHECK(found_count == row_count);
}

TEST_CASE("what is kept is the store at one instant, while erasures go on and show at once") {
  StoreInFolder folder;
  for (const char* key : {"a", "b", "c"}) folder.Put(key, std::string(1000, *key));
  auto first = folder.store->TakeSnapshot(ColdStore::Purpose::kToKeep);
  folder.Erase("a");
  CHECK(folder.Put("d", "d") == StatusCode::kUnavailable);
  std::string value;
  CHECK(folder.store->Get("a", &value).code() == StatusCode::kNotFound);
  CHECK(AllRowsOf(*folder.store) == "b=bbb c=ccc ");
  CHECK(AllRowsOf(*first) == "a=aaa b=bbb c=ccc ");
  first.reset();

  auto second = folder.store->TakeSnapshot(ColdStore::Purpose::kToKeep);
  folder.Erase("b");
  folder.Keep(second.get());
  CHECK(AllRowsOf(*second) == "b=bbb c=ccc ");
  second.reset();
  CHECK(folder.Put("b", "new") == StatusCode::kOk);
  CHECK(AllRowsOf(*folder.store) == "b=new c=ccc ");

  folder.Reopen();
  CHECK(!folder.store->kept_directory().empty());
  CHECK(AllRowsOf(*folder.store) == "b=bbb c=ccc ");
}

TEST_CASE("a kept store opens while its key is the first, and is empty with another") {
  const auto keys = ParseFileKeys(std::string(64, '1') + "\n" + std::string(64, '2'));
  StoreInFolder folder;
  folder.options.keys = {keys->back()};
  folder.Reopen();
  folder.Put("a", std::string(1000, 'a'));
  folder.Keep(folder.store->TakeSnapshot(ColdStore::Purpose::kToKeep).get());
  folder.options.keys = {keys->back(), keys->front()};
  folder.Reopen();
  CHECK(AllRowsOf(*folder.store) == "a=aaa ");
  folder.options.keys = *keys;
  folder.Reopen();
  CHECK(AllRowsOf(*folder.store).empty());
  CHECK(folder.store->kept_directory().empty());
}

TEST_CASE("damage in a kept state is found without a read, and the next start does not meet it") {
  StoreInFolder folder;
  folder.Put(std::string(8, '\0') + "key", std::string(100, 'a'));
  folder.Keep(folder.store->TakeSnapshot(ColdStore::Purpose::kToKeep).get());
  for (const auto& file :
       std::filesystem::directory_iterator(folder.options.directory + "/kept-1")) {
    if (file.path().extension() == ".sst") std::fstream(file.path()).seekp(10) << "damage";
  }
  folder.store->StopThreads();
  CHECK(!folder.store->stats().is_damaged);
  folder.store->Tidy(0);
  CHECK(folder.store->stats().is_damaged);
  folder.Reopen();
  CHECK(folder.store->kept_directory().empty());
}

TEST_CASE("an archive outlives its store, knows its id, and changes its key") {
  const auto keys = ParseFileKeys(std::string(64, '1') + "\n" + std::string(64, '2'));
  const StoreInFolder other;
  const std::string path = other.options.directory + "/base.cold";
  {
    const StoreInFolder folder;
    folder.Put("a", std::string(1000, 'a'));
    const auto snapshot = folder.store->TakeSnapshot(ColdStore::Purpose::kToKeep);
    REQUIRE(snapshot->Keep().ok());
    folder.Put("b", "later");
    REQUIRE(snapshot->Archive(path, 7).ok());
  }
  const auto rows_with = [&](std::vector<FileKey> given) {
    const auto archive = OpenLsmArchive(path, 7, std::move(given));
    return archive.ok() ? AllRowsOf(**archive) : "refused";
  };
  CHECK(rows_with({}) == "a=aaa ");
  CHECK(OpenLsmArchive(path, 8, {}).status().code() == StatusCode::kCorruption);
  REQUIRE(ConvertLsmArchive(path, {keys->back()}, EncryptedDisk::Form::kEncrypted).ok());
  CHECK(rows_with({}) == "refused");
  CHECK(rows_with(*keys) == "a=aaa ");
  REQUIRE(ConvertLsmArchive(path, *keys, EncryptedDisk::Form::kEncrypted).ok());
  CHECK(rows_with({keys->front()}) == "a=aaa ");
  REQUIRE(ConvertLsmArchive(path, *keys, EncryptedDisk::Form::kPlain).ok());
  CHECK(rows_with({}) == "a=aaa ");
}

}  // namespace
}  // namespace torc
