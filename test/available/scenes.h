#pragma once

// Short scenes with a few nodes, for rules that random shops seldom meet. The tests play them, and so
// does the search for planted bugs.

#include <span>
#include <string>

namespace torc::available {

struct Scene {
  const char* rule;
  std::string (*play)();  // what was wrong, or nothing
};
std::span<const Scene> Scenes();

}  // namespace torc::available
