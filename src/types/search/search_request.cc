#include "types/search/search_request.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "types/search/query/conditions.h"
#include "types/search/query_options.h"
#include "types/search/quoted.h"

namespace torc {
namespace {

// Whether the query can give two documents different scores that are worth ranking by.
bool RanksDocuments(const QueryNode& node) {
  if (node.kind == QueryNode::Kind::kNot) return false;
  return node.kind == QueryNode::Kind::kWord || node.kind == QueryNode::Kind::kOptional ||
         node.weight != 1 ||
         std::any_of(node.children.begin(), node.children.end(), RanksDocuments);
}

class SearchRequestParser {
 public:
  SearchRequestParser(Argv argv, const IndexDefinition& definition, int dialect)
      : args_(argv, 2), definition_(definition), options_{.dialect = dialect} {}

  StatusOr<SearchRequest> Parse() && {
    const std::string_view text = args_.Next();
    selection_.limit = 10;
    while (args_.ok() && !args_.AtEnd()) {
      if (TakeReplyOption() || TakeQueryOption(args_, &options_) || TakeSelectionOption()) continue;
      RefuseArgument();
    }
    if (!args_.ok()) return Status::InvalidArgument(std::string(args_.error()));
    StatusOr<Query> query = ParseQuery(text, options_, definition_);
    if (!query.ok()) return query.status();
    selection_.query = std::move(*query);
    AddFilters();
    const std::vector<std::string> distances = selection_.query.DistanceNames();
    ResolveSortField(distances);
    ChooseLoads(distances);
    ChooseScorer();
    if (!args_.ok()) return Status::InvalidArgument(std::string(args_.error()));
    return SearchRequest{std::move(selection_), std::move(shape_)};
  }

 private:
  bool TakeReplyOption() {
    if (args_.Take("LIMIT")) {
      TakeLimit();
    } else if (args_.Take("RETURN")) {
      TakeReturn();
    } else if (args_.Take("NOCONTENT")) {
      shape_.with_content = false;
    } else if (args_.Take("WITHSCORES")) {
      shape_.with_scores = true;
    } else if (args_.Take("WITHPAYLOADS")) {
      shape_.with_payloads = true;
    } else if (args_.Take("WITHSORTKEYS")) {
      shape_.with_sort_keys = true;
    } else if (args_.Take("HIGHLIGHT")) {
      TakeHighlight();
    } else if (args_.Take("SUMMARIZE")) {
      TakeSummarize();
    } else if (args_.Take("FORMAT")) {
      if (!args_.Take("STRING")) args_.Fail("Only FORMAT STRING is supported");
    } else {
      return false;
    }
    return true;
  }

  bool TakeSelectionOption() {
    if (args_.Take("SORTBY")) {
      selection_.sort_by = args_.Next();
      if (selection_.sort_by.empty()) args_.Fail("Bad arguments for SORTBY");
      selection_.descending = !args_.Take("ASC") && args_.Take("DESC");
    } else if (args_.Take("SCORER")) {
      scorer_ = TakeScorer(args_);
    } else if (args_.Take("INKEYS")) {
      const Argv keys = TakeCountedWords(args_, "INKEYS", SearchRequest::kResultsMax);
      selection_.in_keys.emplace(keys.begin(), keys.end());
    } else if (args_.Take("FILTER")) {
      TakeNumericFilter();
    } else if (args_.Take("GEOFILTER")) {
      TakeGeoFilter();
    } else {
      return args_.Take("WITHCOUNT") || args_.Take("WITHOUTCOUNT");  // the count is always exact
    }
    return true;
  }

  void RefuseArgument() {
    for (const char* option : {"EXPLAINSCORE", "EXPANDER", "PAYLOAD"}) {
      if (args_.Take(option)) return args_.Fail(Format("%s is not supported", option));
    }
    args_.Fail("Unknown argument " + QuotedWord(args_.Peek()));
  }

  void TakeLimit() {
    constexpr std::string_view kError = "LIMIT needs an offset and a count from 0 to 1000000";
    const auto offset =
        static_cast<uint64_t>(args_.IntegerIn(0, SearchRequest::kResultsMax, kError));
    const auto count =
        static_cast<uint64_t>(args_.IntegerIn(0, SearchRequest::kResultsMax, kError));
    shape_.offset = offset;
    selection_.limit = count == 0 ? 0 : offset + count;
  }

