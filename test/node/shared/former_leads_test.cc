#include "node/shared/former_leads.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

constexpr PartitionId kLost(0);
constexpr PartitionId kOther(1);

TEST_CASE("a flush reaches what a node has led within the last minute, if that had keys") {
  FormerLeads former(2);
  former.Start(0);
  former.Lost(kLost, FormerLeads::Keys::kSome, 1000);
  former.Lost(kOther, FormerLeads::Keys::kNone, 1000);
  CHECK(former.IsFlushed(kLost, 1060));
  CHECK_FALSE(former.IsFlushed(kLost, 1061));
  CHECK_FALSE(former.IsFlushed(kOther, 1000));
  CHECK(former.MisleadsClient(kOther, 1060));
  CHECK_FALSE(former.MisleadsClient(kOther, 1061));
}

TEST_CASE("a later scan includes a former lead only if some node was being scanned at its loss") {
  FormerLeads former(2);
  former.Start(0);
  former.Lost(kOther, FormerLeads::Keys::kSome, 1000);
  CHECK(former.IsScanned(kOther, 999));
  CHECK_FALSE(former.IsScanned(kOther, 1000));
  former.ScannedElsewhere(1000);
  former.Lost(kLost, FormerLeads::Keys::kSome, 1060);
  CHECK(former.IsScanned(kLost, 1360));
  CHECK_FALSE(former.WasLostDuring(kLost, 1360));
  CHECK_FALSE(former.IsScanned(kLost, 1361));
}

TEST_CASE(
    "a node that has started answers for what is placed there, and for all to an older scan") {
  FormerLeads former(2);
  former.Start(1000);
  CHECK(former.WasLostDuring(kLost, 999));
  former.Recovered();
  former.SetPlacedHere(kLost, true);
  CHECK_FALSE(former.WasLostDuring(kOther, 999));
  CHECK(former.IsFlushed(kLost, 1000));
  CHECK_FALSE(former.IsFlushed(kOther, 1000));
  CHECK_FALSE(former.IsScanned(kOther, 1000));
  CHECK(former.IsScanned(kOther, 999));
}

}  // namespace
}  // namespace torc::cluster
