#include "command/pool/refused_writes.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "command/spec/key_extraction.h"
#include "store/workload/key_sample.h"

namespace torc {

void NoteRefusedWrite(const Services& services, DbIndex db, const Command& command, Argv argv) {
  const std::vector<KeyArgument> keys = KeysOf(command, argv).value_or(std::vector<KeyArgument>());
  for (const KeyArgument& key : keys) {
    if ((key.use & (kKeyReadOnly | kKeyRemove)) != 0) continue;
    const KeyRef ref = services.keyspace->Ref(argv[key.position]);
    if (ref.hash >= Workload::kSampledBelowMax) continue;
    const size_t share_bytes = ArgumentBytes(argv.subspan(1)) / keys.size();
    const size_t value_bytes = share_bytes - std::min(share_bytes, ref.text.size());
    Keyspace* const owner = &services.process->dataset->Owner(ref.partition);
    auto note = [=, text = std::string(ref.text)] {
      owner->pools().workload().sample().NoteRefused(db, owner->Ref(text), value_bytes);
    };
    const bool is_here = services.router == nullptr || owner == services.keyspace;
    is_here ? note() : services.router->Notify(owner->shard_index(), std::move(note));
  }
}

}  // namespace torc
