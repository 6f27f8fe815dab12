#pragma once

// Scores of matching documents: Okapi BM25 and TF-IDF (Robertson and Zaragoza 2009). They rest on
// statistics of the whole data set, so a document has the same score on any number of shards and nodes.

#include <absl/container/btree_map.h>

#include <cstdint>
#include <string>
#include <vector>

#include "types/search/index/matcher.h"
#include "types/search/search_call.h"

namespace torc {

struct TermStats {
  void Add(TermStats other, Pace& pace);

  uint64_t document_count = 0;
  double length = 0;
  absl::btree_map<std::string, uint64_t, TextLess>
      documents_by_term{};  // the query's, by their keys
};

// Whether the scores of a selection depend on the statistics.
bool NeedsTermStats(const Selection& selection);
TermStats TermStatsOf(IndexView& view, const Matcher& matcher, Pace& pace);

class Scoring {
 public:
  // The index and the matcher must outlive it.
  Scoring(const ShardIndex* index, const Matcher* matcher, Scorer scorer, const TermStats& stats,
          Pace& pace);

  // For kBm25StdNorm it has yet to be divided by the highest of all.
  double ScoreOf(DocumentId id) const;

 private:
  double ScoreOf(const BoundNode& node, DocumentId id) const;
  double ScoreOfTerm(TermId term, double frequency, const Document& document) const;
  // How far apart the words of an intersection stand; at least 1.
  double SpreadOf(DocumentId id) const;

  const ShardIndex* index_;
  const Matcher* matcher_;
  Scorer scorer_;
  double average_length_;
  absl::btree_map<TermId, double> rarities_;  // inverse document frequencies
};

}  // namespace torc
