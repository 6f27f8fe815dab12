#pragma once

// IndexDefinition: what FT.CREATE and FT.ALTER have said of an index.

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "torc/status.h"
#include "types/search/query/shape.h"
#include "types/search/vectors/vector_options.h"

namespace torc {

class Synonyms;  // text/synonyms.h

using FieldIndex = uint16_t;  // a place in IndexDefinition::fields

struct IndexField {
  enum class Kind : uint8_t { kText, kTag, kNumeric, kGeo, kVector, kShape };
  static constexpr const char* kKindNames[] = {"TEXT", "TAG",    "NUMERIC",
                                               "GEO",  "VECTOR", "GEOSHAPE"};
  Kind kind = Kind::kText;
  std::string identifier{};  // a hash's field, or a JSON path
  std::string name{};        // in queries: what follows AS, else the identifier
  double weight = 1;
  char separator = ',';  // between tags; 0: none
  bool no_stem = false;
  bool case_sensitive = false;
  bool sortable = false;
  bool unnormalized = false;
  bool no_index = false;
  bool index_empty = false;
  bool index_missing = false;
  bool with_suffix_trie = false;
  bool phonetic = false;
  bool is_vamana = false;  // SVS-VAMANA, which is served by an HNSW graph
  ShapeSurface surface = ShapeSurface::kSpherical;
  VectorOptions vector{};
};

struct IndexDefinition {
  static constexpr size_t kFieldsMax = 1024;
  static constexpr size_t kPrefixesMax = 1024;
  static constexpr size_t kStopWordsMax = 4096;
  std::optional<FieldIndex> Find(std::string_view field_name) const;

  bool on_json = false;
  std::vector<std::string> prefixes{};  // none: all keys
  std::string filter{};                 // an expression; empty: none
  std::string language = "english";
  std::string language_field{};
  double score = 1;
  std::string score_field{};
  std::string payload_field{};
  std::optional<std::vector<std::string>> stop_words{};  // sorted; nothing: the usual ones
  bool skips_initial_scan = false;
  std::vector<std::string> hints{};  // NOFREQS and its kin, which only save memory elsewhere
  std::vector<IndexField> fields{};
  // Null: none. Only the query parser reads them, so the catalog replaces them in an index that
  // exists, with all shards borrowed.
  mutable std::shared_ptr<const Synonyms> synonyms{};
};

// `words`: what follows the index's name in FT.CREATE. An error's message is the client's reply.
StatusOr<IndexDefinition> ParseDefinition(std::span<const std::string_view> words);
// `words`: what follows SCHEMA, or SCHEMA ADD. Appends all fields or none.
Status ParseFields(std::span<const std::string_view> words, IndexDefinition* definition);

}  // namespace torc
