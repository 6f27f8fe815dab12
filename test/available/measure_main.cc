// available_measure [keys]: what repair costs two owners of so many keys that differ in some of them.

#include <cstdio>
#include <cstdlib>
#include <string>

#include "available/few_nodes.h"

int main(int argc, char** argv) {
  const int keys = argc > 1 ? std::atoi(argv[1]) : 1'000'000;
  torc::available::FewNodes pair;
  for (int i = 0; i < keys; ++i) {
    pair.keys(0).Set("cart:" + std::to_string(i), std::string(100, 'v'));
    if (i % 10'000 == 0) pair.Deliver();
  }
  pair.Deliver();
  std::printf("%d keys of 100 bytes, %.0f bytes of memory each\n", keys,
              static_cast<double>(pair.node(0).table().size_bytes()) / keys);
  std::printf("| differing | bytes on the wire | ticks of 0.1 s |\n|---|---|---|\n");
  for (int differing = 0; differing <= keys / 10; differing = differing == 0 ? 1 : differing * 10) {
    for (int i = 0; i < differing; ++i) {
      const auto key = static_cast<uint64_t>(i) * 7919 % static_cast<uint64_t>(keys);
      pair.keys(static_cast<size_t>(i % 2))
          .Set("cart:" + std::to_string(key), std::string(100, 'w'));
    }
    pair.LoseFrames();
    size_t bytes = 0;
    int ticks = 0;
    do {
      bytes += pair.Tick();
      ++ticks;
    } while (!pair.Equal() || ticks < 10);
    std::printf("| %d | %zu | %d |\n", differing, bytes, ticks);
  }
  return 0;
}
