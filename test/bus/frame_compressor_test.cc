#include "bus/frame_compressor.h"

#include <doctest/doctest.h>

#include <string>

#include "base/rng.h"

namespace torc::cluster {
namespace {

TEST_CASE("a frame is compressed only if it gets shorter, and comes back as it was") {
  FrameCompressor compressor;
  Rng rng(1);
  std::string noise;
  while (noise.size() < 5000) noise += static_cast<char>(rng.Next());
  for (const std::string& plain : {std::string(), std::string(100, 'x'), noise})
    CHECK(compressor.Compress({FrameKind::kTransfer, plain}).payload.data() == plain.data());
  const std::string longest(kFramePayloadMax, 'x');
  const auto sent = compressor.Compress({FrameKind::kTransfer, longest});
  CHECK(sent.kind == FrameKind::kCompressed);
  const auto back = compressor.Expand(sent.payload);
  REQUIRE(back.has_value());
  CHECK(back->kind == FrameKind::kTransfer);
  CHECK((back->payload == longest));
}

TEST_CASE("a compressed frame that is cut, nested or too long is refused") {
  FrameCompressor compressor;
  const auto compressed = [&](FrameKind kind, size_t bytes) {
    return std::string(compressor.Compress({kind, std::string(bytes, 'x')}).payload);
  };
  const std::string whole = compressed(FrameKind::kGossip, 1000);
  for (size_t size = 0; size < whole.size(); ++size)
    CHECK(!compressor.Expand(whole.substr(0, size)));
  CHECK(!compressor.Expand(whole + "x"));
  CHECK(!compressor.Expand(compressed(FrameKind::kHello, 1000)));
  CHECK(!compressor.Expand(compressed(FrameKind::kCompressed, 1000)));
  CHECK(!compressor.Expand(compressed(FrameKind::kGossip, kFramePayloadMax + 1)));
}

TEST_CASE("a compressed frame of version 4 is understood") {
  using std::string_view_literals::operator""sv;
  FrameCompressor compressor;
  const auto frame = compressor.Expand("\x02\x28\xb5\x2f\xfd\x20\x05\x2b\x00\x00x"sv);
  REQUIRE(frame.has_value());
  CHECK(frame->kind == FrameKind::kReplication);
  CHECK(std::string(frame->payload) == "xxxxx");
}

}  // namespace
}  // namespace torc::cluster
