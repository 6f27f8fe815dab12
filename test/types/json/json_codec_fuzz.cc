// JSON documents from hostile bytes.

#include "support/codec_fuzz.h"
#include "types/json/json_type.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  return torc::FuzzCodec(torc::kJsonType, data, size_bytes);
}
