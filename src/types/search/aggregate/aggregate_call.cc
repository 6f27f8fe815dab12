// FT.AGGREGATE: one selection, whose hits run through a pipeline.

#include <algorithm>
#include <utility>

#include "types/search/aggregate/cursor_table.h"
#include "types/search/aggregate/row_pipeline.h"
#include "types/search/quoted.h"
#include "types/search/search_call.h"

namespace torc {
namespace {

class AggregateCall final : public SearchCall {
 public:
  explicit AggregateCall(const IndexDefinition& definition) : pipeline_(definition) {}

  // The steps need the names of the query's distances, and the query needs options that may follow
  // the steps. So the arguments are read twice: `query` is null the first time, when any name passes.
  Status Parse(Argv argv, QueryOptions* options, Query* query) {
    ArgCursor args(argv, 3);
    if (query == nullptr) {
      pipeline_.columns().AcceptAnyName();
    } else {
      selection_.query = std::move(*query);
      ShowDistances(args);
    }
    while (args.ok() && !args.AtEnd()) {
      if (!TakeQueryOption(args, options) && !pipeline_.TakeStep(args)) TakeOption(args);
    }
    if (!args.ok()) return Status::InvalidArgument(std::string(args.error()));
    if (adds_scores_) selection_.scorer = scorer_;
    pipeline_.columns().Describe(options->dialect, &selection_);
    pipeline_.PushDown(&selection_);
    return pipeline_.Bind(*options);
  }

  std::span<const Selection> selections() const override { return {&selection_, 1}; }

  Status Take(size_t, Hit hit) override {
    const std::optional<double> offered[] = {hit.score, hit.distance};
    return pipeline_.Take(std::move(hit), offered);
  }

  void Reply(const Replying& replying) override {
    StatusOr<ResultRows> rows = pipeline_.Finish(replying.total, *replying.pace);
    if (!rows.ok()) return replying.reply->Error(rows.status().message());
    if (!cursor_) return rows->WriteAggregate(*replying.reply, *replying.pace);
    if (replying.cursors == nullptr)
      return replying.reply->Error("WITHCURSOR is not available here");
    replying.cursors->Open(replying.cursor_owner, std::move(rows).value(), *cursor_,
                           replying.now_ms, *replying.reply);
  }

 private:
  enum Offered : uint8_t { kScore, kDistance };

  void ShowDistances(ArgCursor& args) {
    const std::optional<VectorQuery>& nearest = selection_.query.nearest;
    for (const std::string& name : selection_.query.DistanceNames()) {
      if (!args.ok()) return;
      const bool is_nearest = nearest && nearest->distance_name == name;
      is_nearest ? pipeline_.columns().Offer(name, kDistance)
                 : pipeline_.columns().OfferDistance(name);
      pipeline_.columns().Read(name, args);
    }
  }

  void TakeOption(ArgCursor& args) {
    if (args.Take("ADDSCORES")) {
      if (pipeline_.columns().is_grouped()) return args.Fail("ADDSCORES has to precede GROUPBY");
      adds_scores_ = true;
      pipeline_.columns().Offer("__score", kScore);
      pipeline_.columns().Read("__score", args);
    } else if (args.Take("SCORER")) {
      scorer_ = TakeScorer(args);
    } else if (args.Take("WITHCURSOR")) {
      cursor_ = TakeCursorOptions(args);
    } else if (args.Take("FORMAT")) {
      if (!args.Take("STRING"))
        args.Fail("FORMAT " + QuotedWord(args.Peek()) + " is not supported");
    } else if (args.Take("WITHSCHEMA")) {
      args.Fail("WITHSCHEMA is not supported");
    } else if (!args.Take("WITHCOUNT") && !args.Take("WITHOUTCOUNT")) {  // counts are always exact
      args.Fail("Unknown argument " + QuotedWord(args.Peek()));
    }
  }

  RowPipeline pipeline_;
  Selection selection_;
  Scorer scorer_ = Scorer::kBm25Std;
  bool adds_scores_ = false;
  std::optional<CursorOptions> cursor_;
};

}  // namespace

ParsedCall ParseAggregateCall(Argv argv, const IndexDefinition& definition, int dialect) {
  if (argv.size() < 3) return Status::InvalidArgument("No query string provided");
  QueryOptions options{.dialect = dialect};
  TORC_RETURN_IF_ERROR(AggregateCall(definition).Parse(argv, &options, nullptr));
  StatusOr<Query> query = ParseQuery(argv[2], options, definition);
  if (!query.ok()) return query.status();
  auto call = std::make_unique<AggregateCall>(definition);
  options = {.dialect = dialect};
  TORC_RETURN_IF_ERROR(call->Parse(argv, &options, &*query));
  return std::unique_ptr<SearchCall>(std::move(call));
}

}  // namespace torc
