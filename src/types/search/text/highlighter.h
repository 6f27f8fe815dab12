#pragma once

// Highlighter: HIGHLIGHT and SUMMARIZE. It finds a query's words by splitting the returned text
// again, so an index keeps no byte offsets.

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/pace.h"
#include "types/search/query/query.h"
#include "types/search/text/stemmer.h"

namespace torc {

struct HighlightTags {
  std::string open = "<b>";
  std::string close = "</b>";
};

struct SummaryOptions {
  size_t fragments = 3;
  size_t fragment_words = 20;
  std::string separator = "... ";  // follows each fragment
};

class Highlighter {
 public:
  // The query and the definition must outlive it.
  Highlighter(const QueryNode& query, const IndexDefinition& definition, std::string language);

  // `text` is a value of `field`. With `tags`, they surround each word that the query asks for.
  // With `summary`, only the passages with most such words remain, or else the text's beginning.
  std::string Apply(std::string_view text, FieldIndex field, const HighlightTags* tags,
                    const SummaryOptions* summary, Pace& pace);

 private:
  void Collect(const QueryNode& node);
  bool IsWanted(std::string_view word, FieldIndex field);

  const IndexDefinition& definition_;
  std::string language_;
  std::vector<const QueryNode*> wanted_;  // the words that are not negated
  Stemmer stemmer_;
};

}  // namespace torc
