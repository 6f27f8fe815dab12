#include "loop/forward/unreached_nodes.h"

#include <doctest/doctest.h>

namespace torc {
namespace {

TEST_CASE("a node is unreached from a second of failures until a new link opens") {
  constexpr int64_t kSecond = 1000 * kNsPerMs;
  UnreachedNodes nodes;
  nodes.NoteFailure("a", 10 * kSecond, 10 * kSecond + 1);
  CHECK_FALSE(nodes.Has("a", 12 * kSecond));
  nodes.NoteFailure("a", 12 * kSecond, 12 * kSecond + 1);
  CHECK(nodes.Has("a", 13 * kSecond));
  CHECK_FALSE(nodes.Has("b", 13 * kSecond));

  SUBCASE("an older link proves nothing") {
    nodes.NoteOpen("a", 9 * kSecond);
    CHECK(nodes.Has("a", 13 * kSecond));
    nodes.NoteOpen("a", 13 * kSecond);
    CHECK(nodes.empty());
  }
  SUBCASE("failures of long ago do not count") {
    CHECK_FALSE(nodes.Has("a", 20 * kSecond));
    nodes.NoteFailure("a", 20 * kSecond, 20 * kSecond + 1);
    CHECK_FALSE(nodes.Has("a", 21 * kSecond));
  }
}

}  // namespace
}  // namespace torc
