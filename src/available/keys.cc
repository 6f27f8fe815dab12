#include "available/keys.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "available/deadline.h"
#include "available/item_codec.h"

namespace torc::available {

const Item* Keys::Find(std::string_view key, Kind kind, std::string_view field) const {
  if (key.size() + field.size() > kNameBytesMax) return nullptr;
  return at_.table().Find(Name(key, kind, field));
}

template <typename Edit>
Fault Keys::Write(std::string_view name, const Edit& edit) {
  const bool is_done = at_.Change(name, now_, [&](Item& item) {
    if (!item.Admits(at_.writer())) return false;
    edit(item);
    return true;
  });
  return is_done ? Fault::kNone : Fault::kTooManyWriters;
}

bool Keys::IsOver(std::string_view key) const {
  const Item* const deadline = Find(key, Kind::kDeadline);
  const UnixMs at = deadline == nullptr ? UnixMs() : DeadlineOf(*deadline, now_.wall);
  return at != UnixMs() && at <= now_.wall;
}

std::optional<Kind> Keys::TypeOf(std::string_view key) const {
  if (key.size() > kNameBytesMax) return std::nullopt;
  std::optional<Kind> type;
  at_.table().ForEachOf({key, db_}, [&](std::string_view name, const ItemTable::Entry& entry) {
    const Kind kind = PartsOf(name).kind;
    if (kind != Kind::kDeadline && entry.item.live(now_.wall)) type = kind;
    return !type;
  });
  return type && *type != Kind::kString && IsOver(key) ? std::nullopt : type;
}

Fault Keys::Check(std::string_view key, Kind kind, std::string_view field,
                  std::string_view value) const {
  if (key.size() + field.size() > kNameBytesMax || value.size() > kValueBytesMax) {
    return Fault::kTooLarge;
  }
  const std::optional<Kind> type = TypeOf(key);
  return type && *type != kind ? Fault::kWrongType : Fault::kNone;
}

void Keys::RemoveAll(std::string_view key, bool but_string) {
  std::vector<std::string> names;
  at_.table().ForEachOf({key, db_}, [&](std::string_view name, const ItemTable::Entry& entry) {
    const bool stays = but_string && PartsOf(name).kind == Kind::kString;
    if (!stays && entry.item.live(now_.wall)) names.emplace_back(name);
    return true;
  });
  for (const std::string& name : names) {
    at_.Change(name, now_, [](Item& item) {
      item.Remove();
      return true;
    });
  }
}

void Keys::ClearOver(std::string_view key) {
  // Also the end of a former key of the name, whose last field was removed.
  if (!TypeOf(key)) RemoveAll(key, false);
}

bool Keys::Delete(std::string_view key) {
  const bool was_there = TypeOf(key).has_value();
  if (key.size() <= kNameBytesMax) RemoveAll(key, false);
  return was_there;
}

void Keys::List(Slot slot, std::vector<std::string>* keys) const {
  std::optional<std::string_view> last;
  for (const auto& [name, entry] : at_.table().items(slot)) {
    const KeyName key = PartsOf(name).key;
    if (key.db != db_ || std::exchange(last, key.text) == key.text) continue;
    if (TypeOf(key.text)) keys->emplace_back(key.text);
  }
}

Version Keys::NewVersion(std::string_view value, UnixMs expires) {
  return {at_.NextDot(), at_.NextStamp(now_.wall), expires, std::string(value)};
}

// --- Time

UnixMs Keys::ExpiryOf(std::string_view key) const {
  const std::optional<Kind> type = TypeOf(key);
  if (!type) return {};
  if (*type == Kind::kString) {
    const Item* const item = Find(key, Kind::kString);
    const Version* const winner = item->Winner(now_.wall);
    return winner == nullptr ? UnixMs() : winner->expires;
  }
  const Item* const deadline = Find(key, Kind::kDeadline);
  return deadline == nullptr ? UnixMs() : DeadlineOf(*deadline, now_.wall);
}

Fault Keys::SetExpiry(std::string_view key, UnixMs at) {
  if (at != UnixMs() && at <= now_.wall) {
    Delete(key);
    return Fault::kNone;
  }
  const bool is_string = TypeOf(key) == Kind::kString;
  return Write(Name(key, is_string ? Kind::kString : Kind::kDeadline), [&](Item& item) {
    if (is_string) {
      item.SetExpiry(at_.NextDot(), at_.NextStamp(now_.wall), at, now_.wall);
    } else if (at == UnixMs()) {
      item.Remove();
    } else {
      item.Write(NewVersion(EncodeDeadline(at), {}));
    }
  });
}

std::optional<UnixMs> Keys::FieldExpiry(std::string_view key, std::string_view field) const {
  const Item* const item = Find(key, Kind::kHash, field);
  if (item == nullptr || !item->live(now_.wall) || IsOver(key)) return std::nullopt;
  const Version* const winner = item->Winner(now_.wall);
  return winner == nullptr ? UnixMs() : winner->expires;
}

Fault Keys::SetFieldExpiry(std::string_view key, std::string_view field, UnixMs at) {
  if (at != UnixMs() && at <= now_.wall) {
    RemoveField(key, Kind::kHash, field);
    return Fault::kNone;
  }
  return Write(Name(key, Kind::kHash, field), [&](Item& item) {
    item.SetExpiry(at_.NextDot(), at_.NextStamp(now_.wall), at, now_.wall);
  });
}

// --- Strings

std::optional<std::string> Keys::Get(std::string_view key) const {
  const Item* const item = Find(key, Kind::kString);
  if (item == nullptr || !item->live(now_.wall)) return std::nullopt;
  return item->Text(now_.wall);
}

size_t Keys::SiblingCount(std::string_view key) const {
  const Item* const item = Find(key, Kind::kString);
  return item == nullptr ? 0 : item->SiblingCount();
}

Fault Keys::Set(std::string_view key, std::string_view value, UnixMs expires) {
  if (key.size() > kNameBytesMax || value.size() > kValueBytesMax) return Fault::kTooLarge;
  RemoveAll(key, true);
  return Write(Name(key, Kind::kString),
               [&](Item& item) { item.Write(NewVersion(value, expires)); });
}

Keys::Versions Keys::GetVersions(std::string_view key) const {
  const std::string name = Name(key, Kind::kString);
  const Item* const item = Find(key, Kind::kString);
  Versions found{EncodeContext(item == nullptr ? VersionVector() : item->seen(), name, cluster_)};
  if (item == nullptr || !item->live(now_.wall)) return found;
  found.values.push_back(item->Text(now_.wall));
  const Version* const winner = item->Winner(now_.wall);
  for (const Version& version : item->versions()) {
    if (&version != winner && !version.ExpiredAt(now_.wall)) found.values.push_back(version.bytes);
  }
  return found;
}

Fault Keys::SetVersion(std::string_view key, std::string_view context, std::string_view value,
                       UnixMs expires) {
  if (const Fault fault = Check(key, Kind::kString, {}, value); fault != Fault::kNone) return fault;
  const std::string name = Name(key, Kind::kString);
  VersionVector seen;
  if (DecodeContext(context, name, cluster_, &seen) != ContextFault::kNone)
    return Fault::kBadContext;
  // An item would make room by dropping a value that nobody has read.
  const auto stays = [&](const Version& version) { return !seen.Covers(version.dot); };
  const Item* const old = at_.table().Find(name);
  if (old != nullptr && old->SiblingCount() == Item::kVersionsMax &&
      std::ranges::all_of(old->versions(), stays)) {
    return Fault::kTooManySiblings;
  }
  RemoveAll(key, true);
  return Write(name, [&](Item& item) { item.Write(NewVersion(value, expires), &seen); });
}

Fault Keys::Add(std::string_view name, int64_t by, int64_t* result) {
  const Item* const item = at_.table().Find(name);
  const std::optional<int64_t> number = item == nullptr ? 0 : item->Number(now_.wall);
  if (!number) return Fault::kNotInteger;
  if (__builtin_add_overflow(*number, by, result)) return Fault::kOverflow;
  return Write(name, [&](Item& changed) {
    changed.Expire(now_.wall);
    changed.Increment(at_.NextDot(), by);
  });
}

Fault Keys::Increment(std::string_view key, int64_t by, int64_t* result) {
  const Fault fault = Check(key, Kind::kString, {}, {});
  if (fault != Fault::kNone) return fault;
  ClearOver(key);
  return Add(Name(key, Kind::kString), by, result);
}

// --- Fields

std::optional<std::string> Keys::GetField(std::string_view key, Kind kind,
                                          std::string_view field) const {
  const Item* const item = Find(key, kind, field);
  if (item == nullptr || !item->live(now_.wall) || IsOver(key)) return std::nullopt;
  return item->Text(now_.wall);
}

Fault Keys::SetField(std::string_view key, Kind kind, std::string_view field,
                     std::string_view value, bool* created) {
  const Fault fault = Check(key, kind, field, value);
  if (fault != Fault::kNone) return fault;
  ClearOver(key);
  // A member that is there gets a new dot, too: whoever removes it elsewhere has not seen this.
  return Write(Name(key, kind, field), [&](Item& item) {
    *created = !item.live(now_.wall);
    item.Write(NewVersion(value, {}));
  });
}

Fault Keys::IncrementField(std::string_view key, std::string_view field, int64_t by,
                           int64_t* result) {
  const Fault fault = Check(key, Kind::kHash, field, {});
  if (fault != Fault::kNone) return fault;
  ClearOver(key);
  return Add(Name(key, Kind::kHash, field), by, result);
}

bool Keys::RemoveField(std::string_view key, Kind kind, std::string_view field) {
  if (!GetField(key, kind, field)) return false;
  return at_.Change(Name(key, kind, field), now_, [](Item& item) {
    item.Remove();
    return true;
  });
}

void Keys::ForEachField(
    std::string_view key, Kind kind,
    const std::function<void(std::string_view field, const Item& item)>& visit) const {
  if (key.size() > kNameBytesMax || IsOver(key)) return;
  at_.table().ForEachOf({key, db_}, [&](std::string_view name, const ItemTable::Entry& entry) {
    const NameParts parts = PartsOf(name);
    if (parts.kind == kind && entry.item.live(now_.wall)) visit(parts.field, entry.item);
    return parts.kind <= kind;
  });
}

}  // namespace torc::available
