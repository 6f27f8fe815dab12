// VSIM and VLINKS.

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "command/yield/yielder.h"
#include "types/vector_set/vector_filter.h"
#include "types/vector_set/vector_set_access.h"
#include "types/vector_set/vector_set_commands.h"

namespace torc {
namespace {

using VectorMatches = std::vector<VectorSet::Match>;

struct MatchColumns {
  bool scores = false;
  bool attributes = false;
};

void ReplyVectorMatches(ReplyWriter& reply, const VectorSet& set, const VectorMatches& matches,
                        MatchColumns columns, Pace& pace) {
  const bool has_both = columns.scores && columns.attributes;
  if (has_both && reply.protocol() == 2) {
    reply.Array(3 * matches.size());
  } else {
    columns.scores || columns.attributes ? reply.Map(matches.size()) : reply.Array(matches.size());
  }
  for (const auto [element, distance] : matches) {
    reply.Bulk(element->name());
    if (has_both && reply.protocol() == 3) reply.Array(2);
    if (columns.scores) reply.Double(set.coding().ScoreOf(distance));
    if (columns.attributes) ReplyAttributes(reply, *element);
    pace.Step(20 + element->attributes().size() / 64);
  }
}

struct SimilarityCall {
  VectorSet::Query query{.record = nullptr, .count = 10};
  std::string record;  // of the query
  MatchColumns columns;
  double epsilon = 1;
  std::optional<VectorFilter> filter;
  uint64_t filter_effort = UINT64_MAX;
};

void TakeQueryVector(ArgCursor& args, const VectorSet& set, SimilarityCall* call) {
  if (args.Take("ELE")) {
    const VectorElement* const element = set.Find(args.Next());
    if (element == nullptr) return args.Fail("ERR element not found in set");
    // As in Redis, the result is the same as for the numbers that VEMB returns.
    const auto vector =
        set.coding().Quantize(set.coding().Decode(element->vector()), &call->record);
    call->query.record = vector ? call->record.data() : element->record();
    return;
  }
  std::vector<float> values = TakeVector(args);
  if (!args.ok()) return;
  const VectorShape& shape = set.shape();
  // A vector that is projected already is taken too.
  if (values.size() != shape.dimensions && values.size() != shape.input_dimensions) {
    return args.Fail(shape.input_dimensions == 0 ? DimensionMismatchError(values.size(), shape)
                                                 : InputMismatchError(values.size(), shape));
  }
  if (!set.coding().Encode(std::move(values), &call->record)) args.Fail(kInvalidVector);
  call->query.record = call->record.data();
}

void TakeSimilarityOptions(ArgCursor& args, SimilarityCall* call) {
  constexpr std::string_view kInvalidEpsilon = "ERR invalid EPSILON";
  while (args.ok() && !args.AtEnd()) {
    if (args.Take("NOTHREAD")) continue;  // no search has a thread of its own
    if (args.Take("WITHSCORES")) {
      call->columns.scores = true;
    } else if (args.Take("WITHATTRIBS")) {
      call->columns.attributes = true;
    } else if (args.Take("TRUTH")) {
      call->query.is_exact = true;
    } else if (args.TakeWith("COUNT", 1)) {
      call->query.count = static_cast<uint64_t>(args.IntegerIn(1, INT64_MAX, "ERR invalid COUNT"));
    } else if (args.TakeWith("EPSILON", 1)) {
      call->epsilon = args.Double(kInvalidEpsilon);
      if (call->epsilon <= 0) args.Fail(kInvalidEpsilon);
    } else if (args.TakeWith("EF", 1)) {
      call->query.ef = static_cast<uint32_t>(args.IntegerIn(1, VectorSet::kEfMax, kInvalidEf));
    } else if (args.TakeWith("FILTER-EF", 1)) {
      call->filter_effort =
          static_cast<uint64_t>(args.IntegerIn(1, INT64_MAX, "ERR invalid FILTER-EF"));
    } else if (args.TakeWith("FILTER", 1)) {
      StatusOr<VectorFilter> filter = VectorFilter::Parse(args.Next());
      if (!filter.ok()) return args.Fail(filter.status().message());
      call->filter = std::move(filter).value();
    } else {
      args.Fail("ERR syntax error in VSIM command");
    }
  }
}

// The matches among the `effort` nearest elements. The circle widens until there are enough.
VectorMatches NearestWithinEffort(const VectorSet& set, const VectorSet::Query& query,
                                  uint64_t effort, Pace& pace) {
  VectorSet::Query circle{.record = query.record, .count = query.count, .ef = query.ef};
  VectorMatches matches;
  do {
    circle.count = std::min(std::max<uint64_t>(4 * circle.count, query.ef), effort);
    matches.clear();
    for (const VectorSet::Match& match : set.Nearest(circle, pace)) {
      if (query.filter(*match.element)) matches.push_back(match);
      if (matches.size() == query.count) return matches;
    }
  } while (circle.count < effort);
  return matches;
}

void Vsim(CommandContext& context, ArgCursor args) {
  const KeyRef key = context.Key(args.Key());
  const FoundVectorSet found = ReadVectorSet(context);
  if (found.wrong_type) return;
  if (found.set == nullptr) return context.reply.Array(0);
  VectorSet& set = *found.set;
  SimilarityCall call;
  TakeQueryVector(args, set, &call);
  TakeSimilarityOptions(args, &call);
  if (!args.Done(context.reply)) return;
  ScheduleGraphWork(context, set);

  Yielder yielder(context);
  if (call.filter) {
    call.query.filter = [&](const VectorElement& element) {
      yielder.Step(1);
      return call.filter->Passes(element.attributes(), yielder);
    };
  }
  const uint64_t effort = std::max(call.filter_effort, call.query.count);
  VectorMatches matches = call.filter && !call.query.is_exact && effort < set.size()
                              ? NearestWithinEffort(set, call.query, effort, yielder)
                              : set.Nearest(call.query, yielder);
  const auto is_near = [&](const VectorSet::Match& match) {
    return 1 - set.coding().ScoreOf(match.distance) <= call.epsilon;
  };
  matches.erase(std::partition_point(matches.begin(), matches.end(), is_near), matches.end());
  ReplyVectorMatches(context.reply, set, matches, call.columns, yielder);
  // Long searches keep the key locked, and a stream of them would leave the background no time to
  // build the graph that makes them short. So they help, unless another is in the middle of it.
  if (context.may_block() && !context.Owner(key).locks().IsLocked(key.hash)) set.CatchUp(yielder);
}

// Any search is a scan while the graph is being built, so no `work` can tell that it is short.
constexpr CommandSpec kVsim = {
    .name = "vsim",
    .arity = AtLeast(4),
    .group = Group::kVectorSet,
    .since = "8.0.0",
    .flags = kReadonly | kMayYield,
    .keys = {OneKey(1, kKeyReadOnly | kKeyAccess)},
    .syntax =
        "key <ELE element | FP32 vector | VALUES num value [value ...]> [WITHSCORES] [WITHATTRIBS] "
        "[COUNT count] [EPSILON max-distance] [EF search-exploration-factor] [FILTER expression] "
        "[FILTER-EF max-filtering-effort] [TRUTH] [NOTHREAD]",
    .complexity = "O(log(N)) where N is the number of elements; O(N) with TRUTH",
    .summary = "Returns the elements of a vector set that are most similar to a vector.",
    .tips = "NONDETERMINISTIC_OUTPUT"};

void Vlinks(CommandContext& context, ArgCursor args) {
  args.Key();
  const std::string_view name = args.Next();
  const MatchColumns columns{.scores = args.Take("WITHSCORES")};
  if (!args.AtEnd()) return context.reply.Error(VectorArityError(context));
  const auto [set, wrong_type] = ReadVectorSet(context);
  if (wrong_type) return;
  const VectorElement* const element = set == nullptr ? nullptr : set->Find(name);
  if (element == nullptr) return context.reply.Null();
  ScheduleGraphWork(context, *set);
  Yielder yielder(context);
  std::vector<VectorMatches> levels = set->LinksOf(name);
  if (levels.empty()) {
    // Until an element is linked, its nearest neighbours stand for its links.
    levels.push_back(set->Nearest(
        {.record = element->record(),
         .count = set->shape().links,
         .filter = [element](const VectorElement& other) { return &other != element; }},
        yielder));
  }
  context.reply.Array(levels.size());
  for (const VectorMatches& links : levels) {
    ReplyVectorMatches(context.reply, *set, links, columns, yielder);
  }
}

constexpr CommandSpec kVlinks = {
    .name = "vlinks",
    .arity = AtLeast(3),
    .group = Group::kVectorSet,
    .since = "8.0.0",
    .flags = kReadonly | kFast | kMayYield,
    .keys = {OneKey(1, kKeyReadOnly | kKeyAccess)},
    .syntax = "key element [WITHSCORES]",
    .complexity = "O(log(N)) where N is the number of elements",
    .summary = "Returns the neighbours of an element on each level of the graph.",
    .tips = "NONDETERMINISTIC_OUTPUT"};

}  // namespace

void RegisterVectorSearchCommands(CommandRegistry& registry) {
  registry.Add(kVsim, Vsim);
  registry.Add(kVlinks, Vlinks);
}

}  // namespace torc
