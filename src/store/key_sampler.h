#pragma once

// KeySampler: picks keys of a keyspace at random or by deadline, for eviction and RANDOMKEY. Only
// RandomKey picks keys that are on disk.

#include <absl/functional/function_ref.h>

#include <span>
#include <string_view>

#include "store/database.h"
#include "store/s3_fifo.h"
#include "store/sampled_key.h"

namespace torc {

class KeySampler {
 public:
  explicit KeySampler(Keyspace* keyspace) : keyspace_(keyspace) {}

  // Some keys that lie side by side at a random place, each database in proportion to its keys;
  // returns how many were found. With kVolatile only keys with a deadline: none are found where
  // there are none, and rarely where they are very few.
  size_t Sample(KeyScope scope, std::span<SampledKey> out);
  // Shows all keys with a deadline that lie together with the one whose deadline is earliest;
  // returns how many there were.
  size_t SampleEarliest(absl::FunctionRef<void(const SampledKey& key)> show);
  // Whether the sampled entry is still the one of its key. Reads nothing of it before it knows.
  bool StillThere(const SampledKey& key, uint64_t hash) const;
  // The entry in memory whose key has this hash, or null.
  Entry* EntryOfHash(DbIndex db, PartitionId partition, uint64_t hash) const;
  // The key on trial that an arrival of S3-FIFO tells of; its entry is null if it has gone.
  SampledKey FindOnTrial(const S3Fifo::Arrival& arrival) const;
  // Removes a key, with the effect and the event of an eviction.
  void Evict(const SampledKey& key, uint64_t hash);
  // Emits those and counts the key, but removes nothing.
  void EmitEvicted(DbIndex db, std::string_view key);

  // A random live key, each equally likely; null if there is none, or many tries find none alive.
  const Entry* RandomKey(DbIndex db, UnixMs now);
  // Mean milliseconds to live over a sample of the keys with an expiry.
  int64_t AverageTtlMs(DbIndex db, UnixMs now);

 private:
  const Entry* RandomKeyInMemory(DbIndex db, UnixMs now);
  size_t SampleVolatile(std::span<SampledKey> out);

  Keyspace* keyspace_;
};

}  // namespace torc
