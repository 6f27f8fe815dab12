// Arbitrary bytes as what another node sends beside the words of its replicas: either refused, or the
// same again after another trip.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "cluster/topology/node_metadata.h"
#include "command/cluster/available_policy.h"
#include "node/transfer/snapshot_transfer.h"
#include "node/wire/call_message.h"
#include "node/wire/compared_range.h"
#include "node/wire/messages.h"
#include "node/wire/partition_state.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  using namespace torc::cluster;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size_bytes);
  if (const auto words = DecodeCopyWords(bytes)) {
    TORC_CHECK(DecodeCopyWords(EncodeCopyWords(*words)) == words, "words about copies come back");
  }
  if (const auto message = DecodeCallMessage(bytes)) {
    TORC_CHECK(DecodeCallMessage(EncodeCallMessage(*message)) == message,
               "a transaction's message comes back");
  }
  if (const auto record = DecodeTxnRecord(bytes)) {
    TORC_CHECK(DecodeTxnRecord(EncodeTxnRecord(*record)) == record, "its record comes back");
  }
  if (const auto interests = DecodeHandedInterests(bytes)) {
    TORC_CHECK(DecodeHandedInterests(EncodeHandedInterests(*interests)) == interests,
               "interests come back");
  }
  if (const auto holds = DecodeHold(bytes)) {
    TORC_CHECK(DecodeHold(EncodeHold(*holds)) == holds, "a hold comes back");
  }
  if (const auto excess = DecodeDiskExcess(bytes)) {
    TORC_CHECK(DecodeDiskExcess(EncodeDiskExcess(*excess)) == excess, "an excess comes back");
  }
  if (const auto wanted = DecodeRoom(bytes)) {
    TORC_CHECK(DecodeRoom(EncodeRoom(*wanted)) == wanted, "a wish for room comes back");
  }
  if (const auto word = DecodeTime(bytes))
    TORC_CHECK(EncodeTime(*word) == bytes, "a time comes back");
  if (const auto flush = DecodeFlushWord(bytes)) {
    TORC_CHECK(DecodeFlushWord(EncodeFlushWord(*flush)) == flush, "a flush comes back");
  }
  if (const auto digest = DecodeDigestWord(bytes))
    TORC_CHECK(EncodeDigestWord(*digest) == bytes, "a digest comes back");
  if (const auto range =
          RangeComparedBy(std::array<std::string_view, 3>{"DEL", "compare", bytes})) {
    const auto [a, b, c] = EffectOf(*range);
    TORC_CHECK(RangeComparedBy(std::array<std::string_view, 3>{a, b, c}) == range,
               "a range comes back");
  }
  if (const auto load = DecodeLoadDetail(bytes)) {
    TORC_CHECK(DecodeLoadDetail(EncodeLoadDetail(*load)) == load, "a load comes back");
  }
  if (const auto node_metadata = DecodeNodeMetadata(bytes)) {
    TORC_CHECK(DecodeNodeMetadata(ShowNodeMetadata({}, *node_metadata).bytes) == node_metadata,
               "a card comes back");
  }
  if (const auto policy = torc::DecodePolicy(bytes, 1)) {
    TORC_CHECK(torc::DecodePolicy(EncodePolicy(*policy), 1) == policy, "a policy comes back");
  }
  if (const auto piece = DecodeTransferPiece(bytes)) {
    std::string again;
    EncodeTransferPiece(*piece, &again);
    const auto read = DecodeTransferPiece(again);
    TORC_CHECK(read.has_value() && read->bytes == piece->bytes, "a piece comes back");
  }
  torc::RdbReader state(bytes);
  if (UnitAssembly units; ReadOpenUnit(&state, &units).ok()) {
    const std::string_view first = units.ReadOpen(0);
    TORC_CHECK(bytes.substr(state.offset() - units.OpenBytes()).starts_with(first),
               "an open unit comes back");
  }
  return 0;
}
