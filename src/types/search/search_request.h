#pragma once

// SearchRequest: the arguments of FT.SEARCH, checked against an index's definition.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "types/search/search_call.h"
#include "types/search/text/highlighter.h"

namespace torc {

struct SearchRequest {
  static constexpr int64_t kResultsMax = 1'000'000;  // LIMIT's offset, and its count
  static constexpr size_t kReturnWordsMax = 3 * IndexDefinition::kFieldsMax;
  static constexpr size_t kFiltersMax = 1024;
  static constexpr size_t kMarkupBytesMax = 256;  // a tag of HIGHLIGHT, SUMMARIZE's separator

  // Which parts of a hit are replied, and how.
  struct Shape {
    uint64_t offset = 0;
    bool with_content = true;
    bool with_scores = false;
    bool with_payloads = false;
    bool with_sort_keys = false;
    bool sorts_numbers = false;
    // The names of the first of Selection::loads. One more load, if there is one, is the payload.
    std::vector<std::string> names{};
    std::optional<HighlightTags> highlight{};
    std::optional<SummaryOptions> summary{};
    std::vector<FieldIndex> highlighted_fields{};  // ascending; empty: all text fields
    std::vector<FieldIndex> summarized_fields{};
    std::string language{};
  };

  Selection selection{};
  Shape shape{};
};

// `argv` is the whole command. An error's message is the client's reply.
StatusOr<SearchRequest> ParseSearchRequest(Argv argv, const IndexDefinition& definition,
                                           int dialect);

}  // namespace torc
