// Loading a snapshot with many keys holds the thread for a short time in each step.

#include <doctest/doctest.h>

#include <algorithm>
#include <string>

#include "persist/rdb_loader.h"
#include "support/fake_clock.h"
#include "support/test_shard.h"

namespace torc {
namespace {

size_t TableBytesOf(const Keyspace& keyspace) {
  size_t bytes = 0;
  for (int i = 0; i < keyspace.options().partition_count; ++i) {
    const auto* const table = keyspace.TableOf(DbIndex(0), PartitionId(static_cast<uint16_t>(i)));
    bytes += table == nullptr ? 0 : table->size_bytes();
  }
  return bytes;
}

TEST_CASE("room for the keys that a snapshot announces is made in small steps") {
  using namespace std::string_literals;
  constexpr size_t kAnnounced = 0x100000;
  // One key follows. The padding makes the announcement credible.
  const std::string file = "REDIS0009\xfe\x00\xfb\x80\x00\x10\x00\x00\x00\x00\x01k\x01v\xff"s +
                           std::string(8 * kAnnounced, '\0');
  FakeClock clock;
  const TestShard::Settings settings;
  TestShard server(settings, &clock);
  Keyspace& keyspace = server.shard().keyspace();
  RdbReader reader(file);
  RdbLoader loader(&reader, server.shard().services().process->types, &keyspace,
                   [&](PartitionId) -> Keyspace& { return keyspace; },
                   {.now = server.shard().now()});
  size_t step_bytes_max = 0;
  for (bool has_more = true; has_more;) {
    const size_t bytes_before = TableBytesOf(keyspace);
    has_more = loader.Step(100);
    step_bytes_max = std::max(step_bytes_max, TableBytesOf(keyspace) - bytes_before);
  }
  CHECK(loader.status().ok());
  CHECK(keyspace.KeyCount(DbIndex(0)) == 1);
  CHECK(TableBytesOf(keyspace) > 7 * kAnnounced);
  CHECK(step_bytes_max < TableBytesOf(keyspace) / 10);
}

}  // namespace
}  // namespace torc
