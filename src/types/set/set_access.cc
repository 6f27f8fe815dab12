#include "types/set/set_access.h"

#include <utility>

#include "command/value_type.h"

namespace torc {
namespace {

[[gnu::noinline]] FoundSet WithoutDue(const Entry& entry, UnixMs now) {
  SetValue rest = SetView(entry).Clone();
  rest.TakeDue(now.value(), SIZE_MAX, [](std::string_view) {});
  const SetView view = rest.view();
  return {.exists = view.size() > 0, .view = view, .without_due = std::move(rest)};
}

}  // namespace

FoundSet ReadSet(CommandContext& context, const KeyRef& key) {
  const Entry* entry = context.Read(key);
  if (RefuseOtherType(context, entry, ValueType::kSet)) return {.wrong_type = true, .view = {}};
  if (entry == nullptr) return {};
  // A write must see what those see who replay it.
  if (entry->PartsDueAt(context.now) && !context.command.Has(kWrite)) [[unlikely]]
    return WithoutDue(*entry, context.now);
  return {.exists = true, .view = SetView(*entry)};
}

WritableSet WriteSet(CommandContext& context, const KeyRef& key) {
  WritableSet out{.key = key, .found = context.Write(key)};
  out.wrong_type = RefuseOtherType(context, out.found.entry, ValueType::kSet);
  return out;
}

void PutSet(CommandContext& context, const KeyRef& key, Keyspace::Found found, SetValue value) {
  Keyspace& owner = context.Owner(key);
  Entry* entry = owner.Put(context.session.db, key, found,
                           {.type = ValueType::kSet,
                            .encoding = static_cast<uint8_t>(value.encoding()),
                            .boxed = true,
                            .inline_bytes = sizeof(void*),
                            .clock = owner.pools().ClockOf(context.session.db, key.text).Fresh()});
  value.StoreIn(entry);
}

bool RemoveIfEmpty(CommandContext& context, const WritableSet& set) {
  if (set.view().size() > 0) return false;
  context.Owner(set.key).Remove(context.session.db, set.key, set.found);
  context.Notify(context.session.db, EventClass::kGeneric, "del", set.key.text);
  return true;
}

}  // namespace torc
