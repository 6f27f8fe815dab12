#include "node/driver/group_desk.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace torc::cluster {
namespace {

using Kind = ToShard::Kind;

std::string Text(const std::vector<ToShard>& letters) {
  std::string text;
  for (const ToShard& letter : letters) {
    static constexpr const char* kNames[] = {
        "apply",     "clear",     "install",   "lead", "pause",      "resume",  "follow", "undo>",
        "committed", "keptbyall", "readsdone", "save", "checkpoint", "message", "picture"};
    text += (text.empty() ? "" : " ") + std::string(kNames[static_cast<size_t>(letter.kind)]);
    if (letter.kind == Kind::kUndoAfter || letter.kind == Kind::kCommitted ||
        letter.kind == Kind::kKeptByAll) {
      text += std::to_string(letter.number);
    }
  }
  return text;
}

TEST_CASE("units are agreed on by the places they got in the log") {
  GroupDesk desk(PartitionId(3));
  std::vector<ToShard> out;
  desk.Lead(Term(2), &out);
  CHECK(desk.Accepts(Term(2)));
  CHECK_FALSE(desk.Accepts(Term(1)));
  desk.Appended(10, LogIndex(5));
  desk.Appended(12, LogIndex(7));
  desk.Committed(LogIndex(4), &out);
  desk.Committed(LogIndex(6), &out);
  desk.Committed(LogIndex(7), &out);
  CHECK(Text(out) == "lead committed10 committed12");
  CHECK(out[1].partition == PartitionId(3));
}

TEST_CASE("a shard hears when all copies have what it waits for") {
  GroupDesk desk(PartitionId(0));
  std::vector<ToShard> out;
  desk.Lead(Term(2), &out);
  desk.Appended(10, LogIndex(5));
  desk.Appended(12, LogIndex(7));
  desk.AwaitAll(10, LogIndex(4));
  desk.AwaitAll(12, LogIndex(4));
  desk.Committed(LogIndex(7), &out);
  desk.KeptByAll(LogIndex(4), &out);
  CHECK(Text(out) == "lead committed12");
  desk.KeptByAll(LogIndex(6), &out);
  CHECK(desk.awaits_all());
  desk.KeptByAll(LogIndex(7), &out);
  CHECK(Text(out) == "lead committed12 keptbyall10 keptbyall12");
  CHECK_FALSE(desk.awaits_all());
  // What was agreed on before it asked is not beyond what was agreed on then.
  desk.AwaitAll(12, LogIndex(7));
  CHECK(desk.awaits_all());
  desk.Yield(&out);
  CHECK_FALSE(desk.awaits_all());
}

TEST_CASE("the next reign's letters wait until the shard has stopped") {
  GroupDesk desk(PartitionId(0));
  std::vector<ToShard> out;
  desk.Lead(Term(2), &out);
  desk.Appended(10, LogIndex(5));
  desk.Yield(&out);
  CHECK_FALSE(desk.Accepts(Term(2)));
  desk.Committed(LogIndex(5), &out);
  CHECK(Text(out) == "lead follow");
  desk.Stopped(&out);
  CHECK(Text(out) == "lead follow undo>10 committed10");
}

TEST_CASE("only a shard that leads is told to pause") {
  GroupDesk desk(PartitionId(0));
  std::vector<ToShard> out;
  desk.Pause(true, &out);
  CHECK(out.empty());
  desk.Lead(Term(2), &out);
  desk.Pause(true, &out);
  desk.Pause(false, &out);
  CHECK(Text(out) == "lead pause resume");
}

TEST_CASE("what another primary replaced is taken back") {
  GroupDesk desk(PartitionId(0));
  std::vector<ToShard> out;
  desk.Lead(Term(2), &out);
  desk.Appended(10, LogIndex(5));
  desk.Appended(11, LogIndex(6));
  desk.Yield(&out);
  desk.Stopped(&out);
  desk.Lost(LogIndex(6));
  desk.StoreStep({.kind = StoreStep::Kind::kReload,
                  .group = GroupId(0),
                  .first = {},
                  .last = {},
                  .checkpoint = {}},
                 nullptr, nullptr, &out);
  desk.Committed(LogIndex(6), &out);
  CHECK(Text(out) == "lead follow undo>11 undo>10 committed10");
}

}  // namespace
}  // namespace torc::cluster
