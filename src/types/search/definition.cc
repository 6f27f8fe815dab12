#include "types/search/definition.h"

#include <algorithm>
#include <cmath>
#include <initializer_list>
#include <utility>

#include "base/text.h"
#include "command/spec/arg_cursor.h"
#include "types/search/quoted.h"
#include "types/search/text/analyzer.h"

namespace torc {
namespace {

constexpr uint32_t kSchemaLinksMax = 512;
constexpr uint32_t kSchemaEfConstructionMax = 4096;
constexpr uint32_t kSchemaEfRuntimeMax = 1'000'000;

// The place of `word` among `names`, which are in the order of an enum's values.
template <class Enum>
std::optional<Enum> FindSchemaName(std::string_view word, const auto& names) {
  for (size_t i = 0; i < std::size(names); ++i) {
    if (EqualsIgnoreCase(word, std::begin(names)[i])) return static_cast<Enum>(i);
  }
  return std::nullopt;
}

std::optional<IndexField::Kind> FindFieldKind(std::string_view word) {
  return FindSchemaName<IndexField::Kind>(word, IndexField::kKindNames);
}

std::string_view TakeSchemaValue(ArgCursor& args, std::string_view option) {
  if (args.AtEnd()) args.Fail("Missing argument for " + std::string(option));
  return args.Next();
}

template <class Enum>
Enum TakeSchemaChoice(ArgCursor& args, std::string_view option,
                      std::initializer_list<std::string_view> names) {
  const std::string_view word = TakeSchemaValue(args, option);
  const auto choice = FindSchemaName<Enum>(word, names);
  if (!choice) args.Fail("Bad arguments for " + std::string(option) + ": " + QuotedWord(word));
  return choice.value_or(Enum{});
}

uint32_t TakeSchemaCount(ArgCursor& args, const char* option, uint32_t low, uint32_t high) {
  const auto count = ParseUint64(TakeSchemaValue(args, option));
  if (count && *count >= low && *count <= high) return static_cast<uint32_t>(*count);
  args.Fail(Format("Bad arguments for %s: expected an integer from %u to %u", option, low, high));
  return 0;
}

double TakeSchemaFactor(ArgCursor& args, const char* option) {
  const auto factor = ParseDouble(TakeSchemaValue(args, option));
  if (factor && std::isfinite(*factor) && *factor >= 0) return *factor;
  args.Fail(Format("Bad arguments for %s: expected a number that is not negative", option));
  return 0;
}

// A count, and so many words.
Argv TakeSchemaList(ArgCursor& args, const char* option, size_t count_max) {
  const size_t count = TakeSchemaCount(args, option, 0, static_cast<uint32_t>(count_max));
  if (count <= args.remaining()) return args.Several(count);
  args.Fail(Format("Bad arguments for %s: fewer arguments than its count", option));
  return {};
}

bool TakeGraphAttribute(ArgCursor& args, VectorOptions* vector) {
  if (args.Take("M")) {
    vector->links = TakeSchemaCount(args, "M", 2, kSchemaLinksMax);
  } else if (args.Take("EF_CONSTRUCTION")) {
    vector->ef_construction = TakeSchemaCount(args, "EF_CONSTRUCTION", 1, kSchemaEfConstructionMax);
  } else if (args.Take("EF_RUNTIME")) {
    vector->ef_runtime = TakeSchemaCount(args, "EF_RUNTIME", 1, kSchemaEfRuntimeMax);
  } else if (args.Take("EPSILON")) {
    vector->epsilon = TakeSchemaFactor(args, "EPSILON");
  } else if (args.Take("RERANK")) {
    // Vectors are not compressed, so distances are exact either way.
    TakeSchemaChoice<bool>(args, "RERANK", {"FALSE", "TRUE"});
  } else {
    return false;
  }
  return true;
}

// Vectors are never compressed, so these are only checked.
struct VamanaCompression {
  bool is_given = false;
  bool is_tuned = false;
};

bool TakeVamanaAttribute(ArgCursor& args, VectorOptions* vector, VamanaCompression* compression) {
  if (args.Take("GRAPH_MAX_DEGREE")) {
    vector->links = (TakeSchemaCount(args, "GRAPH_MAX_DEGREE", 3, 2 * kSchemaLinksMax) + 1) / 2;
  } else if (args.Take("CONSTRUCTION_WINDOW_SIZE")) {
    vector->ef_construction =
        TakeSchemaCount(args, "CONSTRUCTION_WINDOW_SIZE", 1, kSchemaEfConstructionMax);
  } else if (args.Take("SEARCH_WINDOW_SIZE")) {
    vector->ef_runtime = TakeSchemaCount(args, "SEARCH_WINDOW_SIZE", 1, kSchemaEfRuntimeMax);
  } else if (args.Take("EPSILON")) {
    vector->epsilon = TakeSchemaFactor(args, "EPSILON");
  } else if (args.Take("COMPRESSION")) {
    TakeSchemaChoice<int>(args, "COMPRESSION",
                          {"LVQ8", "LVQ4", "LVQ4x4", "LVQ4x8", "LeanVec4x8", "LeanVec8x8"});
    compression->is_given = true;
  } else if (args.Take("TRAINING_THRESHOLD") || args.Take("REDUCE")) {
    TakeSchemaCount(args, "TRAINING_THRESHOLD or REDUCE", 1, UINT32_MAX);
    compression->is_tuned = true;
  } else {
    return false;
  }
  return true;
}

void ReadVectorAttributes(ArgCursor& args, IndexField* field) {
  VectorOptions* const vector = &field->vector;
  VamanaCompression compression;
  const auto take_own_attribute = [&] {
    if (field->is_vamana) return TakeVamanaAttribute(args, vector, &compression);
    return vector->algorithm == VectorOptions::Algorithm::kHnsw && TakeGraphAttribute(args, vector);
  };
  bool has_type = false;
  bool has_metric = false;
  while (args.ok() && !args.AtEnd()) {
    if (args.Take("TYPE")) {
      vector->element = TakeSchemaChoice<VectorOptions::Element>(
          args, "TYPE", {"FLOAT32", "FLOAT64", "FLOAT16", "BFLOAT16", "INT8", "UINT8"});
      has_type = true;
    } else if (args.Take("DISTANCE_METRIC")) {
      vector->metric =
          TakeSchemaChoice<VectorOptions::Metric>(args, "DISTANCE_METRIC", {"L2", "IP", "COSINE"});
      has_metric = true;
    } else if (args.Take("DIM")) {
      vector->dimensions = TakeSchemaCount(args, "DIM", 1, VectorOptions::kDimensionsMax);
    } else if (args.Take("INITIAL_CAP")) {  // this and the next only tune allocation
      TakeSchemaCount(args, "INITIAL_CAP", 0, UINT32_MAX);
    } else if (args.Take("BLOCK_SIZE")) {
      TakeSchemaCount(args, "BLOCK_SIZE", 0, UINT32_MAX);
    } else if (!take_own_attribute()) {
      args.Fail("Bad arguments for VECTOR: this algorithm has no attribute " +
                QuotedWord(args.Peek()));
    }
  }
  if (!has_type || !has_metric || vector->dimensions == 0) {
    args.Fail("Missing mandatory parameter: a vector needs TYPE, DIM and DISTANCE_METRIC");
  }
  if (compression.is_tuned && !compression.is_given)
    args.Fail("TRAINING_THRESHOLD and REDUCE need COMPRESSION");
}

void TakeVectorOptions(ArgCursor& args, IndexField* field) {
  constexpr size_t kWordsMax = 64;
  using Algorithm = VectorOptions::Algorithm;
  field->is_vamana = args.Take("SVS-VAMANA");
  field->vector.algorithm = field->is_vamana
                                ? Algorithm::kHnsw
                                : TakeSchemaChoice<Algorithm>(args, "VECTOR", {"FLAT", "HNSW"});
  ArgCursor attributes(TakeSchemaList(args, "VECTOR", kWordsMax), 0);
  ReadVectorAttributes(attributes, field);
  if (!attributes.ok()) args.Fail(attributes.error());
}

// Whether the next word is a field's name, although an option is spelled alike.
bool NamesNextField(ArgCursor args) {
  args.Next();
  return args.Take("AS") || FindFieldKind(args.Peek()).has_value();
}

bool TakeValuedFieldOption(ArgCursor& args, IndexField* field) {
  if (NamesNextField(args)) return false;
  if (field->kind == IndexField::Kind::kText && args.Take("WEIGHT")) {
    field->weight = TakeSchemaFactor(args, "WEIGHT");
  } else if (field->kind == IndexField::Kind::kText && args.Take("PHONETIC")) {
    TakeSchemaChoice<int>(args, "PHONETIC", {"dm:en", "dm:fr", "dm:pt", "dm:es"});
    field->phonetic = true;
  } else if (field->kind == IndexField::Kind::kTag && args.Take("SEPARATOR")) {
    const std::string_view separator = TakeSchemaValue(args, "SEPARATOR");
    if (separator.size() != 1) args.Fail("Tag separator must be a single character");
    if (args.ok()) field->separator = separator[0];
  } else {
    return false;
  }
  return true;
}

bool TakeFieldFlag(ArgCursor& args, IndexField* field) {
  const bool text = field->kind == IndexField::Kind::kText;
  const bool tag = field->kind == IndexField::Kind::kTag;
  const bool vector = field->kind == IndexField::Kind::kVector;
  const struct {
    std::string_view name;
    bool applies;
    bool* flag;
  } flags[] = {{"NOSTEM", text, &field->no_stem},
               {"CASESENSITIVE", tag, &field->case_sensitive},
               {"WITHSUFFIXTRIE", text || tag, &field->with_suffix_trie},
               {"INDEXEMPTY", text || tag, &field->index_empty},
               {"INDEXMISSING", true, &field->index_missing},
               {"SORTABLE", !vector && field->kind != IndexField::Kind::kShape, &field->sortable},
               {"UNF", field->sortable, &field->unnormalized},
               {"NOINDEX", !vector, &field->no_index}};
  for (const auto& [name, applies, flag] : flags) {
    if (!applies || !args.Take(name)) continue;
    *flag = true;
    return true;
  }
  return false;
}

IndexField TakeIndexField(ArgCursor& args, const IndexDefinition& definition) {
  IndexField field;
  field.identifier = args.Next();
  field.name = args.Take("AS") ? TakeSchemaValue(args, "AS") : field.identifier;
  if (field.identifier.empty() || field.name.empty()) args.Fail("A field's name cannot be empty");
  const auto kind = FindFieldKind(args.Peek());
  if (!kind) {
    args.Fail("Invalid field type for field " + QuotedWord(field.name));
    return field;
  }
  args.Next();
  field.kind = *kind;
  if (definition.on_json) field.separator = 0;
  if (field.kind == IndexField::Kind::kVector) TakeVectorOptions(args, &field);
  if (field.kind == IndexField::Kind::kShape && !args.Take("SPHERICAL") && args.Take("FLAT"))
    field.surface = ShapeSurface::kFlat;
  while (args.ok() && (TakeFieldFlag(args, &field) || TakeValuedFieldOption(args, &field))) {
  }
  if (definition.on_json && field.sortable) field.unnormalized = true;
  if (field.no_index && field.index_missing) {
    args.Fail("Field " + QuotedWord(field.name) + " cannot have both NOINDEX and INDEXMISSING");
  }
  return field;
}

std::vector<std::string> TakeStopWords(ArgCursor& args) {
  std::vector<std::string> words;
  for (const auto word : TakeSchemaList(args, "STOPWORDS", IndexDefinition::kStopWordsMax)) {
    words.push_back(FoldCase(word));
  }
  std::sort(words.begin(), words.end());
  words.erase(std::unique(words.begin(), words.end()), words.end());
  return words;
}

bool TakeIndexHint(ArgCursor& args, std::vector<std::string>* hints) {
  for (const char* hint : {"MAXTEXTFIELDS", "NOOFFSETS", "NOHL", "NOFIELDS", "NOFREQS"}) {
    if (!args.Take(hint)) continue;
    if (std::find(hints->begin(), hints->end(), hint) == hints->end()) hints->emplace_back(hint);
    return true;
  }
  return false;
}

void TakeIndexOption(ArgCursor& args, IndexDefinition* definition) {
  if (args.Take("ON")) {
    definition->on_json = TakeSchemaChoice<bool>(args, "ON", {"HASH", "JSON"});
  } else if (args.Take("PREFIX")) {
    const Argv prefixes = TakeSchemaList(args, "PREFIX", IndexDefinition::kPrefixesMax);
    definition->prefixes.assign(prefixes.begin(), prefixes.end());
  } else if (args.Take("FILTER")) {
    definition->filter = TakeSchemaValue(args, "FILTER");
  } else if (args.Take("LANGUAGE")) {
    definition->language = Lowercase(TakeSchemaValue(args, "LANGUAGE"));
    if (!IsLanguage(definition->language)) args.Fail(LanguageRefusal(definition->language));
  } else if (args.Take("LANGUAGE_FIELD")) {
    definition->language_field = TakeSchemaValue(args, "LANGUAGE_FIELD");
  } else if (args.Take("SCORE")) {
    definition->score = TakeSchemaFactor(args, "SCORE");
    if (definition->score > 1) args.Fail("Invalid score: it must be from 0 to 1");
  } else if (args.Take("SCORE_FIELD")) {
    definition->score_field = TakeSchemaValue(args, "SCORE_FIELD");
  } else if (args.Take("PAYLOAD_FIELD")) {
    definition->payload_field = TakeSchemaValue(args, "PAYLOAD_FIELD");
  } else if (args.Take("STOPWORDS")) {
    definition->stop_words = TakeStopWords(args);
  } else if (args.Take("SKIPINITIALSCAN")) {
    definition->skips_initial_scan = true;
  } else if (args.Take("INDEXALL")) {  // every index knows all its documents
    TakeSchemaChoice<bool>(args, "INDEXALL", {"DISABLE", "ENABLE"});
  } else if (args.Take("TEMPORARY")) {
    args.Fail("TEMPORARY indexes are not supported");
  } else if (!TakeIndexHint(args, &definition->hints)) {
    args.Fail("Unknown argument " + QuotedWord(args.Peek()));
  }
}

}  // namespace

std::optional<FieldIndex> IndexDefinition::Find(std::string_view field_name) const {
  for (size_t i = 0; i < fields.size(); ++i) {
    if (fields[i].name == field_name) return static_cast<FieldIndex>(i);
  }
  return std::nullopt;
}

StatusOr<IndexDefinition> ParseDefinition(std::span<const std::string_view> words) {
  IndexDefinition definition;
  ArgCursor args(words, 0);
  while (args.ok() && !args.Take("SCHEMA")) {
    if (args.AtEnd()) return Status::InvalidArgument("No schema found");
    TakeIndexOption(args, &definition);
  }
  if (!args.ok()) return Status::InvalidArgument(std::string(args.error()));
  TORC_RETURN_IF_ERROR(ParseFields(args.Rest(), &definition));
  return definition;
}

Status ParseFields(std::span<const std::string_view> words, IndexDefinition* definition) {
  if (words.empty()) return Status::InvalidArgument("Fields arguments are missing");
  const size_t known = definition->fields.size();
  ArgCursor args(words, 0);
  while (args.ok() && !args.AtEnd()) {
    IndexField field = TakeIndexField(args, *definition);
    if (definition->Find(field.name)) {
      args.Fail("Duplicate field in schema - " + field.name);
    } else if (definition->fields.size() == IndexDefinition::kFieldsMax) {
      args.Fail(Format("Schema is limited to %zu fields", IndexDefinition::kFieldsMax));
    }
    definition->fields.push_back(std::move(field));
  }
  if (args.ok()) return Status::Ok();
  definition->fields.resize(known);
  return Status::InvalidArgument(std::string(args.error()));
}

}  // namespace torc
