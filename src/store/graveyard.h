#pragma once

// Graveyard: frees what a keyspace has let go of. Flushed databases and large values go in slices,
// so that no client waits for them.

#include <memory>
#include <utility>
#include <vector>

#include "store/database.h"
#include "store/type_ops.h"

namespace torc {

class Graveyard {
 public:
  explicit Graveyard(Keyspace* keyspace) : keyspace_(keyspace) {}

  // Frees flushed databases and dropped large values, about `items_max` entries or elements of them;
  // returns whether any are left.
  bool Reclaim(size_t items_max);
  bool has_garbage() const { return !graveyard_.empty() || !dropped_.empty(); }
  // Whether tables that are gone wait for a snapshot to pass them.
  bool keeps_for_snapshot() const { return !kept_.empty(); }
  size_t pending_reclaim_keys() const { return graveyard_keys_ + dropped_.size(); }
  // Frees an entry that is in no table, by slices if its value is large.
  void Discard(Entry* entry);

  // For Keyspace and its other parts.
  // Lets go of what the entry's value holds: at once, or by slices if it is large.
  void FreeValue(Entry* entry);
  // Both wait until a snapshot that needs them has passed. Their bytes still count in the keyspace.
  // Returns whether Reclaim may begin with the database now.
  bool Bury(std::unique_ptr<Database> database);
  void Bury(PartitionTable table);
  // A database without keys, which a snapshot knows by its address.
  void KeepForSnapshot(std::unique_ptr<Database> database) { kept_.push_back(std::move(database)); }
  void BuryPassed();
  // At the end of the keyspace: frees all that is here, and `live`, at once.
  void FreeAll(std::vector<std::unique_ptr<Database>>& live);

 private:
  size_t ElementsToFree(const Entry& entry) const;
  size_t FreeFlushed(size_t entries_max);

  Keyspace* keyspace_;
  std::vector<std::unique_ptr<Database>> graveyard_;   // flushed, freed by Reclaim
  std::vector<std::unique_ptr<ClonedValue>> dropped_;  // large values, likewise
  std::vector<std::unique_ptr<Database>> kept_;  // flushed, but the snapshot has not passed them
  size_t graveyard_keys_ = 0;
};

}  // namespace torc
