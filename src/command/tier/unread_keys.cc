#include "command/tier/unread_keys.h"

#include "store/tier/keyspace_tier.h"

namespace torc {

std::optional<RowFacts> UnreadFactsOf(const Keyspace& keyspace, DbIndex db, const KeyRef& key,
                                      UnixMs now) {
  if (keyspace.tier() == nullptr || keyspace.tier()->is_of_available()) [[likely]]
    return std::nullopt;
  const auto facts = keyspace.tier()->FactsOfLarge(db, key);
  return facts.ok() && *facts && (*facts)->deadline_ms >= now.value() ? *facts : std::nullopt;
}

std::optional<int64_t> ReadExpiry(CommandContext& context, const KeyRef& key) {
  Keyspace& owner = context.Owner(key);
  if (const auto facts = UnreadFactsOf(owner, context.session.db, key, context.now)) {
    ++owner.stats().hits;
    ++owner.stats().cold_hits;
    return facts->expiry_ms;
  }
  const Entry* const entry = context.Read(key, CommandContext::Touch::kNo);
  return entry == nullptr ? std::nullopt : std::optional(entry->expiry_ms());
}

bool RemoveKey(CommandContext& context, const KeyRef& key) {
  Keyspace& owner = context.Owner(key);
  const DbIndex db = context.session.db;
  const auto facts = UnreadFactsOf(owner, db, key, context.now);
  if (facts && owner.tier()->MayRemoveUnread(*owner.TableOf(db, key.partition))) {
    owner.tier()->RemoveUnread(db, key, *facts);
    return true;
  }
  const Keyspace::Found found = context.Find(key);
  if (!found) return owner.tier() != nullptr && owner.tier()->RemoveUnreadable(db, key);
  owner.Remove(db, key, found);
  return true;
}

}  // namespace torc
