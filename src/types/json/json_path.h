#pragma once

// JsonPath: a parsed path into JSON documents. It reads JSONPath (RFC 9535) with Redis's operators,
// functions and projections, and Redis's legacy paths, which lack the `$`.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "torc/status.h"
#include "types/json/json_view.h"

namespace torc {

struct JsonExpression;  // json_path_syntax.h

inline constexpr size_t kJsonPathBytesMax = 1 << 20;
inline constexpr size_t kJsonPathDepthMax = 32;  // expressions within one another
inline constexpr size_t kJsonPathPatternsMax = 32;

bool IsLegacyJsonPath(std::string_view text);

// Immutable: several threads may use one path, and copies share it.
class JsonPath {
 public:
  static StatusOr<JsonPath> Parse(std::string_view text);

  bool is_legacy() const { return is_legacy_; }
  // It computes values (`$.a + 1`, `$.a.length()`) instead of selecting them.
  bool is_projection() const;
  // It consists of single names and indexes, so it has at most one match.
  bool is_singular() const;

  // Appends the matches in order. Returns false if the path is a projection or passes the work
  // limit; some matches may have been appended then.
  bool Select(JsonView root, std::vector<JsonView>* matches) const;

  const JsonExpression& expression() const { return *expression_; }

 private:
  JsonPath() = default;

  std::shared_ptr<const JsonExpression> expression_;
  bool is_legacy_ = false;
};

}  // namespace torc
