#include "resp/utf8.h"

#include <doctest/doctest.h>

namespace torc {
namespace {

TEST_CASE("a line of UTF-8 keeps all alphabets, and escapes what is none or ends a line") {
  CHECK(Utf8Line("a \u00e4\u5e93\U0001f600") == "a \u00e4\u5e93\U0001f600");
  CHECK(Utf8Line("\r\n\x7f") == R"(\x0d\x0a\x7f)");
  CHECK(Utf8Line("\xc2\x85\u2028") == R"(\xc2\x85\xe2\x80\xa8)");
  CHECK(Utf8Line("\xff\xed\xa0\x80\xe5\xba") == R"(\xff\xed\xa0\x80\xe5\xba)");
  CHECK(Utf8Line("a,b=c", ",") == R"(a\x2cb=c)");
}

}  // namespace
}  // namespace torc
