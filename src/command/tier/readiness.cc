#include "command/tier/readiness.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text.h"
#include "command/cluster/cluster_interface.h"
#include "command/long_calls.h"
#include "command/spec/key_extraction.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

// The tier of the partition's shard; null unless this thread has that shard.
KeyspaceTier* HeldTier(const Services& services, PartitionId partition) {
  Keyspace& owner = services.process->dataset->Owner(partition);
  return services.Holds(owner) ? owner.tier() : nullptr;
}

struct NamedKey {
  bool must_be_readable() const { return need == ValueNeed::kValue || need == ValueNeed::kHead; }
  // About what it takes of its row, whether or not that is in memory now; 0 for a small one.
  uint64_t LikelyBytes() const {
    const PartitionTable* const table = tier->keyspace().TableOf(db, key.partition);
    const ColdTable* const cold = table == nullptr ? nullptr : table->cold.get();
    const bool is_large = cold != nullptr && part == FetchPart::kValue &&
                          cold->filter.Find(key.hash) == RowSize::kLarge;
    return is_large ? cold->row_bytes / cold->filter.size() : 0;
  }

  KeyspaceTier* tier;
  DbIndex db;
  KeyRef key;
  ValueNeed need;
  FetchPart part;
};

bool RunsOtherCommands(const Command& command) {
  return command.Has(kRunsQueue) || command.spec.group == Group::kScripting;
}

// visit(NamedKey) for the keys that a call will look at, as far as it names them.
template <typename Visit>
void ForEachNamedKey(const Services& services, const Session& session, const Command& command,
                     Argv argv, const Visit& visit) {
  if (command.Has(kRunsQueue) && session.transaction != nullptr) {
    std::vector<std::string_view> args;
    for (size_t i = 0; i < session.transaction->size(); ++i) {
      const Command& queued = session.transaction->command(i);
      ForEachNamedKey(services, session, queued, session.transaction->Args(i, &args), visit);
    }
    return;
  }
  if (command.spec.keys[0].begin == KeySpec::Begin::kNone || command.Has(kReadsNoValue)) return;
  const auto keys = KeysOf(command, argv);
  if (!keys) return;  // it will answer an error
  const DbIndex target = TargetDb(session.db, command, argv);
  const ValueNeed need = command.value_need(argv);
  const FetchPart part = FetchPartOf(need);
  for (const KeyArgument& argument : *keys) {
    if ((argument.use & kKeyNotKey) != 0) continue;
    const KeyRef key = services.keyspace->Ref(argv[argument.position]);
    KeyspaceTier* const tier = HeldTier(services, key.partition);
    if (tier == nullptr) continue;
    visit(NamedKey{tier, session.db, key, need, part});
    if (target != session.db && &argument == &keys->back())
      visit(NamedKey{tier, target, key, need, part});
  }
}

void SpillForTest(const Services& services) {
  if (!services.process->gate.busy.empty()) return;
  services.keyspace->tier()->spiller().SpillByForce();
  for (Keyspace* borrowed : services.borrowed_keyspaces) borrowed->tier()->spiller().SpillByForce();
}

void NoteRunForTest(const Services& services) {
  services.keyspace->tier()->spiller().NoteCommandRuns();
  for (Keyspace* borrowed : services.borrowed_keyspaces) {
    borrowed->tier()->spiller().NoteCommandRuns();
  }
}

// A single command has all its values in memory at once.
bool IsTooLarge(const Services& services, const Session& session, const Command& command,
                Argv argv) {
  constexpr size_t kFewArguments = 16;
  constexpr uint64_t kAllowedBytesMin = uint64_t{64} << 20;
  const size_t limit_bytes = services.eviction->budget().limit_bytes();
  if (argv.size() <= kFewArguments || limit_bytes == 0 || session.internal ||
      RunsOtherCommands(command))
    return false;
  uint64_t bytes = 0;
  ForEachNamedKey(services, session, command, argv, [&](const NamedKey& named) {
    bytes += named.must_be_readable() ? named.LikelyBytes() : 0;
  });
  return bytes > std::max<uint64_t>(limit_bytes, kAllowedBytesMin);
}

// Keys that one shard waits for together.
class WantedKeys {
 public:
  explicit WantedKeys(const Services& services) : services_(services) {}

  void Add(const Session& session, const Command& command, Argv argv) {
    if (IsTooLarge(services_, session, command, argv)) return;
    const size_t limit_bytes = services_.eviction->budget().limit_bytes();
    uint64_t bytes = 0;
    ForEachNamedKey(services_, session, command, argv, [&](const NamedKey& named) {
      // What is read ahead is in memory twice for a moment: as rows, and as keys.
      const bool comes_singly = RunsOtherCommands(command) || named.need == ValueNeed::kOverwrite;
      if (comes_singly && limit_bytes != 0 &&
          std::exchange(bytes, bytes + named.LikelyBytes()) > limit_bytes / 8)
        return;
      ColdReads& reads = named.tier->reads();
      const ColdReads::Need need =
          reads.Want(named.db, named.key, FetchCauseOf(command), named.part);
      is_unreadable_ |= need == ColdReads::Need::kUnreadable && named.must_be_readable() &&
                        command.spec.group != Group::kScripting;
      if (need == ColdReads::Need::kWait && std::ranges::count(asked_, &reads) == 0)
        asked_.push_back(&reads);
    });
  }
  Readiness Submit() const {
    for (ColdReads* reads : asked_) {
      reads->NoteWaiter(services_.keyspace->shard_index());
      reads->Submit();
    }
    if (is_unreadable_) return Readiness::kUnreadable;
    return asked_.empty() ? Readiness::kReady : Readiness::kLater;
  }

