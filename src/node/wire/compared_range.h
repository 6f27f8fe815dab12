#pragma once

// ComparedRange: the keys of which every copy of a partition takes a digest, when it comes to a certain
// entry of the log. That entry's effect deletes keys of kSystemDb that never exist (node/FORMAT.md), so it
// does nothing for a release that does not know it.

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "store/keyspace.h"

namespace torc::cluster {

struct ComparedRange {
  uint64_t number = 0;    // names the comparison
  uint64_t seed_tag = 0;  // SeedTagOf the leader's keyspace: with another seed, hashes differ
  DbIndex db{};
  // Positions in the order of hashes; an empty range compares only the number of keys.
  uint64_t first = 0;
  uint64_t end = 0;
  // Hashes of the keys that are too large to be read in one go, ascending. Their lengths are compared.
  std::vector<uint64_t> large{};
  bool operator==(const ComparedRange&) const = default;
};

uint64_t SeedTagOf(const Keyspace& keyspace);
// The arguments of the effect, and back; nothing for any other effect in kSystemDb.
std::array<std::string, 3> EffectOf(const ComparedRange& range);
std::optional<ComparedRange> RangeComparedBy(std::span<const std::string_view> effect);

struct RangeDigest {
  uint64_t digest = 0;               // of the range's keys, and of partition_key_count
  uint64_t partition_key_count = 0;  // in all databases but kSystemDb
  uint64_t key_count = 0;
  uint64_t size_bytes = 0;
};
// Blocks for rows that have not been read ahead. Nothing if some cannot be read.
std::optional<RangeDigest> DigestOfRange(const Keyspace& keyspace, PartitionId partition,
                                         const ComparedRange& range);

}  // namespace torc::cluster
