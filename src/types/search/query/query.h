#pragma once

// A parsed query: a tree of conditions on one document, and perhaps a search for nearest neighbours
// among the documents that meet them.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "torc/status.h"
#include "types/search/definition.h"

namespace torc {

// What a word, a tag or a shape is compared with.
struct TermPattern {
  enum class Kind : uint8_t { kExact, kPrefix, kSuffix, kInfix, kWildcard, kFuzzy, kShape };
  // Of a wildcard or fuzzy pattern: matching takes at most that many steps for each byte of a term.
  static constexpr size_t kInexactBytesMax = 256;
  // Whether a term of the index, which is normalized as `text` is, matches.
  bool Matches(std::string_view term) const;
  // What all matching terms begin with.
  std::string_view CommonPrefix() const;

  Kind kind = Kind::kExact;
  std::string text{};        // normalized; empty with kExact: the empty value of INDEXEMPTY
  uint8_t distance = 0;      // kFuzzy
  ShapeRelation relation{};  // kShape: of a term to `text`, both of ParseShape
};

struct VectorQuery {
  FieldIndex field = 0;
  std::string bytes{};          // of the field's length
  uint64_t count = 0;           // KNN
  double radius = 0;            // VECTOR_RANGE
  uint32_t ef_runtime = 0;      // 0: the field's
  double epsilon = 0;           // likewise
  std::string distance_name{};  // under which the distance is returned; empty: it is not
};

struct QueryNode {
  enum class Kind : uint8_t {
    kAll,
    kNone,
    kAnd,          // children; with `slop` or `in_order` their words have to be near one another
    kOr,           // children
    kNot,          // one child
    kOptional,     // one child, which only adds to the score
    kWord,         // pattern, stem, sound, text_fields
    kTag,          // field, pattern; of a GEOSHAPE field too
    kRange,        // field, low, high
    kGeo,          // field, longitude, latitude, radius_m
    kMissing,      // field
    kVectorRange,  // vector
  };
  Kind kind = Kind::kNone;
  std::vector<QueryNode> children{};
  double weight = 1;
  std::optional<uint32_t> slop{};  // words between the children's, in all
  bool in_order = false;
  TermPattern pattern{};
  std::string stem{};                     // words with this stem match too; empty: none do
  std::string sound{};                    // likewise, in PHONETIC fields
  std::vector<FieldIndex> text_fields{};  // ascending; empty: all
  FieldIndex field = 0;
  double low = 0;  // both are included
  double high = 0;
  double longitude = 0;
  double latitude = 0;
  double radius_m = 0;
  std::optional<VectorQuery> vector{};
};

struct Query {
  static constexpr size_t kTextBytesMax = size_t{4} << 20;
  static constexpr size_t kDepthMax = 128;  // parentheses, negations and fields within one another
  static constexpr size_t kTermsMax = 65536;                    // words, tags, fields and operators
  static constexpr size_t kExpandedBytesMax = size_t{8} << 20;  // parameters, counted at each use

  // The names under which the query returns distances.
  std::vector<std::string> DistanceNames() const;

  QueryNode filter;
  std::optional<VectorQuery> nearest;
  std::optional<int64_t> timeout_ms{};  // 0: no limit
};

struct QueryOptions {
  int dialect = 1;
  std::map<std::string, std::string, std::less<>> params{};
  bool verbatim = false;
  bool no_stop_words = false;
  std::string language{};  // empty: the index's
  std::optional<uint32_t> slop{};
  bool in_order = false;
  std::vector<std::string> in_fields{};
  std::optional<int64_t> timeout_ms{};  // 0: no limit
};

// An error's message is the client's reply.
StatusOr<Query> ParseQuery(std::string_view text, const QueryOptions& options,
                           const IndexDefinition& definition);
// As FT.EXPLAIN shows it; abridged beyond 4 MB.
std::string ExplainQuery(const Query& query, const IndexDefinition& definition);

}  // namespace torc