 private:
  const Services& services_;
  bool is_unreadable_ = false;
  std::vector<ColdReads*> asked_;
};

void SampleRead(const Services& services, const Session& session, const Command& command,
                Argv argv) {
  ReadSample& sample = services.keyspace->tier()->reads().sample();
  if (!sample.TakeCall() || command.Has(kWrite) || session.no_touch) return;
  ForEachNamedKey(services, session, command, argv, [&](const NamedKey& named) {
    named.tier->reads().Sample(named.db, named.key, &sample);
  });
}

Readiness FetchKeys(const Services& services, const Session& session, const Command& command,
                    Argv argv, const KeyRef& hint) {
  KeyspaceTier& own = *services.keyspace->tier();
  const bool has_hint = hint.text.data() != nullptr;
  // Whoever replays a log, or has a client read a copy, has waited before.
  if (session.internal) {
    KeyspaceTier* const tier = has_hint ? HeldTier(services, hint.partition) : nullptr;
    if (tier != nullptr) tier->spiller().Relieve();
    if (tier != nullptr && services.process->gate.loading) tier->spiller().WaitForDisk();
    return Readiness::kReady;
  }
  if (own.is_twin()) return Readiness::kReady;
  if (own.reads().has_jobs() && own.spiller().HoldsWriters() &&
      (CallFlags(services, session, command, argv) & kDenyOom) != 0) {
    own.reads().NoteWaiter(services.keyspace->shard_index());
    return Readiness::kLater;
  }
  if (command.read_ahead != nullptr)
    return command.read_ahead(services, session.db, argv) ? Readiness::kLater : Readiness::kReady;
  SampleRead(services, session, command, argv);
  if (command.has_one_key && has_hint) {
    const KeyspaceTier* const tier = HeldTier(services, hint.partition);
    if (tier == nullptr || tier->reads().Want(session.db, hint, FetchCauseOf(command),
                                              FetchPartOf(command, argv)) == ColdReads::Need::kNone)
      return Readiness::kReady;
  }
  WantedKeys wanted(services);
  wanted.Add(session, command, argv);
  return wanted.Submit();
}

// Spares most calls with one key the walk over their arguments.
bool HasNothingToLoad(const Services& services, const Session& session, const Command& command,
                      Argv argv, const KeyRef& hint) {
  if (!command.has_one_key || hint.text.data() == nullptr ||
      TargetDb(session.db, command, argv) != session.db)
    return false;
  const KeyspaceTier* const tier = HeldTier(services, hint.partition);
  return tier == nullptr || !tier->MayBeCold(session.db, hint);
}

[[gnu::noinline]] Readiness ReadinessInTier(const Services& services, const Session& session,
                                            const Command& command, Argv argv, const KeyRef& hint) {
  const bool is_forced =
      services.keyspace->tier()->shared().options().forced != TierOptions::Forced::kNone;
  if (is_forced) SpillForTest(services);
  const Readiness readiness = FetchKeys(services, session, command, argv, hint);
  if (readiness != Readiness::kReady) return readiness;
  if (is_forced) NoteRunForTest(services);
  if (HasNothingToLoad(services, session, command, argv, hint)) return Readiness::kReady;
  return LoadedKeys(services, session, command, argv).readiness();
}

}  // namespace

LoadedKeys::LoadedKeys(const Services& services, const Session& session, const Command& command,
                       Argv argv)
    : services_(services) {
  const KeyspaceTier* const tier = services.keyspace->tier();
  if (tier == nullptr || RunsOtherCommands(command) || tier->shared().cold_bytes() == 0) return;
  if (IsTooLarge(services, session, command, argv)) {
    readiness_ = Readiness::kTooLarge;
    return;
  }
  ForEachNamedKey(services, session, command, argv, [&](const NamedKey& named) {
    if (!named.must_be_readable() || !named.tier->MayBeCold(named.db, named.key)) return;
    if (named.part == FetchPart::kHead) {
      const auto facts = named.tier->FactsOfLarge(named.db, named.key);
      if (!facts.ok()) readiness_ = Readiness::kUnreadable;
      if (!facts.ok() || *facts) return;
    }
    if (!named.tier->Load(named.db, named.key).ok()) readiness_ = Readiness::kUnreadable;
    loaded_.emplace_back(named.db, named.key);
  });
}

