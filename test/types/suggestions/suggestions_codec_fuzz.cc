// Suggestions from any bytes.

#include "support/codec_fuzz.h"
#include "types/suggestions/suggestions_type.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  return torc::FuzzCodec(torc::kSuggestionsType, data, size_bytes);
}
