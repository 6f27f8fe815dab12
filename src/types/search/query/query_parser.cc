// The grammar of queries, by recursive descent. The dialects differ in what binds more tightly:
//
//   dialect 2:  group = all ('|' all)*      all = unary+
//   dialect 1:  group = any+                any = unary ('|' unary)*
//
//   query   = group ['=>[' KNN ... ']']
//   unary   = ('-' unary | '~' unary | '@' field condition | '(' group ')' | term) ['=>{' ... '}']
//
// In dialect 1 a run of plain words is one term, and a field applies to a whole union. So there
// `-a b` negates both words and `@f:a b|c` looks for all three in f.
//
// A null node is a part that consists of stop words. It is left out, as if it had not been written.

#include <algorithm>
#include <string>
#include <utility>

#include "base/text.h"
#include "types/search/query/conditions.h"
#include "types/search/query/query.h"
#include "types/search/quoted.h"
#include "types/search/text/analyzer.h"
#include "types/search/text/phonetic.h"
#include "types/search/text/stemmer.h"
#include "types/search/text/synonyms.h"

namespace torc {
namespace {

// The length of a negative or decimal number at the front, which is one word in spite of its
// punctuation; zero if there is none.
size_t PunctuatedNumberBytes(std::string_view text) {
  const auto digits_end = [&](size_t at) {
    while (at < text.size() && text[at] >= '0' && text[at] <= '9') ++at;
    return at;
  };
  const size_t sign = text.starts_with('-') ? 1 : 0;
  const size_t whole = digits_end(sign);
  if (whole == sign) return 0;
  const bool decimal = text.substr(whole).starts_with('.') && digits_end(whole + 1) > whole + 1;
  const size_t end = decimal ? digits_end(whole + 1) : whole;
  if (end < text.size() && (IsWordByte(text[end]) || text[end] == '\\')) return 0;
  return decimal || sign > 0 ? end : 0;
}

class QueryParser {
 public:
  QueryParser(std::string_view text, const QueryOptions& options, const IndexDefinition& definition)
      : scanner_(text, options, definition), options_(options), definition_(definition) {
    if (options.in_fields.empty()) return;
    std::vector<FieldIndex> fields;
    for (const std::string& name : options.in_fields) {
      const auto field = definition.Find(name);
      if (field && definition.fields[*field].kind == Field::kText) fields.push_back(*field);
    }
    allowed_ = Narrowed(std::move(fields));
    scope_ = allowed_;
  }

  StatusOr<Query> Parse() {
    Query query;
    scanner_.SkipSeparators();
    if (!scanner_.AtEnd()) {
      if (const ParsedNode filter = ParseGroup()) query.filter = std::move(*filter);
    }
    if (scanner_.Take("=>")) {
      scanner_.Expect("[");
      query.nearest = ParseNearest(scanner_);
    }
    scanner_.SkipSeparators();
    if (!scanner_.AtEnd()) scanner_.Fail();
    if (!scanner_.ok()) return Status::InvalidArgument(scanner_.error());
    return query;
  }

 private:
  using Kind = QueryNode::Kind;
  using Field = IndexField::Kind;
  // The text fields in which words are looked for, ascending; nothing: all.
  using Scope = std::optional<std::vector<FieldIndex>>;

  ParsedNode ParseGroup() { return scanner_.is_first_dialect() ? ParseAll() : ParseAny(); }

  ParsedNode ParseAny() {
    ParsedNode any = NewQueryNode(Kind::kOr);
    do {
      Adopt(*any, scanner_.is_first_dialect() ? ParseUnary() : ParseAll());
      scanner_.SkipSeparators();
    } while (scanner_.Take("|"));
    return Simplified(std::move(any));
  }

  ParsedNode ParseAll() {
    ParsedNode all = NewIntersection();
    do {
      Adopt(*all, scanner_.is_first_dialect() ? ParseAny() : ParseUnary());
      scanner_.SkipSeparators();
    } while (!scanner_.AtEnd() && scanner_.Peek() != '|' && scanner_.Peek() != ')' &&
             scanner_.Peek() != '=');
    return Simplified(std::move(all));
  }

  ParsedNode ParseUnary() {
    if (depth_ > Query::kDepthMax) scanner_.Fail("the query is nested too deeply");
    if (!scanner_.ok()) return nullptr;
    scanner_.SkipSeparators();
    ++depth_;
    ParsedNode node = ParseOperand();
    --depth_;
    while (TakeAttributesArrow()) {
      ParseAttributes(scanner_, node != nullptr ? node.get() : NewQueryNode(Kind::kNone).get());
    }
    return node;
  }

