#include "host/system_disk.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <string>
#include <utility>

namespace {

// The kernel reports a failed sync once, and keeps the pages cached until it is told to drop them.
bool next_sync_fails = false;
bool caches_lost_pages = false;

}  // namespace

extern "C" int fdatasync(int descriptor) {
  if (!std::exchange(next_sync_fails, false))
    return static_cast<int>(::syscall(SYS_fdatasync, descriptor));
  caches_lost_pages = true;
  errno = EIO;
  return -1;
}

extern "C" int posix_fadvise(int /*descriptor*/, off_t offset, off_t length, int advice) noexcept {
  if (advice == POSIX_FADV_DONTNEED && offset == 0 && length == 0) caches_lost_pages = false;
  return 0;
}

namespace torc {
namespace {

class Folder {
 public:
  Folder() {
    std::string name = (std::filesystem::temp_directory_path() / "torc-disk-XXXXXX").string();
    path_ = ::mkdtemp(name.data());
  }
  ~Folder() { std::filesystem::remove_all(path_); }
  std::string operator/(const char* name) const { return path_ + "/" + name; }
  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

TEST_CASE("what is written to a file can be read, cut and read again") {
  const Folder folder;
  SystemDisk disk;
  {
    auto file = disk.Open(folder / "a", Disk::Mode::kReplace);
    REQUIRE(file.ok());
    CHECK((*file)->Write("hello ").value() == 6);
    CHECK((*file)->Write("world").value() == 5);
    CHECK((*file)->Sync().ok());
  }
  auto file = disk.Open(folder / "a", Disk::Mode::kAppend);
  REQUIRE(file.ok());
  CHECK((*file)->Truncate(8).ok());
  CHECK((*file)->Write("!").value() == 1);
  CHECK((*file)->Size().value() == 9);
  std::array<char, 16> bytes{};
  CHECK((*file)->ReadAt(3, bytes).value() == 6);
  CHECK(std::string_view(bytes.data(), 6) == "lo wo!");
  CHECK((*file)->ReadAt(9, bytes).value() == 0);
}

TEST_CASE("a file that is replaced is truncated only if it has bytes") {
  const Folder folder;
  SystemDisk disk;
  REQUIRE(disk.Open(folder / "a", Disk::Mode::kReplace).value()->Write("old").ok());
  CHECK(disk.Open(folder / "a", Disk::Mode::kReplace).value()->Size().value() == 0);
  const auto earlier = std::filesystem::last_write_time(folder / "a") - std::chrono::hours(1);
  std::filesystem::last_write_time(folder / "a", earlier);
  REQUIRE(disk.Open(folder / "a", Disk::Mode::kReplace).ok());
  CHECK((std::filesystem::last_write_time(folder / "a") == earlier));
}

TEST_CASE("files and folders are listed, renamed and removed, and a missing one is told as such") {
  const Folder folder;
  SystemDisk disk;
  CHECK(disk.Open(folder / "a", Disk::Mode::kRead).status().code() == StatusCode::kNotFound);
  CHECK(disk.Open(folder / "a", Disk::Mode::kAppend).status().code() == StatusCode::kNotFound);
  CHECK(disk.Open(folder / "a", Disk::Mode::kReplace).ok());
  CHECK(disk.Rename(folder / "a", folder / "b").ok());
  CHECK(disk.MakeDirectory(folder / "c").ok());
  CHECK(disk.MakeDirectory(folder / "c").ok());
  CHECK(disk.MakeDirectory(folder / "b").code() == StatusCode::kAlreadyExists);
  CHECK(disk.SyncDirectory(folder.path()).ok());
  auto names = disk.List(folder.path()).value();
  std::ranges::sort(names);
  CHECK(names == std::vector<std::string>{"b", "c"});
  CHECK(disk.Remove(folder / "b").ok());
  CHECK(disk.Remove(folder / "b").code() == StatusCode::kNotFound);
}

TEST_CASE("a full disk is told from a broken one") {
  SystemDisk disk;
  auto file = disk.Open("/dev/full", Disk::Mode::kAppend);
  REQUIRE(file.ok());
  CHECK((*file)->Write("x").status().code() == StatusCode::kResourceExhausted);
}

TEST_CASE("a lock is held once, until its holder lets go") {
  const Folder folder;
  SystemDisk disk;
  auto held = disk.Lock(folder / "lock");
  REQUIRE(held.ok());
  CHECK(disk.Lock(folder / "lock").status().code() == StatusCode::kAlreadyExists);
  held->reset();
  CHECK(disk.Lock(folder / "lock").ok());
}

TEST_CASE("a folder whose file system knows no fsync of folders is as good as synced") {
  SystemDisk disk;
  CHECK(disk.SyncDirectory("/proc").ok());
  CHECK_FALSE(disk.SyncDirectory("/proc/nothing").ok());
}

TEST_CASE("after a failed sync no later one succeeds, and nobody reads the lost pages") {
  const Folder folder;
  SystemDisk disk;
  auto file = disk.Open(folder / "a", Disk::Mode::kReplace);
  REQUIRE(file.ok());
  REQUIRE((*file)->Write("hello").ok());
  next_sync_fails = true;
  CHECK((*file)->Sync().code() == StatusCode::kIoError);
  CHECK_FALSE(caches_lost_pages);
  CHECK((*file)->Sync().code() == StatusCode::kIoError);
}

}  // namespace
}  // namespace torc
