#include "command/stats/slot_figures.h"

#include <algorithm>

#include "base/key_slot.h"
#include "command/context.h"
#include "command/key_extraction.h"
#include "command/stats/hot_keys.h"

namespace torc {

void SlotFigures::Note(const CommandContext& context, int64_t duration_ns, size_t reply_bytes) {
  if (context.session.script_caller != nullptr || context.command.Has(kRunsQueue)) return;
  const auto keys = KeysOf(context.command, context.argv);
  if (!keys || keys->empty()) return;
  // A cluster's command has all its keys in one slot.
  Slot& slot = slots_[KeySlot(context.argv[keys->front().position]).value()];
  slot.cpu_ns += static_cast<uint64_t>(std::max<int64_t>(duration_ns, 0));
  slot.bytes_in += WireBytes(context.argv);
  slot.bytes_out += reply_bytes;
}

}  // namespace torc
