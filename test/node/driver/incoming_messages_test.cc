#include "node/driver/incoming_messages.h"

#include <doctest/doctest.h>

#include <array>
#include <memory>
#include <string>

#include "node/wire/unit_codec.h"

namespace torc::cluster {
namespace {

constexpr PartitionId kOfLongUnit(1);
constexpr PartitionId kOfOthers(2);

// The numbers that each turn gets. The parts of a long unit come first, with the number 0.
std::vector<std::vector<UnitNumber>> TurnsBehindLongUnit(std::vector<ToConsensus> behind) {
  const auto kept = std::make_shared<std::string>(size_t{4} << 20, 'x');
  const std::string& value = *kept;
  UnitEncoder encoder;
  encoder.Add(DbIndex(0), std::array<std::string_view, 3>{"SET", "key", value},
              {kept, value.data()});
  std::vector<ToConsensus> messages;
  for (UnitEncoder::Part& part : encoder.TakeParts()) {
    messages.push_back({.partition = kOfLongUnit,
                        .unit = std::move(part.payload),
                        .uncut = part.uncut ? std::make_unique<UncutValue>(*part.uncut) : nullptr});
  }
  for (ToConsensus& message : behind) messages.push_back(std::move(message));
  Mailbox<ToConsensus> mailbox;
  mailbox.Put(&messages);
  IncomingMessages incoming;
  std::vector<std::vector<UnitNumber>> turns;
  UnitAssembly assembly;
  bool is_whole = false;
  do {
    turns.emplace_back();
    for (const ToConsensus& message : incoming.Take(&mailbox)) {
      turns.back().push_back(message.number);
      if (message.number != 0) continue;
      const auto unit = assembly.Add(message.unit);
      is_whole = unit.has_value() && unit->ends_with(value);
    }
  } while (incoming.has_more());
  CHECK(is_whole);
  return turns;
}

TEST_CASE("a small unit passes the parts of another partition's long one, but not its own's") {
  std::vector<ToConsensus> behind;
  behind.push_back({.partition = kOfLongUnit, .number = 1, .unit = std::string_view("\1")});
  behind.push_back({.partition = kOfOthers, .number = 2, .unit = std::string_view("\1")});
  const auto turns = TurnsBehindLongUnit(std::move(behind));
  CHECK(turns.size() > 3);
  CHECK(turns.front().back() == 2);
  CHECK(turns.back().back() == 1);
}

TEST_CASE("the beginning of a checkpoint passes nothing, and nothing passes it") {
  std::vector<ToConsensus> behind;
  behind.push_back({.kind = ToConsensus::Kind::kCheckpointBegan, .number = 1});
  behind.push_back({.partition = kOfOthers, .number = 2, .unit = std::string_view("\1")});
  const auto turns = TurnsBehindLongUnit(std::move(behind));
  CHECK(turns.back() == std::vector<UnitNumber>{0, 1, 2});
}

}  // namespace
}  // namespace torc::cluster
