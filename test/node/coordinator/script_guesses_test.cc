#include "node/coordinator/script_guesses.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

// The guess after a script's only call has replied these in turn.
std::string GuessAfter(std::initializer_list<std::string_view> replies) {
  ScriptGuesses guesses;
  for (const std::string_view reply : replies) guesses.Remember(1, {{7, reply}});
  CHECK(guesses.Guess(1, 0, 8).empty());
  CHECK(guesses.Guess(1, 1, 7).empty());
  CHECK(guesses.Guess(2, 0, 7).empty());
  return std::string(guesses.Guess(1, 0, 7));
}

TEST_CASE("a call is expected to reply what it did last") {
  CHECK(GuessAfter({":5\r\n"}) == ":5\r\n");
  CHECK(GuessAfter({":5\r\n", ":5\r\n"}) == ":5\r\n");
  CHECK(GuessAfter({":5\r\n", ":4\r\n"}) == ":4\r\n");
  CHECK(GuessAfter({"$1\r\n1\r\n", "$-1\r\n"}) == "$-1\r\n");
  CHECK(GuessAfter({"$1\r\na\r\n", "$1\r\nb\r\n"}) == "$1\r\nb\r\n");
  CHECK(GuessAfter({"+OK\r\n", "+" + std::string(ScriptGuesses::kReplyBytesMax, 'x') + "\r\n"})
            .empty());
}

TEST_CASE("a number that has grown is expected to be one higher") {
  CHECK(GuessAfter({":5\r\n", ":6\r\n"}) == ":7\r\n");
  CHECK(GuessAfter({":5\r\n", ":30\r\n"}) == ":31\r\n");
  CHECK(GuessAfter({"$1\r\n8\r\n", "$1\r\n9\r\n"}) == "$2\r\n10\r\n");
  CHECK(GuessAfter({":1\r\n", ":9223372036854775807\r\n"}) == ":9223372036854775807\r\n");
}

}  // namespace
}  // namespace torc::cluster