  ParsedNode ParseOperand() {
    if (PunctuatedNumberBytes(scanner_.rest()) > 0) return ParseTerms();
    if (scanner_.Take("-")) return ParseOperatorArgument(Kind::kNot);
    if (scanner_.Take("~")) return ParseOperatorArgument(Kind::kOptional);
    if (scanner_.Take("@")) return ParseFieldCondition();
    if (!scanner_.Take("(")) return ParseTerms();
    ParsedNode group = ParseGroup();
    scanner_.Expect(")");
    return group;
  }

  ParsedNode ParseOperatorArgument(Kind kind) {
    scanner_.CountTerm();
    ParsedNode node = NewQueryNode(kind);
    Adopt(*node, ParseUnary());
    return node->children.empty() ? nullptr : std::move(node);
  }

  // Takes "=>{", but leaves "=>[".
  bool TakeAttributesArrow() {
    scanner_.SkipBlanks();
    const std::string_view rest = scanner_.rest();
    if (!rest.starts_with("=>")) return false;
    const size_t next = rest.find_first_not_of(" \t\r\n", 2);
    if (next == std::string_view::npos || rest[next] != '{') return false;
    scanner_.Skip(next + 1);
    return true;
  }

  ParsedNode ParseFieldCondition() {
    if (within_field_ && !scanner_.is_first_dialect()) scanner_.Fail("a field within a field");
    const std::optional<FieldIndex> field = scanner_.TakeField();
    if (ParsedNode comparison = ParseComparison(scanner_, field)) return comparison;
    const bool single = scanner_.Take(":");
    if (single && scanner_.Take("{")) return ParseTagList(scanner_, field);
    if (single && scanner_.Take("[")) return ParseBrackets(scanner_, field);
    std::vector<FieldIndex> fields;
    if (scanner_.CheckKind(field, Field::kText)) fields.push_back(*field);
    if (!single) TakeMoreFields(&fields);
    return ParseWithin(std::move(fields));
  }

  // The rest of "@a|b|c:".
  void TakeMoreFields(std::vector<FieldIndex>* fields) {
    while (scanner_.Take("|")) {
      scanner_.Take("@");
      const std::optional<FieldIndex> field = scanner_.TakeField();
      if (scanner_.CheckKind(field, Field::kText)) fields->push_back(*field);
    }
    scanner_.Expect(":");
  }

  ParsedNode ParseWithin(std::vector<FieldIndex> fields) {
    Scope outer = std::exchange(scope_, Narrowed(std::move(fields)));
    const bool was_within = std::exchange(within_field_, true);
    ParsedNode node = scanner_.is_first_dialect() ? ParseTextUnion() : ParseUnary();
    within_field_ = was_within;
    scope_ = std::move(outer);
    return node;
  }

  // In dialect 1 a field applies to the alternatives that follow, up to one with a field of its own.
  ParsedNode ParseTextUnion() {
    ParsedNode any = NewQueryNode(Kind::kOr);
    for (;;) {
      Adopt(*any, ParseUnary());
      const std::string_view rest = scanner_.rest();
      const size_t next = rest.starts_with('|') ? rest.find_first_not_of(" \t\r\n", 1) : rest.npos;
      if (next == rest.npos || rest[next] == '@') return Simplified(std::move(any));
      scanner_.Skip(1);
    }
  }

  // Those that INFIELDS allows, ascending.
  Scope Narrowed(std::vector<FieldIndex> fields) const {
    std::sort(fields.begin(), fields.end());
    fields.erase(std::unique(fields.begin(), fields.end()), fields.end());
    if (!allowed_) return fields;
    std::erase_if(fields, [&](FieldIndex field) {
      return !std::binary_search(allowed_->begin(), allowed_->end(), field);
    });
    return fields;
  }

  [[gnu::noinline]] ParsedNode ParseTerms() {
    if (!scanner_.is_first_dialect() || !AtPlainWord()) return ParseTerm();
    ParsedNode all = NewIntersection();
    do {
      Adopt(*all, ParseTerm());
      scanner_.SkipSeparators();
    } while (AtPlainWord());
    return Simplified(std::move(all));
  }

  bool AtPlainWord() const {
    size_t length = 0;
    while (scanner_.AtWord(length)) length += scanner_.Peek(length) == '\\' ? 2U : 1U;
    return length > 0 && scanner_.Peek(length) != '*';
  }

