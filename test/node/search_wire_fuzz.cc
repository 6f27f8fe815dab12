// What nodes send one another about a query: whatever is read can be written and read again.

#include "base/check.h"
#include "node/wire/search_wire.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  using namespace torc::cluster;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size_bytes);
  if (const auto request = DecodeRoundRequest(bytes)) {
    const std::string again = EncodeRoundRequest(*request);
    TORC_CHECK(EncodeRoundRequest(DecodeRoundRequest(again).value()) == again, "a request stays");
  }
  if (const auto answer = DecodeSearchAnswer(bytes)) {
    const std::string again = EncodeSearchAnswer(*answer);
    TORC_CHECK(EncodeSearchAnswer(DecodeSearchAnswer(again).value()) == again, "an answer stays");
  }
  if (const auto cursor = DecodeCursorRequest(bytes)) {
    const std::string again = EncodeCursorRequest(*cursor);
    TORC_CHECK(EncodeCursorRequest(DecodeCursorRequest(again).value()) == again, "a call stays");
  }
  return 0;
}
