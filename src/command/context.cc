#include "command/context.h"

#include <memory>
#include <unordered_set>

#include "command/blocking.h"
#include "store/pool/fill_leases.h"

namespace torc {

std::vector<KeyEvent> ChangeRecord::ToldEvents(std::vector<std::string_view>* parts) const {
  size_t part_count = 0;
  for (const Event& event : events) part_count += event.parts.size();
  parts->reserve(part_count);  // so that no span of them moves
  std::vector<KeyEvent> told;
  told.reserve(events.size());
  for (const Event& event : events) {
    const size_t from = parts->size();
    parts->insert(parts->end(), event.parts.begin(), event.parts.end());
    told.push_back({event.event_class, event.name, event.key, event.db,
                    std::span<const std::string_view>(*parts).subspan(from)});
  }
  return told;
}

[[gnu::flatten]] Entry* CommandContext::Read(const KeyRef& key, Touch touch) {
  Keyspace& owner = Owner(key);
  const DbIndex db = session.db;
  Entry* const entry = owner.Find(db, key, now).entry;
  if (entry == nullptr) {
    CountMiss(owner, key);
    return nullptr;
  }
  AccessClock* clock = &owner.access_clock();
  if (owner.pools().active()) [[unlikely]] {
    KeyspacePools::Pool& pool = owner.pools().Of(db, key.text);
    ++pool.stats.hits;
    clock = pool.clock;
  }
  ++owner.stats().hits;
  if (Touches(touch)) clock->Touch(entry);
  owner.pools().workload().NoteHit(db, key, *entry);
  if (entry->is_watched() && touch != Touch::kNo) [[unlikely]] {
    // Others may have looked the same key up before, and still point to its entry.
    const bool may_move = command.Has(kReadonly) && (command.has_one_key || command.Has(kFast));
    return owner.packing().NoteRead(db, key, entry, may_move);
  }
  return entry;
}

void CommandContext::Delete(const KeyRef& key, Keyspace::Found found) {
  Owner(key).Remove(session.db, key, found);
  NoteDeleted(key);
  Changed(EventClass::kGeneric, "del", key.text);
  if (recording()) Replay({"DEL", std::string(key.text)});
}

void CommandContext::NoteDeleted(const KeyRef& key) const {
  KeyspacePools& pools = Owner(key).pools();
  pools.workload().NoteDeleted(session.db, key);
  if (FillLeases* const leases = pools.fills()) leases->NoteDeleted(session.db, key);
}

[[gnu::noinline, gnu::flatten]] void CommandContext::CountMiss(Keyspace& owner, const KeyRef& key) {
  if (owner.pools().active()) ++owner.pools().Of(session.db, key.text).stats.misses;
  ++owner.stats().misses;
  owner.pools().workload().NoteMiss(session.db, key);
  if (services.feed->wants_events()) Notify(session.db, EventClass::kKeyMiss, "keymiss", key.text);
}

[[gnu::flatten]] Keyspace::Found CommandContext::Write(const KeyRef& key) {
  Keyspace& owner = Owner(key);
  const Keyspace::Found found = owner.Find(session.db, key, now);
  if (!found) return found;
  owner.BeforeWrite(session.db, key.partition, found.entry);
  if (!session.no_touch) owner.pools().ClockOf(session.db, key.text).TouchWritten(found.entry);
  owner.pools().workload().NoteChanging(session.db, key, *found.entry);
  return found;
}

[[gnu::flatten]] Keyspace::Found CommandContext::WritePart(const KeyRef& key) {
  const Keyspace::Found found = Find(key);
  if (!found) return found;
  Keyspace& owner = Owner(key);
  if (!session.no_touch) owner.pools().ClockOf(session.db, key.text).TouchWritten(found.entry);
  owner.pools().workload().NoteChanging(session.db, key, *found.entry);
  return found;
}

[[gnu::noinline]] void CommandContext::AddEvent(DbIndex db, EventClass event_class,
                                                std::string_view event, std::string_view key) {
  changes_->events.push_back({event_class, event, std::string(key), db});
}

[[gnu::noinline]] void CommandContext::NotifyOverwrite(DbIndex db, std::string_view key,
                                                       std::optional<ValueType> before,
                                                       ValueType after) {
  if (!before || !services.feed->wants_overwrites()) return;
  Notify(db, EventClass::kOverwritten, "overwritten", key);
  if (*before != after) Notify(db, EventClass::kTypeChanged, "type_changed", key);
}

void CommandContext::TellParts(std::span<const std::string_view> words, size_t stride) {
  if (!wants_parts() || !services.feed->wants_events()) return;
  std::vector<std::string>& parts = changes_->events.back().parts;
  for (size_t i = 0; i < words.size(); i += stride) parts.emplace_back(words[i]);
}

void CommandContext::Block(Argv keys, ValueType type, int64_t deadline_ns, const Supply& supply) {
  if (session.blocked != nullptr) {
    session.blocked->found_nothing = true;
    return;
  }
  auto blocked = std::make_unique<BlockedCommand>();
  blocked->command = &command;
  blocked->args.assign(argv.begin(), argv.end());
  blocked->db = session.db;
  blocked->type = type;
  blocked->deadline_ns = deadline_ns;
  blocked->needs_key = supply.needs_key;
  blocked->supply = supply.name;
  blocked->reply_mode = session.reply_mode;
  std::unordered_set<std::string_view> known;
  for (const std::string_view key : keys) {
    if (known.insert(key).second) blocked->keys.emplace_back(key);
  }
  services.process->blocking->Add(session, std::move(blocked));
}

}  // namespace torc
