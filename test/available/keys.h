#pragma once

// Keys: a client of one coordinator, without a store. It reads straight from the items, so it is also
// the model of what node/available/available_values.h must show.

#include <optional>
#include <string>
#include <string_view>

#include "available/deadline.h"
#include "available/key_writer.h"

namespace torc::available {

class Keys {
 public:
  Keys(Coordinator* coordinator, Now now, uint64_t cluster = 0, uint32_t db = 0)
      : at_(*coordinator), now_(now), cluster_(cluster), db_(db) {}

  // The first of string, hash, set and sorted set that has a value.
  std::optional<Kind> TypeOf(std::string_view key) const {
    std::optional<Kind> type;
    at_.table().ForEachOf({key, db_}, Kind::kString, [&](const ItemTable::Entry& entry) {
      const Kind kind = PartsOf(entry.name).kind;
      if (kind != Kind::kDeadline && entry.item.live(now())) type = kind;
      return !type;
    });
    return type != Kind::kString && IsOver(key) ? std::nullopt : type;
  }
  std::optional<std::string> GetField(std::string_view key, Kind kind,
                                      std::string_view field) const {
    const Item item = Find(key, kind, field);
    if (!item.live(now()) || (kind != Kind::kString && IsOver(key))) return std::nullopt;
    return item.Text(now());
  }
  std::optional<std::string> Get(std::string_view key) const {
    return GetField(key, Kind::kString, {});
  }
  void ForEachField(std::string_view key, Kind kind,
                    absl::FunctionRef<void(std::string_view, const Item&)> visit) const {
    if (IsOver(key)) return;
    at_.table().ForEachOf({key, db_}, kind, [&](const ItemTable::Entry& entry) {
      const NameParts parts = PartsOf(entry.name);
      if (parts.kind == kind && entry.item.live(now()))
        visit(parts.field, at_.table().Whole(entry).value());
      return parts.kind == kind;
    });
  }
  UnixMs ExpiryOf(std::string_view key) const {
    const std::optional<Kind> type = TypeOf(key);
    if (type == Kind::kString) return ExpiryOf(Find(key, Kind::kString));
    return type ? DeadlineOf(Find(key, Kind::kDeadline), now()) : UnixMs();
  }
  std::optional<UnixMs> FieldExpiry(std::string_view key, std::string_view field) const {
    if (!GetField(key, Kind::kHash, field)) return std::nullopt;
    return ExpiryOf(Find(key, Kind::kHash, field));
  }
  size_t SiblingCount(std::string_view key) const {
    return Find(key, Kind::kString).SiblingCount();
  }
  using Versions = KeyWriter::Versions;
  Versions GetVersions(std::string_view key) const { return Of(key).GetVersions(cluster_); }
  UnixMs now() const { return now_.wall; }

  Fault Set(std::string_view key, std::string_view value, UnixMs expires = {}) {
    return Of(key).Set(Kind::kString, {}, value, expires);
  }
  Fault SetVersion(std::string_view key, std::string_view context, std::string_view value) {
    return Of(key).SetVersion(cluster_, context, value, {});
  }
  Fault SetField(std::string_view key, Kind kind, std::string_view field, std::string_view value,
                 bool* created) {
    *created = !GetField(key, kind, field);
    return Made(key).Set(kind, field, value);
  }
  Fault Increment(std::string_view key, int64_t by, int64_t* result) {
    return Add(key, Kind::kString, {}, by, result);
  }
  Fault IncrementField(std::string_view key, std::string_view field, int64_t by, int64_t* result) {
    return Add(key, Kind::kHash, field, by, result);
  }
  bool RemoveField(std::string_view key, Kind kind, std::string_view field) {
    if (!GetField(key, kind, field)) return false;
    Of(key).Remove(kind, field);
    return true;
  }
  bool Delete(std::string_view key) {
    const bool was_there = TypeOf(key).has_value();
    Of(key).RemoveAll();
    return was_there;
  }
  Fault SetExpiry(std::string_view key, UnixMs at) {
    return TypeOf(key) == Kind::kString ? Of(key).SetExpiry(Kind::kString, {}, at)
                                        : Of(key).SetDeadline(at);
  }
  Fault SetFieldExpiry(std::string_view key, std::string_view field, UnixMs at) {
    return Of(key).SetExpiry(Kind::kHash, field, at);
  }

 private:
  KeyWriter Of(std::string_view key) const { return {&at_, now_, {key, db_}}; }
  // Without what is left of a former key of the name.
  KeyWriter Made(std::string_view key) const {
    if (!TypeOf(key)) Of(key).RemoveAll();
    return Of(key);
  }
  Item Find(std::string_view key, Kind kind, std::string_view field = {}) const {
    const auto entry = at_.table().Look(MakeName({key, db_}, kind, field));
    return entry ? at_.table().Whole(*entry).value() : Item();
  }
  UnixMs ExpiryOf(const Item& item) const {
    return item.Winner(now()) == nullptr ? UnixMs() : item.Winner(now())->expires;
  }
  bool IsOver(std::string_view key) const {
    const UnixMs at = DeadlineOf(Find(key, Kind::kDeadline), now());
    return at != UnixMs() && at < now();
  }
  Fault Add(std::string_view key, Kind kind, std::string_view field, int64_t by, int64_t* result) {
    const Fault fault = Made(key).Increment(kind, field, by);
    *result = Find(key, kind, field).Number(now()).value_or(0);
    return fault;
  }

  Coordinator& at_;
  Now now_;
  uint64_t cluster_;
  uint32_t db_;
};

}  // namespace torc::available
