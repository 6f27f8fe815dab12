// Attributes, "=>{$name: value; ...}", and the two vector searches, which take most of them.

#include <algorithm>
#include <cmath>
#include <string>

#include "base/text.h"
#include "types/search/query/conditions.h"
#include "types/search/quoted.h"
#include "types/search/text/phonetic.h"

namespace torc {
namespace {

constexpr int64_t kAttributeEfMax = 1'000'000;

struct QueryAttribute {
  QueryScanner& scanner;
  std::string name;
  std::string value;

  bool Is(std::string_view word) const { return EqualsIgnoreCase(name, word); }
  void FailValue() const {
    scanner.Fail("Invalid value " + QuotedWord(value) + " for " + QuotedWord(name));
  }
  int64_t Integer(int64_t low, int64_t high) const {
    const auto integer = ParseInt64(value);
    if (integer && *integer >= low && *integer <= high) return *integer;
    FailValue();
    return low;
  }
  double Factor() const {
    const auto factor = ParseDouble(value);
    if (factor && std::isfinite(*factor) && *factor >= 0) return *factor;
    FailValue();
    return 0;
  }
  void ExpectOneOf(std::initializer_list<std::string_view> words) const {
    const auto is_value = [&](std::string_view word) { return EqualsIgnoreCase(value, word); };
    if (std::ranges::none_of(words, is_value)) FailValue();
  }
  bool Boolean() const {
    if (EqualsIgnoreCase(value, "true") || value == "1") return true;
    if (!EqualsIgnoreCase(value, "false") && value != "0") FailValue();
    return false;
  }
};

void ApplyVectorAttribute(const QueryAttribute& attribute, VectorQuery* vector) {
  if (attribute.Is("YIELD_DISTANCE_AS") || attribute.Is("AS")) {
    if (attribute.value.empty()) attribute.FailValue();
    vector->distance_name = attribute.value;
  } else if (attribute.Is("EF_RUNTIME") || attribute.Is("SEARCH_WINDOW_SIZE")) {
    vector->ef_runtime = static_cast<uint32_t>(attribute.Integer(1, kAttributeEfMax));
  } else if (attribute.Is("EPSILON")) {
    vector->epsilon = attribute.Factor();
  } else if (attribute.Is("HYBRID_POLICY")) {  // this and the next three only advise on a plan
    attribute.ExpectOneOf({"BATCHES", "ADHOC_BF"});
  } else if (attribute.Is("USE_SEARCH_HISTORY")) {
    attribute.ExpectOneOf({"ON", "OFF", "AUTO"});
  } else if (attribute.Is("BATCH_SIZE") || attribute.Is("SEARCH_BUFFER_CAPACITY")) {
    attribute.Integer(1, INT64_MAX);
  } else if (attribute.Is("SHARD_K_RATIO")) {
    const double ratio = attribute.Factor();
    if (ratio == 0 || ratio > 1) attribute.FailValue();
  } else {
    attribute.scanner.Fail("Invalid attribute " + QuotedWord(attribute.name));
  }
}

void SetPhonetic(QueryScanner& scanner, QueryNode* node, bool is_wanted) {
  scanner.CountTerm();
  if (node->kind == QueryNode::Kind::kWord && node->pattern.kind == TermPattern::Kind::kExact)
    node->sound = is_wanted ? SoundOfWord(node->pattern.text) : "";
  for (QueryNode& child : node->children) SetPhonetic(scanner, &child, is_wanted);
}

void ApplyNodeAttribute(const QueryAttribute& attribute, QueryNode* node) {
  const bool has_order = node->kind == QueryNode::Kind::kAnd;
  if (attribute.Is("weight")) {
    node->weight = attribute.Factor();
  } else if (attribute.Is("slop")) {
    const int64_t slop = attribute.Integer(-1, INT32_MAX);
    node->slop.reset();
    if (has_order && slop >= 0) node->slop = static_cast<uint32_t>(slop);
  } else if (attribute.Is("inorder")) {
    node->in_order = attribute.Boolean() && has_order;
  } else if (attribute.Is("phonetic")) {
    const auto& fields = attribute.scanner.definition().fields;
    const bool is_wanted = attribute.Boolean();
    if (is_wanted && std::ranges::none_of(fields, &IndexField::phonetic))
      attribute.scanner.Fail("the index has no PHONETIC field");
    SetPhonetic(attribute.scanner, node, is_wanted);
  } else if (node->vector) {
    ApplyVectorAttribute(attribute, &*node->vector);
  } else {
    attribute.scanner.Fail("Invalid attribute " + QuotedWord(attribute.name));
  }
}

// Up to and with the closing brace.
template <class Apply>
void ForEachQueryAttribute(QueryScanner& scanner, const Apply& apply) {
  while (scanner.Take("$")) {
    QueryAttribute attribute{scanner, scanner.TakeWord(), {}};
    scanner.Expect(":");
    attribute.value = scanner.TakeValue();
    apply(attribute);
    if (!scanner.Take(";")) break;
  }
  scanner.Expect("}");
}

void TakeQueryVector(QueryScanner& scanner, std::optional<FieldIndex> field, VectorQuery* vector) {
  if (!scanner.CheckKind(field, IndexField::Kind::kVector)) return;
  vector->field = *field;
  scanner.SkipBlanks();
  if (scanner.Peek() != '$') return scanner.Fail("expected a parameter with the vector");
  vector->bytes = scanner.TakeParameter();
  const size_t expected = scanner.definition().fields[*field].vector.vector_bytes();
  if (vector->bytes.size() != expected) {
    scanner.Fail(Format("query vector blob size (%zu) does not match index's expected size (%zu)",
                        vector->bytes.size(), expected));
  }
}

}  // namespace

void ParseAttributes(QueryScanner& scanner, QueryNode* node) {
  ForEachQueryAttribute(
      scanner, [&](const QueryAttribute& attribute) { ApplyNodeAttribute(attribute, node); });
}

ParsedNode ParseVectorRange(QueryScanner& scanner, std::optional<FieldIndex> field) {
  if (scanner.is_first_dialect()) scanner.Fail("VECTOR_RANGE needs DIALECT 2");
  ParsedNode node = NewQueryNode(QueryNode::Kind::kVectorRange);
  VectorQuery& vector = node->vector.emplace();
  vector.radius = scanner.TakeNumber();
  if (vector.radius < 0) scanner.Fail("the radius is negative");
  TakeQueryVector(scanner, field, &vector);
  node->field = vector.field;
  scanner.Expect("]");
  return node;
}

VectorQuery ParseNearest(QueryScanner& scanner) {
  if (scanner.is_first_dialect()) scanner.Fail("KNN needs DIALECT 2");
  if (!scanner.TakeKeyword("KNN")) scanner.Fail("expected KNN");
  VectorQuery vector;
  vector.count = static_cast<uint64_t>(
      QueryAttribute{scanner, "KNN", scanner.TakeValue()}.Integer(0, INT64_MAX));
  scanner.Expect("@");
  TakeQueryVector(scanner, scanner.TakeField(), &vector);
  if (!scanner.ok()) return vector;
  vector.distance_name = "__" + scanner.definition().fields[vector.field].name + "_score";
  for (scanner.SkipBlanks(); scanner.AtWord(); scanner.SkipBlanks()) {
    ApplyVectorAttribute({scanner, scanner.TakeWord(), scanner.TakeValue()}, &vector);
  }
  scanner.Expect("]");
  if (scanner.Take("=>")) {
    scanner.Expect("{");
    ForEachQueryAttribute(scanner, [&](const QueryAttribute& attribute) {
      ApplyVectorAttribute(attribute, &vector);
    });
  }
  return vector;
}

}  // namespace torc
