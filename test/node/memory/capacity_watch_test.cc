#include "node/memory/capacity_watch.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

constexpr size_t kGib = size_t{1} << 30;

TEST_CASE(
    "what the cluster can hold is said once, and again when it is "
    "another amount") {
  CapacityWatch watch;
  CapacityWatch::Figures figures{
      .data_bytes_max = 15 * kGib, .node_bytes_max = 10 * kGib, .copies = 2};
  const auto first = watch.Look(figures);
  REQUIRE(first.has_value());
  CHECK(first->text.find("15.00G of data: 2 copies of each key, maxmemory 10.00G") !=
        std::string::npos);
  CHECK_FALSE(first->is_warning);
  CHECK_FALSE(watch.Look(figures).has_value());
  figures.data_bytes_max = 20 * kGib;
  CHECK(watch.Look(figures).has_value());
  figures.node_bytes_max = 0;
  CHECK(watch.Look(figures)->text.find("maxmemory is not set") == 0);
}

TEST_CASE("a node without a share says nothing of what the cluster can hold") {
  CHECK_FALSE(CapacityWatch().Look({.node_bytes_max = kGib, .copies = 3}).has_value());
}

TEST_CASE("a node that is almost full says so once, unless it evicts") {
  CapacityWatch watch;
  CapacityWatch::Figures figures{
      .data_bytes_max = kGib, .node_bytes_max = kGib, .copies = 3, .may_evict = true};
  (void)watch.Look(figures);
  figures.node_bytes = kGib / 100 * 91;
  CHECK_FALSE(watch.Look(figures).has_value());
  figures.may_evict = false;
  const auto warning = watch.Look(figures);
  REQUIRE(warning.has_value());
  CHECK(warning->is_warning);
  CHECK(warning->text.find('9') == 0);
  figures.node_bytes = kGib / 100 * 85;
  CHECK_FALSE(watch.Look(figures).has_value());
  figures.node_bytes = kGib / 100 * 95;
  CHECK_FALSE(watch.Look(figures).has_value());
  figures.node_bytes = kGib / 2;
  CHECK_FALSE(watch.Look(figures).has_value());
  figures.node_bytes = kGib / 100 * 95;
  CHECK(watch.Look(figures).has_value());
}

}  // namespace
}  // namespace torc::cluster
