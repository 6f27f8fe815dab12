#include "store/packing/hot_values.h"

#include <algorithm>
#include <utility>

#include "store/keyspace.h"
#include "store/packing/packed_entry.h"

namespace torc {

bool HotValues::CountRead(Entry* entry) const {
  // Beside those that the next lap takes off. To pack a value again costs about four unpackings.
  constexpr int kReadsToBecomePlain = 3;
  constexpr int kPackedReadsMax = 15;
  if (!entry->is_packed()) {
    entry->set_heat(Heat::OfReads(Heat::ReadsOf(entry->heat()) + 1));
    return false;
  }
  entry->set_heat(static_cast<uint8_t>(std::min(entry->heat() + 1, kPackedReadsMax)));
  return entry->heat() >= cooling_ + kReadsToBecomePlain;
}

PoolId HotValues::PoolOf(DbIndex db, const Entry& entry) const {
  const KeyspacePools& pools = keyspace_->pools();
  return pools.active() ? pools.IdOf(db, entry.key()) : kDefaultPool;
}

bool HotValues::Add(PoolId pool, size_t bytes, bool is_scarce, Tally* tally) {
  // By Zipf's law that many have 60 % of the reads of a full cache of rows, and cost it 5 % of its keys.
  constexpr size_t kHotPart = 16;
  if (tally->pool_bytes.size() <= pool) tally->pool_bytes.resize(pool + size_t{1});
  bool has_share = is_scarce && tally->bytes + bytes > keyspace_->usage().data_bytes() / kHotPart;
  if (const KeyspacePools& pools = keyspace_->pools(); pools.active()) {
    const KeyspacePools::Pool& own = pools.all()[pool];
    has_share |= pools.TotalOf(pool).bytes > own.ceiling_bytes / 4 * 3 &&
                 std::cmp_greater((tally->pool_bytes[pool] + bytes) * kHotPart, own.own.bytes);
  }
  is_crowded_ |= has_share;
  if (has_share) return false;
  tally->bytes += bytes;
  tally->pool_bytes[pool] += bytes;
  return true;
}

bool HotValues::Admits(DbIndex db, const Entry& packed) {
  const size_t bytes = PlainBytesOf(packed);
  if (bytes > room_.bytes) return false;
  const PoolId pool = PoolOf(db, packed);
  if (const KeyspacePools& pools = keyspace_->pools(); pools.active()) {
    const int64_t ceiling_bytes = pools.all()[pool].ceiling_bytes;
    if (pools.TotalOf(pool).bytes + static_cast<int64_t>(bytes) >
        ceiling_bytes - ceiling_bytes / 32)
      return false;
  }
  if (!Add(pool, bytes, room_.is_scarce, &known_)) return false;
  room_.bytes -= bytes;
  return true;
}

void HotValues::CoolPacked(Entry* packed) const {
  if (packed->heat() != 0)
    packed->set_heat(static_cast<uint8_t>(std::max(packed->heat() - cooling_, 0)));
}

bool HotValues::Keeps(DbIndex db, Entry* plain, bool is_pressed) {
  const int reads = Heat::ReadsOf(plain->heat());
  if (reads < cooling_) return false;
  plain->set_heat(Heat::OfReads(reads - cooling_));
  return Add(PoolOf(db, *plain), keyspace_->usage().EntryBytes(*plain), is_pressed, &kept_);
}

void HotValues::EndLap(bool is_pressed) {
  known_ = std::exchange(kept_, {});
  const int change = std::exchange(is_crowded_, false) && is_pressed ? 1 : -1;
  cooling_ = std::clamp<int>(cooling_ + change, 1, Heat::kReadsMax);
}

}  // namespace torc
