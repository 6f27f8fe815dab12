// available_planted_bugs [--seeds N] [--at-least N]: plants each bug of available/planted_bug.h, checks
// the rules of merging, plays shops and scenes until one goes wrong, and prints what was found.

#include <cstdio>
#include <cstdlib>
#include <iterator>
#include <string>
#include <string_view>

#include "available/merge_rules.h"
#include "available/planted_bug.h"
#include "available/scenes.h"
#include "available/shop_sim.h"

namespace torc::available {
namespace {

constexpr const char* kNames[] = {
    "none",
    "last writer wins: a merge forgets concurrent values",
    "removed comes back: a merge takes values that were removed here",
    "seen not merged: a merge keeps its own version vector",
    "tally of smaller count: a merge keeps the older sum of a writer",
    "tally added twice: a merge adds sums of the same writer",
    "cleared forgotten: a merge forgets how much of a sum was deleted",
    "dot used twice: a writer starts to count from one after a restart",
    "sent before logged: a client has its answer before the log has the write",
    "handed back to one: a guest is dropped when one owner has it",
    "handed back unasked: a guest is dropped when its owners were asked",
    "changed while handed back: a guest is dropped although it has changed since",
    "repair one way: who compares sends, and asks for nothing",
    "repair skips deleted: deletions are not compared",
    "forgotten unconfirmed: a deletion is forgotten when one node has it",
    "no stand-in: nobody is asked in the place of an owner that is away",
    "answer counted twice: an answer that comes twice counts for two nodes",
    "stored before logged: a node says that it has a write before its log does",
    "read repairs not: a read leaves a copy that is behind as it is",
};
static_assert(std::size(kNames) == static_cast<size_t>(AvailableBug::kCount));

// What was seen to be wrong, and by what.
std::string Find(uint64_t seeds) {
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    const std::string broken = BrokenMergeRule(seed);
    if (!broken.empty()) return "merge " + std::to_string(seed) + ": " + broken;
  }
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    sim::ShopSim sim({.seed = seed, .nodes = 3 + static_cast<int>(seed % 3)});
    const std::string wrong = sim.Play();
    if (!wrong.empty()) return "seed " + std::to_string(seed) + ": " + wrong;
  }
  for (const Scene& scene : Scenes()) {
    const std::string wrong = scene.play();
    if (!wrong.empty()) return "scene: " + wrong;
  }
  return {};
}

int Run(uint64_t seeds, int at_least) {
  int found = 0;
  for (size_t bug = 0; bug < std::size(kNames); ++bug) {
    Plant(static_cast<AvailableBug>(bug));
    const std::string sign = Find(bug == 0 ? seeds / 4 : seeds);
    std::printf("| %s | %s |\n", kNames[bug], sign.empty() ? "-" : sign.c_str());
    std::fflush(stdout);
    if (bug == 0 && !sign.empty()) return 1;
    found += sign.empty() ? 0 : 1;
  }
  std::printf("%d of %zu found\n", found, std::size(kNames) - 1);
  return found >= at_least ? 0 : 1;
}

}  // namespace
}  // namespace torc::available

int main(int argc, char** argv) {
  uint64_t seeds = 200;
  int at_least = 0;
  for (int i = 1; i + 1 < argc; i += 2) {
    const std::string_view name = argv[i];
    if (name == "--seeds") seeds = std::strtoull(argv[i + 1], nullptr, 10);
    if (name == "--at-least") at_least = std::atoi(argv[i + 1]);
  }
  return torc::available::Run(seeds, at_least);
}
