// Batches and their bytes; the membership an entry carries; the log's own rules.
#include "cluster/wire/replication_codec.h"

#include <doctest/doctest.h>

#include "base/rng.h"

namespace torc::cluster {
namespace {

MessageBatch Sample() {
  MessageBatch batch{NodeId(1), NodeId(2), {}};
  Membership membership;
  membership.version = 3;
  membership.epoch = Epoch(9);
  membership.voters = {{NodeId(1), Incarnation(1), 0}, {NodeId(2), Incarnation(5), 3}};
  membership.learners = {{NodeId(3), Incarnation(1), 2}};
  RaftMessage append;
  append.kind = RaftMessage::Kind::kAppend;
  append.group = GroupId(7);
  append.from = membership.voters[0];
  append.to = membership.voters[1];
  append.term = Term(300);
  append.index = LogIndex(1'000'000);
  append.index_term = Term(299);
  append.commit = LogIndex(999'999);
  append.round = Round(77);
  append.entries.push_back({Term(300), LogEntry::Kind::kNoOp, {}, ""});
  append.entries.push_back({Term(300), LogEntry::Kind::kEffects, Epoch(9), "SET a b"});
  append.entries.push_back(
      {Term(300), LogEntry::Kind::kMembership, Epoch(9), EncodeMembership(membership)});
  batch.messages.push_back(append);
  RaftMessage beat;
  beat.kind = RaftMessage::Kind::kHeartbeatReply;
  beat.from = append.from;
  beat.to = append.to;
  beat.yes = beat.quiesce = true;
  batch.messages.push_back(beat);
  return batch;
}

TEST_CASE("a batch survives its bytes") {
  const MessageBatch batch = Sample();
  std::string bytes;
  EncodeBatch(batch, &bytes);
  const std::optional<MessageBatch> twin = DecodeBatch(NodeId(1), NodeId(2), bytes);
  REQUIRE(twin.has_value());
  CHECK(twin->messages == batch.messages);
}

TEST_CASE("the unit origin and sequence that the format allows an entry are skipped") {
  std::string bytes;
  EncodeBatch(Sample(), &bytes);
  bytes.replace(bytes.find("SET a b") - 2, 1, "\x05\x06");
  CHECK(DecodeBatch(NodeId(1), NodeId(2), bytes).value().messages == Sample().messages);
}

TEST_CASE("a heartbeat in a batch is small") {
  MessageBatch batch = Sample();
  batch.messages.erase(batch.messages.begin());
  std::string bytes;
  EncodeBatch(batch, &bytes);
  CHECK(bytes.size() <= 40);
}

TEST_CASE("a batch cut short anywhere, or longer than it says, is refused") {
  std::string bytes;
  EncodeBatch(Sample(), &bytes);
  for (size_t n = 0; n < bytes.size(); ++n) {
    CHECK_FALSE(DecodeBatch(NodeId(1), NodeId(2), bytes.substr(0, n)).has_value());
  }
  CHECK_FALSE(DecodeBatch(NodeId(1), NodeId(2), bytes + "x").has_value());
}

TEST_CASE("damaged batches are refused or read as something whole, never worse") {
  std::string bytes;
  EncodeBatch(Sample(), &bytes);
  Rng rng(5);
  for (int i = 0; i < 20'000; ++i) {
    std::string damaged = bytes;
    damaged[rng.Below(damaged.size())] = static_cast<char>(rng.Next());
    const auto batch = DecodeBatch(NodeId(1), NodeId(2), damaged);
    if (!batch.has_value()) continue;
    std::string again;
    EncodeBatch(*batch, &again);
    CHECK(DecodeBatch(NodeId(1), NodeId(2), again)->messages == batch->messages);
  }
}

TEST_CASE("counts beyond their limits are refused before anything is reserved") {
  CHECK_FALSE(DecodeBatch(NodeId(1), NodeId(2), "\x01\xff\xff\xff\xff\x0f").has_value());
  Membership crowd;
  for (uint64_t n = 0; n <= Membership::kMembersMax; ++n) {
    crowd.voters.push_back({NodeId(n + 1), Incarnation(1), 0});
  }
  CHECK_FALSE(DecodeMembership(EncodeMembership(crowd)).has_value());
  crowd.voters.pop_back();
  CHECK(DecodeMembership(EncodeMembership(crowd)) == crowd);
}

TEST_CASE("a log forgets the membership and the bytes of what is cut off") {
  Membership first;
  first.voters = {{NodeId(1), Incarnation(1), 0}};
  Membership second = first;
  second.version = 1;
  second.voters.push_back({NodeId(2), Incarnation(1), 0});
  ReplicatedLog log(LogIndex(0), Term(0), first);
  log.Append({Term(1), LogEntry::Kind::kEffects, {}, "a"});
  log.Append({Term(1), LogEntry::Kind::kMembership, {}, EncodeMembership(second)});
  log.Append({Term(1), LogEntry::Kind::kEffects, {}, "bc"});
  CHECK(log.membership() == second);
  CHECK(log.MembershipAt(LogIndex(1)) == first);
  log.TruncateFrom(LogIndex(2));
  CHECK(log.membership() == first);
  CHECK(log.size_bytes() == 1);
}

TEST_CASE("a trimmed log still knows the term of its base and the membership in force there") {
  Membership first;
  Membership second;
  second.version = 1;
  ReplicatedLog log(LogIndex(0), Term(0), first);
  log.Append({Term(1), LogEntry::Kind::kMembership, {}, EncodeMembership(second)});
  log.Append({Term(2), LogEntry::Kind::kEffects, {}, "a"});
  log.Append({Term(3), LogEntry::Kind::kEffects, {}, "b"});
  log.TrimTo(LogIndex(2));
  CHECK(log.base_index() == LogIndex(2));
  CHECK(log.TermAt(LogIndex(2)) == Term(2));
  CHECK(log.Matches(LogIndex(2), Term(2)));
  CHECK_FALSE(log.Matches(LogIndex(1), Term(1)));
  CHECK(log.membership() == second);
  CHECK(log.last_index() == LogIndex(3));
}

}  // namespace
}  // namespace torc::cluster
