#include "node/available/available_log.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/crc.h"
#include "persist/sim_disk.h"
#include "persist/work_queue.h"

namespace torc::cluster {
namespace {

constexpr uint64_t kBoot = 7;

struct LogContent {
  AvailableLog::Found found{};
  std::vector<std::string> batches{};
};

LogContent ReadLog(SimDisk* disk, uint64_t boot = kBoot) {
  AvailableLog log(disk, "available", boot);
  LogContent out;
  const auto found = log.Recover([&](std::string_view records) {
    out.batches.emplace_back(records);
    return true;
  });
  REQUIRE(found.ok());
  out.found = *found;
  return out;
}

// A log that goes on after what the disk has.
AvailableLog OpenLog(SimDisk* disk, std::string_view first) {
  AvailableLog log(disk, "available", kBoot);
  REQUIRE(log.Recover([](std::string_view) { return true; }).ok());
  REQUIRE(log.Begin(first).ok());
  return log;
}

}  // namespace

TEST_CASE("the log of available keys has all batches of all lives, in order") {
  SimDisk disk;
  CHECK_FALSE(ReadLog(&disk).found.is_whole);  // there is nothing to remember
  REQUIRE(OpenLog(&disk, "a").Append("b").ok());
  REQUIRE(OpenLog(&disk, "c").Append("d").ok());
  const LogContent read = ReadLog(&disk);
  CHECK(read.batches == std::vector<std::string>{"a", "b", "c", "d"});
  CHECK(read.found.is_whole);
  CHECK(read.found.damage.empty());
  // The machine has stopped since: what was not synced may be gone.
  CHECK_FALSE(ReadLog(&disk, kBoot + 1).found.is_whole);
}

TEST_CASE("tries to begin a segment on a full disk leave no files behind") {
  SimDisk disk;
  AvailableLog log = OpenLog(&disk, "a");
  disk.room_bytes = 0;
  for (int i = 0; i < 10; ++i) CHECK_FALSE(log.Begin("b").ok());
  CHECK(disk.Paths().size() == 1);
  disk.room_bytes = 1 << 20;
  REQUIRE(log.Begin("b").ok());
  CHECK(ReadLog(&disk).batches == std::vector<std::string>{"a", "b"});
}

TEST_CASE("a torn or damaged log of available keys is read up to there, and later segments too") {
  SimDisk disk;
  REQUIRE(OpenLog(&disk, "first").Append("second").ok());
  const std::string whole = disk.Content("available/log.1");
  REQUIRE(OpenLog(&disk, "third").Append("fourth").ok());
  const size_t head = whole.size() - 8 - 5 - 8 - 6;
  for (size_t cut = head; cut < whole.size(); ++cut) {
    CAPTURE(cut);
    disk.SetContent("available/log.1", whole.substr(0, cut));
    std::vector<std::string> expected;
    if (cut >= head + 8 + 5) expected.emplace_back("first");
    expected.insert(expected.end(), {"third", "fourth"});
    REQUIRE(ReadLog(&disk).batches == expected);
  }
  for (size_t at = head; at < whole.size(); ++at) {
    CAPTURE(at);
    std::string damaged = whole;
    damaged[at] = static_cast<char>(damaged[at] ^ 0x40);
    disk.SetContent("available/log.1", damaged);
    const LogContent read = ReadLog(&disk);
    REQUIRE(read.batches.size() == (at < head + 8 + 5 ? 2 : 3));
    REQUIRE(!read.found.damage.empty());
  }
  disk.SetContent("available/log.1", "TORCAVLB of another kind, and long enough");
  AvailableLog log(&disk, "available", kBoot);
  CHECK_FALSE(log.Recover([](std::string_view) { return true; }).ok());
}

// Those of more than a gigabyte are written so.
TEST_CASE("a batch of available keys with a length of 64 bits is read, and what follows it") {
  SimDisk disk;
  REQUIRE(OpenLog(&disk, "first").Append("second").ok());
  std::string bytes = disk.Content("available/log.1");
  const auto add = [&](uint64_t size_bytes, std::string_view records) {
    char place[8];
    StoreLe(place, uint64_t{bytes.size()});
    ByteWriter out(&bytes);
    out.U32(UINT32_MAX);
    out.U32(Crc32c(Crc32c(0, {place, sizeof(place)}), records));
    out.U64(size_bytes);
    out.Bytes(records);
  };
  add(5, "third");
  add(6, "fourth");
  const std::vector<std::string> all = {"first", "second", "third", "fourth"};
  disk.SetContent("available/log.1", bytes);
  CHECK(ReadLog(&disk).batches == all);
  CHECK(ReadLog(&disk).found.damage.empty());

  const size_t whole_bytes = bytes.size();
  add(UINT64_MAX, "longer than its file");
  for (size_t cut = whole_bytes + 1; cut <= bytes.size(); ++cut) {
    CAPTURE(cut);
    disk.SetContent("available/log.1", bytes.substr(0, cut));
    const LogContent read = ReadLog(&disk);
    REQUIRE(read.batches == all);
    REQUIRE(!read.found.damage.empty());
  }
}

TEST_CASE("what did not fit the disk is written again, to a new segment") {
  SimDisk disk;
  AvailableLog log = OpenLog(&disk, "a");
  disk.room_bytes = 12;
  CHECK_FALSE(log.Append("does not fit").ok());
  disk.room_bytes = 1000;
  CHECK(log.Begin("does not fit").ok());
  CHECK(log.Append("b").ok());
  CHECK(ReadLog(&disk).batches == std::vector<std::string>{"a", "does not fit", "b"});
}

TEST_CASE("a snapshot that is synced replaces the segments before it") {
  SimDisk disk;
  InlineWorkQueue queue;
  AvailableLog log = OpenLog(&disk, "a");
  REQUIRE(log.Append("b").ok());
  REQUIRE(log.Begin("snapshot").ok());
  CHECK(log.older_bytes() > 0);
  log.Sync(&queue, [&](const Status& status) {
    CHECK(status.ok());
    CHECK(log.DropBefore(log.number()).ok());
  });
  CHECK(log.older_bytes() == 0);
  REQUIRE(log.Append("c").ok());
  Rng rng(1);
  disk.LosePower(rng);
  const LogContent read = ReadLog(&disk);
  REQUIRE(!read.batches.empty());
  CHECK(read.batches[0] == "snapshot");
}

}  // namespace torc::cluster
