// Sketches from hostile bytes, as payloads and as the first chunk of a dump. What is accepted must
// bear being used.

#include <array>

#include "support/codec_fuzz.h"
#include "types/sketch/bloom.h"
#include "types/sketch/count_min.h"
#include "types/sketch/cuckoo.h"
#include "types/sketch/sketch_type.h"
#include "types/sketch/t_digest.h"
#include "types/sketch/top_k.h"

namespace torc {
namespace {

void Use(SketchKind kind, PagedBytes bytes, std::string_view item) {
  SketchEdit edit(&bytes);
  switch (kind) {
    case SketchKind::kBloom:
      TORC_CHECK(BloomAdd(&edit, item) == FilterAdd::kFull || BloomHas(bytes, item), "it is there");
      break;
    case SketchKind::kCuckoo:
      TORC_CHECK(CuckooAdd(&edit, item) == FilterAdd::kFull || CuckooDelete(&edit, item),
                 "it is there");
      break;
    case SketchKind::kCountMin:
      TORC_CHECK(CountMinAdd(&edit, item, 1) == CountMinOf(bytes, item), "it is counted");
      break;
    case SketchKind::kTopK:
      if (TopKHasRoom(bytes, item.size())) TopKAdd(&edit, {{item, 3}});
      TORC_CHECK(IsSoundTopK(bytes) && TopKItems(bytes).size() <= kTopKMax, "it stays sound");
      break;
    case SketchKind::kTDigest: {
      TDigestAdd(&edit, std::array{1.0, -1e308});
      const Distribution seen(bytes);
      TORC_CHECK(seen.ValueAt(seen.count() / 2) <= seen.max() && seen.WeightBelow(0.5) >= 0,
                 "it has estimates");
    }
  }
}

}  // namespace
}  // namespace torc

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  using namespace torc;  // NOLINT(google-build-using-namespace)
  if (size_bytes == 0) return 0;
  const std::string_view text(reinterpret_cast<const char*>(data) + 1, size_bytes - 1);
  if (const auto bloom = BloomFromDescription(text)) Use(SketchKind::kBloom, *bloom, text);
  Entry* const entry = LoadFuzzed(kSketchType, static_cast<uint8_t>(RdbType::kModule), text);
  if (entry == nullptr) return 0;
  Use(SketchKindOf(*entry), SketchBytesOf(*entry), text);
  DeleteFuzzed(kSketchType, entry);
  return FuzzCodec(kSketchType, data, size_bytes);
}
