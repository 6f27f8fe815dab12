#include "types/search/index_info.h"

#include <cmath>
#include <utility>
#include <vector>

#include "command/scan_args.h"
#include "types/search/aggregate/cursor_table.h"
#include "types/search/counted_map.h"

namespace torc {
namespace {

std::vector<std::string_view> FlagsOfField(const IndexField& field) {
  const std::pair<bool, const char*> flags[] = {{field.case_sensitive, "CASESENSITIVE"},
                                                {field.sortable, "SORTABLE"},
                                                {field.unnormalized, "UNF"},
                                                {field.no_stem, "NOSTEM"},
                                                {field.no_index, "NOINDEX"},
                                                {field.with_suffix_trie, "WITHSUFFIXTRIE"},
                                                {field.index_empty, "INDEXEMPTY"},
                                                {field.index_missing, "INDEXMISSING"}};
  std::vector<std::string_view> names;
  for (const auto& [is_set, name] : flags) {
    if (is_set) names.emplace_back(name);
  }
  return names;
}

void WriteVectorOptions(const IndexField& field, CountedMap& map) {
  constexpr std::string_view kElements[] = {"FLOAT32",  "FLOAT64", "FLOAT16",
                                            "BFLOAT16", "INT8",    "UINT8"};
  constexpr std::string_view kMetrics[] = {"L2", "IP", "COSINE"};
  const VectorOptions& vector = field.vector;
  const bool is_graph = vector.algorithm == VectorOptions::Algorithm::kHnsw;
  map.Key("algorithm").SimpleString(field.is_vamana ? "SVS-VAMANA" : is_graph ? "HNSW" : "FLAT");
  map.Key("data_type").SimpleString(kElements[static_cast<size_t>(vector.element)]);
  map.Count("dim", vector.dimensions);
  map.Key("distance_metric").SimpleString(kMetrics[static_cast<size_t>(vector.metric)]);
  if (field.is_vamana) {
    map.Count("graph_max_degree", uint64_t{2} * vector.links);
    map.Count("construction_window_size", vector.ef_construction);
  } else if (is_graph) {
    map.Count("M", vector.links);
    map.Count("ef_construction", vector.ef_construction);
  }
}

void WriteAttribute(const IndexField& field, ReplyWriter& reply) {
  CountedMap map(&reply);
  map.Key("identifier").Bulk(field.identifier);
  map.Key("attribute").Bulk(field.name);
  map.Key("type").SimpleString(IndexField::kKindNames[static_cast<size_t>(field.kind)]);
  if (field.kind == IndexField::Kind::kText) map.Key("WEIGHT").Double(field.weight);
  if (field.kind == IndexField::Kind::kTag)
    map.Key("SEPARATOR").Bulk({&field.separator, field.separator == 0 ? 0U : 1U});
  if (field.kind == IndexField::Kind::kVector) WriteVectorOptions(field, map);
  if (field.kind == IndexField::Kind::kShape)
    map.Key("coord_system")
        .SimpleString(field.surface == ShapeSurface::kFlat ? "FLAT" : "SPHERICAL");
  map.Flags(FlagsOfField(field));
}

void WriteIndexDefinition(const IndexDefinition& definition, ReplyWriter& reply) {
  CountedMap map(&reply);
  map.Key("key_type").SimpleString(definition.on_json ? "JSON" : "HASH");
  map.Texts("prefixes",
            definition.prefixes.empty() ? std::vector<std::string>{""} : definition.prefixes);
  const auto if_given = [&](std::string_view name, const std::string& text) {
    if (!text.empty()) map.Key(name).Bulk(text);
  };
  if_given("filter", definition.filter);
  if (definition.language != "english") if_given("default_language", definition.language);
  if_given("language_field", definition.language_field);
  map.Key("default_score").Double(definition.score);
  if_given("score_field", definition.score_field);
  if_given("payload_field", definition.payload_field);
}

void WriteIndexSizes(const IndexFigures& figures, CountedMap& map) {
  using enum IndexFigures::Count;
  const auto of = [&](IndexFigures::Count count) {
    return static_cast<double>(figures.counts[count]);
  };
  constexpr double kMb = 1 << 20;
  map.Count("num_docs", figures.counts[kDocuments]);
  map.Count("max_doc_id", figures.counts[kDocumentIds]);
  map.Count("num_terms", figures.counts[kTerms]);
  map.Count("num_records", figures.counts[kPostings]);
  map.Key("inverted_sz_mb").Double(of(kTermBytes) / kMb);
  map.Key("vector_index_sz_mb").Double(of(kVectorBytes) / kMb);
  map.Key("doc_table_size_mb").Double(of(kDocumentBytes) / kMb);
  map.Key("total_index_memory_sz_mb")
      .Double((of(kTermBytes) + of(kVectorBytes) + of(kDocumentBytes)) / kMb);
  map.Key("records_per_doc_avg").Double(of(kPostings) / std::max(of(kDocumentIds), 1.0));
  map.Key("bytes_per_record_avg").Double(of(kTermBytes) / std::max(of(kPostings), 1.0));
  map.Count("hash_indexing_failures", figures.counts[kFailures]);
  const bool is_scanning = figures.counts[kPartitionsUnscanned] > 0;
  map.Count("indexing", is_scanning ? 1 : 0);
  map.Key("percent_indexed").Double(is_scanning ? of(kKeysScanned) / (of(kKeys) + 1) : 1);
}

// Clients expect all of Redis's figures. That of a structure which Torc does not have is 0, and one
// which it does not measure is NaN.
void WriteAbsentFigures(CountedMap& map) {
  for (const char* name : {"total_inverted_index_blocks", "cleaning"}) map.Count(name, 0);
  // Positions and keys are part of the document table, and shapes are terms.
  for (const char* name : {"offset_vectors_sz_mb", "key_table_size_mb", "sortable_values_size_mb",
                           "geoshapes_sz_mb", "tag_overhead_sz_mb", "text_overhead_sz_mb"})
    map.Key(name).Double(0);
  for (const char* name :
       {"offsets_per_term_avg", "offset_bits_per_record_avg", "total_indexing_time"})
    map.Key(name).Double(std::nan(""));
  CountedMap collector(&map.Key("gc_stats"));
  for (const char* name :
       {"bytes_collected", "total_ms_run", "total_cycles", "average_cycle_time_ms",
        "last_run_time_ms", "gc_numeric_trees_missed", "gc_blocks_denied"})
    collector.Key(name).Double(0);
}

}  // namespace

IndexFigures FiguresOfIndex(const IndexSpec& spec, std::span<ShardIndexes* const> shards,
                            const PartitionSet& mask) {
  using enum IndexFigures::Count;
  IndexFigures figures;
  auto& counts = figures.counts;
  for (ShardIndexes* shard : shards) {
    shard->keyspace().usage().EndWrites();
    shard->FindTables(spec.db, shard->partitions());
    const ShardIndex& index = shard->Of(spec);
    for (const PartitionId partition : shard->partitions() & mask) {
      const ShardIndex::Part& part = index.part(partition);
      const size_t keys = shard->keyspace().partitions().KeyCount(spec.db, partition);
      const double share =
          part.is_scanned ? 1 : std::ldexp(part.scan_position, -kTablePositionBits);
      counts[kDocuments] += part.document_count;
      counts[kKeys] += keys;
      counts[kKeysScanned] += static_cast<uint64_t>(share * static_cast<double>(keys));
      counts[kPartitionsUnscanned] += part.is_scanned ? 0 : 1;
    }
    for (const DocumentDraft& draft : index.backlog())
      counts[kDocuments] += mask.Has(draft.document().partition) ? 1U : 0U;
    counts[kDocumentIds] += index.documents().size();
    counts[kTerms] += index.terms().size();
    counts[kPostings] += index.terms().posting_count();
    counts[kTermBytes] += index.terms().size_bytes();
    counts[kDocumentBytes] += index.document_bytes();
    counts[kVectorBytes] += index.vector_bytes();
    if (index.failures().count == 0) continue;
    counts[kFailures] += index.failures().count;
    figures.last_error = index.failures().last_error;
    figures.last_error_key = index.failures().last_key;
  }
  return figures;
}

void ReplyIndexInfo(const IndexSpec& spec, const IndexFigures& figures, const CursorTable& cursors,
                    ReplyWriter& reply) {
  const IndexDefinition& definition = spec.definition;
  CountedMap map(&reply);
  map.Key("index_name").Bulk(spec.name);
  map.Texts("index_options", definition.hints);
  WriteIndexDefinition(definition, map.Key("index_definition"));
  map.Key("attributes").Array(definition.fields.size());
  for (const IndexField& field : definition.fields) WriteAttribute(field, reply);
  WriteIndexSizes(figures, map);
  WriteAbsentFigures(map);
  map.Count("number_of_uses", spec.use_count);
  if (definition.stop_words) map.Texts("stopwords_list", *definition.stop_words);
  {
    CountedMap stats(&map.Key("cursor_stats"));
    stats.Count("global_idle", cursors.size());  // a cursor is read in one step
    stats.Count("global_total", cursors.size());
    stats.Count("index_capacity", CursorTable::Limits().cursors);
    stats.Count("index_total", cursors.size(CursorOwnerPrefixOf(spec)));
  }
  const bool has_failed = figures.counts[IndexFigures::kFailures] > 0;
  CountedMap failures(&map.Key("Index Errors"));
  failures.Count("indexing failures", figures.counts[IndexFigures::kFailures]);
  failures.Key("last indexing error").Bulk(has_failed ? figures.last_error : "N/A");
  failures.Key("last indexing error key").Bulk(has_failed ? figures.last_error_key : "N/A");
  failures.Key("background indexing status").Bulk(spec.stalled_shards != 0 ? "stalled" : "OK");
}

}  // namespace torc
