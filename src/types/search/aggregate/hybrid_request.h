#pragma once

// HybridRequest: the SEARCH, VSIM and COMBINE clauses of FT.HYBRID. Its views are of the arguments.

#include <cstdint>
#include <optional>
#include <string_view>

#include "command/spec/arg_cursor.h"
#include "types/search/search_call.h"

namespace torc {

struct HybridFusion {
  static constexpr int64_t kWindowMax = 100'000;

  bool is_linear = false;  // else reciprocal rank fusion (Cormack et al., 2009)
  uint64_t window = 20;    // hits taken from each side
  double constant = 60;
  double text_weight = 0.3;
  double vector_weight = 0.7;
};

struct HybridRequest {
  std::string_view text_query{};
  Scorer scorer = Scorer::kBm25Std;
  std::string_view field{};
  std::string_view vector{};  // $parameter, or the bytes
  bool is_range = false;
  VectorQuery vector_query{.count = 10};  // without its field and bytes
  std::string_view filter = "*";
  HybridFusion fusion{};
  // From YIELD_SCORE_AS; empty: none.
  std::string_view text_score_name{};
  std::string_view vector_score_name{};
  std::string_view fused_score_name{};
};

// Errors go to `args`.
HybridRequest TakeHybridRequest(ArgCursor& args);

}  // namespace torc
