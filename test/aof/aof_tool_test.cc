#include "aof/aof_tool.h"

#include <doctest/doctest.h>
#include <stdlib.h>

#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "host/system_disk.h"
#include "persist/aof_directory.h"
#include "persist/aof_writer.h"
#include "resp/resp_text.h"

namespace torc {
namespace {

// A log of three synced commands, and the tool with what it prints.
class AofToolBench {
 public:
  AofToolBench() {
    std::string name = (std::filesystem::temp_directory_path() / "torc-tool-XXXXXX").string();
    folder_ = ::mkdtemp(name.data());
    AofDirectory directory(&disk_, {folder_, "appendonly.aof"});
    REQUIRE(directory.Open().ok());
    AofWriter::Options options{.timestamps = true};
    AofWriter writer(&options);
    REQUIRE(writer.Open(directory.AddIncrement().value(), {.id = 7}).ok());
    for (int i = 0; i < 3; ++i) {
      AofBatch batch;
      const std::string key = "key" + std::to_string(i);
      const std::string_view args[] = {"SET", key, "value"};
      AppendRequest(&batch.bytes, args);
      batch.unix_ms = 1000 * (i + 100);
      writer.Add(std::move(batch));
      REQUIRE(writer.Flush().ok());
      REQUIRE(writer.Sync().ok());
      writer.MarkDurable();
    }
    REQUIRE(writer.Flush().ok());
  }
  ~AofToolBench() { std::filesystem::remove_all(folder_); }

  int Run(const AofToolRequest& request, bool answer = false) {
    printed.clear();
    AofTool tool(
        &disk_, [this](const std::string& line) { printed += line + "\n"; },
        [this, answer](const std::string& question) {
          printed += question + "\n";
          return answer;
        });
    return tool.Run(request);
  }
  bool Said(const std::string& text) const { return printed.find(text) != std::string::npos; }
  std::string log() const { return folder_ + "/appendonly.aof.1.incr.aof"; }
  const std::string& folder() const { return folder_; }
  uint64_t size() const { return std::filesystem::file_size(log()); }
  void Shorten(uint64_t bytes) { std::filesystem::resize_file(log(), size() - bytes); }
  void Flip(uint64_t offset) {
    std::string text = ReadSmallFile(&disk_, log(), 1 << 20).value();
    text[offset] = static_cast<char>(text[offset] ^ 1);
    Replace(text);
  }
  void Replace(const std::string& text) {
    auto file = disk_.Open(log(), Disk::Mode::kReplace).value();
    REQUIRE(file->Write(text).value() == text.size());
  }

  std::string printed;

 private:
  SystemDisk disk_;
  std::string folder_;
};

TEST_CASE("the tool describes a good log by its directory, and lists records with their position") {
  AofToolBench bench;
  CHECK(bench.Run({.list_records = true, .path = bench.folder()}) == 0);
  CHECK(bench.Said("checksum fits, 1 increments"));
  CHECK(bench.Said("SET key2 value"));
  CHECK(bench.Said("#TORC:H 1 0000000000000007 0 "));
}

TEST_CASE("the tool repairs nothing unasked") {
  AofToolBench bench;
  bench.Shorten(3);
  const uint64_t size = bench.size();
  CHECK(bench.Run({.path = bench.log()}) == 1);
  CHECK(bench.Said("A torn end"));
  CHECK(bench.Run({.repair = true, .path = bench.log()}, false) == 1);
  CHECK(bench.Said("Nothing was changed."));
  CHECK(bench.size() == size);
  CHECK(bench.Run({.repair = true, .path = bench.log()}, true) == 0);
  CHECK(bench.size() < size);
  CHECK(bench.Run({.path = bench.folder()}) == 0);
}

TEST_CASE("lost data is called lost data, and can still be cut") {
  AofToolBench bench;
  bench.Flip(180);
  CHECK(bench.Run({.path = bench.log()}) == 1);
  CHECK(bench.Said("lost data"));
  CHECK(bench.Run({.repair = true, .assume_yes = true, .path = bench.log()}) == 0);
  CHECK(bench.Run({.path = bench.folder()}) == 0);
}

TEST_CASE("a log is cut at a point in time") {
  AofToolBench bench;
  CHECK(bench.Run({.repair = true, .until_unix_s = 100, .path = bench.log()}, true) == 0);
  CHECK(bench.Run({.list_records = true, .path = bench.folder()}) == 0);
  CHECK(bench.Said("SET key0 value"));
  CHECK_FALSE(bench.Said("SET key1 value"));
}

TEST_CASE("a snapshot with commands behind it, as Redis wrote it before version 7") {
  AofToolBench bench;
  const std::string snapshot = std::string("REDIS0009\xff", 10) + std::string(8, '\0');
  const std::string commands = "*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n";
  bench.Replace(snapshot + commands + commands);
  CHECK(bench.Run({.list_records = true, .path = bench.log()}) == 0);
  CHECK(bench.Said("RDB version 0009, 18 bytes: it has no checksum"));
  CHECK(bench.Said("2 commands up to offset 60"));
  CHECK(bench.Said("INCR n"));
  bench.Replace(snapshot + commands + "*2\r\n$4\r\nIN");
  CHECK(bench.Run({.repair = true, .path = bench.log()}, true) == 0);
  CHECK(bench.size() == snapshot.size() + commands.size());
  bench.Replace("REDIS0009 and nonsense");
  CHECK(bench.Run({.path = bench.log()}) == 1);
  CHECK(bench.Said("damaged"));
}

TEST_CASE("the tool's arguments") {
  using Words = std::vector<std::string>;
  CHECK_FALSE(ParseLogToolRequest(Words{"--port", "1"}).has_value());
  CHECK_FALSE(ParseLogToolRequest(Words{}).has_value());
  const auto request = *ParseLogToolRequest(Words{"--repair-log", "a", "--until", "9", "--yes"});
  REQUIRE(request.ok());
  CHECK(request->repair);
  CHECK(request->until_unix_s == 9);
  CHECK(request->path == "a");
  for (const Words& words :
       {Words{"--check-log"}, Words{"--check-log", "a", "b"}, Words{"--check-log", "a", "--until"},
        Words{"--check-log", "--what"}}) {
    CHECK_FALSE(ParseLogToolRequest(words)->ok());
  }
}

}  // namespace
}  // namespace torc
