#include "available/packed_map.h"

#include <doctest/doctest.h>

#include <map>
#include <string>

#include "base/rng.h"

namespace torc::available {

TEST_CASE("a packed map is a sorted map, and tells where each record goes") {
  Rng rng(1);
  PackedMap map;
  std::map<std::string, std::string> model;
  std::map<std::string, const PackedMap::Block*> blocks;
  const auto on_moved = [&](std::string_view name, const PackedMap::Block* from,
                            const PackedMap::Block* to) {
    REQUIRE(std::exchange(blocks[std::string(name)], to) == from);
  };
  for (uint64_t step = 0; step < 30'000; ++step) {
    std::string name(rng.Below(20) == 0 ? 900 : rng.Below(2) * 28, 'k');
    for (uint64_t i = rng.Below(7); i > 0; --i) name += "\0a\xff"[rng.Below(3)];
    const PackedMap::Place place = map.Find(name);
    REQUIRE(place.is_found == model.contains(name));
    if (place.is_found) REQUIRE(place.value == model[name]);
    // It grows and shrinks in turn.
    if (rng.Below(10) < (step / 5000 % 2 == 0 ? 8 : 1)) {
      model[name].assign(rng.Below(rng.Below(50) == 0 ? 2000 : 30), static_cast<char>(step));
      map.Put(place, name, model[name], on_moved);
    } else if (place.is_found) {
      map.Erase(place, name);
      model.erase(name);
      blocks.erase(name);
    }
    REQUIRE(map.size() == model.size());
    if (step % 50 != 0) continue;
    const std::string prefix = name.substr(0, rng.Below(name.size() + 1));
    auto next = model.lower_bound(name);
    map.ForEachFrom(
        name, prefix.size(),
        [&](std::string_view found, std::string_view value, const auto& block) {
          REQUIRE((next != model.end() && found == next->first && found.starts_with(prefix)));
          REQUIRE((value == next->second && &block == blocks[next->first]));
          ++next;
          return true;
        });
    REQUIRE((next == model.end() || !next->first.starts_with(prefix)));
  }
}

}  // namespace torc::available
