#include "types/search/index_info.h"

#include <cmath>
#include <utility>
#include <vector>

#include "command/scan_args.h"
#include "types/search/aggregate/cursor_table.h"

namespace torc {
namespace {

// A map whose size is known when it ends.
class InfoMap {
 public:
  explicit InfoMap(ReplyWriter* reply) : reply_(reply), mark_(reply->MapLater()) {}
  ~InfoMap() { reply_->CloseMap(mark_, count_); }
  InfoMap(const InfoMap&) = delete;
  InfoMap& operator=(const InfoMap&) = delete;

  ReplyWriter& Key(std::string_view name) {
    ++count_;
    reply_->SimpleString(name);
    return *reply_;
  }
  void Count(std::string_view name, uint64_t count) {
    Key(name).Integer(static_cast<int64_t>(count));
  }
  void Texts(std::string_view name, const std::vector<std::string>& texts) {
    Key(name).Array(texts.size());
    for (const std::string& text : texts) reply_->Bulk(text);
  }

 private:
  ReplyWriter* reply_;
  size_t mark_;
  size_t count_ = 0;
};

std::vector<std::string> FlagsOfField(const IndexField& field) {
  const std::pair<bool, const char*> flags[] = {{field.case_sensitive, "CASESENSITIVE"},
                                                {field.sortable, "SORTABLE"},
                                                {field.unnormalized, "UNF"},
                                                {field.no_stem, "NOSTEM"},
                                                {field.no_index, "NOINDEX"},
                                                {field.with_suffix_trie, "WITHSUFFIXTRIE"},
                                                {field.index_empty, "INDEXEMPTY"},
                                                {field.index_missing, "INDEXMISSING"}};
  std::vector<std::string> names;
  for (const auto& [is_set, name] : flags) {
    if (is_set) names.emplace_back(name);
  }
  return names;
}

// Returns how many pairs it has written.
size_t WriteVectorOptions(const VectorOptions& vector, ReplyWriter& reply) {
  constexpr std::string_view kElements[] = {"FLOAT32",  "FLOAT64", "FLOAT16",
                                            "BFLOAT16", "INT8",    "UINT8"};
  constexpr std::string_view kMetrics[] = {"L2", "IP", "COSINE"};
  const bool is_graph = vector.algorithm == VectorOptions::Algorithm::kHnsw;
  const auto key = [&](std::string_view name) -> ReplyWriter& {
    reply.SimpleString(name);
    return reply;
  };
  key("algorithm").SimpleString(is_graph ? "HNSW" : "FLAT");
  key("data_type").SimpleString(kElements[static_cast<size_t>(vector.element)]);
  key("dim").Integer(vector.dimensions);
  key("distance_metric").SimpleString(kMetrics[static_cast<size_t>(vector.metric)]);
  if (!is_graph) return 4;
  key("M").Integer(vector.links);
  key("ef_construction").Integer(vector.ef_construction);
  return 6;
}

// RESP2 has the flags as single words after the pairs.
void WriteAttribute(const IndexField& field, ReplyWriter& reply) {
  constexpr std::string_view kKinds[] = {"TEXT", "TAG", "NUMERIC", "GEO", "VECTOR"};
  const size_t mark = reply.MapLater();
  size_t pairs = 0;
  const auto key = [&](std::string_view name) -> ReplyWriter& {
    ++pairs;
    reply.SimpleString(name);
    return reply;
  };
  key("identifier").Bulk(field.identifier);
  key("attribute").Bulk(field.name);
  key("type").SimpleString(kKinds[static_cast<size_t>(field.kind)]);
  if (field.kind == IndexField::Kind::kText) key("WEIGHT").Double(field.weight);
  if (field.kind == IndexField::Kind::kTag)
    key("SEPARATOR").Bulk({&field.separator, field.separator == 0 ? 0U : 1U});
  if (field.kind == IndexField::Kind::kVector) pairs += WriteVectorOptions(field.vector, reply);
  const std::vector<std::string> flags = FlagsOfField(field);
  if (reply.protocol() == 3) key("flags").Array(flags.size());
  for (const std::string& flag : flags) reply.SimpleString(flag);
  reply.protocol() == 3 ? reply.CloseMap(mark, pairs)
                        : reply.CloseArray(mark, 2 * pairs + flags.size());
}

void WriteIndexDefinition(const IndexDefinition& definition, ReplyWriter& reply) {
  InfoMap map(&reply);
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

void WriteIndexSizes(const IndexFigures& figures, InfoMap& map) {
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

}  // namespace

IndexFigures FiguresOfIndex(const IndexSpec& spec, std::span<ShardIndexes* const> shards,
                            const PartitionMask& mask) {
  using enum IndexFigures::Count;
  IndexFigures figures;
  auto& counts = figures.counts;
  for (ShardIndexes* shard : shards) {
    shard->keyspace().usage().EndWrites();
    shard->FindTables(spec.db);
    const ShardIndex& index = shard->Of(spec);
    for (const PartitionId partition : shard->partitions()) {
      if (!mask[partition.value()]) continue;
      const ShardIndex::Part& part = index.part(partition);
      const size_t keys = shard->keyspace().partitions().KeyCount(spec.db, partition);
      const double share =
          part.is_scanned ? 1 : std::ldexp(part.scan_position, -kTablePositionBits);
      counts[kDocuments] += part.document_count;
      counts[kKeys] += keys;
      counts[kKeysScanned] += static_cast<uint64_t>(share * static_cast<double>(keys));
      counts[kPartitionsUnscanned] += part.is_scanned ? 0 : 1;
    }
    counts[kDocumentIds] += index.documents().size();
    counts[kTerms] += index.terms().size();
    counts[kPostings] += index.terms().posting_count();
    counts[kTermBytes] += index.terms().size_bytes();
    counts[kDocumentBytes] += index.document_bytes();
    for (FieldIndex i = 0; i < static_cast<FieldIndex>(spec.definition.fields.size()); ++i)
      counts[kVectorBytes] += index.vectors(i) == nullptr ? 0 : index.vectors(i)->allocated_bytes();
    if (index.failures().count == 0) continue;
    counts[kFailures] += index.failures().count;
    figures.last_error = index.failures().last_error;
    figures.last_error_key = index.failures().last_key;
  }
  return figures;
}

void ReplyIndexInfo(const IndexSpec& spec, const IndexFigures& figures, size_t cursor_count,
                    ReplyWriter& reply) {
  const IndexDefinition& definition = spec.definition;
  InfoMap map(&reply);
  map.Key("index_name").Bulk(spec.name);
  map.Texts("index_options", definition.hints);
  WriteIndexDefinition(definition, map.Key("index_definition"));
  map.Key("attributes").Array(definition.fields.size());
  for (const IndexField& field : definition.fields) WriteAttribute(field, reply);
  WriteIndexSizes(figures, map);
  map.Count("number_of_uses", spec.use_count);
  if (definition.stop_words) map.Texts("stopwords_list", *definition.stop_words);
  {
    InfoMap cursors(&map.Key("cursor_stats"));
    cursors.Count("global_total", cursor_count);
    cursors.Count("index_capacity", CursorTable::Limits().cursors);
  }
  const bool has_failed = figures.counts[IndexFigures::kFailures] > 0;
  InfoMap failures(&map.Key("Index Errors"));
  failures.Count("indexing failures", figures.counts[IndexFigures::kFailures]);
  failures.Key("last indexing error").Bulk(has_failed ? figures.last_error : "N/A");
  failures.Key("last indexing error key").Bulk(has_failed ? figures.last_error_key : "N/A");
}

}  // namespace torc
