#include "node/wire/call_message.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

TEST_CASE("a transaction's message comes back, and no part of one is taken for one") {
  const KeptEvent event{EventClass::kHash, "hset", "key", DbIndex(3), {"field"}};
  const CallMessage message{
      .kind = CallMessage::Kind::kRun,
      .id = {UINT64_MAX, 2},
      .partition = PartitionId(1023),
      .serial = 4,
      .may_wait = true,
      .then = CallMessage::Then::kPrepare,
      .now = UnixMs(1'800'000'000'000),
      .locks = {.keys = {{"key", LockMode::kExclusive}}, .whole = LockMode::kShared},
      .steps = {{.protocol = 3, .args = {"HSET", "key", "field", ""}, .events = {{event}}}},
      .voided = {1, 300}};
  const std::string bytes = EncodeCallMessage(message);
  CHECK((DecodeCallMessage(bytes) == message));
  CHECK(!DecodeCallMessage(bytes + '\0').has_value());
  for (size_t size = 0; size < bytes.size(); ++size) {
    CHECK(!DecodeCallMessage(bytes.substr(0, size)).has_value());
  }
}

TEST_CASE("an intent of format 1, as logs and checkpoints have it, is read") {
  using std::string_view_literals::operator""sv;
  constexpr std::string_view kBytes = "\1\7\x09\1\5\1\2\2\3DEL\1k\1g\3del\1k\2\0\x08\0"sv;
  const TxnRecord intent{
      .id = {7, 9},
      .primary = PartitionId(5),
      .effects = {{DbIndex(2), {"DEL", "k"}, {{EventClass::kGeneric, "del", "k", DbIndex(2)}}, 8}}};
  CHECK((DecodeTxnRecord(kBytes) == intent));
  CHECK(EncodeTxnRecord(intent) == kBytes);
}

TEST_CASE("a count that the bytes do not hold is refused at once") {
  CHECK(!DecodeKeyList(std::string("\1\1\1\xff\xff\xff\xff\xff\xff\xff\x7f")).has_value());
}

TEST_CASE("handed waiters follow the watches, whose bytes are those of earlier releases") {
  HandedInterests handed{.watches = {{{2, 3}, DbIndex(4), "k", true}}};
  CHECK(EncodeHandedInterests(handed) == "\1\1\2\3\4\1k\1");
  CHECK(DecodeHandedInterests("\1\1\2\3\4\1k\1") == handed);
  handed.waiters = {{{5, 6}, DbIndex(0), "jobs", {NodeId(UINT64_MAX), 3}}};
  CHECK(DecodeHandedInterests(EncodeHandedInterests(handed)) == handed);
}

}  // namespace
}  // namespace torc::cluster