void LoadedKeys::UnloadIfPressed() const {
  if (loaded_.empty() || !services_.eviction->budget().IsFarExceeded()) return;
  for (const auto& [db, key] : loaded_) HeldTier(services_, key.partition)->Unload(db, key);
}

std::string_view NoteUnready(Session& session, Readiness readiness) {
  if (readiness != Readiness::kUnreadable)
    return "OOM The keys of this command do not fit into 'maxmemory' together. Name fewer at a "
           "time";
  (session.script_caller == nullptr ? session : *session.script_caller).met_unreadable_key = true;
  return kUnreadableKeyError;
}

Readiness ReadinessOf(const Services& services, const Session& session, const Command& command,
                      Argv argv, const KeyRef& hint) {
  const Keyspace& keyspace = *services.keyspace;
  if (const KeyspaceTier* const tier = keyspace.tier()) {
    const bool is_hot = command.has_one_key && hint.text.data() != nullptr && !session.internal &&
                        tier->is_quiet() && PeekInMemory(keyspace, session.db, hint);
    const Readiness readiness =
        is_hot ? Readiness::kReady : ReadinessInTier(services, session, command, argv, hint);
    if (readiness != Readiness::kReady) return readiness;
  }
  const bool stands_back =
      keyspace.locks().keys_are_locked() && MustStandBack(services, session, command, argv);
  return stands_back ? Readiness::kLocked : Readiness::kReady;
}

// Not those of copies: such a command is likely to run on another node.
void FetchKeysAhead(const Services& services, DbIndex db,
                    std::span<const PreparedCommand> commands) {
  const KeyspaceTier& tier = *services.keyspace->tier();
  for (const PreparedCommand& each : commands) {
    if (each.is_plain && !each.is_in_memory && each.key.text.data() != nullptr &&
        !tier.reads().is_crowded() && tier.MayBeCold(db, each.key))
      tier.reads().Want(db, each.key, FetchCauseOf(*each.command), FetchPartOf(*each.command, {}));
  }
  tier.reads().Submit();
}

bool AwaitsNamedKeys(const Services& services, const Session& session, const Command& command,
                     Argv argv) {
  WantedKeys wanted(services);
  wanted.Add(session, command, argv);
  return wanted.Submit() == Readiness::kLater;
}

bool AwaitsKeysOfBatch(const Services& services, DbIndex db, const RequestBatch& batch) {
  for (const Keyspace* keyspace : services.process->dataset->shards()) {
    if (!keyspace->tier()->spiller().MustPause()) continue;
    keyspace->tier()->reads().NoteWaiter(services.keyspace->shard_index());
    return true;
  }
  Session session;
  session.db = db;
  WantedKeys wanted(services);
  for (const RequestBatch::Command& request : batch.commands) {
    const Argv argv = batch.Args(request);
    const Command* const command = services.process->commands->FindOwn(argv[0]);
    if (command == nullptr || !command->ArityFits(argv.size())) continue;
    if (command->Has(kSelectsDatabase))
      session.db = DbIndex(static_cast<uint32_t>(ParseUint64(argv[1]).value_or(0)));
    wanted.Add(session, *command, argv);
  }
  return wanted.Submit() == Readiness::kLater;
}

bool AwaitsWalk(const Services& services, DbIndex db, PartitionId partition, uint64_t position,
                uint64_t* count) {
  const WantedRows wanted{.position = position, .count = *count};
  if (position >= kColdEndPosition) return false;
  bool waits = false;
  const auto look = [&](const Keyspace& keyspace, PartitionId /*partition*/) {
    const size_t keys = keyspace.partitions().KeyCount(db, partition);
    if (keys == 0) return;
    // Less than is likely to be left, so that a walk seldom gets to a partition before its rows.
    const double share =
        position == 0 ? 1 : (1 - static_cast<double>(position) / kColdEndPosition) / 2;
    *count -= std::min(*count, static_cast<uint64_t>(static_cast<double>(keys) * share));
    if (!keyspace.tier()->reads().AwaitsRows(db, partition, wanted)) return;
    keyspace.tier()->reads().NoteWaiter(services.keyspace->shard_index());
    waits = true;
  };
  if (const KeyspaceTier* const tier = HeldTier(services, partition))
    look(tier->keyspace(), partition);
  if (services.cluster != nullptr) services.cluster->VisitAvailable(db, partition, look);
  return waits;
}

bool StepReadsDisk(const Services& services, DbIndex db, PartitionId partition, uint64_t position) {
  const KeyspaceTier* const tier = HeldTier(services, partition);
  if (tier == nullptr) return false;
  bool lacks_rows = tier->reads().LacksRows(db, partition, position);
  if (services.cluster == nullptr) return lacks_rows;
  services.cluster->VisitAvailable(db, partition, [&](const Keyspace& values, PartitionId) {
    lacks_rows |= values.tier()->reads().LacksRows(db, partition, position);
  });
  return lacks_rows;
}

}  // namespace torc
