#include "net/address_book.h"

#include <doctest/doctest.h>

#include <string>

#include "net/mock_resolver.h"

namespace torc {
namespace {

TEST_CASE_FIXTURE(MockResolver, "the families of a name's addresses take turns") {
  CHECK(Tell("a", Addresses{"::1", "::2", "::3", "127.0.0.1", "127.0.0.2", "::3"}).ok());
  CHECK(book->Find("a").addresses == Addresses{"::1", "127.0.0.1", "::2", "127.0.0.2", "::3"});
}

TEST_CASE_FIXTURE(MockResolver, "a new answer keeps the order that experience has given") {
  CHECK(Tell("a", Addresses{"::1", "::2", "::3", "::4"}).ok());
  book->Prefer("a", "::3");
  book->Defer("a", "::1");
  book->Prefer("a", "::9");
  CHECK(Tell("a", Addresses{"::5", "::1", "::2", "::3"}).ok());
  CHECK(book->Find("a").addresses == Addresses{"::3", "::2", "::1", "::5"});
}

TEST_CASE_FIXTURE(MockResolver, "addresses outlast a look-up that fails, but not a denial") {
  CHECK(Tell("a", Addresses{"::1"}).ok());
  CHECK_FALSE(Tell("a", Status::Unavailable("no name server")).ok());
  CHECK(book->Find("a").addresses == Addresses{"::1"});
  CHECK_FALSE(Tell("a", Status::NotFound("no such name")).ok());
  CHECK(book->Find("a").addresses.empty());
}

TEST_CASE_FIXTURE(MockResolver, "look-ups without an answer hold up no other") {
  for (int i = 0; i < 20; ++i) book->Learn("silent" + std::to_string(i));
  CHECK(Tell("a", Addresses{"::1"}).ok());
}

TEST_CASE_FIXTURE(MockResolver, "beyond the limit the oldest name is forgotten, unless awaited") {
  book->Learn("awaited");
  bool are_told = true;
  for (size_t i = 0; i < AddressBook::kNamesMax; ++i)
    are_told &= Tell(std::to_string(i), Addresses{"::1"}).ok();
  CHECK(are_told);
  CHECK(book->Find("0").addresses.empty());
  CHECK(book->Find("1").addresses.size() == 1);
  CHECK(book->Find("awaited").asked_at != MonoUs());
}

}  // namespace
}  // namespace torc
