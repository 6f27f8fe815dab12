#include "command/pool/pool_writes.h"

#include <algorithm>
#include <vector>

#include "command/spec/key_extraction.h"
#include "store/pool/fill_leases.h"

namespace torc {

std::string RefusalOfFullPool(const Services& services, DbIndex db, const Command& command,
                              Argv argv) {
  KeyspacePools& pools = services.eviction->keyspace().pools();
  if (!pools.is_pressed()) return {};
  for (const KeyArgument& key : KeysOf(command, argv).value_or(std::vector<KeyArgument>())) {
    if ((key.use & (kKeyReadOnly | kKeyRemove)) != 0) continue;
    const PoolId id = pools.IdOf(db, argv[key.position]);
    if (!services.eviction->pool_limits().IsFull(id)) continue;
    KeyspacePools::Pool& pool = pools.all()[id];
    ++pool.stats.rejected_writes;
    const bool is_at_max =
        pool.ceiling_bytes == pool.rule->max.BytesOf(services.eviction->budget().limit_bytes());
    return "OOM command not allowed when pool '" + pool.rule->name + "' is full: " +
           (is_at_max ? "it has reached its max" : "the min of other pools leaves no room");
  }
  return {};
}

bool MakeRoomInOwnPool(const Services& services, DbIndex db, const Command& command, Argv argv) {
  constexpr size_t kBesideArgumentsBytes = 64;
  const KeyspacePools& pools = services.eviction->keyspace().pools();
  if (!pools.active() || !command.has_one_key) return false;
  const size_t bytes = kBesideArgumentsBytes + ArgumentBytes(argv);
  return services.eviction->MakeRoomIn(pools.IdOf(db, argv[FirstKeyPosition(command, argv.size())]),
                                       bytes);
}

void NoteWriteInVain(CommandContext& context) {
  const DbIndex db = context.session.db;
  if (context.services.keyspace->pools().fills() == nullptr) return;
  for (const KeyArgument& argument :
       KeysOf(context.command, context.argv).value_or(std::vector<KeyArgument>())) {
    if ((argument.use & kKeyReadOnly) != 0) continue;
    const KeyRef key = context.Key(context.argv[argument.position]);
    Keyspace& owner = context.Owner(key);
    FillLeases* const leases = owner.pools().fills();
    if (leases != nullptr && owner.pools().Of(db, key.text).rule->heeds_deletions() &&
        !PeekInMemory(owner, db, key))
      leases->NoteDeleted(db, key);
  }
}

int64_t DeadlineInPool(CommandContext& context, const KeyRef& key, int64_t expiry_ms) {
  KeyspacePools& pools = context.Owner(key).pools();
  if (!pools.sets_deadlines() || context.session.internal) return expiry_ms;
  const PoolRule& rule = *pools.Of(context.session.db, key.text).rule;
  const int64_t now_ms = context.now.value();
  if (expiry_ms == Entry::kNoExpiry && rule.ttl_s != 0) expiry_ms = now_ms + rule.ttl_s * 1000;
  if (rule.ttl_s_max != 0) {
    const int64_t latest_ms = now_ms + rule.ttl_s_max * 1000;
    expiry_ms = expiry_ms == Entry::kNoExpiry ? latest_ms : std::min(expiry_ms, latest_ms);
  }
  FillLeases* const leases = rule.changes_fills() ? pools.fills() : nullptr;
  return leases == nullptr ? expiry_ms
                           : leases->DeadlineOfFill(context.session.db, key, rule, expiry_ms);
}

}  // namespace torc
