// The saved rules of pools: what loads is saved as a text that loads to the same rules, and the index finds
// the longest prefix, as a search through all rules does.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "command/pool/pool_rules.h"

namespace torc {
namespace {

PoolId LongestPrefixPool(const PoolTable& table, DbIndex db, std::string_view key) {
  PoolId found = kDefaultPool;
  size_t longest = 0;
  for (PoolId id = 0; id < static_cast<PoolId>(table.rules().size()); ++id) {
    for (const std::string& prefix : table.rules()[id].prefixes) {
      if (table.rules()[id].db != db || !key.starts_with(prefix) || prefix.size() < longest)
        continue;
      longest = prefix.size();
      found = id;
    }
  }
  return found;
}

void TryPoolRules(std::string_view text) {
  KeyspaceOptions options;
  KeyspaceOptions other_options;
  PoolRules rules(&options);
  PoolRules other(&other_options);
  if (!rules.Load(text, PoolRules::FileLines::kApply).ok()) return;
  TORC_CHECK(other.Load(rules.Save(), PoolRules::FileLines::kApply).ok(), "a saved text loads");
  TORC_CHECK(other.rules() == rules.rules(), "with the same rules");
  for (const auto& [name, rule] : rules.rules()) {
    for (const std::string& prefix : rule.prefixes) {
      for (const std::string& key :
           {prefix, prefix + name, prefix.substr(0, prefix.size() / 2) + name,
            prefix.substr(0, prefix.size() - 1)}) {
        TORC_CHECK(
            rules.table()->PoolOf(rule.db, key) == LongestPrefixPool(*rules.table(), rule.db, key),
            "the longest prefix counts");
      }
    }
  }
}

}  // namespace
}  // namespace torc

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  torc::TryPoolRules({reinterpret_cast<const char*>(data), size});
  return 0;
}
