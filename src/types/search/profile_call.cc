// FT.PROFILE: another call, followed by how its query was understood and what its stages took. Times
// are the wall time on the client's node, in milliseconds. Conditions are checked together on each
// document (index/matcher.h), so they have no times or counters of their own.

#include <utility>

#include "types/search/counted_map.h"
#include "types/search/query_commands.h"

namespace torc {
namespace {

// Of the conditions that a profile shows.
constexpr size_t kProfiledNodesMax = 4096;

class ProfileCall final : public SearchCall {
 public:
  ProfileCall(std::unique_ptr<SearchCall> call, const IndexDefinition& definition,
              double parsing_ms)
      : call_(std::move(call)), definition_(definition), parsing_ms_(parsing_ms) {}

  std::span<const Selection> selections() const override { return call_->selections(); }

  Status Take(size_t selection, Hit hit) override {
    ++loaded_count_;
    return call_->Take(selection, std::move(hit));
  }

  void Reply(const Replying& replying) override {
    ReplyWriter& reply = *replying.reply;
    const double found_ms = replying.ElapsedMs();
    // Apart, because an error takes the place of the whole reply.
    Buffer results;
    ReplyWriter writer(&results, reply.protocol());
    Replying inner = replying;
    inner.reply = &writer;
    call_->Reply(inner);
    if (results.view().starts_with('-')) return reply.Raw(results.view());
    const bool is_map = reply.protocol() != 2;
    is_map ? reply.Map(2) : reply.Array(2);
    if (is_map) reply.SimpleString("Results");
    reply.Raw(results.view());
    if (is_map) reply.SimpleString("Profile");
    CountedMap profile(&reply);
    profile.Key("Shards").Array(1);
    WriteStages(replying, found_ms);
    profile.Key("Coordinator").Map(0);
  }

 private:
  void WriteStages(const Replying& replying, double found_ms) {
    ReplyWriter& reply = *replying.reply;
    const double total_ms = replying.ElapsedMs();
    CountedMap stages(&reply);
    stages.Key("Total profile time").Double(total_ms);
    stages.Key("Parsing time").Double(parsing_ms_);
    stages.Key("Pipeline creation time").Double(0);  // the parser builds it
    stages.Texts("Warning", {});
    stages.Key("Iterators profile");
    if (selections().size() > 1) reply.Array(selections().size());
    for (const Selection& selection : selections()) WriteQuery(selection.query, reply);
    stages.Key("Result processors profile").Array(2);
    const auto processor = [&](std::string_view type, double time_ms, uint64_t count) {
      CountedMap map(&reply);
      map.Key("Type").SimpleString(type);
      map.Key("Time").Double(time_ms);
      map.Count("Results processed", count);
    };
    processor("Index", std::max(found_ms - parsing_ms_, 0.0), replying.total);
    processor("Reply", total_ms - found_ms, loaded_count_);
  }

  void WriteQuery(const Query& query, ReplyWriter& reply) {
    if (!query.nearest) return WriteNode(query.filter, reply);
    CountedMap map(&reply);
    map.Key("Type").SimpleString("VECTOR");
    WriteNode(query.filter, map.Key("Child iterator"));
  }

  void WriteNode(const QueryNode& node, ReplyWriter& reply) {
    using Kind = QueryNode::Kind;
    constexpr std::pair<Kind, std::string_view> kTypes[] = {
        {Kind::kAll, "WILDCARD"},    {Kind::kNone, "EMPTY"},
        {Kind::kAnd, "INTERSECT"},   {Kind::kOr, "UNION"},
        {Kind::kNot, "NOT"},         {Kind::kOptional, "OPTIONAL"},
        {Kind::kWord, "TEXT"},       {Kind::kTag, "TAG"},
        {Kind::kRange, "NUMERIC"},   {Kind::kGeo, "GEO"},
        {Kind::kMissing, "MISSING"}, {Kind::kVectorRange, "METRIC - VECTOR DISTANCE"}};
    CountedMap map(&reply);
    for (const auto& [kind, type] : kTypes) {
      if (kind == node.kind) map.Key("Type").SimpleString(type);
    }
    if ((node.kind == Kind::kWord || node.kind == Kind::kTag) &&
        node.pattern.kind != TermPattern::Kind::kShape)
      map.Key("Term").Bulk(node.pattern.text);
    if (node.kind > Kind::kWord) map.Key("Field").Bulk(definition_.fields[node.field].name);
    if (node.children.empty()) return;
    shown_count_ += node.children.size();
    if (shown_count_ > kProfiledNodesMax) return map.Count("Child iterators", node.children.size());
    map.Key("Child iterators").Array(node.children.size());
    for (const QueryNode& child : node.children) WriteNode(child, reply);
  }

  std::unique_ptr<SearchCall> call_;
  const IndexDefinition& definition_;
  double parsing_ms_;
  uint64_t loaded_count_ = 0;
  size_t shown_count_ = 0;
};

}  // namespace

ParsedCall ParseProfileCall(Argv argv, const IndexDefinition& definition, const CallScope& scope) {
  ArgCursor args(argv, 2);
  const std::string_view name = args.Take("SEARCH")      ? "ft.search"
                                : args.Take("AGGREGATE") ? "ft.aggregate"
                                : args.Take("HYBRID")    ? "ft.hybrid"
                                                         : "";
  args.Take("LIMITED");  // expansions of patterns are never shown
  if (name.empty() || !args.TakeWith("QUERY", 1))
    return Status::InvalidArgument("FT.PROFILE needs SEARCH, AGGREGATE or HYBRID, and QUERY");
  std::vector<std::string_view> words = {name, argv[1]};
  while (!args.AtEnd()) words.push_back(args.Next());
  const int64_t began_ns = scope.clock->MonoNs();
  ParsedCall call = ParseQueryCall(words, name, definition, scope);
  if (!call.ok()) return call;
  return std::unique_ptr<SearchCall>(std::make_unique<ProfileCall>(
      std::move(*call), definition, static_cast<double>(scope.clock->MonoNs() - began_ns) / 1e6));
}

}  // namespace torc
