#pragma once

#include <string_view>

#include "base/check.h"
#include "base/text.h"
#include "types/search/definition.h"

namespace torc {

// `line`: the words that follow the index's name in FT.CREATE.
inline IndexDefinition DefinitionOf(std::string_view line) {
  StatusOr<IndexDefinition> definition = ParseDefinition(Split(line, ' '));
  TORC_CHECK(definition.ok(), "a valid definition");
  return std::move(definition).value();
}

// A field of each kind. A vector has four bytes.
inline IndexDefinition DefinitionOfAllKinds() {
  return DefinitionOf(
      "PAYLOAD_FIELD p SCHEMA a TEXT b TEXT NOSTEM INDEXEMPTY t TAG c TAG CASESENSITIVE INDEXEMPTY "
      "INDEXMISSING n NUMERIC g GEO v VECTOR HNSW 6 TYPE UINT8 DIM 4 DISTANCE_METRIC L2");
}

}  // namespace torc