  ParsedNode ParseTerm() {
    if (scanner_.Peek() == '"' || scanner_.Peek() == '\'') return ParsePhrase();
    if (scanner_.Peek() == '%') return ParseFuzzy();
    if (auto wildcard = TakeWildcardPattern(scanner_)) return NewWord(std::move(*wildcard));
    PatternStars stars{.before = scanner_.Take("*")};
    if (stars.before && !scanner_.AtWord() && scanner_.Peek() != '$') return ParseStar();
    const bool is_parameter = scanner_.Peek() == '$';
    std::string text = TakeTermText();
    stars.after = scanner_.Peek() == '*';
    if (stars.after) scanner_.Skip(1);
    if (ParsedNode ideographs = ParseIdeographs(text)) return ideographs;
    if (stars.before || stars.after)
      return NewWord({.kind = stars.kind(), .text = std::move(text)});
    if (!scanner_.is_first_dialect() && !is_parameter && EqualsIgnoreCase(text, "ismissing") &&
        scanner_.Take("(")) {
      return ParseMissing(scanner_);
    }
    ParsedNode word = NewWord({.text = std::move(text)});
    if (!is_parameter && IsLeftOut(word->pattern.text)) return nullptr;
    if (options_.verbatim) return word;
    if (AnyInScope([](const IndexField& field) { return !field.no_stem; }))
      word->stem = stemmer_.Stem(word->pattern.text, language());
    if (AnyInScope([](const IndexField& field) { return field.phonetic; }))
      word->sound = SoundOfWord(word->pattern.text);
    return definition_.synonyms == nullptr ? std::move(word) : WithSynonyms(std::move(word));
  }

  std::string_view language() const {
    return options_.language.empty() ? definition_.language : options_.language;
  }

  // Null unless the text is several words of Chinese.
  ParsedNode ParseIdeographs(std::string_view text) {
    if (language() != "chinese") return nullptr;
    const auto count_in = [&](std::string_view some_language) {
      size_t count = 0;
      SplitWords(text, some_language, [&](const TextToken&) { ++count; });
      return count;
    };
    if (count_in(language()) <= count_in("")) return nullptr;
    ParsedNode all = NewQueryNode(Kind::kAnd);
    std::vector<TextToken> run;  // of ideographs side by side; only their places are used
    const auto end_run = [&] { RequireIdeographs(text, std::exchange(run, {}), *all); };
    SplitWords(text, language(), [&](const TextToken& token) {
      if (!scanner_.ok() || IsLeftOut(token.word)) return;
      const bool is_ideograph = IsIdeograph(token.word);
      if (!is_ideograph || (!run.empty() && run.back().end != token.begin)) end_run();
      is_ideograph ? run.push_back(token) : Adopt(*all, NewWord({.text = std::string(token.word)}));
    });
    end_run();
    if (all->children.size() > 1) {
      // The text as it was typed ranks first.
      ParsedNode whole = NewQueryNode(Kind::kOptional);
      Adopt(*whole, NewPhrase(text));
      if (!whole->children.empty()) Adopt(*all, std::move(whole));
    }
    return Simplified(std::move(all));
  }

  // Without a dictionary a word may end anywhere, but most have two ideographs or more. So a document
  // needs each ideograph beside one of its two neighbours in the run.
  void RequireIdeographs(std::string_view text, const std::vector<TextToken>& run, QueryNode& all) {
    const auto pair_from = [&](size_t first) {
      const size_t end = run[std::min(first + 1, run.size() - 1)].end;
      return NewPhrase(text.substr(run[first].begin, end - run[first].begin));
    };
    if (!run.empty()) Adopt(all, pair_from(0));
    for (size_t i = 2; i + 2 < run.size() && scanner_.ok(); ++i) {
      ParsedNode either = NewQueryNode(Kind::kOr);
      Adopt(*either, pair_from(i - 1));
      Adopt(*either, pair_from(i));
      Adopt(all, Simplified(std::move(either)));
    }
    if (run.size() > 2) Adopt(all, pair_from(run.size() - 2));
  }

  ParsedNode WithSynonyms(ParsedNode word) {
    const Synonyms::Names others = definition_.synonyms->Of(word->pattern.text);
    ParsedNode any = NewQueryNode(Kind::kOr);
    Adopt(*any, std::move(word));
    for (const std::string& other : others) {
      if (!scanner_.ok()) break;
      scanner_.CountBytes(other.size());
      Adopt(*any, NewPhrase(other));
    }
    return Simplified(std::move(any));
  }

  std::string TakeTermText() {
    if (scanner_.Peek() == '$') return std::string(scanner_.TakeParameter());
    if (const size_t length = PunctuatedNumberBytes(scanner_.rest()); length > 0) {
      std::string number(scanner_.rest().substr(0, length));
      scanner_.Skip(length);
      return number;
    }
    if (!scanner_.AtWord()) scanner_.Fail();
    return scanner_.TakeWord();
  }

  // After a star that stands alone.
  ParsedNode ParseStar() {
    scanner_.CountTerm();
    if (within_field_ || (scanner_.is_first_dialect() && depth_ > 1)) scanner_.Fail();
    return NewQueryNode(Kind::kAll);
  }

