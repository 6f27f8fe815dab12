#include "node/wire/call_message.h"

#include <concepts>
#include <limits>
#include <type_traits>

#include "base/bytes.h"

namespace torc::cluster {
namespace {

constexpr uint8_t kTxnFormat = 1;

// Each structure names its fields once, in their order on the wire, for both directions.
template <typename T, typename Of>
concept Like = std::same_as<std::remove_const_t<T>, Of>;

void Fields(auto& io, Like<TxnId> auto& v) {
  io(v.origin, v.number);
}
void Fields(auto& io, Like<KeptEvent> auto& v) {
  io(v.event_class, v.name, v.key, v.db, v.parts);
}
void Fields(auto& io, Like<KeptEffect> auto& v) {
  io(v.db, v.args, v.events, v.client);
}
void Fields(auto& io, Like<std::pair<std::string, LockMode>> auto& v) {
  io(v.first, v.second);
}
void Fields(auto& io, Like<LockRequest> auto& v) {
  io(v.keys, v.whole);
}
void Fields(auto& io, Like<TxnPart> auto& v) {
  io(v.partition, v.term, v.index, v.effects);
}
void Fields(auto& io, Like<Step> auto& v) {
  io(v.op, v.db, v.protocol, v.no_touch, v.is_nested, v.checks_memory);
  io(v.client, v.number, v.args, v.events);
}
void Fields(auto& io, Like<CallMessage> auto& v) {
  io(v.kind, v.id, v.partition, v.other, v.serial, v.from.shard, v.copies);
  if (v.kind == CallMessage::Kind::kRun) io(v.is_first, v.may_wait, v.then, v.now, v.locks);
  if (v.kind == CallMessage::Kind::kRun || v.kind == CallMessage::Kind::kNodeCall ||
      v.kind >= CallMessage::Kind::kLeaseAsk)
    io(v.steps);
  if (v.kind == CallMessage::Kind::kDecide) io(v.secondaries);
  if (v.kind <= CallMessage::Kind::kDecide || v.kind == CallMessage::Kind::kRenewWaits)
    io(v.voided);
  if (v.kind > CallMessage::Kind::kNodeCall) io(v.verdict, v.has_effects, v.answers);
  if (v.kind == CallMessage::Kind::kReadAnswer) io(v.age_us, v.hit_count);
  io.Last(v.parts);
}
void Fields(auto& io, Like<TxnRecord> auto& v) {
  io(v.id, v.primary, v.effects, v.secondaries);
  io.Last(v.parts);
}
void Fields(auto& io, Like<HandedWatch> auto& v) {
  io(v.id, v.db, v.key, v.existed);
}
void Fields(auto& io, Like<HandedWaiter> auto& v) {
  io(v.id, v.db, v.key, v.client.node, v.client.shard);
}
void Fields(auto& io, Like<HandedInterests> auto& v) {
  io(v.watches);
  io.Last(v.waiters);
}
void Fields(auto& io, Like<KeyList> auto& v) {
  io(v.next, v.seen, v.keys);
}
void Fields(auto& io, Like<PartitionAnswer> auto& v) {
  io(v.partition, v.answer);
}
void Fields(auto& io, Like<NodeFigures::Database> auto& v) {
  io(v.db, v.keys, v.expires, v.average_ttl_ms);
}
void Fields(auto& io, Like<NodeFigures> auto& v) {
  io(v.partitions_led, v.blocked_clients, v.databases);
}

template <typename T>
concept Scalar = std::is_integral_v<T> || std::is_enum_v<T>;
template <typename T>
concept Strong = Like<T, DbIndex> || Like<T, PartitionId> || Like<T, UnixMs> || Like<T, Term> ||
    Like<T, LogIndex> || Like<T, NodeId>;

constexpr uint64_t GreatestOf(bool /*type*/) {
  return 1;
}
constexpr uint64_t GreatestOf(CallMessage::Kind /*type*/) {
  return CallMessage::kKindCount - 1;
}
constexpr uint64_t GreatestOf(CallMessage::Verdict /*type*/) {
  return static_cast<uint64_t>(CallMessage::Verdict::kTooLarge);
}
constexpr uint64_t GreatestOf(CallMessage::Then /*type*/) {
  return static_cast<uint64_t>(CallMessage::Then::kPrepare);
}
constexpr uint64_t GreatestOf(Step::Op /*type*/) {
  return static_cast<uint64_t>(Step::Op::kAvailable);
}
constexpr uint64_t GreatestOf(LockMode /*type*/) {
  return static_cast<uint64_t>(LockMode::kExclusive);
}
constexpr uint64_t GreatestOf(WriteCopies /*type*/) {
  return static_cast<uint64_t>(WriteCopies::kAll);
}
constexpr uint64_t GreatestOf(EventClass /*type*/) {
  return INT8_MAX;
}
template <std::integral T>
constexpr uint64_t GreatestOf(T /*type*/) {
  return static_cast<uint64_t>(std::numeric_limits<T>::max());
}

class FieldWriter {
 public:
  explicit FieldWriter(std::string* out) : writer_(out) {}
  void operator()(const auto&... fields) { (Put(fields), ...); }
  // A list at the very end, which is left out if it is empty.
  void Last(const auto& items) {
    if (!items.empty()) Put(items);
  }

