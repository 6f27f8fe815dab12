#pragma once

// Keys: what clients do with available keys, on any node, in Redis's terms. It writes through a
// Coordinator and knows no command line and no reply.
//
// Two sides of a cut may give one key two types. Then it has the first of string, hash, set and
// sorted set that has a value, everywhere; DEL removes them all.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "available/coordinator.h"
#include "available/item_name.h"

namespace torc::available {

enum class Fault : uint8_t {
  kNone,
  kWrongType,
  kNotInteger,
  kOverflow,
  kTooLarge,
  kBadContext,
  kTooManySiblings,
  kTooManyWriters,
};

class Keys {
 public:
  // Works at the instant `now`, on one database. The coordinator must outlive it. Contexts name
  // `cluster`.
  Keys(Coordinator* coordinator, Now now, uint64_t cluster = 0, uint32_t db = 0)
      : at_(*coordinator), now_(now), cluster_(cluster), db_(db) {}

  // Nothing: there is no such key.
  std::optional<Kind> TypeOf(std::string_view key) const;
  // Removes a key of any type; false if there was none.
  bool Delete(std::string_view key);
  // 0: it does not expire, or is not there.
  UnixMs ExpiryOf(std::string_view key) const;
  // Of a key that is there. 0: it shall not expire. A time that is over deletes it.
  Fault SetExpiry(std::string_view key, UnixMs at);

  // --- Strings
  // Nothing if there is none.
  std::optional<std::string> Get(std::string_view key) const;
  // In place of a key of any type.
  Fault Set(std::string_view key, std::string_view value, UnixMs expires = {});
  Fault Increment(std::string_view key, int64_t by, int64_t* result);
  // How many values were written without knowledge of one another.
  size_t SiblingCount(std::string_view key) const;
  struct Versions {
    std::string context{};
    std::vector<std::string> values{};  // that of Get first
  };
  Versions GetVersions(std::string_view key) const;
  // In place of the values that were read with `context`, and beside all others.
  Fault SetVersion(std::string_view key, std::string_view context, std::string_view value,
                   UnixMs expires = {});

  // --- Fields of hashes, members of sets and sorted sets
  std::optional<std::string> GetField(std::string_view key, Kind kind,
                                      std::string_view field) const;
  // `created`: whether it was not there.
  Fault SetField(std::string_view key, Kind kind, std::string_view field, std::string_view value,
                 bool* created);
  Fault IncrementField(std::string_view key, std::string_view field, int64_t by, int64_t* result);
  // False if it was not there.
  bool RemoveField(std::string_view key, Kind kind, std::string_view field);
  // Of a hash's field. Nothing: it is not there; 0: it does not expire.
  std::optional<UnixMs> FieldExpiry(std::string_view key, std::string_view field) const;
  // Of one that is there, as SetExpiry.
  Fault SetFieldExpiry(std::string_view key, std::string_view field, UnixMs at);
  // In the order of the fields' bytes.
  void ForEachField(
      std::string_view key, Kind kind,
      const std::function<void(std::string_view field, const Item& item)>& visit) const;

  // Appends the keys of a slot.
  void List(Slot slot, std::vector<std::string>* keys) const;

  UnixMs now() const { return now_.wall; }

 private:
  std::string Name(std::string_view key, Kind kind, std::string_view field = {}) const {
    return MakeName({key, db_}, kind, field);
  }
  // Null: there is no such item, or cannot be.
  const Item* Find(std::string_view key, Kind kind, std::string_view field = {}) const;
  // Lets `edit` change the item in this node's name.
  template <typename Edit>
  Fault Write(std::string_view name, const Edit& edit);
  bool IsOver(std::string_view key) const;
  Fault Check(std::string_view key, Kind kind, std::string_view field,
              std::string_view value) const;
  // Before a field is written: what is left of an expired key goes.
  void ClearOver(std::string_view key);
  void RemoveAll(std::string_view key, bool but_string);
  Fault Add(std::string_view name, int64_t by, int64_t* result);
  Version NewVersion(std::string_view value, UnixMs expires);

  Coordinator& at_;
  Now now_;
  uint64_t cluster_;
  uint32_t db_;
};

}  // namespace torc::available
