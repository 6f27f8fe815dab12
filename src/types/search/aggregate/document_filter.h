#pragma once

// DocumentFilter: the FILTER expression of FT.CREATE, which decides whether a key is indexed.

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "torc/status.h"

namespace torc {

class Expression;  // aggregate/expression.h

// Immutable: cheap to copy, and usable from several threads.
class DocumentFilter {
 public:
  // An error's message is the client's reply.
  static StatusOr<DocumentFilter> Parse(std::string_view text);

  // The fields that it reads, each once and without the '@'. "__key" stands for the key.
  const std::vector<std::string>& names() const { return names_; }
  // `values` are by names(); nothing where the document has none. A document for which the
  // expression fails does not pass.
  bool Passes(std::span<const std::optional<std::string>> values) const;

 private:
  DocumentFilter() = default;

  std::shared_ptr<const Expression> expression_;
  std::vector<std::string> names_;
};

}  // namespace torc
