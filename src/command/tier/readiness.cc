#include "command/tier/readiness.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "command/cluster/cluster_interface.h"
#include "command/dispatcher.h"
#include "command/key_extraction.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

// The tier of the partition's shard; null unless this thread has that shard.
KeyspaceTier* HeldTier(const Services& services, PartitionId partition) {
  Keyspace& owner = services.process->dataset->Owner(partition);
  const bool is_held = &owner == services.keyspace || services.process->exclusive ||
                       std::ranges::count(services.borrowed_keyspaces, &owner) > 0;
  return is_held ? owner.tier() : nullptr;
}

// visit(tier, db, key) for the keys that a call will look at, as far as it names them.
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
  if (command.spec.keys[0].begin == KeySpec::Begin::kNone || command.full_name == "object|tier")
    return;
  const auto keys = KeysOf(command, argv);
  if (!keys) return;  // it will answer an error
  const DbIndex target = TargetDb(session.db, command, argv);
  for (const KeyArgument& argument : *keys) {
    if ((argument.use & kKeyNotKey) != 0) continue;
    const KeyRef key = services.keyspace->Ref(argv[argument.position]);
    KeyspaceTier* const tier = HeldTier(services, key.partition);
    if (tier == nullptr) continue;
    visit(*tier, session.db, key);
    if (target != session.db && &argument == &keys->back()) visit(*tier, target, key);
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

// Keys that one shard waits for together.
class WantedKeys {
 public:
  explicit WantedKeys(const Services& services) : services_(services) {}

  void Add(const Session& session, const Command& command, Argv argv) {
    ForEachNamedKey(
        services_, session, command, argv, [&](KeyspaceTier& tier, DbIndex db, const KeyRef& key) {
          const ColdReads::Need need = tier.reads().Want(db, key, FetchCauseOf(command));
          need_ = std::max(need_, need);
          if (need == ColdReads::Need::kWait && std::ranges::count(asked_, &tier.reads()) == 0)
            asked_.push_back(&tier.reads());
        });
  }
  Readiness Submit() const {
    for (ColdReads* reads : asked_) {
      reads->NoteWaiter(services_.keyspace->shard_index());
      reads->Submit();
    }
    if (need_ == ColdReads::Need::kUnreadable) return Readiness::kUnreadable;
    return asked_.empty() ? Readiness::kReady : Readiness::kLater;
  }

 private:
  const Services& services_;
  ColdReads::Need need_ = ColdReads::Need::kNone;
  std::vector<ColdReads*> asked_;
};

void SampleRead(const Services& services, const Session& session, const Command& command,
                Argv argv) {
  ReadSample& sample = services.keyspace->tier()->reads().sample();
  if (!sample.TakeCall() || command.Has(kWrite) || session.no_touch) return;
  ForEachNamedKey(services, session, command, argv,
                  [&](const KeyspaceTier& tier, DbIndex db, const KeyRef& key) {
                    tier.reads().Sample(db, key, &sample);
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
  if (own.is_twin())
    return HasUnreadableKey(services, session, command, argv) ? Readiness::kUnreadable
                                                              : Readiness::kReady;
  if (own.reads().has_jobs() && own.spiller().HoldsWriters() &&
      (services.dispatcher->FlagsOf(session, command, argv) & kDenyOom) != 0) {
    own.reads().NoteWaiter(services.keyspace->shard_index());
    return Readiness::kLater;
  }
  if (command.read_ahead != nullptr)
    return command.read_ahead(services, session.db, argv) ? Readiness::kLater : Readiness::kReady;
  SampleRead(services, session, command, argv);
  if (command.has_one_key && has_hint) {
    const KeyspaceTier* const tier = HeldTier(services, hint.partition);
    if (tier == nullptr ||
        tier->reads().Want(session.db, hint, FetchCauseOf(command)) == ColdReads::Need::kNone)
      return Readiness::kReady;
  }
  WantedKeys wanted(services);
  wanted.Add(session, command, argv);
  return wanted.Submit();
}

[[gnu::noinline]] Readiness ReadinessInTier(const Services& services, const Session& session,
                                            const Command& command, Argv argv, const KeyRef& hint) {
  const bool is_forced =
      services.keyspace->tier()->shared().options().forced != TierOptions::Forced::kNone;
  if (is_forced) SpillForTest(services);
  const Readiness readiness = FetchKeys(services, session, command, argv, hint);
  if (is_forced && readiness == Readiness::kReady) NoteRunForTest(services);
  return readiness;
}

}  // namespace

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
  const bool stands_back = keyspace.locks().keys_are_locked() &&
                           services.dispatcher->MustStandBack(session, command, argv);
  return stands_back ? Readiness::kLater : Readiness::kReady;
}

// Not those of copies: such a command is likely to run on another node.
void FetchKeysAhead(const Services& services, DbIndex db,
                    std::span<const PreparedCommand> commands) {
  const KeyspaceTier& tier = *services.keyspace->tier();
  for (const PreparedCommand& each : commands) {
    if (each.is_plain && !each.is_in_memory && each.key.text.data() != nullptr &&
        !tier.reads().is_crowded() && tier.MayBeCold(db, each.key))
      tier.reads().Want(db, each.key, FetchCauseOf(*each.command));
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
    if (command->full_name == "select")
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

bool HasUnreadableKey(const Services& services, const Session& session, const Command& command,
                      Argv argv) {
  const KeyspaceTier* const own = services.keyspace->tier();
  if (own == nullptr || !own->reads().knows_unreadable()) return false;
  bool has_any = false;
  ForEachNamedKey(services, session, command, argv,
                  [&](const KeyspaceTier& tier, DbIndex db, const KeyRef& key) {
                    has_any |= tier.reads().IsUnreadable(db, key);
                  });
  return has_any;
}

}  // namespace torc
