#pragma once

// AvailablePolicy: which keys of a cluster are available ones (available/README.md); all others are
// strong. No key is ever both, so a change takes two steps: first all nodes stop serving the keys that
// would change their mode, and look whether there are any; only if none has, the change holds
// (node/available/policy_change.h).

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "store/prefix_index.h"

namespace torc {

struct AvailableRule {
  DbIndex db{};
  std::string prefix{};           // empty: the whole database
  bool last_writer_wins = false;  // clients see no siblings
  bool operator==(const AvailableRule&) const = default;
};

// A list of rules, which never changes, with its index.
class AvailableRules {
 public:
  // A configuration may name more than CLUSTER POLICY takes.
  static constexpr size_t kCountMax = 16384;

  AvailableRules() = default;
  explicit AvailableRules(std::vector<AvailableRule> list);

  const std::vector<AvailableRule>& list() const { return list_; }
  auto begin() const { return list_.begin(); }
  auto end() const { return list_.end(); }
  bool empty() const { return list_.empty(); }

  // The one with the longest prefix; null: the key is strong. Without a call: most reads ask.
  [[gnu::always_inline]] const AvailableRule* Of(DbIndex db, std::string_view key) const {
    const PrefixIndex::RuleId id = empty() ? PrefixIndex::kNoRule : index_->Find(db, key);
    return id == PrefixIndex::kNoRule ? nullptr : &list_[id - 1];
  }
  bool operator==(const AvailableRules& other) const { return list_ == other.list_; }

 private:
  std::vector<AvailableRule> list_;
  std::shared_ptr<const PrefixIndex> index_;
};

enum class KeyMode : uint8_t { kStrong, kAvailable, kChanging };

struct AvailablePolicy {
  static constexpr size_t kRulesMax = 64;
  static constexpr size_t kPrefixBytesMax = 1024;

  uint64_t version = 0;  // 0: the config file's
  AvailableRules rules{};
  std::optional<AvailableRules> next{};  // while a change is being checked
  uint64_t change = 0;                   // names that change, or the last one
  std::string objection{};               // why the last one was refused; empty: it was not

  KeyMode ModeOf(DbIndex db, std::string_view key) const;
  bool operator==(const AvailablePolicy&) const = default;
};

// Without its version (node/FORMAT.md).
std::string EncodePolicy(const AvailablePolicy& policy);
// Nothing if the bytes are not exactly one.
std::optional<AvailablePolicy> DecodePolicy(std::string_view bytes, uint64_t version);

}  // namespace torc
