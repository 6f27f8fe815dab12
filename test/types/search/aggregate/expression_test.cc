#include "types/search/aggregate/expression.h"

#include <doctest/doctest.h>

#include <string>
#include <utility>

#include "types/search/aggregate/document_filter.h"

namespace torc {
namespace {

// The value's text, or "!" and the error. @n is 4, @s is `text`, any other property is absent.
std::string ValueOfExpression(std::string_view source, std::string text = "banana") {
  StatusOr<Expression> expression = Expression::Parse(source, [](std::string_view name) {
    return StatusOr<size_t>(size_t{name == "n" ? 0U : name == "s" ? 1U : 2U});
  });
  if (!expression.ok()) return "!" + expression.status().message();
  if (const Status bound = expression->Bind({{"p", "7"}}); !bound.ok())
    return "!" + bound.message();
  PipelineRow row{.cells = {RowValue::Number(4), RowValue::String(std::move(text))}};
  PipelineLedger ledger;
  const RowValue value = expression->Evaluate(row, ledger);
  return ledger.ok() ? value.ToText() : "!" + ledger.error();
}

std::string RepeatedText(std::string_view text, size_t count) {
  std::string all;
  while (count-- > 0) all += text;
  return all;
}

TEST_CASE("expressions have their values") {
  const std::pair<const char*, const char*> cases[] = {
      {"1+2*3-4", "3"},
      {"10-2-3", "5"},
      {"2^3^2", "512"},
      {"-2^2", "4"},
      {"-@n^2", "-16"},
      {"@n-1", "3"},
      {"7%@n*2", "6"},
      {"1/3", "0.333333333333"},
      {"2^62", "4611686018427387904"},
      {"1e30", "1e+30"},
      {"1/0", "nan"},
      {"-inf", "-inf"},
      {"0*-1", "0"},
      {"'2'*.5+''", "1"},
      {"1<2==1", "1"},
      {"1||0&&0", "1"},
      {"0&&1+'a'", "0"},
      {"!@s", "0"},
      {"!''", "1"},
      {"'10'<'9'", "1"},
      {"'10'<9", "0"},
      {"@s==1", "0"},
      {"@s!=1", "1"},
      {"$p>@n", "1"},
      {"@x+1", "(null)"},
      {"@x!=1", "0"},
      {"@x==NULL", "1"},
      {"@n!=null", "1"},
      {"strlen(@x)", "(null)"},
      {"exists(@x)", "0"},
      {"case(exists(@s),@s,1+'a')", "banana"},
      {R"('it\'s \n')", R"(it's \n)"},
      {"floor(-0.5)+ceil(1.2)+abs(-3)+sqrt(@n)+log2(8)+log(exp(1))", "10"},
      {"abs(@s)", "nan"},
      {"UPPER(@s)", "BANANA"},
      {"lower(1)", "(null)"},
      {"startswith(@s,'ban')", "1"},
      {"contains(@s,'ana')", "2"},
      {"contains('aaab','aab')", "1"},
      {"contains(@s,'')", "7"},
      {"substr(@s,1,3)", "ana"},
      {"substr(@s,-2,inf)", "na"},
      {"substr(@s,0,-1)", "banan"},
      {"substr(@s,-9,2)", ""},
      {"format('%s%%%s %s',@n,@s,@x)", "4%banana (null)"},
      {"split(' a, b,,c ')", "[a, b, c]"},
      {"split('a;-b-',';','-')", "[a, b]"},
      {"to_number('1.50')", "1.5"},
      {"strlen(to_str(100))", "3"},
      {"timefmt(1700000000)", "2023-11-14T22:13:20Z"},
      {"timefmt(inf)", "(null)"},
      {"timefmt(0,'%2000Y')", "(null)"},
      {"parsetime('2023-11-14T22:13:20Z')", "1700000000"},
      {"parsetime('1970-01-01 02 +0100','%F %H %z')", "3600"},
      {"parsetime('x','%F')", "(null)"},
      {"minute(1700000000)", "1699999980"},
      {"hour(1700000000)", "1699999200"},
      {"day(1700000000)", "1699920000"},
      {"month(1700000000)", "1698796800"},
      {"day(-1)", "(null)"},
      {"dayofweek(1700000000)", "2"},
      {"dayofmonth(1700000000)", "14"},
      {"dayofyear(1700000000)", "317"},
      {"monthofyear(1700000000)", "10"},
      {"year(1700000000)", "2023"},
      {"geodistance('0,0',0,1)", "111226.3"},
      {"geodistance(0,0,'0,1')", "111226.3"},
      {"geodistance(@s,'0,1')", "(null)"}};
  for (const auto& one : cases) {
    CAPTURE(std::string(one.first));
    CHECK(ValueOfExpression(one.first) == one.second);
  }
}

TEST_CASE("bad expressions have their errors") {
  const std::pair<const char*, const char*> cases[] = {
      {"", "!Syntax error"},
      {"1+", "!Syntax error"},
      {"(1", "!Syntax error"},
      {"1 2", "!Syntax error"},
      {"'a", "!Syntax error"},
      {"@", "!Syntax error"},
      {"1e999", "!Syntax error"},
      {"n", "!Unknown symbol"},
      {"f(1)", "!Unknown function"},
      {"abs()", "!Wrong number"},
      {"case(1,2)", "!Wrong number"},
      {"$q", "!No such parameter"},
      {"matched_terms()", "!The function matched_terms"},
      {"@s*2", "!Could not convert"},
      {"@s<2", "!Error converting"},
      {"strlen(@n)", "!Invalid type"},
      {"format('%s')", "!Not enough"},
      {"format('%')", "!Unknown format"}};
  for (const auto& one : cases) {
    CAPTURE(std::string(one.first));
    CHECK(ValueOfExpression(one.first).starts_with(one.second));
  }
}

TEST_CASE("an expression works up to its limits") {
  const auto nested = [](size_t depth) {
    return std::string(depth, '(') + "1" + std::string(depth, ')');
  };
  CHECK(ValueOfExpression(nested(Expression::kDepthMax)) == "1");
  CHECK(ValueOfExpression(nested(Expression::kDepthMax + 1)).starts_with("!Syntax error"));
  for (const char* deep : {"!", "-", "2^", "abs("}) {
    CHECK(ValueOfExpression(RepeatedText(deep, 9000) + "1").starts_with("!Syntax error"));
  }
  const std::string longest = RepeatedText("1+", Expression::kTextBytesMax / 2 - 1) + "1 ";
  CHECK(ValueOfExpression(longest) == "32768");
  CHECK(ValueOfExpression(longest + " ").starts_with("!Syntax error"));

  const std::string half(ExpressionFunction::kFormattedBytesMax / 2, 'x');
  CHECK(ValueOfExpression("strlen(format('%s%s',@s,@s))", half) == "1048576");
  CHECK(ValueOfExpression("format('%s%s.',@s,@s)", half).starts_with("!format returns"));
  const std::string pieces = RepeatedText("a,", ExpressionFunction::kPiecesMax);
  CHECK(ValueOfExpression("!split(@s)", pieces) == "0");
  CHECK(ValueOfExpression("!split(@s)", pieces + "a").starts_with("!split returns"));
  CHECK(ValueOfExpression(RepeatedText("@s&&", 250) + "1", half) == "1");
  CHECK(ValueOfExpression(RepeatedText("@s&&", 256) + "1", half).starts_with("!The steps process"));
}

TEST_CASE("a document passes a filter only if it is true and does not fail") {
  const auto filter = DocumentFilter::Parse("@age>16 && startswith(@__key,'u') && @age<99");
  REQUIRE(filter.ok());
  CHECK(filter->names() == std::vector<std::string>{"age", "__key"});
  using Values = std::vector<std::optional<std::string>>;
  CHECK(filter->Passes(Values{"17", "u1"}));
  CHECK(!filter->Passes(Values{"9", "u1"}));
  CHECK(!filter->Passes(Values{"old", "u1"}));
  CHECK(!filter->Passes(Values{std::nullopt, "u1"}));
  CHECK(!DocumentFilter::Parse("@a==$p").ok());
}

}  // namespace
}  // namespace torc
