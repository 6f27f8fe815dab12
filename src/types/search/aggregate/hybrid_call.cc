// FT.HYBRID: the best hits of a text query and of a vector query are fused by key into one ranking,
// which then runs through the steps of an aggregation. WITHCURSOR leaves the two rankings apart, each
// in a cursor.

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <utility>

#include "types/search/aggregate/cursor_table.h"
#include "types/search/aggregate/hybrid_request.h"
#include "types/search/aggregate/row_pipeline.h"
#include "types/search/counted_map.h"
#include "types/search/quoted.h"
#include "types/search/search_call.h"

namespace torc {
namespace {

class HybridCall final : public SearchCall {
 public:
  explicit HybridCall(const IndexDefinition& definition)
      : definition_(definition), pipeline_(definition) {}

  Status Parse(Argv argv, int dialect) {
    ArgCursor args(argv, 2);
    const HybridRequest request = TakeHybridRequest(args);
    fusion_ = request.fusion;
    QueryOptions options{.dialect = std::max(dialect, 2)};
    TakeSteps(args, request, &options);
    if (!args.ok()) return Status::InvalidArgument(std::string(args.error()));
    if (!cursor_) pipeline_.LimitByDefault();
    TORC_RETURN_IF_ERROR(pipeline_.Bind(options));
    TORC_RETURN_IF_ERROR(Select(request.text_query, options, &selections_[kText]));
    TORC_RETURN_IF_ERROR(Select(request.filter, options, &selections_[kVector]));
    selections_[kText].scorer = request.scorer;
    return SelectVectors(request, options);
  }

  std::span<const Selection> selections() const override { return selections_; }

  Status Take(size_t side, Hit hit) override {
    const double rank = ++taken_counts_[side];
    Candidate& candidate = candidates_[hit.key];
    if (side == kText) {
      candidate.numbers[kText] = hit.score;
    } else {
      const bool is_nearest = selections_[kVector].query.nearest.has_value();
      const double distance = is_nearest ? hit.distance : RangeDistanceOf(hit);
      candidate.numbers[kDistance] = distance;
      candidate.numbers[kVector] = SimilarityOf(distance);
    }
    const double weight = side == kText ? fusion_.text_weight : fusion_.vector_weight;
    const double share =
        fusion_.is_linear ? weight * *candidate.numbers[side] : 1 / (fusion_.constant + rank);
    if (!std::isnan(share)) candidate.score += share;
    if (candidate.hit) return Status::Ok();
    ledger_.Keep(BytesOf(hit));
    candidate.hit = std::move(hit);
    return ledger_.ok() ? Status::Ok() : Status::InvalidArgument(ledger_.error());
  }

  void Reply(const Replying& replying) override {
    ReplyWriter& reply = *replying.reply;
    StatusOr<ResultRows> rows = Fuse(*replying.pace);
    if (!rows.ok()) return reply.Error(rows.status().message());
    reply.Map(4);
    reply.SimpleString("total_results");
    reply.Integer(static_cast<int64_t>(rows->total()));
    reply.SimpleString("results");
    reply.Array(rows->size());
    while (rows->size() > 0) rows->WriteFirst(reply, *replying.pace);
    reply.SimpleString("warnings");
    reply.Array(0);
    reply.SimpleString("execution_time");
    reply.Double(replying.ElapsedMs());
  }

  const std::optional<CursorOptions>& cursor() const { return cursor_; }

  StatusOr<uint64_t> AddCursor(const Replying& replying) {
    StatusOr<ResultRows> rows = Fuse(*replying.pace);
    if (!rows.ok()) return rows.status();
    return replying.cursors->Add(replying.cursor_owner, std::move(*rows), *cursor_,
                                 replying.now_ms);
  }

 private:
  // The numbers that the steps can name. The first two are also the indexes of the selections.
  enum Number : uint8_t { kText, kVector, kDistance, kFused, kNumberCount };
  static constexpr std::string_view kRangeDistanceName = "__hybrid_distance";

  struct Candidate {
    std::optional<Hit> hit;
    double score = 0;
    std::array<std::optional<double>, kNumberCount> numbers;
  };

