#include "node/shard/call_slot.h"

#include "base/key_slot.h"
#include "command/spec/key_extraction.h"

namespace torc::cluster {

bool SlotOfCall(const Command& command, Argv argv, const KeyRef& hint, int* slot) {
  const KeySpec* const specs = command.spec.keys.data();
  const bool has_one_key =
      hint.text.data() != nullptr && specs[0].last == 0 && specs[1].begin == KeySpec::Begin::kNone;
  if (has_one_key) {
    const int own = KeySlot(hint.text).value();
    if (*slot != kNoSlot && *slot != own) return false;
    *slot = own;
    return true;
  }
  // The command itself rejects arguments that do not fit its key specs.
  const auto keys = KeysOf(command, argv);
  if (!keys) return true;
  for (const KeyArgument& key : *keys) {
    const int own = KeySlot(argv[key.position]).value();
    if (*slot != kNoSlot && *slot != own) return false;
    *slot = own;
  }
  return true;
}

bool SlotOfQueue(const Transaction& queue, int* slot) {
  std::vector<std::string_view> views;
  for (size_t i = 0; i < queue.size(); ++i) {
    const Argv argv = queue.Args(i, &views);
    if (!SlotOfCall(queue.command(i), argv, {}, slot)) return false;
  }
  return true;
}

}  // namespace torc::cluster
