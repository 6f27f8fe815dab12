#include "available/shop_sim.h"

#include <doctest/doctest.h>

#include <cstdlib>

namespace torc::available::sim {

TEST_CASE("carts survive kills, cuts and moves, and all owners end up with the same") {
  size_t acknowledged = 0;
  const char* const more = std::getenv("TORC_SEEDS");
  const uint64_t count = more == nullptr ? 40 : std::strtoull(more, nullptr, 10);
  for (uint64_t seed = 1; seed <= count; ++seed) {
    CAPTURE(seed);
    ShopSim sim({.seed = seed, .nodes = 3 + static_cast<int>(seed % 3)});
    CHECK(sim.Play() == "");
    acknowledged += sim.acknowledged();
  }
  CHECK(acknowledged > 250 * count);
}

TEST_CASE("the same seed plays the same trace") {
  ShopSim one({.seed = 7});
  ShopSim same({.seed = 7});
  ShopSim other({.seed = 8});
  one.Play();
  same.Play();
  other.Play();
  CHECK(one.trace() == same.trace());
  CHECK(one.trace() != other.trace());
}

}  // namespace torc::available::sim
