#include "node/wire/typed_calls.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

using CallKind = CallMessage::Kind;

// `released` is the message as all releases so far send it.
template <typename Call>
void CheckTravelsAs(const Call& call, const CallMessage& released) {
  CHECK(EncodeCallMessage(Pack(call)) == EncodeCallMessage(released));
  Call arrived;
  REQUIRE(Unpack(DecodeCallMessage(EncodeCallMessage(released)).value(), &arrived));
  CHECK(arrived == call);
}

template <typename Call>
bool IsTaken(CallMessage message) {
  Call call;
  return Unpack(std::move(message), &call);
}

TEST_CASE("calls for listeners keep their bytes") {
  CheckTravelsAs(RelayedEvents{{"channel", "set"}},
                 {.kind = CallKind::kEvents, .answers = {"channel", "set"}});
  CheckTravelsAs(
      ChangedKeys{7, true, {{ClientId(12), "key"}}},
      {.kind = CallKind::kChanged, .serial = 7, .has_effects = true, .answers = {"12", "key"}});
  CheckTravelsAs(MonitorLine{"line"}, {.kind = CallKind::kMonitored, .answers = {"line"}});
  CheckTravelsAs(
      WaitRenewal{PartitionId(3), 7, {1, 2}},
      {.kind = CallKind::kRenewWaits, .id = {7, 0}, .partition = PartitionId(3), .voided = {1, 2}});
  CheckTravelsAs(RedirectedKeys{ClientId(9), "keys"},
                 {.kind = CallKind::kRedirected, .serial = 9, .answers = {"keys"}});
}

TEST_CASE("calls about a lease keep their bytes") {
  const PartitionId partition(3);
  const DbIndex db(2);
  const TxnId lease{4, 5};
  const Step named{.db = db, .args = {"key"}};
  const Step read{.db = db, .protocol = 3, .args = {"GET", "key"}};
  CheckTravelsAs(
      KeyLeaseAsk{partition, db, "key", 8, {read}},
      {.kind = CallKind::kLeaseAsk, .partition = partition, .serial = 8, .steps = {named, read}});
  CheckTravelsAs(KeyLeaseGrant{db, "key", 8, lease, 600, {"$1\r\nv\r\n"}},
                 {.kind = CallKind::kLeaseGrant,
                  .id = lease,
                  .serial = 8,
                  .steps = {{.db = db, .number = 600, .args = {"key"}}},
                  .answers = {"$1\r\nv\r\n"}});
  CheckTravelsAs(
      KeyLeaseRevoke{{partition, db, "key", lease}},
      {.kind = CallKind::kLeaseRevoke, .id = lease, .partition = partition, .steps = {named}});
  CheckTravelsAs(
      KeyLeaseReturn{{partition, db, "key", lease}},
      {.kind = CallKind::kLeaseReturn, .id = lease, .partition = partition, .steps = {named}});
}

TEST_CASE("calls about keys that were read keep their bytes") {
  CheckTravelsAs(WarmKeys{PartitionId(3), {{DbIndex(1), {"a", "b"}}}},
                 {.kind = CallKind::kReadKeys,
                  .partition = PartitionId(3),
                  .steps = {{.db = DbIndex(1), .args = {"a", "b"}}}});
  CheckTravelsAs(TouchedKeys{{{.hash = 5, .db = 6, .partition = 7, .was_missed = 1}}},
                 {.kind = CallKind::kTouched,
                  .answers = {std::string("\5\0\0\0\0\0\0\0\6\0\0\0\7\0\1\0", 16)}});
}

TEST_CASE("a call that lacks a field is not taken") {
  CHECK(!IsTaken<RelayedEvents>({.answers = {"channel"}}));
  CHECK(!IsTaken<ChangedKeys>({.answers = {"12"}}));
  CHECK(!IsTaken<MonitorLine>({}));
  CHECK(!IsTaken<RedirectedKeys>({.answers = {"a", "b"}}));
  CHECK(!IsTaken<KeyLeaseAsk>({}));
  CHECK(!IsTaken<KeyLeaseGrant>({.steps = {Step()}}));
  CHECK(!IsTaken<KeyLeaseRevoke>({}));
}

}  // namespace
}  // namespace torc::cluster
