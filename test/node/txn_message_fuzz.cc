// Any bytes as a call between shards or a transaction's record, and as the unit of a log entry: either refused,
// or encoded again in no more bytes, which decode to the same.
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/check.h"
#include "node/wire/call_message.h"
#include "node/wire/typed_calls.h"
#include "node/wire/unit_codec.h"

namespace torc::cluster {
namespace {

template <typename T>
void CheckCodec(std::string_view bytes, std::optional<T> (*decode)(std::string_view),
                std::string (*encode)(const T&)) {
  const std::optional<T> value = decode(bytes);
  if (!value) return;
  const std::string encoded = encode(*value);
  TORC_CHECK(encoded.size() <= bytes.size(), "nothing is made up");
  const std::optional<T> again = decode(encoded);
  TORC_CHECK(again.has_value() && encode(*again) == encoded, "the same bytes come back");
  if constexpr (std::equality_comparable<T>) TORC_CHECK(again == value, "and the same value");
  TORC_CHECK(!decode(encoded + '\0'), "a byte too many is noticed");
  TORC_CHECK(!decode(encoded.substr(0, encoded.size() - 1)), "and so is a missing one");
}

template <typename... Calls>
void CheckTypedCalls(std::string_view bytes) {
  const auto check = [&](auto call) {
    std::optional<CallMessage> message = DecodeCallMessage(bytes);
    if (!message || message->kind != call.kKind || !Unpack(*std::move(message), &call)) return;
    decltype(call) again;
    TORC_CHECK(Unpack(Pack(call), &again) && again == call, "a call comes back as it was packed");
  };
  (check(Calls()), ...);
}

void CheckUnit(std::string_view bytes) {
  UnitView unit;
  if (!unit.Decode(bytes) || unit.effects.empty()) return;
  UnitEncoder encoder;
  for (const UnitEffect& effect : unit.effects) {
    TORC_CHECK(effect.arg_count > 0, "an effect names a command");
    encoder.Add(effect.db, unit.Args(effect));
  }
  if (encoder.size_bytes() > kWholeUnitBytesMax) return;
  UnitView again;
  TORC_CHECK(again.Decode(encoder.bytes()), "a unit that was written can be read");
  TORC_CHECK(again.args == unit.args && again.effects.size() == unit.effects.size(),
             "and is the same");
}

}  // namespace
}  // namespace torc::cluster

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  using namespace torc::cluster;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size_bytes);
  CheckCodec(bytes, DecodeCallMessage, EncodeCallMessage);
  CheckCodec(bytes, DecodeTxnRecord, EncodeTxnRecord);
  CheckCodec(bytes, DecodeHandedInterests, EncodeHandedInterests);
  CheckCodec(bytes, DecodeKeyList, EncodeKeyList);
  CheckCodec(bytes, DecodePartitionAnswers, EncodePartitionAnswers);
  CheckCodec(bytes, DecodeNodeFigures, EncodeNodeFigures);
  CheckTypedCalls<RelayedEvents, ChangedKeys, MonitorLine, RedirectedKeys, KeyLeaseAsk,
                  KeyLeaseGrant, KeyLeaseRevoke, KeyLeaseReturn, WarmKeys, TouchedKeys>(bytes);
  CheckUnit(bytes);
  return 0;
}
