#include "command/long_calls.h"

#include <string_view>
#include <vector>

#include "command/spec/key_extraction.h"

namespace torc {
namespace {

// Without its keys in sight, what a command may do to all of them.
bool TouchesAnything(const Command& command) {
  if (command.spec.group == Group::kScripting) return true;
  if (command.Has(kDisturbsAll)) return true;
  const bool names_keys = command.spec.keys[0].begin != KeySpec::Begin::kNone;
  return command.Has(kWrite) && (!names_keys || command.Has(kAllPartitions));
}

// Elements, or what bytes of a string count for in their place.
uint64_t LengthOf(const Keyspace& owner, const Entry& entry) {
  constexpr size_t kBytesPerElement = 64;
  const TypeOps& type = owner.ops(entry);
  if (entry.type() != ValueType::kString) return type.length(entry);
  return (entry.is_packed() ? entry.packing().text_bytes : type.outside_bytes(entry)) /
         kBytesPerElement;
}

}  // namespace

bool MustStandBack(const Services& services, const Session& session, const Command& command,
                   Argv argv) {
  if (session.internal) return false;
  if (command.Has(kRunsQueue) && session.transaction != nullptr) {
    std::vector<std::string_view> args;
    for (size_t i = 0; i < session.transaction->size(); ++i) {
      const Command& queued = session.transaction->command(i);
      if (MustStandBack(services, session, queued, session.transaction->Args(i, &args)))
        return true;
    }
    return false;
  }
  if (TouchesAnything(command)) return true;
  if (command.spec.keys[0].begin == KeySpec::Begin::kNone) return false;
  const auto keys = KeysOf(command, argv);
  if (!keys) return false;  // it will answer an error
  for (const KeyArgument& key : *keys) {
    const KeyRef ref = services.keyspace->Ref(argv[key.position]);
    const bool reads = (key.use & kKeyReadOnly) != 0 && !command.Has(kMayReplicate);
    if (!reads && services.process->dataset->Owner(ref.partition).locks().IsLocked(ref.hash))
      return true;
  }
  return IsLongCall(services, session, command, argv);
}

bool IsLongCall(const Services& services, const Session& session, const Command& command,
                Argv argv) {
  if (!command.Has(kMayYield)) return false;
  const auto keys = KeysOf(command, argv);
  if (!keys) return false;
  uint64_t length = 0;
  for (const KeyArgument& key : *keys) {
    const KeyRef ref = services.keyspace->Ref(argv[key.position]);
    const Keyspace& owner = services.process->dataset->Owner(ref.partition);
    if (const Keyspace::Found found = PeekInMemory(owner, session.db, ref)) {
      length += LengthOf(owner, *found.entry);
    }
  }
  if (command.spec.work != nullptr) length = command.spec.work(argv, length);
  return length > ElementsOfSlice(services.process->options->long_command_slice_us);
}

}  // namespace torc
