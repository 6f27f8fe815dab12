#pragma once
// PrefixTree: sorts keys into patterns as they come, in bounded memory. The first words that follow a
// pattern get a branch each. Later ones get theirs only when several keys have shown them, and until
// then count as a star. FoldRows decides in the end which words name families.

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "store/workload/prefix_rows.h"

namespace torc {

class PrefixTree {
 public:
  // Valid until the next call.
  PrefixFigures& Of(DbIndex db, std::string_view key);
  void AddRowsTo(std::vector<PrefixRow>* rows) const;

 private:
  using NodeId = uint16_t;
  static constexpr NodeId kNoNode = UINT16_MAX;
  struct Node {
    PrefixRow row;
    uint16_t word_count = 0;  // of its branches
  };
  // A word that has no branch, and the keys that have shown it.
  struct Shown {
    uint16_t word = 0;
    uint16_t last_key = 0;
    uint16_t key_count = 0;
  };

  NodeId RootOf(DbIndex db);
  bool IsFrequent(uint64_t branch, std::string_view key);
  // kNoNode if the word has no branch, and gets none.
  NodeId FollowWord(NodeId from, std::string_view word, std::string_view key);
  NodeId FollowStar(NodeId from, std::string_view star);
  NodeId Add(uint64_t branch, PrefixRow row);

  std::vector<Node> nodes_;
  absl::flat_hash_map<uint64_t, NodeId> branches_;  // by the hash of a node and a word
  std::vector<Shown> shown_;
  size_t word_count_ = 0;
  PrefixFigures rest_;  // of databases for which there is no room
};

}  // namespace torc
