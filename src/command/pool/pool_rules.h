#pragma once
// PoolRules: the process's rules for pools, as the config file, commands, snapshots and other nodes change
// them.
//
// The saved text has the rules that hold, and the `pool` lines that a config file had when they were last
// taken up. So a start can tell an edited line, which wins, from one that POOL SET or POOL DEL has replaced
// since. It also says whose file has which lines, so a rule goes when its line is gone from the last of them.
// A server that never had the line, such as a new node or one that loads a backup, removes no rule.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "store/database.h"
#include "store/pool/pool_table.h"
#include "torc/status.h"

namespace torc {

struct Services;

inline constexpr std::string_view kNoSuchPool = "ERR No such pool";

class PoolRules {
 public:
  using ByName = std::map<std::string, PoolRule, std::less<>>;

  // It keeps `options->pools` up to date. The options must outlive it.
  explicit PoolRules(KeyspaceOptions* options) : options_(options) {}

  const ByName& rules() const { return rules_; }
  // Null if there are no rules.
  const PoolTable* table() const { return options_->pools.get(); }
  // Whether the rules make sense under this maxmemory, and their databases exist.
  Status CheckFit(size_t limit_bytes, int64_t database_count) const;

  // --- With all shards borrowed. After an error nothing has changed.

  // `words`: those of a `pool` line.
  Status AddOfFile(std::span<const std::string> words);
  // Adds the rule, or replaces the one of its name.
  Status Set(PoolRule rule, size_t limit_bytes, int64_t database_count);
  // False if there is no such rule.
  bool Remove(std::string_view name);

  // Empty if there is nothing to remember.
  std::string Save() const;
  // kApply: lines of this process's config file that the text has not seen override it.
  enum class FileLines : bool { kApply, kIgnore };
  Status Load(std::string_view text, FileLines lines);
  bool has_file_lines() const { return !of_file_.empty(); }
  bool knows_of_lines() const { return has_file_lines() || !holders_.empty(); }
  // Call it when the saved rules are loaded. From now on this process is the `holder` of its file's lines.
  // Removes the rules whose lines it had before, unless POOL SET has changed them or one of `others` has them.
  void HoldLines(const std::string& holder, std::span<const std::string> others);

 private:
  Status Adopt(ByName rules);
  void Adopt(ByName rules, std::shared_ptr<const PoolTable> table);

  KeyspaceOptions* options_;
  ByName rules_;
  ByName of_file_;
  ByName taken_up_;  // lines of any process's file
  // The names in each process's lines: by its folder, or in a cluster by its address.
  std::map<std::string, std::set<std::string>> holders_;
  std::string own_holder_;  // empty before HoldLines
};

// Makes all shards, which are borrowed, follow the rules at once.
void FollowPoolRules(const Services& services);
// For RdbLoader::Options. Empty in a cluster, whose topology has the rules.
std::function<Status(std::string_view)> PoolRulesLoader(const Services& services);
// The policy that INFO and CONFIG GET show to a client of this database.
EvictionPolicy PolicyOfDatabase(const Services& services, DbIndex db);

}  // namespace torc
