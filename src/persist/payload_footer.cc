#include "persist/payload_footer.h"

#include "base/bytes.h"
#include "base/crc.h"
#include "persist/rdb_writer.h"

namespace torc {

void AppendPayloadFooter(Buffer* out, int version) {
  char footer[kPayloadFooterBytes];
  StoreLe(footer, static_cast<uint16_t>(version));
  const uint64_t sum = Crc64(Crc64(0, out->view()), {footer, sizeof(uint16_t)});
  StoreLe(footer + sizeof(uint16_t), sum);
  out->Append({footer, sizeof(footer)});
}

void WritePayload(const TypeOps& ops, const Entry& entry, Buffer* out) {
  RdbWriter writer(out);
  const int version = ops.save_whole == nullptr ? 0 : ops.save_whole(entry, writer);
  if (version != 0) return AppendPayloadFooter(out, version);
  writer.U8(ops.rdb_type(entry));
  ops.save(entry, writer);
  AppendPayloadFooter(out);
}

bool PayloadFooterFits(std::string_view payload, PayloadChecksum checksum) {
  if (payload.size() < kPayloadFooterBytes) return false;
  if (!IsRdbVersionRead(PayloadVersion(payload))) return false;
  if (checksum == PayloadChecksum::kIgnored) return true;
  const char* const footer = payload.data() + payload.size() - kPayloadFooterBytes;
  const std::string_view summed = payload.substr(0, payload.size() - sizeof(uint64_t));
  const auto sum = LoadLe<uint64_t>(footer + sizeof(uint16_t));
  return sum == 0 || sum == Crc64(0, summed);
}

int PayloadVersion(std::string_view payload) {
  return LoadLe<uint16_t>(payload.data() + payload.size() - kPayloadFooterBytes);
}

}  // namespace torc
