#include "node/available/former_log.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/crc.h"
#include "node/available/former_segment.h"
#include "persist/sim_disk.h"
#include "persist/work_queue.h"

namespace torc::cluster {
namespace {

struct LogContent {
  FormerLog found{};
  std::vector<std::string> batches{};
};

LogContent ReadLog(SimDisk* disk) {
  LogContent out;
  const auto found = ReadFormerLog(disk, "available", [&](std::string_view records) {
    out.batches.emplace_back(records);
    return true;
  });
  REQUIRE(found.ok());
  out.found = *found;
  return out;
}

}  // namespace

TEST_CASE("a torn or damaged log of available keys is read up to there, and later segments too") {
  SimDisk disk;
  const std::string whole = FormerSegment({"first", "second"});
  disk.SetContent("available/log.9", FormerSegment({"third"}));
  disk.SetContent("available/log.10", FormerSegment({"fourth"}));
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
  CHECK_FALSE(ReadFormerLog(&disk, "available", [](std::string_view) { return true; }).ok());
}

// Those of more than a gigabyte are written so.
TEST_CASE("a batch of available keys with a length of 64 bits is read, and what follows it") {
  SimDisk disk;
  std::string bytes = FormerSegment({"first", "second"});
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

}  // namespace torc::cluster
