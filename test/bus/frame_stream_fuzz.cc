// A stream of bytes as a connection of the bus reads it, in pieces. Tags are mended on the way, so
// that the fuzzer gets behind them.
#include "bus/frame_stream.h"

#include <algorithm>
#include <string>

#include "base/bytes.h"
#include "base/check.h"
#include "base/crc.h"
#include "bus/frame_compressor.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  torc::cluster::FrameCompressor().Expand({reinterpret_cast<const char*>(data), size_bytes});
  using namespace torc;
  using namespace torc::cluster;
  if (size_bytes < 1) return 0;
  const size_t piece_bytes = std::max<size_t>(data[0], 1);
  std::string all(reinterpret_cast<const char*>(data) + 1, size_bytes - 1);
  const FrameIdentity identity{
      .cluster = ClusterTag(7), .self = NodeId(2), .session = SessionId(5)};
  for (size_t at = 0; at < all.size();) {
    const std::string_view rest = std::string_view(all).substr(at);
    const auto head = PeekFrame(rest, identity);
    if (!head || head->frame_bytes > rest.size()) break;
    const std::string_view frame = rest.substr(0, head->frame_bytes - 4);
    StoreLe(all.data() + at + frame.size(), Crc32c(0, frame));
    at += head->frame_bytes;
  }

  FrameSession session(&identity, NodeId());
  FrameStream stream(&identity, &session);
  size_t opened_bytes = 0;
  for (size_t at = 0; at < all.size(); at += piece_bytes) {
    // Where a connection would read to: into the room for the rest of a frame, or elsewhere.
    const std::string_view piece = std::string_view(all).substr(at, piece_bytes);
    const std::span<char> room = stream.ReadTarget();
    const size_t fits = std::min(room.size(), piece.size());
    if (fits > 0) {
      std::copy_n(piece.data(), fits, room.data());
      stream.Add({room.data(), fits});
    }
    if (fits < piece.size()) stream.Add(piece.substr(fits));
    while (const auto frame = stream.Next()) {
      if (frame->opened.verdict == FrameVerdict::kDamaged) return 0;
      if (frame->opened.verdict == FrameVerdict::kOpened) opened_bytes += frame->bytes.size();
    }
    stream.Settle();
    TORC_CHECK(stream.allocated_bytes() <= 64 * (at + piece_bytes) + (64 << 10),
               "a length takes no memory before bytes have arrived");
  }
  TORC_CHECK(opened_bytes <= all.size(), "no more is opened than has arrived");
  return 0;
}
