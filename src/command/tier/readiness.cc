#include "command/tier/readiness.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "command/dispatcher.h"
#include "command/key_extraction.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

// The tier of the key's shard; null unless this thread has that shard.
KeyspaceTier* HeldTier(const Services& services, const KeyRef& key) {
  Keyspace& owner = services.process->dataset->Owner(key.partition);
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
    KeyspaceTier* const tier = HeldTier(services, key);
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

Readiness FetchKeys(const Services& services, const Session& session, const Command& command,
                    Argv argv, const KeyRef& hint) {
  using Need = ColdReads::Need;
  KeyspaceTier& own = *services.keyspace->tier();
  const size_t shard = services.keyspace->shard_index();
  const bool has_hint = hint.text.data() != nullptr;
  // A log is replayed in its order, so these read on the spot; so does a client that reads a copy.
  if (session.internal || own.is_twin()) {
    KeyspaceTier* const tier = has_hint ? HeldTier(services, hint) : nullptr;
    if (tier != nullptr) tier->spiller().Relieve();
    return Readiness::kReady;
  }
  if (own.reads().has_jobs() && own.spiller().HoldsWriters() &&
      (services.dispatcher->FlagsOf(session, command, argv) & kDenyOom) != 0) {
    own.reads().NoteWaiter(shard);
    return Readiness::kLater;
  }
  if (command.has_one_key && has_hint) {
    const KeyspaceTier* const tier = HeldTier(services, hint);
    if (tier == nullptr || !tier->MayBeCold(session.db, hint)) return Readiness::kReady;
  }
  Need need = Need::kNone;
  std::vector<ColdReads*> asked;
  ForEachNamedKey(services, session, command, argv,
                  [&](KeyspaceTier& tier, DbIndex db, const KeyRef& key) {
                    const Need own_need = tier.reads().Want(db, key);
                    need = std::max(need, own_need);
                    if (own_need == Need::kWait && std::ranges::count(asked, &tier.reads()) == 0)
                      asked.push_back(&tier.reads());
                  });
  for (ColdReads* reads : asked) {
    reads->NoteWaiter(shard);
    reads->Submit();
  }
  if (need == Need::kUnreadable) return Readiness::kUnreadable;
  return need == Need::kWait ? Readiness::kLater : Readiness::kReady;
}

}  // namespace

Readiness ReadinessOf(const Services& services, const Session& session, const Command& command,
                      Argv argv, const KeyRef& hint) {
  const Keyspace& keyspace = *services.keyspace;
  if (const KeyspaceTier* const tier = keyspace.tier()) {
    const bool is_forced = tier->shared().options().forced != TierOptions::Forced::kNone;
    if (is_forced) [[unlikely]]
      SpillForTest(services);
    const Readiness readiness = FetchKeys(services, session, command, argv, hint);
    if (readiness != Readiness::kReady) return readiness;
    if (is_forced) [[unlikely]]
      NoteRunForTest(services);
  }
  const bool stands_back = keyspace.locks().keys_are_locked() &&
                           services.dispatcher->MustStandBack(session, command, argv);
  return stands_back ? Readiness::kLater : Readiness::kReady;
}

void FetchKeyAhead(const Services& services, DbIndex db, const KeyRef& key) {
  if (key.text.data() == nullptr) return;
  if (KeyspaceTier* const tier = HeldTier(services, key)) {
    tier->reads().Want(db, key);
    tier->reads().Submit();
  }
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
