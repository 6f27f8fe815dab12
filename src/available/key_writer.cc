#include "available/key_writer.h"

#include <algorithm>
#include <utility>

#include "available/deadline.h"
#include "available/item_codec.h"
#include "base/text.h"

namespace torc::available {

Fault KeyWriter::Write(std::string_view name, absl::FunctionRef<void(Item&)> edit) {
  const bool is_done = at_.Change(slot_, name, now_, [&](Item& item) {
    if (!item.Admits(at_.WriterOf(slot_))) return false;
    edit(item);
    return true;
  });
  return is_done ? Fault::kNone : Fault::kTooManyWriters;
}

Version KeyWriter::NewVersion(std::string_view value, UnixMs expires) {
  return {at_.NextDot(slot_), at_.NextStamp(now_.wall), expires, std::string(value)};
}

Fault KeyWriter::Set(Kind kind, std::string_view field, std::string_view value, UnixMs expires) {
  if (kind == Kind::kString) RemoveAll(Kind::kHash);
  return SetAlone(kind, field, value, expires);
}

Fault KeyWriter::SetAlone(Kind kind, std::string_view field, std::string_view value,
                          UnixMs expires) {
  return Write(MakeName(key_, kind, field),
               [&](Item& item) { item.Write(NewVersion(value, expires)); });
}

Fault KeyWriter::Increment(Kind kind, std::string_view field, int64_t by, std::string_view result) {
  return Write(MakeName(key_, kind, field), [&](Item& item) {
    item.Expire(now_.wall);
    const Dot dot = at_.NextDot(slot_);
    if (item.HasRealIncrements())
      return item.IncrementReal(dot, static_cast<double>(by), result, now_.wall);
    item.Increment(dot, by);
    if (result.empty() || item.Number(now_.wall) == ParseInt64(result)) return;
    // The writer's sum, or that of all, is beyond 64 bits.
    const Version* const winner = item.Winner(now_.wall);
    item.Write(NewVersion(result, winner == nullptr ? UnixMs() : winner->expires));
  });
}

Fault KeyWriter::IncrementReal(Kind kind, std::string_view field, double by,
                               std::string_view result) {
  return Write(MakeName(key_, kind, field), [&](Item& item) {
    item.Expire(now_.wall);
    item.IncrementReal(at_.NextDot(slot_), by, result, now_.wall);
  });
}

Fault KeyWriter::SetExpiry(Kind kind, std::string_view field, UnixMs at) {
  const std::string name = MakeName(key_, kind, field);
  std::optional<Item> whole = at_.table().Find(name);
  return Write(name, [&](Item& item) {
    if (whole) item = std::move(*whole);
    item.SetExpiry(at_.NextDot(slot_), at_.NextStamp(now_.wall), at,
                   item.live(now_.wall) ? now_.wall : kBeforeExpiry);
  });
}

Fault KeyWriter::SetDeadline(UnixMs at) {
  if (at != UnixMs()) return Set(Kind::kDeadline, {}, EncodeDeadline(at));
  Remove(Kind::kDeadline, {});
  return Fault::kNone;
}

void KeyWriter::Remove(std::string_view name) {
  at_.Change(slot_, name, now_, [](Item& item) {
    if (!item.live(kBeforeExpiry)) return false;
    item.Remove();
    return true;
  });
}

void KeyWriter::Remove(Kind kind, std::string_view field) {
  if (key_.text.size() + field.size() <= kNameBytesMax) Remove(MakeName(key_, kind, field));
}

void KeyWriter::RemoveAll(Kind first) {
  std::string next;
  RemoveSome(first, &next, SIZE_MAX);
}

bool KeyWriter::RemoveSome(Kind first, std::string* next, size_t count_max) {
  if (key_.text.size() > kNameBytesMax) return true;
  if (at_.table().HasOnlyStrings(slot_)) {
    if (first == Kind::kString) Remove(first, {});
    return true;
  }
  std::vector<std::string> names;
  const std::string from = next->empty() ? NamePrefix(key_, first) : std::exchange(*next, {});
  at_.table().ForEachOfFrom(from, [&](const ItemTable::Entry& entry) {
    if (count_max-- == 0) *next = entry.name;
    if (entry.item.live(kBeforeExpiry)) names.push_back(entry.name);
    return next->empty();
  });
  for (const std::string& name : names) Remove(name);
  return next->empty();
}

KeyWriter::Versions KeyWriter::GetVersions(uint64_t cluster) const {
  const std::string name = NamePrefix(key_, Kind::kString);
  const auto entry = key_.text.size() > kNameBytesMax ? std::nullopt : at_.table().Look(name);
  const Item item = entry ? at_.table().Whole(*entry).value_or(Item()) : Item();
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
