#include "crypt/file_key.h"

#include <doctest/doctest.h>

namespace torc {
namespace {

TEST_CASE("Keys are read as editors save them") {
  const std::string key(64, 'b');
  const auto keys = ParseFileKeys("\xEF\xBB\xBF# new\r\n " + std::string(64, 'B') + " \r\n\r\n" +
                                  std::string(64, '1'));
  REQUIRE(keys->size() == 2);
  CHECK(keys->front().id == ParseFileKeys(key)->front().id);
  CHECK(keys->front().id != keys->back().id);
}

TEST_CASE("What is no key is refused with the cause, and not quoted") {
  const auto cause = [](const std::string& text) { return ParseFileKeys(text).status().message(); };
  CHECK(cause("\n") == "there is no key in it");
  CHECK(cause({"a\0b\0", 4}).starts_with("it is UTF-16"));
  for (const std::string& line :
       {std::string(63, 'f'), std::string(65, 'f'), std::string(64, 'g')}) {
    CHECK(cause("\n" + line).starts_with("line 2 is no key"));
    CHECK(cause(line).find(line.substr(0, 4)) == std::string::npos);
  }
}

}  // namespace
}  // namespace torc
