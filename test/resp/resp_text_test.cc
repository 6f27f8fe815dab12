#include "resp/resp_text.h"

#include <doctest/doctest.h>

#include <array>

namespace torc {
namespace {

TEST_CASE("a request is an array of bulk strings, behind what the buffer has") {
  Buffer bytes;
  bytes.Append("before");
  AppendRequest(&bytes, std::array<std::string_view, 3>{"SET", "", "a\r\nb"});
  CHECK(bytes.view() == "before*3\r\n$3\r\nSET\r\n$0\r\n\r\n$4\r\na\r\nb\r\n");
}

TEST_CASE("an encoded error is one line, whatever a client has put into its text") {
  CHECK(EncodedError("ERR a\r\n+OK") == "-ERR a  +OK\r\n");
}

TEST_CASE("integers and the heads of aggregates are encoded by themselves") {
  CHECK(EncodedInteger(-12) == ":-12\r\n");
  CHECK(EncodedArrayHead(0) + EncodedMapHead(11) == "*0\r\n%11\r\n");
}

}  // namespace
}  // namespace torc
