#include "cluster/raft/coalesced_heartbeat.h"

#include <utility>

#include "base/bytes.h"
#include "base/ids.h"
#include "cluster/wire/replication_codec.h"

namespace torc::cluster {
namespace {

// A replica of each partition and one of the topology.
constexpr uint64_t kGroupsMax = kSlotCount + 1;
// Numbers that leave room to count on.
constexpr uint64_t kCoalescedHeartbeatNumberMax = uint64_t{1} << 62;

}  // namespace

// Neighbours mostly have the same term and birth, which are then left out: a byte for a group.
void EncodeCoalescedHeartbeat(const CoalescedHeartbeat& coalesced_heartbeat, std::string* out) {
  ByteWriter writer(out);
  writer.U8(static_cast<uint8_t>(PayloadContent::kCoalescedHeartbeat));
  writer.U8(coalesced_heartbeat.is_answer ? 1 : 0);
  writer.Varint(coalesced_heartbeat.number);
  writer.U64(coalesced_heartbeat.from.value());
  writer.U64(coalesced_heartbeat.to.value());
  writer.Varint(coalesced_heartbeat.groups.size());
  uint64_t next = 0;
  LedGroup before;
  for (const LedGroup& led : coalesced_heartbeat.groups) {
    const bool differs = led.term != before.term || led.birth != before.birth;
    writer.Varint((led.group.value() - next) << 1 | (differs ? 1 : 0));
    if (differs) {
      writer.Varint(led.term.value());
      writer.Varint(led.birth);
    }
    next = uint64_t{led.group.value()} + 1;
    before = led;
  }
  if (coalesced_heartbeat.extension_us > 0)
    writer.Varint(static_cast<uint64_t>(coalesced_heartbeat.extension_us));
}

std::optional<CoalescedHeartbeat> DecodeCoalescedHeartbeat(std::string_view bytes) {
  ByteReader reader(bytes);
  if (reader.U8() != static_cast<uint8_t>(PayloadContent::kCoalescedHeartbeat)) return std::nullopt;
  CoalescedHeartbeat coalesced_heartbeat;
  const uint8_t is_answer = reader.U8();
  coalesced_heartbeat.is_answer = is_answer == 1;
  coalesced_heartbeat.number = reader.Varint();
  coalesced_heartbeat.from = Incarnation(reader.U64());
  coalesced_heartbeat.to = Incarnation(reader.U64());
  const uint64_t count = reader.Varint();
  if (is_answer > 1 || count > kGroupsMax || count > reader.remaining()) return std::nullopt;
  uint64_t next = 0;
  LedGroup led;
  for (uint64_t i = 0; i < count && reader.ok(); ++i) {
    const uint64_t step = reader.Varint();
    const uint64_t group = next + (step >> 1);
    if (group > UINT32_MAX) return std::nullopt;
    led.group = GroupId(static_cast<uint32_t>(group));
    if ((step & 1) != 0) {
      led.term = Term(reader.Varint());
      led.birth = reader.Varint();
      if (led.term.value() > kCoalescedHeartbeatNumberMax ||
          led.birth > kCoalescedHeartbeatNumberMax)
        return std::nullopt;
    }
    coalesced_heartbeat.groups.push_back(led);
    next = group + 1;
  }
  if (reader.remaining() > 0) {
    const uint64_t extension_us = reader.Varint();
    if (extension_us == 0 || extension_us > CoalescedHeartbeat::kExtensionUsMax)
      return std::nullopt;
    coalesced_heartbeat.extension_us = static_cast<int64_t>(extension_us);
  }
  if (!reader.done()) return std::nullopt;
  return coalesced_heartbeat;
}

const CoalescedHeartbeat& SentCoalescedHeartbeats::Add(NodeId to,
                                                       CoalescedHeartbeat coalesced_heartbeat,
                                                       MonoUs now) {
  coalesced_heartbeat.number = ++last_number_;
  std::deque<Sent>& sent = sent_[to];
  if (sent.size() == kKept) sent.pop_front();
  sent.push_back({std::move(coalesced_heartbeat), now});
  return sent.back().coalesced_heartbeat;
}

std::optional<SentCoalescedHeartbeats::Sent> SentCoalescedHeartbeats::Take(
    NodeId from, const CoalescedHeartbeat& answer) {
  std::deque<Sent>& sent = sent_[from];
  // Answers come in order: what is older will have none any more.
  while (!sent.empty() && sent.front().coalesced_heartbeat.number < answer.number) sent.pop_front();
  if (sent.empty() || sent.front().coalesced_heartbeat.number != answer.number) return std::nullopt;
  Sent found = std::move(sent.front());
  sent.pop_front();
  if (found.coalesced_heartbeat.to != answer.from || found.coalesced_heartbeat.from != answer.to)
    return std::nullopt;
  return found;
}

}  // namespace torc::cluster
