#pragma once

// The hash of keys and of everything else that needs a fast one: XXH3 64 with a seed. The server
// seeds it at random, so that clients cannot choose keys that collide; tests and the simulator use
// a fixed seed.

#include <cstdint>
#include <initializer_list>
#include <string_view>

namespace torc {

struct Hash128 {
  uint64_t low = 0;
  uint64_t high = 0;
};
// XXH3 128 of the parts in a row, without a seed: what Redis's is of the same.
Hash128 HashBytes128(std::initializer_list<std::string_view> parts);

// Any thread. Equal bytes and seed give equal hashes on every machine.
uint64_t HashBytes(std::string_view bytes, uint64_t seed);

// Austin Appleby's MurmurHash64A, over little-endian words: what Redis's formats of HyperLogLogs and
// Bloom filters are defined by.
uint64_t Murmur64(std::string_view text, uint64_t seed);

}  // namespace torc