  void TakeSteps(ArgCursor& args, const HybridRequest& request, QueryOptions* options) {
    PipelineColumns& columns = pipeline_.columns();
    columns.Offer("__score", kFused);
    columns.Offer("__combined_score", kFused);
    if (!definition_.Find("vector_distance")) columns.Offer("vector_distance", kDistance);
    for (const auto& [name, number] :
         {std::pair(request.text_score_name, kText), std::pair(request.vector_score_name, kVector),
          std::pair(request.fused_score_name, kFused)}) {
      if (name.empty()) continue;
      if (columns.Has(name))
        args.Fail("Property " + QuotedWord(name) + " specified more than once");
      columns.Offer(name, number);
      columns.Read(name, args);
    }
    // Without LOAD a row has the key and the fused score.
    bool needs_defaults = true;
    const auto add_defaults = [&] {
      if (!std::exchange(needs_defaults, false)) return;
      columns.Read("__key", args);
      if (request.fused_score_name.empty()) columns.Read("__score", args);
    };
    while (args.ok() && !args.AtEnd()) {
      if (EqualsIgnoreCase(args.Peek(), "LOAD")) needs_defaults = false;
      if (EqualsIgnoreCase(args.Peek(), "GROUPBY")) add_defaults();
      // NOSORT permits any order, so that of the scores will do.
      if (TakeQueryOption(args, options) || pipeline_.TakeStep(args) || args.Take("NOSORT"))
        continue;
      if (!args.Take("WITHCURSOR")) args.Fail("Unknown argument " + QuotedWord(args.Peek()));
      cursor_ = TakeCursorOptions(args);
    }
    add_defaults();
  }

  Status Select(std::string_view text, const QueryOptions& options, Selection* selection) {
    StatusOr<Query> query = ParseQuery(text, options, definition_);
    if (!query.ok()) return query.status();
    if (query->nearest || !query->DistanceNames().empty()) {
      return Status::InvalidArgument(
          "Vector expressions are not allowed in FT.HYBRID SEARCH or FILTER");
    }
    selection->query = std::move(query).value();
    selection->limit = fusion_.window;
    pipeline_.columns().Describe(options.dialect, selection);
    return Status::Ok();
  }

  Status SelectVectors(const HybridRequest& request, const QueryOptions& options) {
    StatusOr<VectorQuery> vector = VectorQueryOf(request, options);
    if (!vector.ok()) return vector.status();
    metric_ = definition_.fields[vector->field].vector.metric;
    Selection& selection = selections_[kVector];
    if (!request.is_range) {
      selection.limit = std::min(selection.limit, vector->count);
      selection.query.nearest = std::move(vector).value();
      return Status::Ok();
    }
    vector->count = 0;
    vector->distance_name = selection.sort_by = kRangeDistanceName;
    selection.loads.emplace_back(kRangeDistanceName);
    QueryNode both{.kind = QueryNode::Kind::kAnd};
    both.children.push_back({.kind = QueryNode::Kind::kVectorRange,
                             .field = vector->field,
                             .vector = std::move(vector).value()});
    both.children.push_back(std::move(selection.query.filter));
    selection.query.filter = std::move(both);
    return Status::Ok();
  }

  StatusOr<VectorQuery> VectorQueryOf(const HybridRequest& request,
                                      const QueryOptions& options) const {
    const std::optional<FieldIndex> field = definition_.Find(request.field);
    if (!field || definition_.fields[*field].kind != IndexField::Kind::kVector) {
      return Status::InvalidArgument("Expected a VECTOR field, not " + QuotedWord(request.field));
    }
    const size_t size_bytes = definition_.fields[*field].vector.vector_bytes();
    VectorQuery query = request.vector_query;
    query.field = *field;
    query.bytes = request.vector;
    if (request.vector.starts_with('$')) {
      const auto found = options.params.find(request.vector.substr(1));
      if (found != options.params.end()) {
        query.bytes = found->second;
      } else if (request.vector.size() != size_bytes) {
        return Status::InvalidArgument("No such parameter " + QuotedWord(request.vector.substr(1)));
      }
    }
    if (query.bytes.size() == size_bytes) return query;
    return Status::InvalidArgument(
        Format("Error parsing vector similarity query: query vector blob size (%zu) does not match "
               "index's expected size (%zu).",
               query.bytes.size(), size_bytes));
  }