  void TakeReturn() {
    ArgCursor list(TakeCountedWords(args_, "RETURN", SearchRequest::kReturnWordsMax), 0);
    has_return_ = true;
    if (list.AtEnd()) shape_.with_content = false;
    while (args_.ok() && !list.AtEnd()) {
      const std::string_view source = list.Next();
      AddLoad(source, list.Take("AS") ? list.Next() : source);
    }
    if (!list.ok()) args_.Fail("RETURN path AS name - must be accompanied with NAME");
  }

  void AddLoad(std::string_view source, std::string_view name) {
    if (std::find(shape_.names.begin(), shape_.names.end(), name) != shape_.names.end()) return;
    if (shape_.names.size() == SearchRequest::kReturnWordsMax) {
      return args_.Fail("Too many fields to return");
    }
    selection_.loads.emplace_back(source);
    shape_.names.emplace_back(name);
  }

  std::optional<FieldIndex> TakeFilterField(IndexField::Kind kind) {
    const std::string_view name = args_.Next();
    const auto field = definition_.Find(name);
    if (filters_.size() == SearchRequest::kFiltersMax) args_.Fail("Too many filters");
    if (field && definition_.fields[*field].kind == kind) return field;
    args_.Fail("Unknown field " + QuotedWord(name) + " for this kind of filter");
    return std::nullopt;
  }

  RangeBound TakeFilterBound() {
    const std::string_view text = args_.Next();
    const bool exclusive = text.starts_with('(');
    const auto value = ParseDouble(text.substr(exclusive ? 1 : 0));
    if (!value) args_.Fail("Bad range for FILTER: " + QuotedWord(text));
    return {value.value_or(0), exclusive};
  }

  void TakeNumericFilter() {
    const auto field = TakeFilterField(IndexField::Kind::kNumeric);
    const RangeBound low = TakeFilterBound();
    const RangeBound high = TakeFilterBound();
    if (field) filters_.push_back(std::move(*NewRangeNode(*field, low, high)));
  }

  void TakeGeoFilter() {
    constexpr std::string_view kError = "GEOFILTER needs a longitude, latitude, radius and unit";
    const auto field = TakeFilterField(IndexField::Kind::kGeo);
    const GeoCircle circle{args_.Double(kError), args_.Double(kError), args_.Double(kError),
                           args_.Next()};
    const ParsedNode node = NewGeoNode(field.value_or(0), circle);
    if (node == nullptr) return args_.Fail(kError);
    filters_.push_back(std::move(*node));
  }

  std::vector<FieldIndex> TakeMarkedFields() {
    for (const std::string& hint : definition_.hints) {
      if (hint != "NOHL" && hint != "NOOFFSETS") continue;
      args_.Fail("Cannot use HIGHLIGHT or SUMMARIZE: the index was created with " + hint);
    }
    std::vector<FieldIndex> fields;
    if (!args_.Take("FIELDS")) return fields;
    for (const auto name : TakeCountedWords(args_, "FIELDS", IndexDefinition::kFieldsMax)) {
      const auto field = definition_.Find(name);
      if (!field) args_.Fail("Property " + QuotedWord(name) + " is not in schema");
      fields.push_back(field.value_or(0));
    }
    std::sort(fields.begin(), fields.end());
    return fields;
  }

  std::string_view TakeMarkup() {
    const std::string_view text = args_.Next();
    if (text.size() > SearchRequest::kMarkupBytesMax) {
      args_.Fail(
          Format("A tag or separator has more than %zu bytes", SearchRequest::kMarkupBytesMax));
    }
    return text;
  }

  void TakeHighlight() {
    shape_.highlighted_fields = TakeMarkedFields();
    shape_.highlight = HighlightTags();
    if (!args_.Take("TAGS")) return;
    shape_.highlight->open = TakeMarkup();
    shape_.highlight->close = TakeMarkup();
  }

