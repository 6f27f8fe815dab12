#pragma once

// Writes what earlier releases did, from src/node/FORMAT.md.

#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/crc.h"

namespace torc::cluster {

inline std::string FormerSegment(const std::vector<std::string>& batches) {
  std::string bytes = "TORCAVLB";
  ByteWriter out(&bytes);
  out.U32(1);
  out.U64(7);
  out.U32(Crc32c(0, bytes));
  for (const std::string& records : batches) {
    char place[8];
    StoreLe(place, uint64_t{bytes.size()});
    out.U32(static_cast<uint32_t>(records.size()));
    out.U32(Crc32c(Crc32c(0, {place, sizeof(place)}), records));
    out.Bytes(records);
  }
  return bytes;
}

}  // namespace torc::cluster
