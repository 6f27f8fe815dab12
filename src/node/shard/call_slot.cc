#include "node/shard/call_slot.h"

#include <algorithm>

#include "base/key_slot.h"
#include "command/session/session.h"
#include "command/spec/key_extraction.h"

namespace torc::cluster {
namespace {

bool JoinsSlot(std::string_view key, int* slot, SlotGrouping grouping) {
  if (*slot == kNoSlot) {
    *slot = KeySlot(key).value();
    return true;
  }
  const int count = grouping.partition_count;
  return count == 1 ||
         PartitionOf(KeySlot(key), count) == PartitionOf(Slot(static_cast<uint16_t>(*slot)), count);
}

}  // namespace

bool SlotOfCall(const Command& command, Argv argv, const KeyRef& hint, int* slot,
                SlotGrouping grouping) {
  const KeySpec* const specs = command.spec.keys.data();
  const bool has_one_key =
      hint.text.data() != nullptr && specs[0].last == 0 && specs[1].begin == KeySpec::Begin::kNone;
  if (has_one_key) return JoinsSlot(hint.text, slot, grouping);
  if (*slot != kNoSlot && grouping.partition_count == 1) return true;
  // The command itself rejects arguments that do not fit its key specs.
  const auto keys = KeysOf(command, argv);
  return !keys || std::ranges::all_of(*keys, [&](const KeyArgument& key) {
    return JoinsSlot(argv[key.position], slot, grouping);
  });
}

bool SlotOfQueue(const Transaction& queue, int* slot, SlotGrouping grouping) {
  std::vector<std::string_view> views;
  for (size_t i = 0; i < queue.size(); ++i) {
    const Argv argv = queue.Args(i, &views);
    if (!SlotOfCall(queue.command(i), argv, {}, slot, grouping)) return false;
  }
  return true;
}

bool SlotOfRequest(const Session& session, const Command& command, Argv argv, const KeyRef& hint,
                   int* slot, SlotGrouping grouping) {
  return command.Has(kRunsQueue) && session.transaction != nullptr
             ? SlotOfQueue(*session.transaction, slot, grouping)
             : SlotOfCall(command, argv, hint, slot, grouping);
}

}  // namespace torc::cluster
