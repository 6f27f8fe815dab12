#pragma once

// HotValues: which values are read so often that they are better plain. It counts their reads in
// Entry::heat. Each lap of the sweep takes some off, and more while there are too many hot values.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "store/database.h"
#include "store/pool/pool_rule.h"

namespace torc {

// What Entry::heat means for a plain value. For a packed one it is the count of reads itself.
struct Heat {
  static constexpr uint8_t kFresh = 0;     // no lap has seen it since it was written
  static constexpr uint8_t kUnshrunk = 1;  // it is tried again when there is a new dictionary
  static constexpr uint8_t kStaysPlain = 2;
  static constexpr uint8_t kHot = 3;  // it has kReadsMax, and further reads cost nothing
  static constexpr uint8_t kCold = Entry::kWatchedHeat;  // plus the count of reads
  static constexpr uint8_t kReadsMax = 8;

  static uint8_t OfReads(int reads) {
    return reads >= kReadsMax ? kHot : static_cast<uint8_t>(kCold + reads);
  }
  static int ReadsOf(uint8_t heat) {
    return heat == kHot ? kReadsMax : heat > kCold ? heat - kCold : 0;
  }
};

class HotValues {
 public:
  // The keyspace must outlive it.
  explicit HotValues(Keyspace* keyspace) : keyspace_(keyspace) {}

  struct Room {
    size_t bytes = 0;        // that reads may add by making values plain
    bool is_scarce = false;  // then only up to the share of hot values
  };
  void set_room(Room room) { room_ = room; }

  // Counts a read. True if the value is packed, and has been read often enough to become plain.
  bool CountRead(Entry* entry) const;
  // Takes the room for a packed value to become plain, if there is any.
  bool Admits(DbIndex db, const Entry& packed);

  // --- For the sweep

  void CoolPacked(Entry* packed) const;
  // Cools a plain value. True if it is still hot, and within the share that holds when memory is short.
  bool Keeps(DbIndex db, Entry* plain, bool is_pressed);
  void EndLap(bool is_pressed);

 private:
  struct Tally {
    size_t bytes = 0;
    std::vector<size_t> pool_bytes;
  };

  PoolId PoolOf(DbIndex db, const Entry& entry) const;
  // Adds the bytes, unless the hot values of the keyspace or of the pool have their share already.
  bool Add(PoolId pool, size_t bytes, bool is_scarce, Tally* tally);

  Keyspace* keyspace_;
  Room room_;
  Tally kept_;       // by the lap under way
  Tally known_;      // kept by the last lap, or admitted since
  int cooling_ = 1;  // reads that a lap takes off
  bool is_crowded_ = false;
};

}  // namespace torc
