#include "cluster/health/report_exchange.h"

#include <doctest/doctest.h>

#include <array>

namespace torc::cluster {
namespace {

constexpr std::array<NodeId, 1> kOnlyFirst = {NodeId(1)};
constexpr std::array<NodeId, 1> kOnlySecond = {NodeId(2)};

NodeReport SomeReport() {
  return {.ailment = Ailment::kFullDisk,
          .is_whole = true,
          .is_diskless = true,
          .on_quorum_loss = OnQuorumLoss::kEmpty,
          .safe = {GroupId(0), GroupId(16383)},
          .at_risk = {kTopologyGroup},
          .voters = {NodeId(1), NodeId(UINT64_MAX)},
          .needed = {NodeId(1)},
          .unserved = {{GroupId(3), 2, UnservedGroup::Copy::kDamaged, Term(8), LogIndex(900)}}};
}

// Returns how many reports were sent.
size_t Exchange(ReportExchange* first, ReportExchange* second, MonoUs now) {
  size_t count = 0;
  const auto send = [&](ReportExchange* from, NodeId id, ReportExchange* to, NodeId peer) {
    for (const auto& [receiver, message] : from->Due(std::array{peer}, now)) {
      ++count;
      from->Receive(peer, *to->Receive(id, message, now), now);
    }
  };
  send(first, NodeId(1), second, NodeId(2));
  send(second, NodeId(2), first, NodeId(1));
  return count;
}

TEST_CASE("reports and orders survive their bytes, and no part of them is taken for one") {
  std::string bytes;
  EncodeReport({.own = {5, 6}, .held = {7, 8}, .report = SomeReport()}, &bytes);
  CHECK(DecodeReport(bytes)->report == SomeReport());
  for (size_t size = 0; size < bytes.size(); ++size) {
    const auto part = DecodeReport(bytes.substr(0, size));
    CHECK((!part.has_value() || !part->report.has_value()));
  }
  const std::vector<RecoveryOrder> orders = {{SomeReport().unserved[0], 3}};
  bytes.clear();
  EncodeRecoveryOrders(orders, &bytes);
  CHECK(DecodeRecoveryOrders(bytes) == orders);
  CHECK(!DecodeRecoveryOrders(bytes + "x").has_value());
  bytes.back() = 2;  // no new generation
  CHECK(!DecodeRecoveryOrders(bytes).has_value());
}

TEST_CASE("only orders that drop a copy are longer than earlier releases expect") {
  std::vector<RecoveryOrder> orders(2, {SomeReport().unserved[0], 3});
  std::string plain;
  EncodeRecoveryOrders(orders, &plain);
  orders[1].drops_copy = true;
  std::string bytes;
  EncodeRecoveryOrders(orders, &bytes);
  CHECK(bytes == plain + '\0' + '\1');
  CHECK(DecodeRecoveryOrders(bytes) == orders);
  CHECK(!DecodeRecoveryOrders(plain + '\1').has_value());
}

TEST_CASE("a report is sent when it changes, and again to a peer that has lost it") {
  ReportExchange first(11);
  ReportExchange second(22);
  CHECK(Exchange(&first, &second, MonoUs(0)) == 2);
  CHECK(Exchange(&first, &second, MonoUs(1'000'000)) == 0);
  first.SetOwn(SomeReport());
  CHECK(Exchange(&first, &second, MonoUs(2'000'000)) == 1);
  CHECK(*second.Of(NodeId(1)) == SomeReport());
  second.Forget(NodeId(1));
  CHECK(second.Of(NodeId(1)) == nullptr);
  Exchange(&first, &second, MonoUs(3'000'000));
  Exchange(&first, &second, MonoUs(4'000'000));
  REQUIRE(second.Of(NodeId(1)) != nullptr);
  CHECK(*second.Of(NodeId(1)) == SomeReport());
}

TEST_CASE("a late report does not take the place of a newer one") {
  ReportExchange first(11);
  ReportExchange second(22);
  const ReportMessage late = first.Due(kOnlySecond, MonoUs(0)).at(0).second;
  first.SetOwn(SomeReport());
  Exchange(&first, &second, MonoUs(1'000'000));
  second.Receive(NodeId(1), late, MonoUs(1'000'000));
  CHECK(*second.Of(NodeId(1)) == SomeReport());
}

TEST_CASE("a report that was on its way is no answer to a renewed one") {
  ReportExchange first(11);
  ReportExchange second(22);
  Exchange(&first, &second, MonoUs(0));
  second.SetOwn(SomeReport());
  const ReportMessage on_its_way = second.Due(kOnlyFirst, MonoUs(1'000'000)).at(0).second;
  const uint64_t number = first.Renew();
  first.Receive(NodeId(2), on_its_way, MonoUs(1'000'000));
  CHECK(!first.HasAnswered(NodeId(2), number));
  Exchange(&first, &second, MonoUs(2'000'000));
  CHECK(first.HasAnswered(NodeId(2), number));
}

TEST_CASE("the epoch follows a report that is otherwise as it was") {
  NodeReport report = SomeReport();
  std::string plain;
  EncodeReport({.own = {5, 6}, .report = report}, &plain);
  report.epoch = Epoch(70'000);
  std::string bytes;
  EncodeReport({.own = {5, 6}, .report = report}, &bytes);
  CHECK(bytes.starts_with(plain));
  CHECK(DecodeReport(bytes)->report == report);
}

TEST_CASE("the load follows the epoch, and is refused beyond its limits") {
  NodeReport report = SomeReport();
  const auto encoded = [&] {
    std::string bytes;
    EncodeReport({.own = {5, 6}, .report = report}, &bytes);
    return bytes;
  };
  const std::string plain = encoded();
  const ReportedLoad most{.threads = ReportedLoad::kThreadsMax,
                          .cpu_percent = 100 * ReportedLoad::kThreadsMax,
                          .limit_bytes = ReportedLoad::kBytesMax,
                          .evicts = true,
                          .balances = false};
  report.load = most;
  CHECK(encoded().starts_with(plain + '\0'));
  CHECK(DecodeReport(encoded())->report == report);
  report.faulty = {{GroupId(3), 7}};
  CHECK(DecodeReport(encoded() + "later")->report == report);
  for (const ReportedLoad& wrong :
       {ReportedLoad{.threads = 0}, ReportedLoad{.threads = ReportedLoad::kThreadsMax + 1},
        ReportedLoad{.cpu_percent = 101},
        ReportedLoad{.used_bytes = ReportedLoad::kBytesMax + 1}}) {
    report.load = wrong;
    CHECK(!DecodeReport(encoded()).has_value());
  }
}

TEST_CASE("a peer that never answers is asked seldom") {
  ReportExchange exchange(22);
  size_t sent = 0;
  for (int64_t us = 0; us < 60'000'000; us += 100'000) {
    sent += exchange.Due(kOnlyFirst, MonoUs(us)).size();
  }
  CHECK(sent > 10);
  CHECK(sent < 30);
}

}  // namespace
}  // namespace torc::cluster
