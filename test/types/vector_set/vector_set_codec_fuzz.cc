// Vector sets from hostile bytes.

#include "support/codec_fuzz.h"
#include "types/vector_set/vector_set_type.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  return torc::FuzzCodec(torc::kVectorSetType, data, size_bytes);
}
