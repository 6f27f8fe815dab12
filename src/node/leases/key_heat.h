#pragma once

// KeyHeat: finds the keys that are read more than so many times a second, in 6 KB. Each bucket counts one
// key. A read of another key wears that count down, and takes the bucket when nothing is left.

#include <array>
#include <cstdint>

namespace torc::cluster {

class KeyHeat {
 public:
  // Counts a read. Returns true if the key is hot, and then begins its count anew.
  bool Add(uint64_t hash, int64_t now_ms, int64_t reads_per_s) {
    Bucket& bucket = buckets_[hash % buckets_.size()];
    const bool is_old = now_ms < bucket.since_ms || now_ms >= bucket.since_ms + 1000;
    if (bucket.hash != hash && !is_old && --bucket.weight > 0) return false;
    if (bucket.hash != hash || is_old) bucket = {.hash = hash, .since_ms = now_ms};
    bucket.weight += kReadWeight;
    if (++bucket.reads < reads_per_s) return false;
    bucket = {};
    return true;
  }

 private:
  // So that one of several hot keys in a bucket prevails.
  static constexpr int32_t kReadWeight = 4;
  struct Bucket {
    uint64_t hash = 0;
    int64_t since_ms = 0;
    int32_t reads = 0;
    int32_t weight = 0;
  };
  std::array<Bucket, 256> buckets_{};
};

}  // namespace torc::cluster
