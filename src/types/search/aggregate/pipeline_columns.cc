#include "types/search/aggregate/pipeline_columns.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/text.h"
#include "types/search/quoted.h"

namespace torc {
namespace {

// A loaded JSON value does not tell whether it was a string. What looks like a number counts as
// one, except for integers that a double might not hold, and keeps its spelling.
std::optional<double> NumberInJsonText(std::string_view text) {
  const std::string_view digits = text.substr(text.starts_with('-') ? 1 : 0);
  const size_t whole = std::min(digits.find_first_not_of("0123456789"), digits.size());
  if (whole == 0 || whole > 15 || (whole > 1 && digits[0] == '0')) return std::nullopt;
  if (digits.find_first_not_of("0123456789.eE+-") != std::string_view::npos) return std::nullopt;
  return ParseDouble(text);
}

void AppendEscapedJsonCharacter(std::string_view* rest, std::string* to) {
  constexpr std::string_view kLetters = "bfnrt";
  const char letter = rest->front();
  rest->remove_prefix(1);
  if (letter == 'u' && rest->size() >= 4) {
    // Our own JSON text spells only control characters this way.
    uint8_t code = '?';
    std::from_chars(rest->data(), rest->data() + 4, code, 16);
    *to += static_cast<char>(code);
    rest->remove_prefix(4);
  } else {
    const size_t index = kLetters.find(letter);
    *to += index == std::string_view::npos ? letter : "\b\f\n\r\t"[index];
  }
}

// The first string or number in a JSON array of matches, however deep in arrays.
std::string FirstJsonMatch(std::string_view matches) {
  std::string_view rest = matches.substr(std::min(matches.find_first_not_of('['), matches.size()));
  if (rest.starts_with('{')) return std::string(matches);
  if (!rest.starts_with('"')) return std::string(rest.substr(0, rest.find_first_of(",]")));
  std::string text;
  for (rest.remove_prefix(1); rest.size() > 1 && rest.front() != '"';) {
    const char c = rest.front();
    rest.remove_prefix(1);
    c == '\\' ? AppendEscapedJsonCharacter(&rest, &text) : text.push_back(c);
  }
  return text;
}

}  // namespace

void PipelineColumns::Offer(std::string_view name, size_t index) {
  offers_[std::string(name)] = {.kind = Source::Kind::kOffered, .index = index};
}

void PipelineColumns::OfferDistance(std::string_view name) {
  offers_[std::string(name)] = {.kind = Source::Kind::kDistance, .index = LoadIndexOf(name)};
}

size_t PipelineColumns::LoadIndexOf(std::string_view identifier) {
  const auto index = static_cast<size_t>(std::ranges::find(loads_, identifier) - loads_.begin());
  if (index == loads_.size()) loads_.emplace_back(identifier);
  return index;
}

PipelineColumns::Source PipelineColumns::SourceOf(std::string_view identifier) {
  if (const auto offer = offers_.find(identifier); offer != offers_.end()) return offer->second;
  if (identifier == "__key") return {};
  Source source{.kind = Source::Kind::kText, .index = LoadIndexOf(identifier)};
  if (const auto field = definition_.Find(identifier)) {
    const bool is_numeric = definition_.fields[*field].kind == IndexField::Kind::kNumeric;
    if (is_numeric) source.kind = Source::Kind::kNumber;
  } else if (definition_.on_json) {
    source.kind = Source::Kind::kJson;
  }
  return source;
}

size_t PipelineColumns::Write(std::string_view name, ArgCursor& args) {
  if (const auto found = columns_.find(name); found != columns_.end()) return found->second;
  if (names_.size() == kColumnsMax) {
    args.Fail(Format("A row has at most %zu properties", kColumnsMax));
    return 0;
  }
  columns_.emplace(name, names_.size());
  names_.emplace_back(name);
  return names_.size() - 1;
}

size_t PipelineColumns::Load(std::string_view identifier, std::string_view name, ArgCursor& args) {
  const size_t column = Write(name, args);
  if (!args.ok() || std::ranges::count(sources_, column, &Source::column) > 0) return column;
  if (definition_.on_json && identifier == "*") return column;  // to Redis it is no path
  sources_.push_back(SourceOf(identifier));
  sources_.back().column = column;
  return column;
}

size_t PipelineColumns::Read(std::string_view name, ArgCursor& args) {
  if (const auto found = columns_.find(name); found != columns_.end()) return found->second;
  if (is_grouped_) {
    args.Fail("Property " + QuotedWord(name) + " not loaded nor in pipeline");
    return 0;
  }
  const bool is_known = name == "__key" || offers_.contains(name) || definition_.Find(name) ||
                        (definition_.on_json ? name.starts_with('$') : loads_all_);
  if (!is_known && !accepts_any_name_)
    args.Fail("Property " + QuotedWord(name) + " not loaded nor in schema");
  return Load(name, name, args);
}

void PipelineColumns::BeginGroups() {
  names_.clear();
  columns_.clear();
  is_grouped_ = true;
}

void PipelineColumns::Describe(int dialect, Selection* selection) {
  loads_all_matches_ = definition_.on_json && dialect >= 3;
  selection->loads = loads_;
  selection->loads_all = loads_all_;
  selection->loads_all_matches = loads_all_matches_;
}

std::string_view PipelineColumns::NumericFieldOf(size_t column) const {
  const auto source = std::ranges::find(sources_, column, &Source::column);
  if (source == sources_.end() || source->kind != Source::Kind::kNumber) return {};
  return loads_[source->index];
}

RowValue PipelineColumns::ValueOf(Source::Kind kind, const std::string& text) const {
  // With DIALECT 3 a reply shows all matches, and steps work on the first.
  const bool has_matches = loads_all_matches_ && text.starts_with('[');
  std::string own = has_matches ? FirstJsonMatch(text) : text;
  RowValue value;
  if (const auto spelled = kind == Source::Kind::kJson ? NumberInJsonText(own) : std::nullopt) {
    value = RowValue::Number(*spelled, std::move(own));
  } else {
    const bool is_number = kind == Source::Kind::kNumber || kind == Source::Kind::kDistance;
    const std::optional<double> number = is_number ? ParseDouble(own) : std::nullopt;
    value = number ? RowValue::Number(*number) : RowValue::String(std::move(own));
  }
  if (has_matches) value.ShowAs(text);
  return value;
}

PipelineRow PipelineColumns::MakeRow(Hit hit, std::span<const std::optional<double>> offered,
                                     PipelineLedger& ledger) const {
  PipelineRow row{.all = std::move(hit.all), .key = std::move(hit.key)};
  row.cells.reserve(sources_.size());
  for (const Source& source : sources_) {
    if (source.kind == Source::Kind::kKey) {
      if (ledger.Spend(row, row.key.size())) row.Set(source.column, RowValue::String(row.key));
    } else if (source.kind == Source::Kind::kOffered) {
      if (offered[source.index]) row.Set(source.column, RowValue::Number(*offered[source.index]));
    } else if (source.index < hit.values.size() && hit.values[source.index]) {
      const std::string& text = *hit.values[source.index];
      if (ledger.Spend(row, text.size())) row.Set(source.column, ValueOf(source.kind, text));
    }
  }
  return row;
}

}  // namespace torc
