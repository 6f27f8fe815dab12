#include "types/search/aggregate/hybrid_request.h"

#include <cmath>

#include "types/search/aggregate/pipeline_columns.h"
#include "types/search/query_options.h"
#include "types/search/quoted.h"

namespace torc {
namespace {

constexpr size_t kHybridClauseWordsMax = 16;

double TakeHybridNumber(ArgCursor& words, const char* name) {
  const std::string error = Format("Invalid %s value", name);
  const double number = words.Double(error);
  if (number < 0 || std::isinf(number)) words.Fail(error);
  return number;
}

bool TakeHybridScoreName(ArgCursor& args, std::string_view* name) {
  if (!args.Take("YIELD_SCORE_AS")) return false;
  if (!name->empty()) args.Fail("Duplicate YIELD_SCORE_AS argument");
  *name = args.Next();
  return true;
}

void TakeHybridVectorMethod(ArgCursor& args, HybridRequest* request) {
  const bool is_range = request->is_range;
  const char* method = is_range ? "RANGE" : "KNN";
  ArgCursor words(TakeCountedWords(args, method, kHybridClauseWordsMax), 0);
  VectorQuery& query = request->vector_query;
  bool has_size = false;
  while (words.ok() && !words.AtEnd()) {
    if (!is_range && words.Take("K")) {
      query.count = static_cast<uint64_t>(words.IntegerIn(1, INT64_MAX, "Invalid K value"));
      has_size = true;
    } else if (!is_range && words.Take("EF_RUNTIME")) {
      query.ef_runtime =
          static_cast<uint32_t>(words.IntegerIn(1, INT32_MAX, "Invalid EF_RUNTIME value"));
    } else if (!is_range && words.Take("SHARD_K_RATIO")) {
      // It permits a shard to return fewer than K, and ours return all.
      const double ratio = TakeHybridNumber(words, "SHARD_K_RATIO");
      if (ratio == 0 || ratio > 1) words.Fail("Invalid SHARD_K_RATIO value");
    } else if (is_range && words.Take("RADIUS")) {
      query.radius = TakeHybridNumber(words, "RADIUS");
      has_size = true;
    } else if (is_range && words.Take("EPSILON")) {
      query.epsilon = TakeHybridNumber(words, "EPSILON");
    } else if (!TakeHybridScoreName(words, &request->vector_score_name)) {
      words.Fail("Unknown argument " + QuotedWord(words.Peek()) + " in " + method);
    }
  }
  if (!words.ok()) args.Fail(words.error());
  if (!has_size) args.Fail(Format("Missing required argument %s", is_range ? "RADIUS" : "K"));
}

// POLICY and BATCH_SIZE are hints at how to search, which the index decides itself.
void SkipHybridPolicy(ArgCursor& args) {
  if (args.Take("POLICY") && !args.Take("ADHOC") && !args.Take("ADHOC_BF") &&
      !args.Take("BATCHES")) {
    args.Fail("Invalid POLICY value");
  }
  if (args.Take("BATCH_SIZE")) args.IntegerIn(1, INT64_MAX, "Invalid BATCH_SIZE value");
}

// Clients send the filter with or without a count.
void TakeHybridFilter(ArgCursor& args, HybridRequest* request) {
  const std::optional<uint64_t> count = ParseUint64(args.Peek());
  if (!count || *count == 0 || *count > 5) {
    request->filter = args.Next();
    return SkipHybridPolicy(args);
  }
  ArgCursor words(TakeCountedWords(args, "FILTER", kHybridClauseWordsMax), 0);
  request->filter = words.Next();
  SkipHybridPolicy(words);
  if (!words.ok() || !words.AtEnd()) args.Fail("Bad arguments for FILTER");
}

void TakeHybridVectorClause(ArgCursor& args, HybridRequest* request) {
  if (!args.Take("VSIM")) return args.Fail("Expected VSIM, not " + QuotedWord(args.Peek()));
  request->field = PropertyName(args.Next());
  request->vector = args.Next();
  request->is_range = args.Take("RANGE");
  if (request->is_range || args.Take("KNN")) TakeHybridVectorMethod(args, request);
  TakeHybridScoreName(args, &request->vector_score_name);
  if (args.Take("FILTER")) TakeHybridFilter(args, request);
  TakeHybridScoreName(args, &request->vector_score_name);
}

void TakeHybridFusion(ArgCursor& args, HybridRequest* request) {
  HybridFusion& fusion = request->fusion;
  fusion.is_linear = args.Take("LINEAR");
  if (!fusion.is_linear && !args.Take("RRF")) {
    return args.Fail("COMBINE " + QuotedWord(args.Peek()) + " is not supported: use RRF or LINEAR");
  }
  const bool has_count = ParseInt64(args.Peek()).has_value();
  ArgCursor words(has_count ? TakeCountedWords(args, "COMBINE", kHybridClauseWordsMax) : Argv(), 0);
  while (words.ok() && !words.AtEnd()) {
    if (words.Take("WINDOW")) {
      fusion.window = static_cast<uint64_t>(
          words.IntegerIn(1, HybridFusion::kWindowMax,
                          "WINDOW is from 1 to " + std::to_string(HybridFusion::kWindowMax)));
    } else if (!fusion.is_linear && words.Take("CONSTANT")) {
      fusion.constant = TakeHybridNumber(words, "CONSTANT");
    } else if (fusion.is_linear && words.Take("ALPHA")) {
      fusion.text_weight = TakeHybridNumber(words, "ALPHA");
    } else if (fusion.is_linear && words.Take("BETA")) {
      fusion.vector_weight = TakeHybridNumber(words, "BETA");
    } else if (!TakeHybridScoreName(words, &request->fused_score_name)) {
      words.Fail("Unknown argument " + QuotedWord(words.Peek()) + " in COMBINE");
    }
  }
  if (!words.ok()) args.Fail(words.error());
  TakeHybridScoreName(args, &request->fused_score_name);
}

}  // namespace

HybridRequest TakeHybridRequest(ArgCursor& args) {
  HybridRequest request;
  if (!args.Take("SEARCH")) args.Fail("Expected SEARCH, not " + QuotedWord(args.Peek()));
  request.text_query = args.Next();
  while (args.ok()) {
    if (args.Take("SCORER")) {
      if (ParseInt64(args.Peek())) args.Fail("Parameters of a SCORER are not supported");
      request.scorer = TakeScorer(args);
    } else if (!TakeHybridScoreName(args, &request.text_score_name)) {
      break;
    }
  }
  TakeHybridVectorClause(args, &request);
  if (args.Take("COMBINE")) TakeHybridFusion(args, &request);
  return request;
}

}  // namespace torc