 private:
  void Put(const std::string& text) { writer_.Blob(text); }
  template <typename T>
  void Put(const std::vector<T>& items) {
    writer_.Varint(items.size());
    for (const T& item : items) Put(item);
  }
  template <typename T>
  void Put(const std::optional<T>& value) {
    Put(value.has_value());
    if (value.has_value()) Put(*value);
  }
  template <typename T>
  void Put(const T& value) {
    if constexpr (Scalar<T>) {
      writer_.Varint(static_cast<uint64_t>(value));
    } else if constexpr (Strong<T>) {
      Put(value.value());
    } else {
      Fields(*this, value);
    }
  }

  ByteWriter writer_;
};

class FieldReader {
 public:
  explicit FieldReader(std::string_view bytes) : reader_(bytes) {}
  void operator()(auto&... fields) { (Take(fields), ...); }
  void Last(auto& items) {
    if (reader_.remaining() == 0) return;
    Take(items);
    if (items.empty()) reader_.Invalidate();
  }
  bool done() const { return reader_.done(); }

 private:
  void Take(std::string& text) { text = reader_.Blob(SIZE_MAX); }
  // Each item takes a byte at least, so a false count ends with the input.
  template <typename T>
  void Take(std::vector<T>& items) {
    for (uint64_t left = reader_.Varint(); left > 0 && reader_.ok(); --left) {
      Take(items.emplace_back());
    }
  }
  template <typename T>
  void Take(std::optional<T>& value) {
    bool has_value = false;
    Take(has_value);
    if (has_value) Take(value.emplace());
  }
  template <typename T>
  void Take(T& value) {
    if constexpr (Scalar<T>) {
      const uint64_t number = reader_.Varint();
      if (number > GreatestOf(T{})) return reader_.Invalidate();
      value = static_cast<T>(number);
    } else if constexpr (Strong<T>) {
      auto number = value.value();
      Take(number);
      value = T(number);
    } else {
      Fields(*this, value);
    }
  }

  ByteReader reader_;
};

template <typename T>
std::string EncodeFields(const T& value) {
  constexpr size_t kUsualBytes = 128;
  std::string bytes;
  bytes.reserve(kUsualBytes);
  FieldWriter writer(&bytes);
  writer(kTxnFormat, value);
  return bytes;
}

template <typename T>
std::optional<T> DecodeFields(std::string_view bytes) {
  uint8_t format = 0;
  T value;
  FieldReader reader(bytes);
  reader(format, value);
  if (format != kTxnFormat || !reader.done()) return std::nullopt;
  return value;
}

}  // namespace

std::string EncodeCallMessage(const CallMessage& message) {
  return EncodeFields(message);
}
std::optional<CallMessage> DecodeCallMessage(std::string_view bytes) {
  return DecodeFields<CallMessage>(bytes);
}

std::string EncodeTxnRecord(const TxnRecord& record) {
  return EncodeFields(record);
}
std::optional<TxnRecord> DecodeTxnRecord(std::string_view bytes) {
  return DecodeFields<TxnRecord>(bytes);
}

std::string EncodeLockRequest(const LockRequest& locks) {
  return EncodeFields(locks);
}
std::optional<LockRequest> DecodeLockRequest(std::string_view bytes) {
  return DecodeFields<LockRequest>(bytes);
}

std::string EncodeHandedInterests(const HandedInterests& interests) {
  return EncodeFields(interests);
}
std::optional<HandedInterests> DecodeHandedInterests(std::string_view bytes) {
  return DecodeFields<HandedInterests>(bytes);
}

std::string EncodeKeyList(const KeyList& list) {
  return EncodeFields(list);
}
std::optional<KeyList> DecodeKeyList(std::string_view bytes) {
  return DecodeFields<KeyList>(bytes);
}

std::string EncodePartitionAnswers(const std::vector<PartitionAnswer>& answers) {
  return EncodeFields(answers);
}
std::optional<std::vector<PartitionAnswer>> DecodePartitionAnswers(std::string_view bytes) {
  return DecodeFields<std::vector<PartitionAnswer>>(bytes);
}

std::string EncodeNodeFigures(const NodeFigures& figures) {
  return EncodeFields(figures);
}
std::optional<NodeFigures> DecodeNodeFigures(std::string_view bytes) {
  return DecodeFields<NodeFigures>(bytes);
}

}  // namespace torc::cluster
