// FT.SPELLCHECK. Its selection names a fuzzy pattern for each word of the query and matches no
// document: all that it needs is the statistics that are gathered for scoring, which count the
// documents of every term that a pattern matches, over all shards and nodes.

#include <algorithm>
#include <utility>

#include "types/search/index/scoring.h"
#include "types/search/query_commands.h"
#include "types/search/quoted.h"

namespace torc {
namespace {

// Each takes a pass over the terms of the index.
constexpr size_t kCheckedWordsMax = 256;
constexpr size_t kCheckedWordBytesMin = 3;
constexpr size_t kCheckedDictionariesMax = 64;
constexpr uint64_t kUnitsOfEditDistance = 10;

class SpellcheckCall final : public SearchCall {
 public:
  Status Parse(Argv argv, const IndexDefinition& definition, const CallScope& scope) {
    ArgCursor args(argv, 3);
    QueryOptions options{.dialect = scope.settings.dialect, .verbatim = true};
    while (args.ok() && !args.AtEnd()) {
      if (args.Take("DISTANCE")) {
        distance_ = static_cast<uint8_t>(args.IntegerIn(1, 4, "DISTANCE is from 1 to 4"));
      } else if (args.Take("TERMS")) {
        TakeDictionary(args, scope);
      } else if (!TakeQueryOption(args, &options)) {
        args.Fail("Unknown argument " + QuotedWord(args.Peek()));
      }
    }
    if (!args.ok()) return Status::InvalidArgument(std::string(args.error()));
    const StatusOr<Query> query = ParseQuery(argv[2], options, definition);
    if (!query.ok()) return query.status();
    selection_.query.filter = {.kind = QueryNode::Kind::kAnd, .children = {QueryNode()}};
    selection_.query.timeout_ms = query->timeout_ms;
    selection_.scorer = Scorer::kBm25Std;
    selection_.limit = 0;
    AddWords(query->filter);
    if (words().size() <= kCheckedWordsMax) return Status::Ok();
    return Status::InvalidArgument(Format("At most %zu words are checked", kCheckedWordsMax));
  }

  std::span<const Selection> selections() const override { return {&selection_, 1}; }
  Status Take(size_t /*selection*/, Hit /*hit*/) override { return Status::Ok(); }

  void Reply(const Replying& replying) override {
    ReplyWriter& reply = *replying.reply;
    const bool is_map = reply.protocol() != 2;
    if (is_map) {
      reply.Map(1);
      reply.SimpleString("results");
    }
    const size_t mark = reply.MapLater();
    size_t count = 0;
    for (const QueryNode& word : words()) {
      const std::string& text = word.pattern.text;
      if (CountOf(*replying.stats, text) > 0 || IsExcluded(text)) continue;
      ++count;
      if (!is_map) {
        reply.Array(3);
        reply.Bulk("TERM");
      }
      reply.Bulk(text);
      WriteSuggestions(word.pattern, replying);
    }
    is_map ? reply.CloseMap(mark, count) : reply.CloseArray(mark, count);
  }

 private:
  using SharedWords = std::shared_ptr<const Dictionaries::Words>;

  // The first child is the condition that nothing meets.
  std::span<const QueryNode> words() const {
    return std::span(selection_.query.filter.children).subspan(1);
  }

  void TakeDictionary(ArgCursor& args, const CallScope& scope) {
    const bool includes = args.Take("INCLUDE");
    if (!includes && !args.Take("EXCLUDE")) args.Fail("TERMS needs INCLUDE or EXCLUDE");
    const std::string_view name = args.Next();
    SharedWords words = scope.dictionaries->Find(scope.db, name);
    if (words == nullptr) args.Fail("Dict does not exist: " + QuotedWord(name));
    (includes ? included_ : excluded_).push_back(std::move(words));
    if (included_.size() + excluded_.size() > kCheckedDictionariesMax)
      args.Fail(Format("At most %zu dictionaries are used", kCheckedDictionariesMax));
  }

  void AddWords(const QueryNode& node) {
    for (const QueryNode& child : node.children) AddWords(child);
    const std::string& text = node.pattern.text;
    const auto is_same = [&](const QueryNode& word) { return word.pattern.text == text; };
    if (node.kind != QueryNode::Kind::kWord || node.pattern.kind != TermPattern::Kind::kExact ||
        text.size() < kCheckedWordBytesMin || text.size() > TermPattern::kInexactBytesMax ||
        words().size() > kCheckedWordsMax || std::ranges::any_of(words(), is_same))
      return;
    selection_.query.filter.children.push_back(
        {.kind = QueryNode::Kind::kWord, .pattern = {TermPattern::Kind::kFuzzy, text, distance_}});
  }

  static uint64_t CountOf(const TermStats& stats, std::string_view word) {
    const auto found = stats.documents_by_term.find(WordKey(word));
    return found == stats.documents_by_term.end() ? 0 : found->second;
  }

  bool IsExcluded(std::string_view word) const {
    return std::ranges::any_of(excluded_, [&](const auto& words) { return words->contains(word); });
  }

  void WriteSuggestions(const TermPattern& pattern, const Replying& replying) const {
    const TermStats& stats = *replying.stats;
    std::set<std::pair<double, std::string_view>> ranking;  // by negated score
    const auto offer = [&](std::string_view word) {
      replying.pace->Step(kUnitsOfEditDistance);
      if (!pattern.Matches(word) || IsExcluded(word)) return;
      const auto all = static_cast<double>(std::max<uint64_t>(stats.document_count, 1));
      ranking.emplace(-static_cast<double>(CountOf(stats, word)) / all, word);
    };
    for (const auto& [key, count] : stats.documents_by_term) {
      if (count > 0) offer(std::string_view(key).substr(WordKey("").size()));
    }
    for (const SharedWords& words : included_) std::ranges::for_each(*words, offer);
    ReplyWriter& reply = *replying.reply;
    reply.Array(ranking.size());
    for (const auto& [negated_score, word] : ranking) {
      reply.Map(1);
      if (reply.protocol() != 2) reply.Bulk(word);
      reply.Double(std::abs(negated_score));
      if (reply.protocol() == 2) reply.Bulk(word);
    }
  }

  Selection selection_;
  uint8_t distance_ = 1;
  std::vector<SharedWords> included_;
  std::vector<SharedWords> excluded_;
};

}  // namespace

ParsedCall ParseSpellcheckCall(Argv argv, const IndexDefinition& definition,
                               const CallScope& scope) {
  auto call = std::make_unique<SpellcheckCall>();
  TORC_RETURN_IF_ERROR(call->Parse(argv, definition, scope));
  return std::unique_ptr<SearchCall>(std::move(call));
}

}  // namespace torc
