#pragma once

#include <cstddef>
#include <cstdint>

namespace torc {

// A set of shards of one process.
struct ShardSet {
  static constexpr size_t kShardsMax = 64;
  uint64_t bits = 0;

  static constexpr ShardSet One(size_t shard) { return {uint64_t{1} << shard}; }
  static constexpr ShardSet First(size_t count) {
    return {count >= kShardsMax ? ~uint64_t{0} : (uint64_t{1} << count) - 1};
  }
  constexpr bool Contains(ShardSet other) const { return (other.bits & ~bits) == 0; }
  constexpr bool empty() const { return bits == 0; }
  // Only for sets that are not empty.
  size_t front() const { return static_cast<size_t>(__builtin_ctzll(bits)); }
  size_t count() const { return static_cast<size_t>(__builtin_popcountll(bits)); }
  constexpr ShardSet operator|(ShardSet other) const { return {bits | other.bits}; }
  constexpr ShardSet operator-(ShardSet other) const { return {bits & ~other.bits}; }
  constexpr bool operator==(const ShardSet&) const = default;
  template <typename Visit>
  void ForEach(Visit visit) const {
    for (uint64_t left = bits; left != 0; left &= left - 1) {
      visit(static_cast<size_t>(__builtin_ctzll(left)));
    }
  }
};

}  // namespace torc