  static double RangeDistanceOf(const Hit& hit) {
    if (hit.values.empty() || !hit.values.back()) return 0;
    return ParseDouble(*hit.values.back()).value_or(0);
  }

  // From 0 to 1, for the inner product only if the vectors are normalized.
  double SimilarityOf(double distance) const {
    return metric_ == VectorOptions::Metric::kL2 ? 1 / (1 + distance) : 1 - distance / 2;
  }

  static size_t BytesOf(const Hit& hit) {
    size_t bytes = sizeof(Candidate) + 2 * hit.key.size();
    for (const auto& value : hit.values) bytes += sizeof(value) + (value ? value->size() : 0);
    for (const std::string& word : hit.all) bytes += sizeof(std::string) + word.size();
    return bytes;
  }

  StatusOr<ResultRows> Fuse(Pace& pace) {
    std::vector<Candidate*> ranking;
    for (auto& entry : candidates_) ranking.push_back(&entry.second);
    std::sort(ranking.begin(), ranking.end(), [&](const Candidate* a, const Candidate* b) {
      pace.Step(3);
      const int order = CompareValues(RowValue::Number(a->score), RowValue::Number(b->score));
      return order != 0 ? order > 0 : KeyComesFirst(a->hit->key, b->hit->key);
    });
    for (Candidate* candidate : ranking) {
      pace.Step(50 + BytesOf(*candidate->hit) / 32);
      candidate->numbers[kFused] = candidate->score;
      TORC_RETURN_IF_ERROR(pipeline_.Take(std::move(*candidate->hit), candidate->numbers));
    }
    return pipeline_.Finish(ranking.size(), pace);
  }

  const IndexDefinition& definition_;
  RowPipeline pipeline_;
  HybridFusion fusion_;
  std::optional<CursorOptions> cursor_;
  VectorOptions::Metric metric_ = VectorOptions::Metric::kL2;
  std::array<Selection, 2> selections_;
  std::array<double, 2> taken_counts_{};
  std::map<std::string, Candidate> candidates_;  // by key
  PipelineLedger ledger_;                        // of candidates_
};

// Two equal calls, each of which is given the hits of one side only.
class HybridCursorsCall final : public SearchCall {
 public:
  using Sides = std::array<std::unique_ptr<HybridCall>, 2>;
  explicit HybridCursorsCall(Sides sides) : sides_(std::move(sides)) {}

  std::span<const Selection> selections() const override { return sides_[0]->selections(); }
  Status Take(size_t side, Hit hit) override { return sides_[side]->Take(side, std::move(hit)); }

  void Reply(const Replying& replying) override {
    ReplyWriter& reply = *replying.reply;
    if (replying.cursors == nullptr) return reply.Error("WITHCURSOR is not available here");
    const StatusOr<uint64_t> text = sides_[0]->AddCursor(replying);
    // If this one fails, the first goes when it is idle.
    const StatusOr<uint64_t> vector = text.ok() ? sides_[1]->AddCursor(replying) : text.status();
    if (!vector.ok()) return reply.Error(vector.status().message());
    CountedMap map(&reply);
    map.Count("SEARCH", *text);
    map.Count("VSIM", *vector);
  }

 private:
  Sides sides_;
};

}  // namespace

ParsedCall ParseHybridCall(Argv argv, const IndexDefinition& definition, int dialect) {
  if (argv.size() < 2) return Status::InvalidArgument(std::string(errors::kSyntax));
  HybridCursorsCall::Sides sides;
  for (std::unique_ptr<HybridCall>& call : sides) {
    call = std::make_unique<HybridCall>(definition);
    TORC_RETURN_IF_ERROR(call->Parse(argv, dialect));
    if (!call->cursor()) return std::unique_ptr<SearchCall>(std::move(call));
  }
  return std::unique_ptr<SearchCall>(std::make_unique<HybridCursorsCall>(std::move(sides)));
}

}  // namespace torc
