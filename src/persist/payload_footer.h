#pragma once

// What DUMP and FUNCTION DUMP answer ends with the RDB version in two bytes and the CRC64 of all
// before it in eight.

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/buffer.h"
#include "persist/rdb_format.h"
#include "store/entry.h"
#include "store/type_ops.h"

namespace torc {

inline constexpr size_t kPayloadFooterBytes = 10;

// Ends the payload that `out` holds.
void AppendPayloadFooter(Buffer* out, int version = kRdbVersionWritten);
// A value as DUMP returns it: RDB type, value, footer.
void WritePayload(const TypeOps& ops, const Entry& entry, Buffer* out);

enum class PayloadChecksum : uint8_t { kVerified, kIgnored };
constexpr PayloadChecksum ChecksumIf(bool verified) {
  return verified ? PayloadChecksum::kVerified : PayloadChecksum::kIgnored;
}
// Whether the footer is there, of a version that can be read, and the checksum that of the bytes.
// A checksum of 0 means that none was computed.
bool PayloadFooterFits(std::string_view payload, PayloadChecksum checksum);
// Of a payload whose footer fits.
int PayloadVersion(std::string_view payload);

}  // namespace torc
