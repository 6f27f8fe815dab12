#include "node/available/available_files.h"

#include <doctest/doctest.h>

#include <set>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/small_file.h"
#include "node/available/former_segment.h"
#include "node/available/mode_survey.h"
#include "node/available/vnode.h"
#include "persist/sim_disk.h"
#include "persist/work_queue.h"
#include "support/fake_clock.h"
#include "support/test_shard.h"

namespace torc::cluster {
namespace {

using KeySet = std::set<std::string>;

// One process, up to its first turn.
struct LoneStart final : RecoverySink {
  LoneStart(SimDisk* disk, const std::string& prefix, uint64_t boot = 7, uint64_t seed = 41,
            uint64_t former_bytes = 0)
      : log(disk, &queue, &queue, {.directory = "d", .boot_id = {}, .boot = boot},
            [](auto, auto) {}) {
    port.wake = [] {};
    node.Attach(std::array{&port});
    status = log.Open();
    if (status.ok()) status = log.Recover(this).status();
    if (status.ok())
      status = files.Start({disk, "d/available", &log, boot, former_bytes, {prefix}, {}, seed});
  }
  Vnode& vnode() { return node.VnodeOf(0, {}); }
  KeySet Keys() {
    KeySet keys;
    for (uint16_t slot = 0; slot < kSlotCount; ++slot) {
      for (const auto& [db, key] : vnode().KeysIn(Slot(slot))) {
        if (vnode().values().Has({key, db})) keys.insert(key);
      }
    }
    return keys;
  }
  available::Dot Set(const std::string& key) {
    vnode().values().WriterOf({key}).Set(available::Kind::kString, {}, std::string(100, 'v'));
    REQUIRE(log.AppendAvailable(vnode().coordinator().TakeOutput().log));
    return node.items().partitions[node.items().IndexOf(KeySlot(key))].last_write;
  }

  Status OnClear(GroupId) override { return {}; }
  Status OnState(GroupId, std::string_view) override { return {}; }
  Status OnInstall(GroupId, const Checkpoint&) override { return {}; }
  Status OnEntry(GroupId, LogIndex, const LogEntry&) override { return {}; }
  bool OnAvailable(uint64_t boot, std::string_view records) override {
    return files.Replay(boot, records, {});
  }

  FakeClock clock;
  TestShard shard{{}, &clock};
  ShardPort port;
  InlineWorkQueue queue;
  AvailableNode node{"shop", *shard.shard().services().process, nullptr};
  AvailableFiles files{&node};
  WriteAheadLog log;
  Status status;
};

// In its last segment a key is deleted and forgotten.
void WriteFormerFolder(SimDisk* disk) {
  std::vector<std::string> segments(3);
  available::Item item;
  item.Write({{available::WriterId(9), available::WriteCount(1)}, available::Stamp(1), {}, "v"});
  const auto name = [](const char* key) {
    return available::MakeName({key}, available::Kind::kString, {});
  };
  PutItemRecord(name("cart:1"), item, &segments[0]);
  PutItemRecord(name("cart:gone"), item, &segments[1]);
  PutItemRecord(name("cart:2"), item, &segments[2]);
  available::PutDropRecord(name("cart:gone"), &segments[2]);
  for (size_t i = 0; i < segments.size(); ++i)
    REQUIRE(ReplaceWholeFile(disk, "d/available", "log." + std::to_string(i + 9),
                             FormerSegment({segments[i]}))
                .ok());
}

}  // namespace

TEST_CASE("the log of an earlier release is converted, wherever that is interrupted") {
  Rng rng(1);
  bool has_failed = true;
  for (uint64_t step = 0; has_failed; ++step) {
    CAPTURE(step);
    SimDisk disk;
    WriteFormerFolder(&disk);
    disk.FailCall(step / 2, Status::IoError("interrupted"));
    const Status first = LoneStart(&disk, "cart:").status;
    has_failed = !disk.failure_is_due();
    REQUIRE((has_failed || first.ok()));
    disk.FailCall(UINT32_MAX, {});
    if (step % 2 == 0) disk.LosePower(rng);
    REQUIRE(LoneStart(&disk, "cart:").status.message() == "");
    disk.LosePower(rng);
    REQUIRE(disk.List("d/available")->empty());
    REQUIRE(LoneStart(&disk, "cart:").Keys() == KeySet{"cart:1", "cart:2"});
    REQUIRE(LogFolder(&disk, "d").ReadManifest()->has_available);
  }
}

TEST_CASE("a missing log of an earlier release is reported, unless it was converted") {
  const auto is_reported = [](SimDisk* disk) {
    std::string logged;
    SetLogSink([&](LogLevel, std::string_view text) { logged += text; });
    CHECK(LoneStart(disk, "cart:", 7, 41, 100).status.ok());
    SetLogSink(nullptr);
    return logged.find("clusterdir is damaged") != std::string::npos;
  };
  SimDisk empty;
  CHECK(is_reported(&empty));
  SimDisk disk;
  WriteFormerFolder(&disk);
  CHECK_FALSE(is_reported(&disk));
  REQUIRE(ReplaceWholeFile(&disk, "d/available", "log.11", FormerSegment({})).ok());
  CHECK_FALSE(is_reported(&disk));
}

TEST_CASE("a node writes on under its name, unless the machine has restarted") {
  SimDisk disk;
  const available::Dot first = LoneStart(&disk, "cart:").Set("cart:1");
  CHECK(LoneStart(&disk, "cart:", 7, 43).Set("cart:1") ==
        available::Dot{first.writer, first.count + 1});
  CHECK(LoneStart(&disk, "cart:", 8, 45).Set("cart:1").writer != first.writer);
}

TEST_CASE("without available keys the log keeps its first format") {
  SimDisk disk;
  CHECK_FALSE(LoneStart(&disk, "").node.is_open());
  CHECK_FALSE(LogFolder(&disk, "d").ReadManifest()->has_available);
}

TEST_CASE("a policy that was adopted holds after a restart, whatever the configuration says") {
  SimDisk disk;
  AvailablePolicy policy = {.version = 2, .rules = {{.prefix = "count:"}}};
  REQUIRE(LoneStart(&disk, "cart:").files.Adopt(policy).ok());
  LoneStart(&disk, "cart:").Set("count:1");
  LoneStart lone(&disk, "");
  REQUIRE(lone.status.ok());
  CHECK(*lone.node.orders().policy == policy);
  policy.next.emplace();
  const Keyspace& strong = lone.shard.shard().keyspace();
  CHECK(ModeSurvey(policy)
            .Step(strong, strong, lone.vnode().values().keyspace())
            .value_or("")
            .starts_with("has the available key 'count:1' in database 0"));
}

TEST_CASE("available keys are found after the hash seed has changed") {
  SimDisk disk;
  LoneStart lone(&disk, "cart:");
  KeySet keys;
  for (int i = 0; i < 40; ++i) lone.Set(*keys.insert("cart:" + std::to_string(i)).first);
  lone.shard.options().keyspace.hash_seed = 77;
  lone.node.Follow(lone.shard.options());
  CHECK(lone.Keys() == keys);
}

TEST_CASE("a node does not start without the prefix of a key that it has") {
  SimDisk disk;
  LoneStart(&disk, "cart:").Set("cart:1");
  for (const char* prefix : {"count:", ""})
    CHECK(LoneStart(&disk, prefix).status.message().find("available key 'cart:1'") !=
          std::string::npos);
}

}  // namespace torc::cluster
