#include "types/search/definition.h"

#include <doctest/doctest.h>

#include <string>
#include <utility>

#include "types/search/schema_for_tests.h"

namespace torc {
namespace {

TEST_CASE("a definition keeps the options of the index") {
  const IndexDefinition definition = DefinitionOf(
      "on json PREFIX 2 a: b: FILTER @x>1 LANGUAGE German LANGUAGE_FIELD $.l SCORE 0.5 SCORE_FIELD "
      "$.s NOFREQS NOHL NOFREQS STOPWORDS 3 Und der und SKIPINITIALSCAN INDEXALL ENABLE SCHEMA "
      "$.t AS t TAG SORTABLE");
  CHECK(definition.on_json);
  CHECK(definition.prefixes == std::vector<std::string>{"a:", "b:"});
  CHECK(definition.filter == "@x>1");
  CHECK(definition.language == "german");
  CHECK(definition.language_field == "$.l");
  CHECK(definition.score == 0.5);
  CHECK(definition.score_field == "$.s");
  CHECK(definition.hints == std::vector<std::string>{"NOFREQS", "NOHL"});
  CHECK(*definition.stop_words == std::vector<std::string>{"der", "und"});
  CHECK(definition.skips_initial_scan);
  CHECK(definition.fields.at(0).separator == 0);
  CHECK(definition.fields.at(0).unnormalized);
  CHECK(definition.Find("t") == 0);
  CHECK(!definition.Find("$.t"));
}

TEST_CASE("a field's options come in any order, and fields may be named like options") {
  const IndexDefinition definition = DefinitionOf(
      "SCHEMA x TEXT SORTABLE UNF WEIGHT 2.5 NOSTEM weight NUMERIC NOINDEX x AS y TAG INDEXEMPTY "
      "SEPARATOR | SORTABLE text TEXT v VECTOR HNSW 14 DIM 3 TYPE FLOAT16 DISTANCE_METRIC cosine M "
      "8 "
      "EF_CONSTRUCTION 50 EF_RUNTIME 20 INITIAL_CAP 9 INDEXMISSING");
  const auto& fields = definition.fields;
  REQUIRE(fields.size() == 5);
  CHECK((fields[0].sortable && fields[0].unnormalized && fields[0].no_stem));
  CHECK(fields[0].weight == 2.5);
  CHECK((fields[1].name == "weight" && fields[1].no_index));
  CHECK((fields[2].identifier == "x" && fields[2].separator == '|' && fields[2].index_empty));
  CHECK(fields[3].name == "text");
  const VectorOptions& vector = fields[4].vector;
  CHECK(vector.vector_bytes() == 6);
  CHECK(vector.metric == VectorOptions::Metric::kCosine);
  CHECK((vector.links == 8 && vector.ef_construction == 50 && vector.ef_runtime == 20));
  CHECK(fields[4].index_missing);
}

TEST_CASE("a wrong or unsupported definition is refused with its reason") {
  const std::pair<const char*, const char*> cases[] = {
      {"ON HASH", "No schema found"},
      {"SCHEMA", "Fields arguments are missing"},
      {"ON LIST SCHEMA a TEXT", "Bad arguments for ON"},
      {"PREFIX 9 a SCHEMA a TEXT", "Bad arguments for PREFIX"},
      {"STOPWORDS 4097 SCHEMA a TEXT", "from 0 to 4096"},
      {"SCORE 1.5 SCHEMA a TEXT", "Invalid score"},
      {"LANGUAGE klingon SCHEMA a TEXT", "Invalid language"},
      {"TEMPORARY 5 SCHEMA a TEXT", "TEMPORARY"},
      {"FAST SCHEMA a TEXT", "Unknown argument `FAST`"},
      {"SCHEMA a", "Invalid field type"},
      {"SCHEMA a AS", "Missing argument for AS"},
      {"SCHEMA a TEXT b AS a TAG", "Duplicate field in schema - a"},
      {"SCHEMA a GEOSHAPE FLAT SORTABLE", "Invalid field type"},
      {"SCHEMA a TEXT PHONETIC dm:de", "Bad arguments for PHONETIC"},
      {"SCHEMA a TEXT WEIGHT -1", "Bad arguments for WEIGHT"},
      {"SCHEMA a TAG SEPARATOR ab", "single character"},
      {"SCHEMA a TAG NOINDEX INDEXMISSING", "both NOINDEX and INDEXMISSING"},
      {"SCHEMA v VECTOR SVS-VAMANA 2 M 8", "no attribute `M`"},
      {"SCHEMA v VECTOR SVS-VAMANA 8 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2 REDUCE 1",
       "need COMPRESSION"},
      {"SCHEMA v VECTOR FLAT 2 DIM 2", "Missing mandatory parameter"},
      {"SCHEMA v VECTOR FLAT 1 DIM", "Missing argument for DIM"},
      {"SCHEMA v VECTOR FLAT 2 DIM 32769", "from 1 to 32768"},
      {"SCHEMA v VECTOR FLAT 2 M 8", "no attribute `M`"},
      {"SCHEMA v VECTOR HNSW 2 M 1", "from 2 to 512"},
  };
  for (const auto& [line, reason] : cases) {
    const std::string message = ParseDefinition(Split(line, ' ')).status().message();
    CHECK_MESSAGE(message.find(reason) != std::string::npos, message);
  }
}

TEST_CASE("fields are added all or none, up to the limit") {
  IndexDefinition definition;
  definition.fields.resize(IndexDefinition::kFieldsMax - 1);
  CHECK(!ParseFields(Split("a TEXT b TEXT", ' '), &definition).ok());
  CHECK(definition.fields.size() == IndexDefinition::kFieldsMax - 1);
  CHECK(ParseFields(Split("a TEXT", ' '), &definition).ok());
  CHECK(definition.Find("a") == IndexDefinition::kFieldsMax - 1);
}

}  // namespace
}  // namespace torc
