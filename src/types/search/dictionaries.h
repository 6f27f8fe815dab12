#pragma once

// Dictionaries: the named sets of words that FT.SPELLCHECK includes or excludes. They are part of the
// catalog (indexes.h), and are saved and shared as the definitions of indexes are.

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "torc/status.h"

namespace torc {

struct Services;

class Dictionaries {
 public:
  static constexpr size_t kCountMax = 1024;
  static constexpr size_t kWordsMax = 1'000'000;  // of one
  static constexpr size_t kWordBytesMax = 256;    // and of a name
  static constexpr char kSavedKind = 2;           // the first byte of a saved one
  // Of the name by which a cluster knows one. That of an index begins with a digit.
  static constexpr std::string_view kSharedPrefix = "dictionary/";
  using Words = std::set<std::string, std::less<>>;
  using Name = std::pair<DbIndex, std::string>;

  const auto& all() const { return all_; }
  // Null if there is none. A dictionary is never empty, and does not change while a query holds it.
  std::shared_ptr<const Words> Find(DbIndex db, std::string_view name) const;

  // --- With all shards borrowed. In a cluster these tell the other nodes.
  // Return how many words were added or removed. An error's message is the client's reply.
  StatusOr<size_t> Add(const Services& services, const Name& name, Words words);
  size_t Remove(const Services& services, const Name& name, const Words& words);
  void Flush(const Services& services, std::optional<DbIndex> db);

  // --- As IndexControl's
  void Save(std::vector<std::string>* saved) const;
  Status Load(std::string_view saved, uint32_t database_count);
  void Unload(std::string_view shared_name);

  static StatusOr<std::pair<Name, Words>> ReadSaved(std::string_view saved,
                                                    uint32_t database_count);

 private:
  void Share(const Services& services, const Name& name) const;
  // Creates the dictionary, or copies it if a query holds it.
  Words& Own(const Name& name);

  std::map<Name, std::shared_ptr<Words>> all_;
};

}  // namespace torc
