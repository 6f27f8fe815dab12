#include "node/available/value_changes.h"

#include "base/bytes.h"
#include "base/text.h"
#include "node/available/available_values.h"

namespace torc::cluster {

void ValueChanges::Add(available::KeyName key, std::initializer_list<std::string_view> words) {
  // What a node keeps for others leaves it without being deleted.
  if (!values_.coordinator().Owns(KeySlot(key.text))) return;
  encoder_.Add(DbIndex(key.db), {words.begin(), words.size()});
  if (units_.empty() || std::string_view(units_.back()) != encoder_.bytes())
    units_.emplace_back(encoder_.bytes());
  encoder_.Clear();
}

void ValueChanges::AddState(const available::NameParts& name) {
  using enum available::Kind;
  const available::KeyName key = name.key;
  const Entry* const entry = values_.Peek(key);
  if (entry == nullptr) return NoteRemoved(key);
  if (name.kind == kDeadline && KindOf(*entry) != kString) {
    if (!entry->has_expiry()) return Add(key, {"PERSIST", key.text});
    return Add(key, {"PEXPIREAT", key.text, std::to_string(entry->expiry_ms())});
  }
  if (KindOf(*entry) != name.kind) return;
  const std::optional<PartValue> part = PartOf(*entry, name.field);
  if (!part) return Add(key, {RemovalOf(name.kind), key.text, name.field});
  if (name.kind == kSet) return Add(key, {"SADD", key.text, name.field});
  if (name.kind == kZset)
    return Add(key,
               {"ZADD", key.text, FormatDouble(LoadLe<double>(part->bytes.data())), name.field});
  const bool ends = part->expires != UnixMs();
  const std::string at = std::to_string(part->expires.value());
  if (name.kind == kString) {
    return ends ? Add(key, {"SET", key.text, part->bytes, "PXAT", at})
                : Add(key, {"SET", key.text, part->bytes});
  }
  Add(key, {"HSET", key.text, name.field, part->bytes});
  if (ends) Add(key, {"HPEXPIREAT", key.text, at, "FIELDS", "1", name.field});
}

}  // namespace torc::cluster
