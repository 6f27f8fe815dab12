#pragma once

// GraphBacklog: the keys of a shard whose values have a graph with work left. They take turns in the
// shard's background slices.
//
// A key is known by its name alone, so nothing has to tell the backlog when a value is deleted or
// moved. A value that is lost that way, or finds the backlog full, is added by its next command.

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "base/ids.h"

namespace torc {

class Entry;
class Keyspace;
struct Services;

class GraphBacklog {
 public:
  static constexpr size_t kKeysMax = 4096;
  // Works for some 100 microseconds on the key's entry, which may be of any type by then, and
  // changes nothing that is saved or counted. True if there is more.
  using Slice = bool (*)(Entry& entry);

  // That of the shard whose keyspace is `owner`. The caller holds that shard.
  static GraphBacklog& Of(const Services& services, const Keyspace& owner);

  void Add(DbIndex db, std::string_view key, Slice slice);
  // One slice for the next key, unless that is locked; true if there is more to do at once.
  bool Work(Keyspace& keyspace);

 private:
  using Key = std::pair<DbIndex, std::string>;

  std::map<Key, Slice> keys_;
  Key last_;  // whose turn it was
  size_t locked_in_a_row_ = 0;
};

}  // namespace torc
