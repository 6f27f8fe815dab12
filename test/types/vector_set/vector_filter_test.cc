#include "types/vector_set/vector_filter.h"

#include <doctest/doctest.h>

#include <string>
#include <utility>

namespace torc {
namespace {

constexpr std::string_view kFilterAttributes =
    R"({"n":5,"z":0,"s":"abc","e":"","d":"5","t":true,"u":null,"a":[1,"x",null],"o":{"k":1},)"
    R"("deep":[[1],2],"mixed":[[{}],2],"a-b":3})";

bool FilterPasses(std::string_view text, std::string_view attributes = kFilterAttributes) {
  StatusOr<VectorFilter> filter = VectorFilter::Parse(text);
  REQUIRE_MESSAGE(filter.ok(), std::string(text.substr(0, 80)));
  SteadyPace pace;
  return filter.value().Passes(attributes, pace);
}

// The expectations of the next two cases are the answers of Redis 8.8.
TEST_CASE("filters compute, compare and convert") {
  for (const char* text : {".n",
                           ".s",
                           "!.u",
                           ".a",
                           "[]",
                           "'0'",
                           ".t == 1",
                           ".u == null",
                           ".u + 1 == 1",
                           ".d == 5",
                           ".s == 0",
                           "'10' > '9'",
                           "'x' in .a",
                           "'1' in .a",
                           "null in .a",
                           "2 in .deep",
                           "'b' in .s",
                           "'' in .s",
                           ".n in [1,5,]",
                           "-5 in [1,-5]",
                           ".a-b == 3",
                           ".n -1 == 4",
                           "(5)-1 == 4",
                           "2 ** 3 ** 2 == 512",
                           "-2 ** 2 == 4",
                           "-7 % 4 == -3",
                           "8 / 2 / 2 == 2",
                           "8 - 2 - 2 == 4",
                           "1 + 2 * 3 == 7",
                           "1 / 0 > 100",
                           "1 or 0 and 0",
                           "1 + 1 in [2]",
                           "2 == 2 < 3",
                           ".n>4&&.n<6",
                           "1 andnot 0",
                           ".n >= 5 || .z"}) {
    CHECK_MESSAGE(FilterPasses(text), std::string(text));
  }
  for (const char* text : {".z", ".e", ".u", ".o", "!.o", "2 in .mixed", "!.missing",
                           "1 or .missing", ".u == 0", ".d == '5.0'", "'b' > 'a'", "'z' in .s",
                           "5 in .d", ".n in []", ".n-1 == 4", "not 0 == 5", ".s != 'abc'"}) {
    CHECK_MESSAGE(!FilterPasses(text), std::string(text));
  }
  CHECK(!FilterPasses("1", ""));
  CHECK(FilterPasses("1", "junk"));
  CHECK(!FilterPasses("!.n", "junk"));
  CHECK(!FilterPasses("!.n", "[1]"));
}

TEST_CASE("a filter's syntax error tells where it is") {
  const std::pair<const char*, const char*> cases[] = {{"", ""},
                                                       {".x ==", ".x =="},
                                                       {"(1", "(1"},
                                                       {"1)", "1)"},
                                                       {"1 1", "1 1"},
                                                       {"!!1", "!!1"},
                                                       {".o.k", ".o.k"},
                                                       {"'abc", "'abc"},
                                                       {"'a\\", "'a\\"},
                                                       {"1 = 1", " 1"},
                                                       {"2 ^ 3", "^ 3"},
                                                       {"1 in [1 5]", "5]"},
                                                       {"1 in [5", "1 in [5"},
                                                       {"1 in [.n]", ".n]"},
                                                       {"1.2.3 + 1", " + 1"}};
  for (const auto& [text, near] : cases) {
    CHECK(VectorFilter::Parse(text).status().message() ==
          std::string("ERR syntax error in FILTER expression near: ") + near);
  }
}

TEST_CASE("a filter may be nested as deeply as its length allows") {
  constexpr size_t kDepth = VectorFilter::kBytesMax / 4 - 1;
  std::string text;
  for (size_t i = 0; i < kDepth; ++i) text += "1+(";
  text += "1" + std::string(kDepth, ')') + ">99";
  REQUIRE(text.size() == VectorFilter::kBytesMax);
  CHECK(FilterPasses(text));
  CHECK(VectorFilter::Parse(text + " ").status().message().ends_with("128 KB at most"));
}

}  // namespace
}  // namespace torc
