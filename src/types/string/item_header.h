#pragma once

// ItemHeader: what memcached's clients keep with a value. Only a string that has any of it has the
// encoding kItem, whose bytes are:
//
//   1 byte      bits 0-1 size of the flags, 2 has a CAS, 3 stale, 4 won, 5 fetched
//   0, 1, 2, 4  flags
//   0 or 8      CAS
//   the text
//
// In a packed entry the header is the head (store/packing/packed_entry.h).

#include <cstddef>
#include <cstdint>

#include "base/bytes.h"

namespace torc {

struct ItemHeader {
  // Bits of `marks`, as they are saved and replicated.
  static constexpr uint8_t kIsStale = 1;
  static constexpr uint8_t kIsWon = 2;  // a client has the right to recache the value
  static constexpr uint8_t kAllMarks = kIsStale | kIsWon;

  bool empty() const { return cas == 0 && flags == 0 && marks == 0; }

  uint64_t cas = 0;  // 0: no client has asked for one since the value was written
  uint32_t flags = 0;
  uint8_t marks = 0;
  bool is_fetched = false;  // like the access clock, neither saved nor replicated
};

class StoredItemHeader {
 public:
  static constexpr size_t kBytesMax = 13;

  // Writes the header at `to`, which has room for kBytesMax, and returns its size.
  static size_t Write(const ItemHeader& header, char* to) {
    const int size_code = header.flags > 0xffff ? 3 : header.flags > 0xff ? 2 : header.flags > 0;
    to[0] = static_cast<char>(size_code | (header.cas != 0 ? kHasCasBit : 0) |
                              header.marks << kMarksShift | (header.is_fetched ? kFetchedBit : 0));
    const StoredItemHeader stored(to);
    StoreLe(to + 1, header.flags);
    StoreLe(to + 1 + stored.flag_bytes(), header.cas);
    return stored.size_bytes();
  }
  static void MarkFetched(char* bytes) { bytes[0] = static_cast<char>(bytes[0] | kFetchedBit); }

  explicit StoredItemHeader(const char* bytes) : bytes_(bytes) {}
  size_t size_bytes() const { return 1 + flag_bytes() + (Has(kHasCasBit) ? sizeof(uint64_t) : 0); }
  bool is_fetched() const { return Has(kFetchedBit); }
  ItemHeader Read() const {
    const size_t size = flag_bytes();
    return {.cas = Has(kHasCasBit) ? LoadLe<uint64_t>(bytes_ + 1 + size) : 0,
            .flags = size == 0   ? 0U
                     : size == 1 ? uint32_t{LoadLe<uint8_t>(bytes_ + 1)}
                     : size == 2 ? uint32_t{LoadLe<uint16_t>(bytes_ + 1)}
                                 : LoadLe<uint32_t>(bytes_ + 1),
            .marks = static_cast<uint8_t>(bytes_[0] >> kMarksShift & ItemHeader::kAllMarks),
            .is_fetched = is_fetched()};
  }

 private:
  static constexpr int kHasCasBit = 4;
  static constexpr int kMarksShift = 3;
  static constexpr int kFetchedBit = 32;

  bool Has(int bit) const { return (bytes_[0] & bit) != 0; }
  size_t flag_bytes() const { return size_t{1} << (bytes_[0] & 3) >> 1; }

  const char* bytes_;
};

}  // namespace torc
