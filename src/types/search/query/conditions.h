#pragma once

// The parts of a query that contain no other part: conditions on tags, numbers, places and vectors,
// and attributes. Errors go to the scanner.

#include <memory>
#include <optional>
#include <string_view>

#include "types/search/query/query.h"
#include "types/search/query/query_scanner.h"

namespace torc {

// On the heap, which keeps the frames of the recursive parser small.
using ParsedNode = std::unique_ptr<QueryNode>;

ParsedNode NewQueryNode(QueryNode::Kind kind);

struct RangeBound {
  double value = 0;
  bool exclusive = false;
};
ParsedNode NewRangeNode(FieldIndex field, RangeBound low, RangeBound high);

struct GeoCircle {
  double longitude = 0;
  double latitude = 0;
  double radius = 0;
  std::string_view unit{};
};
// Null if that is no circle on the earth.
ParsedNode NewGeoNode(FieldIndex field, const GeoCircle& circle);

// `field` is nothing if dialect 1 names an unknown one: then no document matches.
// After "@field:{".
ParsedNode ParseTagList(QueryScanner& scanner, std::optional<FieldIndex> field);
// After "@field:[".
ParsedNode ParseBrackets(QueryScanner& scanner, std::optional<FieldIndex> field);
// After "@field". Null if no operator follows.
ParsedNode ParseComparison(QueryScanner& scanner, std::optional<FieldIndex> field);
// After "ismissing(".
ParsedNode ParseMissing(QueryScanner& scanner);

// If "w'" is next and the dialect has it: the pattern in the quotes, in its own case.
std::optional<TermPattern> TakeWildcardPattern(QueryScanner& scanner);
// The kind of a pattern with a star before it, after it, both or neither.
struct PatternStars {
  bool before = false;
  bool after = false;
  TermPattern::Kind kind() const;
};
void CheckPatternSize(QueryScanner& scanner, const TermPattern& pattern);

// After "@field:[VECTOR_RANGE".
ParsedNode ParseVectorRange(QueryScanner& scanner, std::optional<FieldIndex> field);
// After "=>[".
VectorQuery ParseNearest(QueryScanner& scanner);
// After "=>{".
void ParseAttributes(QueryScanner& scanner, QueryNode* node);

}  // namespace torc
