#include "resp/reply_scanner.h"

#include <doctest/doctest.h>

#include <string>

namespace torc {
namespace {

const std::string kReplies[] = {
    "+OK\r\n",
    "-ERR no\r\n",
    ":-12\r\n",
    "$-1\r\n",
    "$0\r\n\r\n",
    "$4\r\n\r\n\r\n\r\n",
    "*-1\r\n",
    "*0\r\n",
    "*3\r\n$1\r\na\r\n*2\r\n:1\r\n:2\r\n+b\r\n",
    "*2\r\n*0\r\n*1\r\n$-1\r\n",
    "_\r\n",
    "#t\r\n",
    ",1.5\r\n",
    "(123456789012345678901234567890\r\n",
    "=7\r\ntxt:abc\r\n",
    "!5\r\nERR x\r\n",
    "%2\r\n+a\r\n:1\r\n+b\r\n*1\r\n:2\r\n",
    "~2\r\n:1\r\n:2\r\n",
    ">2\r\n+message\r\n+x\r\n",
    "|1\r\n+ttl\r\n:3\r\n$1\r\na\r\n",
};

TEST_CASE("a reply is whole with its last byte, and not before") {
  for (const std::string& reply : kReplies) {
    CAPTURE(reply);
    CHECK(ReplyScanner().Find(reply) == reply.size());
    CHECK(ReplyScanner().Find(reply + "+next\r\n") == reply.size());
    for (size_t i = 0; i < reply.size(); ++i) CHECK(ReplyScanner().Find(reply.substr(0, i)) == 0);
  }
}

TEST_CASE("a string ends where its length says, with any number of digits") {
  for (const size_t length : {1, 9, 10, 999, 1000, 99'999, 100'000}) {
    CAPTURE(length);
    const std::string reply =
        "$" + std::to_string(length) + "\r\n" + std::string(length, '7') + "\r\n";
    CHECK(ReplyScanner().Find(reply + "+next\r\n") == reply.size());
    CHECK(ReplyScanner().Find(reply.substr(0, reply.size() - 1)) == 0);
  }
}

TEST_CASE("it goes on where it had come to, and begins anew behind a whole reply") {
  ReplyScanner scanner;
  for (const std::string& reply : kReplies) {
    CAPTURE(reply);
    for (size_t i = 0; i < reply.size(); ++i) CHECK(scanner.Find(reply.substr(0, i)) == 0);
    CHECK(scanner.Find(reply) == reply.size());
  }
}

TEST_CASE("what is no reply is broken, and stays so") {
  for (const std::string bytes :
       {"hello\r\n", "\r\n", "$x\r\n", "$1x\r\na\r\n+OK\r\n", "$-2\r\n", "*99999999999999\r\n",
        "$9999999999999999\r\n", "*1\r\n$\r\n", "%\r\n", "$99999999999999999999999\r\n"}) {
    CAPTURE(bytes);
    ReplyScanner scanner;
    CHECK(scanner.Find(bytes) == 0);
    CHECK(scanner.broken());
    CHECK(scanner.Find(bytes + "+OK\r\n") == 0);
  }
}

}  // namespace
}  // namespace torc
