#pragma once

// A dictionary for autocompletion: texts, each with a score and a payload.
//
// The suggestions are the items of a B+-tree (ds/cow_tree.h), ordered by their lower-case form and
// then by their text, so those with one prefix are neighbours. An item points to a block that is
// never changed:
//
//   | owners | sizes | score | text | lower-case text, if it differs | payload |
//
// A write is O(log n), and a copy shares all nodes and blocks. A look-up visits every match.
// Considered and refused: a trie with the best score at each node. It could pass over poor matches,
// but would be one more copy-on-write structure.

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string_view>
#include <vector>

#include "base/memory.h"
#include "base/pace.h"
#include "ds/cow_tree.h"

namespace torc {

inline constexpr size_t kSuggestionBytesMax = 1024;

// Ranks are floats, so a score must fit one.
inline bool IsSuggestionScore(double score) {
  constexpr double kMax = std::numeric_limits<float>::max();
  return score >= -kMax && score <= kMax;
}

class Suggestion {
 public:
  std::string_view text() const { return {bytes(), text_bytes_}; }
  std::string_view folded() const {
    return folded_bytes_ == 0 ? text() : std::string_view(bytes() + text_bytes_, folded_bytes_);
  }
  // Empty if it has none.
  std::string_view payload() const {
    return {bytes() + text_bytes_ + folded_bytes_, payload_bytes_};
  }
  double score() const { return score_; }

  // What the tree asks of its items.
  using Item = Suggestion*;
  static uint64_t Weight(Item /*item*/) { return 1; }
  static void Retain(Item item);
  static void Release(Item item);
  static const void* CountOf(Item item) { return item; }

 private:
  friend class Suggestions;
  const char* bytes() const { return reinterpret_cast<const char*>(this + 1); }
  size_t block_bytes() const {
    return sizeof(*this) + text_bytes_ + folded_bytes_ + payload_bytes_;
  }

  uint32_t owners_ = 1;
  uint16_t text_bytes_ = 0;
  uint16_t folded_bytes_ = 0;  // 0: the text is in lower case
  size_t payload_bytes_ = 0;
  double score_ = 0;
};

struct CompletionQuery {
  std::string_view prefix = {};
  bool is_fuzzy = false;  // one character may be missing, extra or different
  uint64_t count_max = 5;
};

struct Completion {
  const Suggestion* suggestion;
  float rank;
};

// Pointers to suggestions are valid until the next write.
class Suggestions {
 public:
  // O(1).
  Suggestions Clone() const;

  uint64_t count() const { return tree_.weight(); }
  size_t size_bytes() const;

  // Case counts. Null if there is none.
  const Suggestion* Find(std::string_view text) const;
  // The matches of the highest rank, the best first; case does not count.
  std::vector<Completion> Complete(const CompletionQuery& query, Pace& pace) const;
  template <class Visit>
  void ForEach(Visit&& visit) const {
    tree_.ForEach(visit);
  }

  // The text has 1 to kSuggestionBytesMax bytes; the payload may be that of the suggestion that is
  // replaced. Returns whether the text is new.
  bool Set(std::string_view text, double score, std::string_view payload);
  // Returns whether it was there.
  bool Remove(std::string_view text);

  // As TypeOps::relocate.
  bool Relocate(BlockMover& mover, uint64_t* place, size_t items_max);
  // As those of CowTree, and after them nothing else may be called.
  bool FreeSome(size_t budget) { return tree_.FreeSome(budget); }
  template <class Visit>
  bool DrainSome(size_t budget, Visit&& visit) {
    return tree_.DrainSome(budget, visit);
  }

 private:
  using Tree = CowTree<Suggestion>;
  // The place of this suggestion, whether or not it is there.
  Tree::Cursor Seek(std::string_view folded, std::string_view text) const;
  void Drop(Suggestion* suggestion);

  Tree tree_;
  size_t block_bytes_ = 0;  // of all suggestions
};

}  // namespace torc
