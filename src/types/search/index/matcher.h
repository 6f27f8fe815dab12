#pragma once

// Matcher: a query bound to the terms of one shard's index. It finds candidates by the condition that
// has fewest, and checks all conditions on each candidate's record (document.h).

#include <absl/container/btree_map.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "base/pace.h"
#include "types/search/index/index_view.h"
#include "types/search/query/query.h"

namespace torc {

struct BoundNode {
  // visit(place in `terms`, occurrence) for those of a word or tag, until it returns false; and
  // returns whether it never did.
  template <typename Visit>
  bool ForEachOccurrence(const Document& document, const Visit& visit) const;

  const QueryNode* query = nullptr;
  std::vector<BoundNode> children{};
  std::vector<TermId> terms{};                      // ascending
  absl::btree_map<DocumentId, double> distances{};  // kVectorRange: all that match
};

class Matcher {
 public:
  // All must outlive it. Once the pace is stopped, its results are incomplete.
  Matcher(const IndexView* view, const QueryNode& query, Pace* pace);

  const BoundNode& root() const { return root_; }
  // Whether the view has the document, and it has not expired.
  bool IsVisible(DocumentId id) const;
  bool Matches(DocumentId id) const { return IsVisible(id) && Meets(root_, id); }
  bool Meets(const BoundNode& node, DocumentId id) const;
  // No fewer than the documents that match, or `count_max` if that is less.
  uint64_t Estimate(uint64_t count_max) const { return EstimateOf(root_, count_max); }
  void ForEachMatch(const std::function<void(DocumentId)>& visit) const;
  // The ascending positions of the words by which a document meets the node.
  std::vector<uint32_t> PlacesOf(const BoundNode& node, DocumentId id) const;

 private:
  BoundNode Bind(const QueryNode& query) const;
  void BindPattern(const std::string& key_prefix, const TermPattern& pattern,
                   BoundNode* node) const;
  bool AreNear(const BoundNode& node, DocumentId id) const;
  uint64_t EstimateOf(const BoundNode& node, uint64_t count_max) const;
  // A document may come several times.
  void ForEachCandidate(const BoundNode& node, const std::function<void(DocumentId)>& visit) const;

  const IndexView* view_;
  const ShardIndex* index_;
  Pace* pace_;
  BoundNode root_;
};

template <typename Visit>
bool BoundNode::ForEachOccurrence(const Document& document, const Visit& visit) const {
  const std::vector<FieldIndex>& fields = query->text_fields;
  auto term = terms.begin();
  auto at = document.occurrences.begin();
  const auto end = document.occurrences.end();
  while (term != terms.end() && at != end) {
    if (at->term < *term) {
      at = std::lower_bound(at, end, Occurrence{*term, 0});
    } else if (*term < at->term) {
      term = std::lower_bound(term, terms.end(), at->term);
    } else {
      const bool counts = fields.empty() || std::ranges::binary_search(fields, at->field());
      if (counts && !visit(static_cast<size_t>(term - terms.begin()), *at)) return false;
      ++at;
    }
  }
  return true;
}

}  // namespace torc
