#include "wal/node_folder.h"

#include <doctest/doctest.h>

#include "persist/sim_disk.h"

namespace torc::cluster {
namespace {

bool Says(const Status& status, std::string_view words) {
  return status.message().find(words) != std::string::npos;
}

uint64_t place_number = 0;

StatusOr<std::unique_ptr<NodeFolder>> Open(SimDisk* disk) {
  return NodeFolder::Open(disk, "dir", [](const std::string&) { return place_number; });
}

const NodeState kState{NodeId(7), Incarnation(2), 99, "promises"};

TEST_CASE("A node's state outlives its process, and is replaced as a whole") {
  SimDisk disk;
  {
    auto folder = Open(&disk);
    REQUIRE(folder.ok());
    CHECK((*folder)->state() == NodeState());
    REQUIRE((*folder)->Save(kState).ok());
  }
  Rng rng(1);
  disk.LosePower(rng);
  auto folder = Open(&disk);
  REQUIRE(folder.ok());
  CHECK((*folder)->state() == kState);
  // Whatever fails on the way, the former state or the next one is there.
  NodeState next = kState;
  next.bootstrap += " and more";
  for (uint64_t call = 0; call < 6; ++call) {
    disk.FailCall(call, Status::IoError("broken"));
    const bool saved = (*folder)->Save(next).ok();
    folder = Status::NotFound("");
    disk.LosePower(rng);
    folder = Open(&disk);
    REQUIRE(folder.ok());
    const NodeState& found = (*folder)->state();
    CHECK((found == next || (found == kState && !saved)));
    REQUIRE((*folder)->Save(kState).ok());
  }
}

TEST_CASE("A folder is one process's at a time") {
  SimDisk disk;
  const auto first = Open(&disk);
  const auto second = Open(&disk);
  REQUIRE(!second.ok());
  CHECK(Says(second.status(), "'dir' is in use by another process"));
}

TEST_CASE("A copy of a node's folder is refused, until somebody says that it is the original now") {
  SimDisk disk;
  place_number = 1000;
  REQUIRE((*Open(&disk))->Save(kState).ok());
  CHECK(Open(&disk).ok());
  place_number = 2000;
  const auto copy = Open(&disk);
  REQUIRE(!copy.ok());
  CHECK(Says(copy.status(), "'dir' is a copy of another node's folder"));
  REQUIRE(disk.Remove("dir/place").ok());
  CHECK(Open(&disk).ok());
  CHECK(Open(&disk).ok());
}

TEST_CASE("Files that were put back into the same folder are told until that is on record") {
  SimDisk disk;
  uint64_t file_number = 1000;
  const auto open = [&] {
    return NodeFolder::Open(&disk, "dir", [&](const std::string& path) {
      return path == "dir" ? uint64_t{5} : file_number;
    });
  };
  REQUIRE((*open())->Save(kState).ok());
  CHECK(!(*open())->was_restored());
  file_number = 2000;
  CHECK((*open())->was_restored());
  CHECK((*open())->was_restored());
  REQUIRE((*open())->ForgetRestored().ok());
  CHECK(!(*open())->was_restored());
  disk.SetContent("dir/place", "20");  // cut short, and so no other file's number
  CHECK(open().ok());
}

TEST_CASE("A folder without a node in it may be copied, as from an image") {
  SimDisk disk;
  place_number = 1000;
  REQUIRE(Open(&disk).ok());
  place_number = 2000;
  REQUIRE((*Open(&disk))->Save(kState).ok());
  CHECK(Open(&disk).ok());
}

TEST_CASE("A damaged file of the node is named, and nothing of it is believed") {
  SimDisk disk;
  REQUIRE((*Open(&disk))->Save(kState).ok());
  const std::string sound = disk.Content("dir/node");
  for (size_t i = 0; i < sound.size(); ++i) {
    std::string damaged = sound;
    damaged[i] = static_cast<char>(damaged[i] ^ 1);
    disk.SetContent("dir/node", damaged);
    const auto folder = Open(&disk);
    REQUIRE(folder.ok());
    CHECK((*folder)->damage().starts_with("dir/node"));
    CHECK((*folder)->state() == NodeState());
  }
}

}  // namespace
}  // namespace torc::cluster
