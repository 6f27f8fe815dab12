#include "types/search/aggregate/expression_functions.h"

#include <time.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>

#include "base/earth.h"
#include "base/text.h"

namespace torc {
namespace expression_functions {
namespace {

using Arguments = ExpressionFunction::Arguments;

constexpr const char* kDefaultTimeFormat = "%FT%TZ";

template <auto kFunction>
RowValue OfNumber(Arguments arguments, PipelineLedger&) {
  const std::optional<double> number = arguments[0].ToNumber();
  return RowValue::Number(number ? kFunction(*number) : std::numeric_limits<double>::quiet_NaN());
}

template <std::string (*kFunction)(std::string_view)>
RowValue OfText(Arguments arguments, PipelineLedger&) {
  if (!arguments[0].has_text()) return RowValue::Null();
  return RowValue::String(kFunction(arguments[0].text()));
}

RowValue Length(Arguments arguments, PipelineLedger&) {
  return RowValue::Number(static_cast<double>(arguments[0].text().size()));
}

RowValue HasPrefix(Arguments arguments, PipelineLedger&) {
  return RowValue::Number(arguments[0].text().starts_with(arguments[1].text()));
}

// Occurrences may overlap. Knuth, Morris and Pratt's method keeps the time linear.
RowValue CountOccurrences(Arguments arguments, PipelineLedger&) {
  const std::string& text = arguments[0].text();
  const std::string& word = arguments[1].text();
  if (word.empty()) return RowValue::Number(static_cast<double>(text.size() + 1));
  if (word.size() > text.size()) return RowValue::Number(0);
  std::vector<uint32_t> borders(word.size() + 1);
  const auto extend = [&](uint32_t matched, char next) {
    while (matched == word.size() || (matched > 0 && word[matched] != next))
      matched = borders[matched];
    return word[matched] == next ? matched + 1 : 0;
  };
  for (size_t i = 1; i < word.size(); ++i) borders[i + 1] = extend(borders[i], word[i]);
  double count = 0;
  uint32_t matched = 0;
  for (const char next : text) {
    matched = extend(matched, next);
    if (matched == word.size()) ++count;
  }
  return RowValue::Number(count);
}

// As in Redis, a negative count leaves out so many bytes at the end, and an offset before the
// beginning gives nothing.
RowValue Substring(Arguments arguments, PipelineLedger& ledger) {
  const std::optional<double> given_offset = arguments[1].ToNumber();
  const std::optional<double> given_count = arguments[2].ToNumber();
  if (!given_offset || !given_count)
    return ledger.Fail("Invalid type for substr: expected a number");
  const auto size = static_cast<double>(arguments[0].text().size());
  double offset = std::trunc(*given_offset);
  double count = std::trunc(*given_count);
  if (offset < 0) offset += size;
  if (count < 0) count += size - offset;
  if (!(offset >= 0 && offset < size && count > 0)) return RowValue::String("");
  return RowValue::String(arguments[0].text().substr(static_cast<size_t>(offset),
                                                     static_cast<size_t>(std::min(count, size))));
}

RowValue FormatText(Arguments arguments, PipelineLedger& ledger) {
  const std::string& pattern = arguments[0].text();
  std::string text;
  size_t next = 1;
  for (size_t at = 0; at < pattern.size(); ++at) {
    if (pattern[at] != '%' || pattern[++at] == '%') {
      text += pattern[at];
    } else if (pattern[at] != 's') {
      return ledger.Fail("Unknown format specifier passed");
    } else if (next == arguments.size()) {
      return ledger.Fail("Not enough arguments for format");
    } else {
      text += arguments[next++].ToText();
    }
    if (text.size() > ExpressionFunction::kFormattedBytesMax) {
      return ledger.Fail(
          Format("format returns at most %zu bytes", ExpressionFunction::kFormattedBytesMax));
    }
  }
  return RowValue::String(std::move(text));
}

std::array<bool, 256> ByteSet(std::string_view bytes) {
  std::array<bool, 256> set{};
  for (const char byte : bytes) set[static_cast<uint8_t>(byte)] = true;
  return set;
}

// Empty pieces are left out.
RowValue SplitText(Arguments arguments, PipelineLedger& ledger) {
  const std::string& text = arguments[0].text();
  const auto separators = ByteSet(arguments.size() > 1 ? arguments[1].text() : ",");
  const auto stripped = ByteSet(arguments.size() > 2 ? arguments[2].text() : " ");
  const auto byte = [&](size_t at) { return static_cast<uint8_t>(text[at]); };
  std::vector<RowValue> pieces;
  for (size_t at = 0; at < text.size(); ++at) {
    size_t begin = at;
    while (at < text.size() && !separators[byte(at)]) ++at;
    size_t end = at;
    while (begin < end && stripped[byte(begin)]) ++begin;
    while (begin < end && stripped[byte(end - 1)]) --end;
    if (begin == end) continue;
    if (pieces.size() == ExpressionFunction::kPiecesMax) {
      return ledger.Fail(
          Format("split returns at most %zu pieces", ExpressionFunction::kPiecesMax));
    }
    pieces.push_back(RowValue::String(text.substr(begin, end - begin)));
  }
  return RowValue::List(std::move(pieces));
}

RowValue ToNumber(Arguments arguments, PipelineLedger& ledger) {
  const std::optional<double> number = arguments[0].ToNumber();
  return number ? RowValue::Number(*number) : ledger.Fail("to_number: cannot convert the value");
}

RowValue ToText(Arguments arguments, PipelineLedger&) {
  return RowValue::String(arguments[0].ToText());
}

// In UTC. The limit, some 30 million years, keeps the year within an int.
std::optional<tm> CalendarOf(const RowValue& timestamp) {
  const std::optional<double> number = timestamp.ToNumber();
  if (!number || !(std::abs(*number) < 1e15)) return std::nullopt;
  const auto seconds = static_cast<time_t>(*number);
  tm calendar{};
  if (gmtime_r(&seconds, &calendar) == nullptr) return std::nullopt;
  return calendar;
}

template <auto kFunction>
RowValue OfCalendar(Arguments arguments, PipelineLedger&) {
  std::optional<tm> calendar = CalendarOf(arguments[0]);
  if (!calendar || *arguments[0].ToNumber() < 0) return RowValue::Null();
  return RowValue::Number(static_cast<double>(kFunction(*calendar)));
}

time_t StartOfMinute(tm& calendar) {
  return timegm(&calendar) - calendar.tm_sec;
}
time_t StartOfHour(tm& calendar) {
  return StartOfMinute(calendar) - 60 * calendar.tm_min;
}
time_t StartOfDay(tm& calendar) {
  return StartOfHour(calendar) - 3600 * calendar.tm_hour;
}
time_t StartOfMonth(tm& calendar) {
  return StartOfDay(calendar) - 86400 * (calendar.tm_mday - 1);
}
int DayOfWeek(tm& calendar) {
  return calendar.tm_wday;
}
int DayOfMonth(tm& calendar) {
  return calendar.tm_mday;
}
int DayOfYear(tm& calendar) {
  return calendar.tm_yday;
}
int MonthOfYear(tm& calendar) {
  return calendar.tm_mon;
}
int Year(tm& calendar) {
  return calendar.tm_year + 1900;
}

const char* TimeFormatOf(Arguments arguments) {
  return arguments.size() > 1 ? arguments[1].text().c_str() : kDefaultTimeFormat;
}

RowValue FormatTime(Arguments arguments, PipelineLedger&) {
  const std::optional<tm> calendar = CalendarOf(arguments[0]);
  char text[ExpressionFunction::kTimeBytesMax + 1];
  const size_t size =
      calendar ? strftime(text, sizeof(text), TimeFormatOf(arguments), &*calendar) : 0;
  return size == 0 ? RowValue::Null() : RowValue::String({text, size});
}

RowValue ParseTime(Arguments arguments, PipelineLedger&) {
  tm calendar{};
  if (strptime(arguments[0].text().c_str(), TimeFormatOf(arguments), &calendar) == nullptr) {
    return RowValue::Null();
  }
  const auto offset_s = static_cast<double>(calendar.tm_gmtoff);
  return RowValue::Number(static_cast<double>(timegm(&calendar)) - offset_s);
}

// Each of the two places is "longitude,latitude" or two numbers. The result is rounded to a
// centimetre, on the sphere that GEODIST uses.
RowValue DistanceOfPlaces(Arguments arguments, PipelineLedger&) {
  std::vector<std::optional<double>> degrees;
  for (const RowValue& argument : arguments) {
    const std::string_view text = argument.text();
    const size_t comma = text.find_first_of(", ");
    if (comma == std::string_view::npos) {
      degrees.push_back(argument.ToNumber());
    } else if (degrees.size() % 2 == 0) {
      degrees.push_back(ParseDouble(text.substr(0, comma)));
      degrees.push_back(ParseDouble(TrimBlanks(text.substr(comma + 1))));
    } else {
      return RowValue::Null();
    }
  }
  if (degrees.size() != 4 || std::ranges::count(degrees, std::optional<double>()) > 0) {
    return RowValue::Null();
  }
  const double distance_m = GeoDistance({*degrees[0], *degrees[1]}, {*degrees[2], *degrees[3]});
  return RowValue::Number(std::round(distance_m * 100) / 100);
}

double Abs(double x) {
  return std::abs(x);
}
double Ceil(double x) {
  return std::ceil(x);
}
double Floor(double x) {
  return std::floor(x);
}
double Exp(double x) {
  return std::exp(x);
}
double Log(double x) {
  return std::log(x);
}
double Log2(double x) {
  return std::log2(x);
}
double Sqrt(double x) {
  return std::sqrt(x);
}

constexpr auto kNone = ExpressionFunction::kNone;
constexpr ExpressionFunction kFunctions[] = {
    {"abs", 1, 1, kNone, OfNumber<Abs>},
    {"ceil", 1, 1, kNone, OfNumber<Ceil>},
    {"floor", 1, 1, kNone, OfNumber<Floor>},
    {"exp", 1, 1, kNone, OfNumber<Exp>},
    {"log", 1, 1, kNone, OfNumber<Log>},
    {"log2", 1, 1, kNone, OfNumber<Log2>},
    {"sqrt", 1, 1, kNone, OfNumber<Sqrt>},
    {"lower", 1, 1, kNone, OfText<Lowercase>},
    {"upper", 1, 1, kNone, OfText<Uppercase>},
    {"strlen", 1, 1, ExpressionFunction::kAll, Length},
    {"startswith", 2, 2, ExpressionFunction::kAll, HasPrefix},
    {"contains", 2, 2, ExpressionFunction::kAll, CountOccurrences},
    {"substr", 3, 3, ExpressionFunction::kFirst, Substring},
    {"format", 1, 255, ExpressionFunction::kFirst, FormatText},
    {"split", 1, 3, ExpressionFunction::kAll, SplitText},
    {"to_number", 1, 1, kNone, ToNumber},
    {"to_str", 1, 1, kNone, ToText},
    {"timefmt", 1, 2, ExpressionFunction::kSecond, FormatTime},
    {"parsetime", 1, 2, ExpressionFunction::kAll, ParseTime},
    {"minute", 1, 1, kNone, OfCalendar<StartOfMinute>},
    {"hour", 1, 1, kNone, OfCalendar<StartOfHour>},
    {"day", 1, 1, kNone, OfCalendar<StartOfDay>},
    {"month", 1, 1, kNone, OfCalendar<StartOfMonth>},
    {"dayofweek", 1, 1, kNone, OfCalendar<DayOfWeek>},
    {"dayofmonth", 1, 1, kNone, OfCalendar<DayOfMonth>},
    {"dayofyear", 1, 1, kNone, OfCalendar<DayOfYear>},
    {"monthofyear", 1, 1, kNone, OfCalendar<MonthOfYear>},
    {"year", 1, 1, kNone, OfCalendar<Year>},
    {"geodistance", 2, 4, kNone, DistanceOfPlaces},
};

}  // namespace
}  // namespace expression_functions

RowValue ExpressionFunction::Call(Arguments arguments, PipelineLedger& ledger) const {
  // format() spells out the nulls that it is to insert.
  const size_t checked = body == expression_functions::FormatText ? 1 : arguments.size();
  for (size_t i = 0; i < checked; ++i) {
    if (arguments[i].is_nothing()) return RowValue::Null();
    if ((strings >> i & 1) != 0 && !arguments[i].has_text()) {
      return ledger.Fail(Format("Invalid type for argument %zu in function '%s': expected a string",
                                i, std::string(name).c_str()));
    }
  }
  return body(arguments, ledger);
}

const ExpressionFunction* FindExpressionFunction(std::string_view name) {
  for (const ExpressionFunction& function : expression_functions::kFunctions) {
    if (EqualsIgnoreCase(function.name, name)) return &function;
  }
  return nullptr;
}

}  // namespace torc
