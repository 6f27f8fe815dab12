#include "types/search/query/conditions.h"

#include <cmath>
#include <limits>
#include <string>
#include <utility>

#include "base/text.h"
#include "types/search/quoted.h"
#include "types/search/text/analyzer.h"

namespace torc {
namespace {

constexpr double kRangeInfinity = std::numeric_limits<double>::infinity();

// A tag without quotes: everything up to '|' or '}', less the blanks and a star at its end.
std::string TakeBareTag(QueryScanner& scanner, PatternStars* stars) {
  const std::string_view rest = scanner.rest();
  size_t at = 0;
  size_t end = 0;
  for (; at < rest.size() && rest[at] != '|' && rest[at] != '}' && rest[at] != '{'; ++at) {
    const char c = rest[at];
    if (c == '\\' && at + 1 < rest.size()) ++at;
    if (static_cast<unsigned char>(c) <= ' ') continue;
    end = at + 1;
    stars->after = c == '*';
  }
  if (stars->after) --end;
  if (end == 0) scanner.Fail("expected a tag");
  scanner.Skip(at);
  return UnescapeQueryText(rest.substr(0, end));
}

TermPattern TakeTagPattern(QueryScanner& scanner) {
  scanner.SkipBlanks();
  if (auto wildcard = TakeWildcardPattern(scanner)) return std::move(*wildcard);
  PatternStars stars{.before = scanner.Take("*")};
  std::string text;
  if (scanner.Peek() == '$' && !scanner.is_first_dialect()) {
    text = scanner.TakeParameter();
    stars.after = scanner.Take("*");
  } else if (scanner.Peek() == '"' || scanner.Peek() == '\'') {
    const auto quoted = scanner.TakeQuoted();
    if (!quoted) scanner.Fail("the quote is not closed");
    text = UnescapeQueryText(quoted.value_or(""));
    stars.after = scanner.Take("*");
  } else {
    text = TakeBareTag(scanner, &stars);
  }
  return {.kind = stars.kind(), .text = std::move(text)};
}

void SkipRangeSeparator(QueryScanner& scanner) {
  scanner.Take(",");
  scanner.SkipBlanks();
}

RangeBound TakeRangeBound(QueryScanner& scanner) {
  RangeBound bound;
  bound.value = scanner.TakeNumber(&bound.exclusive);
  SkipRangeSeparator(scanner);
  return bound;
}

// After the longitude and the latitude.
ParsedNode ParseGeoRadius(QueryScanner& scanner, std::optional<FieldIndex> field,
                          GeoCircle circle) {
  circle.radius = scanner.TakeNumber();
  SkipRangeSeparator(scanner);
  const std::string unit = scanner.TakeValue();
  circle.unit = unit;
  ParsedNode node = NewGeoNode(field.value_or(0), circle);
  if (node == nullptr)
    scanner.Fail("Invalid GeoFilter: expected longitude, latitude, radius, unit");
  scanner.Expect("]");
  if (!scanner.CheckKind(field, IndexField::Kind::kGeo) || node == nullptr) {
    return NewQueryNode(QueryNode::Kind::kNone);
  }
  return node;
}

// After the relation.
ParsedNode ParseShapeCondition(QueryScanner& scanner, std::optional<FieldIndex> field,
                               ShapeRelation relation) {
  if (scanner.is_first_dialect()) scanner.Fail("GEOSHAPE needs DIALECT 2");
  scanner.SkipBlanks();
  if (scanner.Peek() != '$') scanner.Fail("expected a parameter with the shape");
  ParsedNode node = NewQueryNode(QueryNode::Kind::kTag);
  if (!scanner.ok() || !scanner.CheckKind(field, IndexField::Kind::kShape)) return node;
  const auto shape =
      ParseShape(scanner.TakeParameter(), scanner.definition().fields[*field].surface);
  shape ? scanner.CountBytes(shape->size()) : scanner.Fail(kInvalidShape);
  scanner.Expect("]");
  node->field = *field;
  node->pattern = {
      .kind = TermPattern::Kind::kShape, .text = shape.value_or(""), .relation = relation};
  return node;
}

}  // namespace

ParsedNode NewQueryNode(QueryNode::Kind kind) {
  auto node = std::make_unique<QueryNode>();
  node->kind = kind;
  return node;
}

ParsedNode NewRangeNode(FieldIndex field, RangeBound low, RangeBound high) {
  ParsedNode node = NewQueryNode(QueryNode::Kind::kRange);
  node->field = field;
  node->low = low.exclusive ? std::nextafter(low.value, kRangeInfinity) : low.value;
  node->high = high.exclusive ? std::nextafter(high.value, -kRangeInfinity) : high.value;
  // Beyond an infinity there is no next number.
  const bool excludes_all = (low.exclusive || high.exclusive) && low.value == high.value;
  if (excludes_all || node->low > node->high) node->kind = QueryNode::Kind::kNone;
  return node;
}

ParsedNode NewGeoNode(FieldIndex field, const GeoCircle& circle) {
  constexpr std::pair<std::string_view, double> kUnits[] = {
      {"m", 1}, {"km", 1000}, {"mi", 1609.34}, {"ft", 0.3048}};
  if (std::abs(circle.longitude) > 180 || std::abs(circle.latitude) > 90) return nullptr;
  for (const auto& [unit, metres] : kUnits) {
    const double radius_m = circle.radius * metres;
    if (!EqualsIgnoreCase(circle.unit, unit) || radius_m < 0 || std::isinf(radius_m)) continue;
    ParsedNode node = NewQueryNode(QueryNode::Kind::kGeo);
    node->field = field;
    node->longitude = circle.longitude;
    node->latitude = circle.latitude;
    node->radius_m = radius_m;
    return node;
  }
  return nullptr;
}

TermPattern::Kind PatternStars::kind() const {
  if (before) return after ? TermPattern::Kind::kInfix : TermPattern::Kind::kSuffix;
  return after ? TermPattern::Kind::kPrefix : TermPattern::Kind::kExact;
}

std::optional<TermPattern> TakeWildcardPattern(QueryScanner& scanner) {
  if (scanner.is_first_dialect() || !scanner.rest().starts_with("w'")) return std::nullopt;
  scanner.Skip(1);
  TermPattern pattern{.kind = TermPattern::Kind::kWildcard};
  if (scanner.Peek(1) == '$') {
    scanner.Skip(1);
    pattern.text = scanner.TakeParameter();
    scanner.Expect("'");
  } else if (const auto quoted = scanner.TakeQuoted()) {
    pattern.text = *quoted;
  } else {
    scanner.Fail("the quote is not closed");
  }
  return pattern;
}

void CheckPatternSize(QueryScanner& scanner, const TermPattern& pattern) {
  if (pattern.kind != TermPattern::Kind::kWildcard && pattern.kind != TermPattern::Kind::kFuzzy) {
    return;
  }
  if (pattern.text.size() > TermPattern::kInexactBytesMax) {
    scanner.Fail(Format("a pattern has more than %zu bytes", TermPattern::kInexactBytesMax));
  }
}

ParsedNode ParseTagList(QueryScanner& scanner, std::optional<FieldIndex> field) {
  const IndexField* const known = scanner.CheckKind(field, IndexField::Kind::kTag)
                                      ? &scanner.definition().fields[*field]
                                      : nullptr;
  ParsedNode list = NewQueryNode(known != nullptr ? QueryNode::Kind::kOr : QueryNode::Kind::kNone);
  do {
    scanner.CountTerm();
    TermPattern pattern = TakeTagPattern(scanner);
    if (known == nullptr) continue;
    if (!known->case_sensitive) pattern.text = FoldCase(pattern.text);
    CheckPatternSize(scanner, pattern);
    if (pattern.kind == TermPattern::Kind::kExact && pattern.text.empty() && !known->index_empty) {
      scanner.Fail("Use `INDEXEMPTY` in field creation to search for empty strings");
    }
    list->children.push_back(
        {.kind = QueryNode::Kind::kTag, .pattern = std::move(pattern), .field = *field});
  } while (scanner.Take("|"));
  scanner.Expect("}");
  if (list->children.size() != 1) return list;
  return std::make_unique<QueryNode>(std::move(list->children.front()));
}

ParsedNode ParseBrackets(QueryScanner& scanner, std::optional<FieldIndex> field) {
  if (scanner.TakeKeyword("VECTOR_RANGE")) return ParseVectorRange(scanner, field);
  for (size_t i = 0; i < std::size(kShapeRelationNames); ++i) {
    if (scanner.TakeKeyword(kShapeRelationNames[i]))
      return ParseShapeCondition(scanner, field, static_cast<ShapeRelation>(i));
  }
  const RangeBound low = TakeRangeBound(scanner);
  const bool single = scanner.Peek() == ']' && !low.exclusive && !scanner.is_first_dialect();
  const RangeBound high = single ? low : TakeRangeBound(scanner);
  if (!scanner.Take("]")) {
    if (scanner.AtEnd() || low.exclusive || high.exclusive) scanner.Expect("]");
    return ParseGeoRadius(scanner, field, {.longitude = low.value, .latitude = high.value});
  }
  if (!scanner.CheckKind(field, IndexField::Kind::kNumeric)) {
    return NewQueryNode(QueryNode::Kind::kNone);
  }
  return NewRangeNode(*field, low, high);
}

ParsedNode ParseComparison(QueryScanner& scanner, std::optional<FieldIndex> field) {
  if (scanner.is_first_dialect()) return nullptr;
  for (const std::string_view symbol : {"==", "!=", ">=", "<=", ">", "<"}) {
    if (!scanner.Take(symbol)) continue;
    if (!scanner.CheckKind(field, IndexField::Kind::kNumeric)) {
      return NewQueryNode(QueryNode::Kind::kNone);
    }
    const RangeBound bound{scanner.TakeNumber(), symbol.size() == 1 || symbol == "!="};
    if (symbol == "==") return NewRangeNode(*field, bound, bound);
    ParsedNode below = NewRangeNode(*field, {-kRangeInfinity}, bound);
    ParsedNode above = NewRangeNode(*field, bound, {kRangeInfinity});
    if (symbol[0] == '<') return below;
    if (symbol[0] == '>') return above;
    // Not a negation: a document without the field is neither equal nor unequal.
    ParsedNode either = NewQueryNode(QueryNode::Kind::kOr);
    either->children.push_back(std::move(*below));
    either->children.push_back(std::move(*above));
    return either;
  }
  return nullptr;
}

ParsedNode ParseMissing(QueryScanner& scanner) {
  ParsedNode node = NewQueryNode(QueryNode::Kind::kMissing);
  scanner.Expect("@");
  if (const auto field = scanner.TakeField()) {
    node->field = *field;
    const IndexField& known = scanner.definition().fields[*field];
    if (!known.index_missing) {
      scanner.Fail("'ismissing' requires field " + QuotedWord(known.name) +
                   " to be defined with 'INDEXMISSING'");
    }
  }
  scanner.Expect(")");
  return node;
}

}  // namespace torc
