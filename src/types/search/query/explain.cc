#include <string>

#include "base/text.h"
#include "types/search/query/query.h"

namespace torc {
namespace {

constexpr size_t kExplanationBytesMax = size_t{4} << 20;  // what follows is left out

std::string ExplainPattern(const TermPattern& pattern) {
  switch (pattern.kind) {
    case TermPattern::Kind::kExact:
      return pattern.text.empty() ? "\"\"" : pattern.text;
    case TermPattern::Kind::kPrefix:
      return "PREFIX{" + pattern.text + "*}";
    case TermPattern::Kind::kSuffix:
      return "SUFFIX{*" + pattern.text + "}";
    case TermPattern::Kind::kInfix:
      return "INFIX{*" + pattern.text + "*}";
    case TermPattern::Kind::kWildcard:
      return "WILDCARD{" + pattern.text + "}";
    case TermPattern::Kind::kFuzzy:
      return "FUZZY{" + pattern.text + "}";
    case TermPattern::Kind::kShape:
      return "GEOSHAPE{" + std::string(kShapeRelationNames[static_cast<size_t>(pattern.relation)]) +
             "}";
  }
  return {};
}

std::string ExplainAttributes(const QueryNode& node) {
  std::string text;
  if (node.weight != 1) text += Format(" $weight: %g;", node.weight);
  if (node.slop != 0U || !node.in_order) {
    if (node.slop) text += Format(" $slop: %u;", *node.slop);
    if (node.in_order) text += " $inorder: true;";
  }
  return text.empty() ? text : " => {" + text + " }";
}

class QueryExplainer {
 public:
  explicit QueryExplainer(const IndexDefinition& definition) : definition_(definition) {}

  std::string Explain(const Query& query) && {
    if (!query.nearest) {
      Node(query.filter);
    } else if (query.filter.kind == QueryNode::Kind::kAll) {
      Line("VECTOR {" + Nearest(*query.nearest) + "}");
    } else {
      Open("VECTOR {");
      Node(query.filter);
      Close(" => {" + Nearest(*query.nearest) + "}");
    }
    return std::move(out_);
  }

 private:
  void Node(const QueryNode& node) {
    Body(node);
    out_.insert(out_.size() - 1, ExplainAttributes(node));
  }

  void Body(const QueryNode& node) {
    switch (node.kind) {
      case QueryNode::Kind::kAll:
        return Line("<WILDCARD>");
      case QueryNode::Kind::kNone:
        return Line("<empty>");
      case QueryNode::Kind::kAnd:
        return Group(node.slop == 0U && node.in_order ? "EXACT {" : "INTERSECT {", node);
      case QueryNode::Kind::kOr:
        return Group("UNION {", node);
      case QueryNode::Kind::kNot:
        return Group("NOT {", node);
      case QueryNode::Kind::kOptional:
        return Group("OPTIONAL {", node);
      case QueryNode::Kind::kWord:
        return Word(node);
      case QueryNode::Kind::kTag:
        Open("TAG:@" + Name(node.field) + " {");
        Line(ExplainPattern(node.pattern));
        return Close();
      case QueryNode::Kind::kRange:
        return Line(Format("NUMERIC {%f <= @", node.low) + Name(node.field) +
                    Format(" <= %f}", node.high));
      case QueryNode::Kind::kGeo:
        return Line("GEO " + Name(node.field) +
                    Format(":{%f,%f --> %f m}", node.longitude, node.latitude, node.radius_m));
      case QueryNode::Kind::kMissing:
        return Line("ISMISSING{" + Name(node.field) + "}");
      case QueryNode::Kind::kVectorRange:
        return Line(Format("VECTOR {within %g", node.vector->radius) + Vector(*node.vector) + "}");
    }
  }

  void Group(const std::string& opening, const QueryNode& node) {
    Open(opening);
    for (const QueryNode& child : node.children) {
      if (out_.size() > kExplanationBytesMax) {
        Line("...");
        break;
      }
      Node(child);
    }
    Close();
  }

  void Word(const QueryNode& node) {
    std::string fields;
    for (const FieldIndex field : node.text_fields) {
      fields += (fields.empty() ? "@" : "|") + Name(field);
    }
    if (!fields.empty()) fields += ':';
    if (node.stem.empty() && node.sound.empty()) return Line(fields + ExplainPattern(node.pattern));
    Open(fields + "UNION {");
    Line(fields + node.pattern.text);
    if (!node.stem.empty()) Line(fields + "+" + node.stem + "(expanded)");
    if (!node.sound.empty()) Line(fields + "<" + node.sound + "(expanded)");
    Close();
  }

  std::string Nearest(const VectorQuery& vector) const {
    return "K=" + std::to_string(vector.count) + " nearest" + Vector(vector);
  }

  std::string Vector(const VectorQuery& vector) const {
    std::string text = " in @" + Name(vector.field);
    if (vector.ef_runtime != 0) text += Format(", EF_RUNTIME = %u", vector.ef_runtime);
    if (vector.epsilon != 0) text += Format(", EPSILON = %g", vector.epsilon);
    if (!vector.distance_name.empty())
      text += ", yields distance as `" + vector.distance_name + "`";
    return text;
  }

  const std::string& Name(FieldIndex field) const { return definition_.fields[field].name; }
  void Line(const std::string& text) { out_.append(2 * depth_, ' ').append(text).append("\n"); }
  void Open(const std::string& text) {
    Line(text);
    ++depth_;
  }
  void Close(const std::string& suffix = "") {
    --depth_;
    Line("}" + suffix);
  }

  const IndexDefinition& definition_;
  std::string out_;
  size_t depth_ = 0;
};

}  // namespace

std::string ExplainQuery(const Query& query, const IndexDefinition& definition) {
  return QueryExplainer(definition).Explain(query);
}

}  // namespace torc
