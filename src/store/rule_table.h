#pragma once
// RuleTable: what holds for a key by its database and prefix: its pool, and in a cluster whether it is an
// available key. Each keyspace looks both up in one such table (KeyspacePools::rules).
//
// A PATRICIA tree (Morrison 1968) that branches on bytes. The descent reads only the bytes in which
// prefixes differ, and ends at the longest prefix that the key can have. One comparison decides; if it
// fails, the next shorter prefix is tried. Immutable, so any thread may use it.

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "store/pool/pool_rule.h"

namespace torc {

enum class KeyMode : uint8_t { kStrong, kAvailable, kChanging };

// Each field is that of the longest prefix that sets it.
struct KeyRule {
  // How an available string shows concurrent writes. kNone: the key is strong.
  enum class Conflicts : uint8_t { kNone, kSiblings, kLastWriterWins };

  bool is_available() const { return conflicts != Conflicts::kNone; }
  KeyMode mode() const {
    if (is_available() != will_be_available) return KeyMode::kChanging;
    return is_available() ? KeyMode::kAvailable : KeyMode::kStrong;
  }
  // Takes the fields that it does not set.
  void Inherit(const KeyRule& wider);

  PoolId pool = kDefaultPool;
  Conflicts conflicts = Conflicts::kNone;
  bool will_be_available = false;  // if the change of policy that is under way, if any, succeeds
};

class RuleTable {
 public:
  struct Row {
    DbIndex db;
    std::string prefix;
    KeyRule rule;
  };

  // Of rows with the same database and prefix, the first that sets a field counts.
  explicit RuleTable(std::vector<Row> rows);
  RuleTable(const RuleTable&) = delete;
  RuleTable& operator=(const RuleTable&) = delete;

  [[gnu::always_inline]] const KeyRule& Find(DbIndex db, std::string_view key) const {
    if (db.value() >= root_count_) return none_.rule;
    const Node* node = roots_[db.value()];
    while (node->offset < key.size()) {
      const Node* const child = (*node->children)[static_cast<uint8_t>(key[node->offset])];
      if (child == nullptr) break;
      node = child;
    }
    const Prefix* prefix = node->longest;
    while (!prefix->Begins(key)) prefix = prefix->shorter;
    return prefix->rule;
  }

 private:
  struct Prefix {
    [[gnu::always_inline]] bool Begins(std::string_view key) const {
      constexpr size_t kWord = sizeof(uint64_t);
      if (key.size() < kWord) return key.starts_with(text);
      if ((LoadLe<uint64_t>(key.data()) & head_mask) != head) return false;
      return text.size() <= kWord || key.starts_with(text);
    }

    std::string text{};
    DbIndex db{};
    KeyRule rule{};
    uint64_t head = 0;  // the first eight bytes of the text
    uint64_t head_mask = 0;
    const Prefix* shorter = nullptr;  // the longest prefix of this one; at last none_
  };
  struct Node;
  using Children = std::array<const Node*, 256>;
  struct Node {
    size_t offset = SIZE_MAX;  // of the byte that chooses the child; SIZE_MAX in a leaf
    const Children* children = nullptr;
    const Prefix* longest = nullptr;  // that all keys below this node may have
  };

  // `prefixes`: sorted, of one database, and all extensions of `longest`.
  const Node* Build(std::span<Prefix> prefixes, const Prefix* longest);

  const Prefix none_{};  // begins every key
  const Node no_rules_{.longest = &none_};
  // Their room is reserved, so nothing in them moves.
  std::vector<Prefix> prefixes_;
  std::vector<Node> nodes_;
  std::vector<std::unique_ptr<Children>> children_;
  std::vector<const Node*> roots_;  // by database
  size_t root_count_ = 0;
};

}  // namespace torc
