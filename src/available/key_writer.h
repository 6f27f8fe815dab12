#pragma once

// KeyWriter: the changes that a client can make to one key, as changes of its items. It checks neither
// types nor sizes: a command has done that before.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "available/coordinator.h"
#include "available/item_name.h"

namespace torc::available {

enum class Fault : uint8_t { kNone, kBadContext, kTooManySiblings, kTooManyWriters };

class KeyWriter {
 public:
  // Works at the instant `now`. The coordinator and the key's text must outlive it.
  KeyWriter(Coordinator* coordinator, Now now, KeyName key)
      : at_(*coordinator), now_(now), key_(key), slot_(KeySlot(key.text)) {}

  // A string replaces a key of any type. A member that is there gets a new dot, too: whoever removes it
  // elsewhere has not seen this write. `expires` 0: never.
  Fault Set(Kind kind, std::string_view field, std::string_view value, UnixMs expires = {});
  // `result`: the value that the command has computed. The item has that afterwards.
  Fault Increment(Kind kind, std::string_view field, int64_t by, std::string_view result = {});
  Fault IncrementReal(Kind kind, std::string_view field, double by, std::string_view result);
  // Of a string or a field that is there.
  Fault SetExpiry(Kind kind, std::string_view field, UnixMs at);
  // Of a hash, a set or a sorted set.
  Fault SetDeadline(UnixMs at);
  void Remove(Kind kind, std::string_view field);
  // The key's items of that kind and of those behind it.
  void RemoveAll(Kind first = Kind::kString);
  // A slice of that, which looks at `count_max` items from `*next` on; empty: from the first. True if
  // that was all.
  bool RemoveSome(Kind first, std::string* next, size_t count_max);
  // As Set, where the key has no other type.
  Fault SetAlone(Kind kind, std::string_view field, std::string_view value, UnixMs expires);

  // --- Strings with their siblings. A context names `cluster`.
  struct Versions {
    std::string context{};
    std::vector<std::string> values{};  // that of a plain read first
  };
  Versions GetVersions(uint64_t cluster) const;
  // In place of the values that were read with `context`, and beside all others.
  Fault SetVersion(uint64_t cluster, std::string_view context, std::string_view value,
                   UnixMs expires);

 private:
  // Lets `edit` change the item in this node's name.
  Fault Write(std::string_view name, absl::FunctionRef<void(Item&)> edit);
  void Remove(std::string_view name);
  Version NewVersion(std::string_view value, UnixMs expires);

  Coordinator& at_;
  Now now_;
  KeyName key_;
  Slot slot_;
};

}  // namespace torc::available
