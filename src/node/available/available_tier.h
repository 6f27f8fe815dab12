#pragma once

// AvailableTier: the values of available keys in the disk tier (store/tier/README.md). Names and
// versions stay in memory, so comparing with other nodes reads nothing.

#include <cstdint>
#include <functional>
#include <string_view>

#include "node/available/available_values.h"
#include "store/tier/keyspace_tier.h"

namespace torc::cluster {

class AvailableTier {
 public:
  // Both must outlive it, and the values have no keys yet. `wake` asks for a Turn, from any thread.
  AvailableTier(AvailableValues* values, Tier* tier, std::function<void()> wake);

  Spiller& spiller() { return tier_->spiller(); }
  bool is_crowded() const { return tier_->reads().is_crowded(); }

  bool has_news() const { return tier_->reads().has_finished(); }
  bool is_reading() const { return tier_->reads().has_jobs(); }
  // Acts on reads that have ended. True if a shard has waited for one.
  bool Turn();
  // Expiry and eviction.
  void Tick();
  // Brings all values into memory and erases their rows, which depend on the hash seed.
  void LoadAll();

  // --- These begin to read what is needed of the disk
  ColdReads::Need NeedOf(DbIndex db, const Command& command, Argv argv);
  // True: the frame should wait for a later turn.
  bool Awaits(const available::Message& message);
  // The next piece of a snapshot.
  bool AwaitsSnapshot(available::ItemTable::Cursor cursor, size_t bytes_goal);

 private:
  // Whether a command can run although the key's value could not be read. May give the value up.
  bool RunsWithout(DbIndex db, const KeyRef& key, ValueNeed need);
  bool AwaitsValueOf(std::string_view name);

  AvailableValues* values_;
  KeyspaceTier* tier_;
  uint64_t noted_bytes_ = 0;  // of Tier::AddAvailableBytes
};

}  // namespace torc::cluster
