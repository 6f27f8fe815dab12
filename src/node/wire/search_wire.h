#pragma once

// What nodes ask one another about an index, and what they answer (node/FORMAT.md).

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "types/search/index_info.h"
#include "types/search/query_commands.h"

namespace torc::cluster {

struct RoundRequest {
  IndexNeed kind = IndexNeed::kHits;
  std::string command{};  // its own name
  std::string index{};    // never an alias
  uint64_t fingerprint = 0;
  uint64_t random = 0;             // tells it from all others
  std::vector<TermStats> stats{};  // kHits: by selection, or none
  // Of the client's node (CallScope).
  uint64_t dialect = 1;
  uint64_t timeout_ms = 0;
  uint64_t began_ns = 0;
};

struct SelectionAnswer {
  SelectionTotals totals{};
  std::vector<RankedHit> hits{};
};

// Only what the request's kind asks for is filled in.
struct SearchAnswer {
  std::string error{};
  std::vector<TermStats> stats{};
  std::vector<SelectionAnswer> selections{};
  std::vector<std::string> texts{};  // tags or keys
  IndexFigures figures{};
};

std::string EncodeRoundRequest(const RoundRequest& request);
std::string EncodeSearchAnswer(const SearchAnswer& answer);
std::string EncodeCursorRequest(const CursorRequest& request);
// Nothing if the bytes are not exactly one.
std::optional<RoundRequest> DecodeRoundRequest(std::string_view bytes);
std::optional<SearchAnswer> DecodeSearchAnswer(std::string_view bytes);
std::optional<CursorRequest> DecodeCursorRequest(std::string_view bytes);

}  // namespace torc::cluster
