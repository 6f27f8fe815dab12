#include "replication/primary_past.h"

#include <doctest/doctest.h>

#include <string>

#include "base/text.h"

namespace torc {
namespace {

// The replica has followed the history "old" up to 100, until five seconds ago.
bool HasGoneBack(const std::string& fields) {
  const std::string info = "role:master uptime_in_seconds:2 master_replid:new " + fields;
  PrimaryPast past;
  for (const std::string_view line : Split(info, ' ')) past.ReadLine(line);
  return past.HasGoneBack({.history_id = "old", .position = 100, .away_s = 5});
}

TEST_CASE("a primary has gone back if it has restarted empty, or from an older snapshot") {
  CHECK(HasGoneBack("aof_enabled:0"));
  CHECK(HasGoneBack("aof_enabled:1 aof_was_loaded:0"));
  CHECK(HasGoneBack("master_replid2:old second_repl_offset:100"));
}

TEST_CASE("it has not if it has all changes, has taken over, or follows another") {
  CHECK_FALSE(HasGoneBack("master_replid2:old second_repl_offset:101"));
  CHECK_FALSE(HasGoneBack("aof_enabled:1"));
  CHECK_FALSE(HasGoneBack("aof_enabled:0 aof_was_loaded:1"));
  CHECK_FALSE(HasGoneBack("master_replid:old"));
  CHECK_FALSE(HasGoneBack("uptime_in_seconds:600 master_replid2:old second_repl_offset:50"));
  CHECK_FALSE(HasGoneBack("role:slave"));
  CHECK_FALSE(PrimaryPast().HasGoneBack({}));
}

}  // namespace
}  // namespace torc