  void TakeSummarize() {
    constexpr std::string_view kError = "Bad arguments for SUMMARIZE";
    shape_.summarized_fields = TakeMarkedFields();
    shape_.summary = SummaryOptions();
    while (args_.ok()) {
      if (args_.Take("FRAGS")) {
        shape_.summary->fragments = static_cast<size_t>(args_.IntegerIn(1, INT32_MAX, kError));
      } else if (args_.Take("LEN")) {
        shape_.summary->fragment_words = static_cast<size_t>(args_.IntegerIn(1, INT32_MAX, kError));
      } else if (args_.Take("SEPARATOR")) {
        shape_.summary->separator = TakeMarkup();
      } else {
        return;
      }
    }
  }

  void AddFilters() {
    if (filters_.empty()) return;
    filters_.push_back(std::move(selection_.query.filter));
    selection_.query.filter = {.kind = QueryNode::Kind::kAnd, .children = std::move(filters_)};
  }

  void ResolveSortField(const std::vector<std::string>& distances) {
    std::string& name = selection_.sort_by;
    if (name.size() > 1 && name[0] == '@' && !definition_.Find(name)) name.erase(0, 1);
    if (name.empty() || name == "__key") return;
    if (const auto field = definition_.Find(name)) {
      // Redis marks a number as text if it takes it from a hash that it returns whole.
      const IndexField& known = definition_.fields[*field];
      const bool is_whole_hash = !definition_.on_json && shape_.with_content && !has_return_;
      shape_.sorts_numbers =
          known.kind == IndexField::Kind::kNumeric && (known.sortable || !is_whole_hash);
    } else if (std::find(distances.begin(), distances.end(), name) != distances.end()) {
      shape_.sorts_numbers = true;
    } else {
      args_.Fail("Property " + QuotedWord(name) + " not loaded nor in schema");
    }
  }

  void ChooseLoads(const std::vector<std::string>& distances) {
    shape_.language = options_.language.empty() ? definition_.language : options_.language;
    selection_.loads_all_matches = options_.dialect >= 3;
    if (!shape_.with_content) {
      selection_.loads.clear();
      shape_.names.clear();
    } else if (!has_return_) {
      selection_.loads_all = true;
      for (const std::string& name : distances) AddLoad(name, name);
      if (!selection_.sort_by.empty()) AddLoad(selection_.sort_by, selection_.sort_by);
      if (definition_.on_json) AddMarkedLoads();
    }
    if (shape_.with_payloads && !definition_.payload_field.empty()) {
      selection_.loads.push_back(definition_.payload_field);
    }
  }

  // A JSON document is returned as it is, so the marked texts are returned beside it.
  void AddMarkedLoads() {
    if ((shape_.highlight && shape_.highlighted_fields.empty()) ||
        (shape_.summary && shape_.summarized_fields.empty())) {
      args_.Fail("On JSON, HIGHLIGHT and SUMMARIZE need FIELDS or RETURN");
    }
    for (const auto* fields : {&shape_.highlighted_fields, &shape_.summarized_fields}) {
      for (const FieldIndex field : *fields) {
        AddLoad(definition_.fields[field].name, definition_.fields[field].name);
      }
    }
  }

  void ChooseScorer() {
    const bool ranks_star = selection_.query.filter.kind == QueryNode::Kind::kAll &&
                            (scorer_ == Scorer::kTfIdf || scorer_ == Scorer::kTfIdfDocNorm);
    const bool ranks =
        selection_.sort_by.empty() &&
        (!definition_.score_field.empty() || ranks_star || RanksDocuments(selection_.query.filter));
    if (selection_.limit > 0 && (shape_.with_scores || ranks)) selection_.scorer = scorer_;
  }

  ArgCursor args_;
  const IndexDefinition& definition_;
  QueryOptions options_;
  Selection selection_;
  SearchRequest::Shape shape_;
  std::vector<QueryNode> filters_;  // FILTER and GEOFILTER
  Scorer scorer_ = Scorer::kBm25Std;
  bool has_return_ = false;
};

}  // namespace

StatusOr<SearchRequest> ParseSearchRequest(Argv argv, const IndexDefinition& definition,
                                           int dialect) {
  return SearchRequestParser(argv, definition, dialect).Parse();
}

}  // namespace torc
