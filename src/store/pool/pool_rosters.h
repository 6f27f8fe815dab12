#pragma once
// PoolRosters: the hashes of the keys of rare pools, for eviction. A sample of all keys would look at
// thousands to find five of a pool that has one key in a thousand.
//
// A pool gets a roster when it first has to give while it is rare, and loses it after a minute without
// that. A walk in slices lists the keys that it has; later ones are listed as they come. Keys that have
// gone are dropped when they are met. A roster takes about 20 bytes for each key.

#include <absl/container/btree_set.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "store/keyspace.h"

namespace torc {

class PoolRosters {
 public:
  explicit PoolRosters(Keyspace* keyspace) : keyspace_(keyspace) {}

  // As KeySampler::Sample, for one pool. While is_listing() it may find no key although there are some.
  size_t Sample(PoolId pool, KeyScope scope, std::span<SampledKey> out);
  bool is_listing() const { return laps_left_ > 0; }

  // --- For KeyspacePools

  bool Has(PoolId pool) const { return pool < rosters_.size() && rosters_[pool] != nullptr; }
  // The entry need not be in its table yet.
  void Add(PoolId pool, DbIndex db, const KeyRef& key, const Entry& entry);
  // Keys have come without Add.
  void NoteUnlisted();
  // Returns is_listing().
  bool ListSome(size_t entries_max);
  void DropUnused();

 private:
  struct Listed {
    uint64_t hash = 0;
    DbIndex db{};
    PartitionId partition{};

    auto operator<=>(const Listed&) const = default;
  };
  struct Roster {
    KeyScope scope{};
    UnixMs used_at{};
    absl::btree_set<Listed> keys{};
  };

  // Null unless the key exists, and is in that pool and scope.
  Entry* EntryOf(const Listed& listed, PoolId pool, KeyScope scope) const;
  // Drops some keys that have gone.
  void Weed(PoolId pool, Roster* roster);

  Keyspace* keyspace_;
  std::vector<std::unique_ptr<Roster>> rosters_;  // by pool
  KeyspacePartitions::WalkPlace place_;
  int laps_left_ = 0;
};

}  // namespace torc
