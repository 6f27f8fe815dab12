#include "available/key_writer.h"

#include <algorithm>
#include <utility>

#include "available/deadline.h"
#include "available/item_codec.h"

namespace torc::available {

Fault KeyWriter::Write(std::string_view name, absl::FunctionRef<void(Item&)> edit) {
  const bool is_done = at_.Change(name, now_, [&](Item& item) {
    if (!item.Admits(at_.writer())) return false;
    edit(item);
    return true;
  });
  return is_done ? Fault::kNone : Fault::kTooManyWriters;
}

Version KeyWriter::NewVersion(std::string_view value, UnixMs expires) {
  return {at_.NextDot(), at_.NextStamp(now_.wall), expires, std::string(value)};
}

Fault KeyWriter::Set(Kind kind, std::string_view field, std::string_view value, UnixMs expires) {
  if (kind == Kind::kString) RemoveAll(Kind::kHash);
  return Write(MakeName(key_, kind, field),
               [&](Item& item) { item.Write(NewVersion(value, expires)); });
}

Fault KeyWriter::Increment(Kind kind, std::string_view field, int64_t by) {
  return Write(MakeName(key_, kind, field), [&](Item& item) {
    item.Expire(now_.wall);
    item.Increment(at_.NextDot(), by);
  });
}

Fault KeyWriter::SetExpiry(Kind kind, std::string_view field, UnixMs at) {
  const std::string name = MakeName(key_, kind, field);
  std::optional<Item> whole = at_.table().Find(name);
  return Write(name, [&](Item& item) {
    if (whole) item = std::move(*whole);
    item.SetExpiry(at_.NextDot(), at_.NextStamp(now_.wall), at, now_.wall);
  });
}

Fault KeyWriter::SetDeadline(UnixMs at) {
  if (at != UnixMs()) return Set(Kind::kDeadline, {}, EncodeDeadline(at));
  Remove(Kind::kDeadline, {});
  return Fault::kNone;
}

void KeyWriter::Remove(std::string_view name) {
  at_.Change(name, now_, [](Item& item) {
    if (!item.live(kBeforeExpiry)) return false;
    item.Remove();
    return true;
  });
}

void KeyWriter::Remove(Kind kind, std::string_view field) {
  if (key_.text.size() + field.size() <= kNameBytesMax) Remove(MakeName(key_, kind, field));
}

void KeyWriter::RemoveAll(Kind first) {
  if (key_.text.size() > kNameBytesMax) return;
  std::vector<std::string> names;
  at_.table().ForEachOf(key_, first, [&](const ItemTable::Entry& entry) {
    if (entry.item.live(kBeforeExpiry)) names.push_back(entry.name);
    return true;
  });
  for (const std::string& name : names) Remove(name);
}

KeyWriter::Versions KeyWriter::GetVersions(uint64_t cluster) const {
  const std::string name = NamePrefix(key_, Kind::kString);
  const auto entry = key_.text.size() > kNameBytesMax ? std::nullopt : at_.table().Look(name);
  const Item item = entry ? at_.table().Whole(*entry) : Item();
  Versions found{EncodeContext(item.seen(), name, cluster)};
  if (!item.live(now_.wall)) return found;
  found.values.push_back(item.Text(now_.wall));
  const Version* const winner = item.Winner(now_.wall);
  for (const Version& version : item.versions()) {
    if (&version != winner && !version.ExpiredAt(now_.wall)) found.values.push_back(version.bytes);
  }
  return found;
}

Fault KeyWriter::SetVersion(uint64_t cluster, std::string_view context, std::string_view value,
                            UnixMs expires) {
  const std::string name = NamePrefix(key_, Kind::kString);
  VersionVector seen;
  if (DecodeContext(context, name, cluster, &seen) != ContextFault::kNone)
    return Fault::kBadContext;
  // An item would make room by dropping a value that nobody has read.
  const auto stays = [&](const Version& version) { return !seen.Covers(version.dot); };
  const std::optional<ItemTable::Entry> old = at_.table().Look(name);
  if (old && old->item.SiblingCount() == Item::kVersionsMax &&
      std::ranges::all_of(old->item.versions(), stays)) {
    return Fault::kTooManySiblings;
  }
  RemoveAll(Kind::kHash);
  return Write(name, [&](Item& item) { item.Write(NewVersion(value, expires), &seen); });
}

}  // namespace torc::available
