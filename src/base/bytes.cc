#include "base/bytes.h"

namespace torc {

uint64_t ByteReader::LongVarint() {
  uint64_t value = 0;
  for (size_t at = 0; at < rest_.size(); ++at) {
    const auto byte = static_cast<uint8_t>(rest_[at]);
    if (at == 9 && byte > 1) break;
    value |= static_cast<uint64_t>(byte & 0x7f) << (7 * at);
    if (byte >= 0x80) continue;
    rest_.remove_prefix(at + 1);
    return value;
  }
  return Fail<uint64_t>();
}

void ByteWriter::LongVarint(uint64_t value) {
  while (value >= 0x80) {
    U8(static_cast<uint8_t>(value | 0x80));
    value >>= 7;
  }
  U8(static_cast<uint8_t>(value));
}

}  // namespace torc
