// The files that corpus/make_corpus.py wrote from FORMAT.md are read as that page means them.

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "wal/log_bench.h"
#include "wal/node_folder.h"

namespace torc::cluster {
namespace {

std::string FromCorpus(const char* name) {
  const std::filesystem::path folder = std::filesystem::path(TORC_TEST_DIR) / "wal/corpus/wal_fuzz";
  std::ifstream in(folder / name, std::ios::binary);
  std::string bytes((std::istreambuf_iterator<char>(in)), std::istreambuf_iterator<char>());
  REQUIRE(!bytes.empty());
  return bytes.substr(1);
}

TEST_CASE("A log written from FORMAT.md is read as it says") {
  LogBench bench;
  bench.disk.SetContent("dir/log.0000000000000000", FromCorpus("life.bin"));
  bench.disk.SetContent("dir/votes.0000000000000007", FromCorpus("votes.bin"));
  bench.disk.SetContent("dir/manifest", FromCorpus("manifest.bin"));
  WriteAheadLog log(&bench.disk, &bench.queue, &bench.queue, bench.options, nullptr);
  REQUIRE(log.Open().ok());
  StoreSink sink;
  const auto found = log.Recover(&sink);
  REQUIRE_MESSAGE(found.ok(), found.status().message());
  CHECK(found->demise == Demise::kProcess);
  CHECK(found->cut_bytes == 0);
  const auto& groups = found->groups;
  REQUIRE(groups.size() == 5);

  const Recovered& three = groups[0].state;
  CHECK(three.self == Member{NodeId(1), Incarnation(1), 4});
  CHECK(three.term == Term(6));  // from the votes file
  CHECK(!three.vote.has_value());
  CHECK(three.checkpoint.index == LogIndex(2));
  CHECK(three.checkpoint.membership.voters.size() == 1);
  REQUIRE(three.entries.size() == 1);
  CHECK(three.entries[0].payload == "three");
  CHECK(sink.stores[GroupId(3)] == std::vector<std::string>{"at 0", "1 one", "2 two"});

  CHECK(groups[1].group == GroupId(4));
  CHECK(groups[1].state.retired);
  CHECK(groups[1].state.term == Term(8));

  CHECK(groups[2].state.checkpoint.index == LogIndex(9));
  REQUIRE(groups[2].state.entries.size() == 1);
  CHECK(groups[2].state.entries[0].payload == "x");

  CHECK(groups[3].group == GroupId(8));  // only its vote is known
  CHECK(groups[3].state.retired);
  CHECK(groups[3].state.vote == Member{NodeId(3), Incarnation(1), 0});

  CHECK(groups[4].state.checkpoint.index == LogIndex(40));
  CHECK(sink.stores[GroupId(9)] == std::vector<std::string>{"state the state", "at 40"});
}

TEST_CASE("A node's file written from FORMAT.md is read as it says") {
  SimDisk disk;
  disk.SetContent("dir/node", FromCorpus("node.bin"));
  const auto folder = NodeFolder::Open(&disk, "dir", [](const std::string&) { return 0; });
  REQUIRE(folder.ok());
  CHECK((*folder)->state() == NodeState{NodeId(11), Incarnation(2), 33, "promised"});
}

TEST_CASE("A node's file of version 2 has key tags, and only they make one") {
  SimDisk disk;
  disk.SetContent("dir/node", FromCorpus("node_tags.bin"));
  const auto folder = NodeFolder::Open(&disk, "dir", [](const std::string&) { return 0; });
  REQUIRE(folder.ok());
  NodeState state = (*folder)->state();
  CHECK(state == NodeState{NodeId(11), Incarnation(2), 33, "promised", "bull:*:"});
  REQUIRE((*folder)->Save(state).ok());
  CHECK(disk.Content("dir/node") == FromCorpus("node_tags.bin"));
  state.key_tags.clear();
  REQUIRE((*folder)->Save(state).ok());
  CHECK(disk.Content("dir/node") == FromCorpus("node.bin"));
}

TEST_CASE("Files of another format version say which server reads them") {
  LogBench bench;
  bench.disk.SetContent("dir/log.0000000000000000", FromCorpus("newer.bin"));
  bench.disk.SetContent("dir/votes.0000000000000007", FromCorpus("votes.bin"));
  for (const char* manifest : {"manifest.bin", "manifest_newer.bin"}) {
    bench.disk.SetContent("dir/manifest", FromCorpus(manifest));
    WriteAheadLog log(&bench.disk, &bench.queue, &bench.queue, bench.options, nullptr);
    StoreSink sink;
    Status status = log.Open();
    if (status.ok()) status = log.Recover(&sink).status();
    REQUIRE(!status.ok());
    CHECK(status.message().find("written by a newer server (format version 2") !=
          std::string::npos);
  }
}

}  // namespace
}  // namespace torc::cluster
