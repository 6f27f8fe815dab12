#include "cluster/raft/pulse.h"

#include <utility>

#include "base/bytes.h"
#include "base/ids.h"
#include "cluster/wire/replication_codec.h"

namespace torc::cluster {
namespace {

// A replica of each partition and one of the topology.
constexpr uint64_t kGroupsMax = kSlotCount + 1;
// Numbers that leave room to count on.
constexpr uint64_t kPulseNumberMax = uint64_t{1} << 62;

}  // namespace

// Neighbours mostly have the same term and birth, which are then left out: a byte for a group.
void EncodePulse(const Pulse& pulse, std::string* out) {
  ByteWriter writer(out);
  writer.U8(static_cast<uint8_t>(PayloadContent::kPulse));
  writer.U8(pulse.is_answer ? 1 : 0);
  writer.Varint(pulse.number);
  writer.U64(pulse.from.value());
  writer.U64(pulse.to.value());
  writer.Varint(pulse.groups.size());
  uint64_t next = 0;
  LedGroup before;
  for (const LedGroup& led : pulse.groups) {
    const bool differs = led.term != before.term || led.birth != before.birth;
    writer.Varint((led.group.value() - next) << 1 | (differs ? 1 : 0));
    if (differs) {
      writer.Varint(led.term.value());
      writer.Varint(led.birth);
    }
    next = uint64_t{led.group.value()} + 1;
    before = led;
  }
}

std::optional<Pulse> DecodePulse(std::string_view bytes) {
  ByteReader reader(bytes);
  if (reader.U8() != static_cast<uint8_t>(PayloadContent::kPulse)) return std::nullopt;
  Pulse pulse;
  const uint8_t is_answer = reader.U8();
  pulse.is_answer = is_answer == 1;
  pulse.number = reader.Varint();
  pulse.from = Incarnation(reader.U64());
  pulse.to = Incarnation(reader.U64());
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
      if (led.term.value() > kPulseNumberMax || led.birth > kPulseNumberMax) return std::nullopt;
    }
    pulse.groups.push_back(led);
    next = group + 1;
  }
  if (!reader.done()) return std::nullopt;
  return pulse;
}

const Pulse& SentPulses::Add(NodeId to, Pulse pulse, MonoUs now) {
  pulse.number = ++last_number_;
  std::deque<Sent>& sent = sent_[to];
  if (sent.size() == kKept) sent.pop_front();
  sent.push_back({std::move(pulse), now});
  return sent.back().pulse;
}

std::optional<SentPulses::Sent> SentPulses::Take(NodeId from, const Pulse& answer) {
  std::deque<Sent>& sent = sent_[from];
  // Answers come in order: what is older will have none any more.
  while (!sent.empty() && sent.front().pulse.number < answer.number) sent.pop_front();
  if (sent.empty() || sent.front().pulse.number != answer.number) return std::nullopt;
  Sent found = std::move(sent.front());
  sent.pop_front();
  if (found.pulse.to != answer.from || found.pulse.from != answer.to) return std::nullopt;
  return found;
}

}  // namespace torc::cluster
