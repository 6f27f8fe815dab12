#pragma once

// AvailablePolicy: which keys of a cluster are available ones (available/README.md); all others are
// strong. No key is ever both, so a change takes two steps: first all nodes stop serving the keys that
// would change their mode, and look whether there are any; only if none has, the change holds
// (node/available/policy_change.h).

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "store/rule_table.h"

namespace torc {

struct AvailableRule {
  DbIndex db{};
  std::string prefix{};           // empty: the whole database
  bool last_writer_wins = false;  // clients see no siblings
  bool operator==(const AvailableRule&) const = default;
};

using AvailableRules = std::vector<AvailableRule>;

struct AvailablePolicy {
  static constexpr size_t kRulesMax = 64;
  // A configuration may name more than CLUSTER POLICY takes.
  static constexpr size_t kConfiguredRulesMax = 16384;
  static constexpr size_t kPrefixBytesMax = 1024;

  uint64_t version = 0;  // 0: the config file's
  AvailableRules rules{};
  std::optional<AvailableRules> next{};  // while a change is being checked
  uint64_t change = 0;                   // names that change, or the last one
  std::string objection{};               // why the last one was refused; empty: it was not

  std::vector<RuleTable::Row> Rows() const;
  bool operator==(const AvailablePolicy&) const = default;
};

// Without its version (node/FORMAT.md).
std::string EncodePolicy(const AvailablePolicy& policy);
// Nothing if the bytes are not exactly one.
std::optional<AvailablePolicy> DecodePolicy(std::string_view bytes, uint64_t version);

}  // namespace torc
