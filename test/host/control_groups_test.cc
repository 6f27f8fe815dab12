#include "host/control_groups.h"

#include <doctest/doctest.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>
#include <string>

namespace torc {
namespace {

// Hierarchies of control groups as the kernel shows them, in a folder of their own.
class FakeHierarchies {
 public:
  FakeHierarchies() {
    char name[] = "/tmp/control_groups_test_XXXXXX";
    REQUIRE(mkdtemp(name) != nullptr);
    root_ = name;
  }
  ~FakeHierarchies() { std::filesystem::remove_all(root_); }
  void Write(const std::string& file, const std::string& text) {
    const std::filesystem::path path = root_ + file;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text << "\n";
  }
  const std::string& root() const { return root_; }

 private:
  std::string root_;
};

TEST_CASE("without limits the whole machine may be used") {
  FakeHierarchies files;
  const ControlGroups groups("0::/a/b\n", files.root());
  CHECK(groups.MemoryLimitBytes() == 0);
  CHECK(groups.CoresWithin(8) == 8);
  files.Write("/a/b/memory.max", "max");
  files.Write("/a/b/cpu.max", "max 100000");
  CHECK(groups.MemoryLimitBytes() == 0);
  CHECK(groups.CoresWithin(8) == 8);
}

TEST_CASE("the lowest limit counts, whichever of the groups around the process has it") {
  FakeHierarchies files;
  const ControlGroups groups("0::/slice/service\n", files.root());
  files.Write("/slice/service/memory.max", "max");
  files.Write("/slice/memory.max", "200000000");
  files.Write("/slice/service/cpu.max", "max 100000");
  files.Write("/slice/cpu.max", "250000 100000");
  CHECK(groups.MemoryLimitBytes() == 200'000'000);
  CHECK(groups.CoresWithin(8) == 3);
  files.Write("/slice/service/memory.max", "100000000");
  files.Write("/slice/service/cpu.max", "50000 100000");
  CHECK(groups.MemoryLimitBytes() == 100'000'000);
  CHECK(groups.CoresWithin(8) == 1);
}

TEST_CASE("the size at which a group is throttled is a limit too") {
  FakeHierarchies files;
  const ControlGroups groups("0::/slice/service\n", files.root());
  files.Write("/slice/service/memory.max", "200000000");
  files.Write("/slice/service/memory.high", "max");
  CHECK(groups.MemoryLimitBytes() == 200'000'000);
  files.Write("/slice/service/memory.high", "150000000");
  CHECK(groups.MemoryLimitBytes() == 150'000'000);
  files.Write("/slice/memory.high", "100000000");
  CHECK(groups.MemoryLimitBytes() == 100'000'000);
}

TEST_CASE("version 1 has a hierarchy for each controller") {
  FakeHierarchies files;
  const ControlGroups groups("4:memory:/slice/service\n2:cpu,cpuacct:/slice\n0::/\n", files.root());
  files.Write("/memory/slice/service/memory.limit_in_bytes", "9223372036854771712");
  files.Write("/memory/slice/memory.limit_in_bytes", "300000000");
  files.Write("/cpu/slice/cpu.cfs_quota_us", "200000");
  files.Write("/cpu/slice/cpu.cfs_period_us", "100000");
  CHECK(groups.MemoryLimitBytes() == 300'000'000);
  CHECK(groups.CoresWithin(8) == 2);
  CHECK(groups.CoresWithin(1) == 1);
  files.Write("/cpu/slice/cpu.cfs_quota_us", "-1");
  CHECK(groups.CoresWithin(8) == 8);
}

TEST_CASE("a container finds its limits at the root, whatever its group is called outside") {
  FakeHierarchies files;
  const ControlGroups groups("0::/docker/0123\n", files.root());
  files.Write("/memory.max", "100000000");
  files.Write("/cpu.max", "100000 100000");
  CHECK(groups.MemoryLimitBytes() == 100'000'000);
  CHECK(groups.CoresWithin(8) == 1);
}

TEST_CASE("a text that says nothing limits nothing") {
  for (const char* text : {"", "max", "100000", "100000 0", "x y", "1 2 3"}) {
    CAPTURE(text);
    FakeHierarchies files;
    files.Write("/cpu.max", text);
    CHECK(ControlGroups("0::/\n", files.root()).CoresWithin(4) == 4);
  }
  CHECK(ControlGroups("nonsense", "/nowhere").CoresWithin(4) == 4);
}

}  // namespace
}  // namespace torc