  ParsedNode ParseFuzzy() {
    constexpr uint8_t kDistanceMax = 3;
    uint8_t distance = 0;
    while (distance < kDistanceMax && scanner_.Take("%")) ++distance;
    scanner_.SkipBlanks();
    std::string text = TakeTermText();
    for (uint8_t i = 0; i < distance; ++i) scanner_.Expect("%");
    return NewWord(
        {.kind = TermPattern::Kind::kFuzzy, .text = std::move(text), .distance = distance});
  }

  ParsedNode ParsePhrase() {
    const auto quoted = scanner_.TakeQuoted();
    if (!quoted) {
      scanner_.Fail("the quote is not closed");
      return nullptr;
    }
    return quoted->empty() ? NewWord({}) : NewPhrase(*quoted);
  }

  ParsedNode NewPhrase(std::string_view text) {
    ParsedNode phrase = NewQueryNode(Kind::kAnd);
    phrase->slop = 0;
    phrase->in_order = true;
    SplitWords(text, language(), [&](const TextToken& token) {
      if (!scanner_.ok() || IsLeftOut(token.word)) return;
      Adopt(*phrase, NewWord({.text = std::string(token.word)}));
    });
    return Simplified(std::move(phrase));
  }

  ParsedNode NewWord(TermPattern pattern) {
    scanner_.CountTerm();
    ParsedNode word = NewQueryNode(scope_ && scope_->empty() ? Kind::kNone : Kind::kWord);
    word->pattern = std::move(pattern);
    word->pattern.text = FoldCase(word->pattern.text);
    CheckPatternSize(scanner_, word->pattern);
    if (word->pattern.kind == TermPattern::Kind::kExact && word->pattern.text.empty() &&
        !AnyInScope([](const IndexField& field) { return field.index_empty; })) {
      scanner_.Fail("Use `INDEXEMPTY` in field creation to search for empty strings");
    }
    if (scope_) word->text_fields = *scope_;
    scanner_.CountBytes(word->text_fields.size() * sizeof(FieldIndex));
    return word;
  }

  bool AnyInScope(bool (*test)(const IndexField&)) const {
    if (scope_) {
      return std::any_of(scope_->begin(), scope_->end(),
                         [&](FieldIndex field) { return test(definition_.fields[field]); });
    }
    return std::any_of(definition_.fields.begin(), definition_.fields.end(),
                       [&](const IndexField& f) { return f.kind == Field::kText && test(f); });
  }

  bool IsLeftOut(std::string_view word) const {
    return !options_.no_stop_words && IsStopWord(word, definition_);
  }

  ParsedNode NewIntersection() const {
    ParsedNode all = NewQueryNode(Kind::kAnd);
    all->slop = options_.slop;
    all->in_order = options_.in_order;
    return all;
  }

  static void Adopt(QueryNode& parent, ParsedNode child) {
    if (child != nullptr) parent.children.push_back(std::move(*child));
  }

  // A union or an intersection of one is that one.
  static ParsedNode Simplified(ParsedNode node) {
    if (node->children.size() > 1) return node;
    if (node->children.empty()) return nullptr;
    return std::make_unique<QueryNode>(std::move(node->children.front()));
  }

  QueryScanner scanner_;
  const QueryOptions& options_;
  const IndexDefinition& definition_;
  Stemmer stemmer_;
  Scope allowed_;  // by INFIELDS
  Scope scope_;
  bool within_field_ = false;
  size_t depth_ = 0;
};

void CollectDistanceNames(const QueryNode& node, std::vector<std::string>* names) {
  if (node.vector && !node.vector->distance_name.empty()) {
    names->push_back(node.vector->distance_name);
  }
  for (const QueryNode& child : node.children) CollectDistanceNames(child, names);
}

Status CheckDistanceNames(std::vector<std::string> names, const IndexDefinition& definition) {
  std::sort(names.begin(), names.end());
  for (size_t i = 0; i < names.size(); ++i) {
    if (definition.Find(names[i]) || (i > 0 && names[i] == names[i - 1])) {
      return Status::InvalidArgument("Property " + QuotedWord(names[i]) + " already exists");
    }
  }
  return Status::Ok();
}

}  // namespace

std::vector<std::string> Query::DistanceNames() const {
  std::vector<std::string> names;
  if (nearest && !nearest->distance_name.empty()) names.push_back(nearest->distance_name);
  CollectDistanceNames(filter, &names);
  return names;
}

StatusOr<Query> ParseQuery(std::string_view text, const QueryOptions& options,
                           const IndexDefinition& definition) {
  if (text.size() > Query::kTextBytesMax) {
    return Status::InvalidArgument(
        Format("Syntax error: the query has more than %zu bytes", Query::kTextBytesMax));
  }
  StatusOr<Query> query = QueryParser(text, options, definition).Parse();
  if (!query.ok()) return query;
  TORC_RETURN_IF_ERROR(CheckDistanceNames(query->DistanceNames(), definition));
  query->timeout_ms = options.timeout_ms;
  return query;
}

}  // namespace torc
