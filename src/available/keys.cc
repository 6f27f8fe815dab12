#include "available/keys.h"

#include <algorithm>
#include <vector>

#include "available/deadline.h"
#include "available/item_codec.h"
#include "base/key_slot.h"

namespace torc::available {

bool Keys::IsOver(std::string_view key) const {
  const std::string name = MakeName(key, Kind::kDeadline, {});
  const Item* const deadline = at_.table().Find(name);
  return deadline != nullptr && IsDeadlineOver(name, *deadline, now_.wall);
}

std::optional<Kind> Keys::TypeOf(std::string_view key) const {
  std::optional<Kind> type;
  const Table::Items& items = at_.table().items(KeySlot(key));
  const std::string prefix = NamePrefix(key);
  for (auto at = items.lower_bound(prefix); at != items.end() && !type; ++at) {
    if (at->first.compare(0, prefix.size(), prefix) != 0) break;
    const Kind kind = PartsOf(at->first).kind;
    if (kind != Kind::kDeadline && at->second.item.live(now_.wall)) type = kind;
  }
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
  at_.table().ForEachOf(KeySlot(key), NamePrefix(key),
                        [&](std::string_view name, const Item& item) {
                          const bool stays = but_string && PartsOf(name).kind == Kind::kString;
                          if (!stays && item.live(now_.wall)) names.emplace_back(name);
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
  RemoveAll(key, false);
  return was_there;
}

Version Keys::NewVersion(std::string_view value, UnixMs expires) {
  return {at_.NextDot(), at_.NextStamp(now_.wall), expires, std::string(value)};
}

// --- Time

UnixMs Keys::ExpiryOf(std::string_view key) const {
  const std::optional<Kind> type = TypeOf(key);
  if (!type) return {};
  if (*type == Kind::kString) {
    const Item* const item = at_.table().Find(MakeName(key, Kind::kString, {}));
    const Version* const winner = item->Winner(now_.wall);
    return winner == nullptr ? UnixMs() : winner->expires;
  }
  const Item* const deadline = at_.table().Find(MakeName(key, Kind::kDeadline, {}));
  return deadline == nullptr ? UnixMs() : DeadlineOf(*deadline, now_.wall);
}

bool Keys::SetExpiry(std::string_view key, UnixMs at) {
  const std::optional<Kind> type = TypeOf(key);
  if (!type) return false;
  if (at != UnixMs() && at <= now_.wall) return Delete(key);
  const bool is_string = *type == Kind::kString;
  at_.Change(MakeName(key, is_string ? Kind::kString : Kind::kDeadline, {}), now_, [&](Item& item) {
    if (is_string) {
      item.SetExpiry(at_.NextDot(), at_.NextStamp(now_.wall), at, now_.wall);
    } else if (at == UnixMs()) {
      item.Remove();
    } else {
      item.Write(NewVersion(EncodeDeadline(at), {}));
    }
    return true;
  });
  return true;
}

// --- Strings

std::optional<std::string> Keys::Get(std::string_view key) const {
  const Item* const item = at_.table().Find(MakeName(key, Kind::kString, {}));
  if (item == nullptr || !item->live(now_.wall)) return std::nullopt;
  return item->Text(now_.wall);
}

size_t Keys::SiblingCount(std::string_view key) const {
  const Item* const item = at_.table().Find(MakeName(key, Kind::kString, {}));
  return item == nullptr ? 0 : item->SiblingCount();
}

Fault Keys::Set(std::string_view key, std::string_view value, UnixMs expires) {
  if (key.size() > kNameBytesMax || value.size() > kValueBytesMax) return Fault::kTooLarge;
  RemoveAll(key, true);
  at_.Change(MakeName(key, Kind::kString, {}), now_, [&](Item& item) {
    item.Write(NewVersion(value, expires));
    return true;
  });
  return Fault::kNone;
}

Keys::Versions Keys::GetVersions(std::string_view key) const {
  const std::string name = MakeName(key, Kind::kString, {});
  const Item* const item = at_.table().Find(name);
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
  const std::string name = MakeName(key, Kind::kString, {});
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
  at_.Change(name, now_, [&](Item& item) {
    item.Write(NewVersion(value, expires), &seen);
    return true;
  });
  return Fault::kNone;
}

Fault Keys::Add(std::string_view name, int64_t by, int64_t* result) {
  const Item* const item = at_.table().Find(name);
  const std::optional<int64_t> number = item == nullptr ? 0 : item->Number(now_.wall);
  if (!number) return Fault::kNotInteger;
  if (__builtin_add_overflow(*number, by, result)) return Fault::kOverflow;
  at_.Change(name, now_, [&](Item& changed) {
    changed.Expire(now_.wall);
    changed.Increment(at_.NextDot(), by);
    return true;
  });
  return Fault::kNone;
}

Fault Keys::Increment(std::string_view key, int64_t by, int64_t* result) {
  const Fault fault = Check(key, Kind::kString, {}, {});
  if (fault != Fault::kNone) return fault;
  ClearOver(key);
  return Add(MakeName(key, Kind::kString, {}), by, result);
}

// --- Fields

std::optional<std::string> Keys::GetField(std::string_view key, Kind kind,
                                          std::string_view field) const {
  const Item* const item = at_.table().Find(MakeName(key, kind, field));
  if (item == nullptr || !item->live(now_.wall) || IsOver(key)) return std::nullopt;
  return item->Text(now_.wall);
}

Fault Keys::SetField(std::string_view key, Kind kind, std::string_view field,
                     std::string_view value, bool* created) {
  const Fault fault = Check(key, kind, field, value);
  if (fault != Fault::kNone) return fault;
  ClearOver(key);
  // A member that is there gets a new dot, too: whoever removes it elsewhere has not seen this.
  at_.Change(MakeName(key, kind, field), now_, [&](Item& item) {
    *created = !item.live(now_.wall);
    item.Write(NewVersion(value, {}));
    return true;
  });
  return Fault::kNone;
}

Fault Keys::IncrementField(std::string_view key, std::string_view field, int64_t by,
                           int64_t* result) {
  const Fault fault = Check(key, Kind::kHash, field, {});
  if (fault != Fault::kNone) return fault;
  ClearOver(key);
  return Add(MakeName(key, Kind::kHash, field), by, result);
}

bool Keys::RemoveField(std::string_view key, Kind kind, std::string_view field) {
  if (!GetField(key, kind, field)) return false;
  return at_.Change(MakeName(key, kind, field), now_, [](Item& item) {
    item.Remove();
    return true;
  });
}

void Keys::ForEachField(
    std::string_view key, Kind kind,
    const std::function<void(std::string_view field, const Item& item)>& visit) const {
  if (IsOver(key)) return;
  const std::string prefix = NamePrefix(key, kind);
  at_.table().ForEachOf(KeySlot(key), prefix, [&](std::string_view name, const Item& item) {
    if (item.live(now_.wall)) visit(name.substr(prefix.size()), item);
  });
}

}  // namespace torc::available
