// The options that FT.SEARCH, FT.AGGREGATE and FT.HYBRID share.

#include "types/search/query_options.h"

#include <utility>

#include "base/text.h"
#include "types/search/quoted.h"
#include "types/search/search_call.h"
#include "types/search/text/analyzer.h"

namespace torc {
namespace {

void TakeQueryParameters(ArgCursor& args, QueryOptions* options) {
  const Argv words = TakeCountedWords(args, "PARAMS", 2 * Query::kTermsMax);
  if (words.size() % 2 != 0) return args.Fail("Parameters must be specified in PARAM VALUE pairs");
  for (size_t i = 0; i < words.size(); i += 2) {
    if (!options->params.emplace(words[i], words[i + 1]).second) {
      return args.Fail("Duplicate parameter " + QuotedWord(words[i]));
    }
  }
}

}  // namespace

Argv TakeCountedWords(ArgCursor& args, const char* option, size_t count_max) {
  const auto count = ParseUint64(args.Peek());
  if (!count || *count >= args.remaining()) {
    args.Fail(Format("Bad arguments for %s: expected a count and so many arguments", option));
    return {};
  }
  if (*count > count_max) {
    args.Fail(Format("Bad arguments for %s: it takes at most %zu", option, count_max));
    return {};
  }
  args.Next();
  return args.Several(*count);
}

bool TakeQueryOption(ArgCursor& args, QueryOptions* options) {
  if (args.Take("DIALECT")) {
    options->dialect =
        static_cast<int>(args.IntegerIn(1, 4, "DIALECT requires a value from 1 to 4"));
  } else if (args.Take("PARAMS")) {
    TakeQueryParameters(args, options);
  } else if (args.Take("VERBATIM")) {
    options->verbatim = true;
  } else if (args.Take("NOSTOPWORDS")) {
    options->no_stop_words = true;
  } else if (args.Take("LANGUAGE")) {
    options->language = Lowercase(args.Next());
    if (!IsLanguage(options->language)) args.Fail(LanguageRefusal(options->language));
  } else if (args.Take("SLOP")) {
    const int64_t slop = args.IntegerIn(-1, INT32_MAX, "Bad arguments for SLOP");
    options->slop.reset();
    if (slop >= 0) options->slop = static_cast<uint32_t>(slop);
  } else if (args.Take("INORDER")) {
    options->in_order = true;
  } else if (args.Take("INFIELDS")) {
    const Argv fields = TakeCountedWords(args, "INFIELDS", IndexDefinition::kFieldsMax);
    options->in_fields.assign(fields.begin(), fields.end());
  } else if (args.Take("TIMEOUT")) {
    options->timeout_ms = args.IntegerIn(0, INT64_MAX, "TIMEOUT requires a non negative integer");
  } else {
    return false;
  }
  return true;
}

Scorer TakeScorer(ArgCursor& args) {
  constexpr std::pair<std::string_view, Scorer> kScorers[] = {
      {"BM25STD", Scorer::kBm25Std},
      {"BM25STD.NORM", Scorer::kBm25StdNorm},
      {"BM25STD.TANH", Scorer::kBm25StdTanh},
      {"BM25", Scorer::kBm25},
      {"TFIDF", Scorer::kTfIdf},
      {"TFIDF.DOCNORM", Scorer::kTfIdfDocNorm},
      {"DISMAX", Scorer::kDisMax},
      {"DOCSCORE", Scorer::kDocScore},
      // It compares with the query's PAYLOAD, which is refused. Without one all scores are 0.
      {"HAMMING", Scorer::kNone}};
  for (const auto& [name, scorer] : kScorers) {
    if (args.Take(name)) return scorer;
  }
  args.Fail("No such scorer " + QuotedWord(args.Peek()));
  return Scorer::kNone;
}

}  // namespace torc
