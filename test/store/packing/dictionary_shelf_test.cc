#include "store/packing/dictionary_shelf.h"

#include <doctest/doctest.h>

#include <set>
#include <string>
#include <vector>

#include "store/packing/text_packer.h"
#include "support/sample_rows.h"

namespace torc {
namespace {

using Kind = DictionaryShelf::Advice::Kind;

// Does with each value what a sweep would.
class ShelfUser {
 public:
  ShelfUser() { PassMs(1); }

  void PassMs(int64_t ms) { shelf.Tick({.now = now_ = now_ + ms, .limit_bytes = limit_bytes}); }
  DictionaryShelf::Advice Offer(const std::string& key, const std::string& text) {
    DictionaryShelf::Advice advice = shelf.Advise({.scope = scope,
                                                   .key = key,
                                                   .text = text,
                                                   .is_new = true,
                                                   .is_urgent = is_urgent,
                                                   .keyspace_bytes = keyspace_bytes,
                                                   .walk = this});
    if (advice.training) std::exchange(advice.training, {})();
    if (advice.kind != Kind::kPack) return advice;
    packed.clear();
    packer_.Append(text, advice.dictionary.id(), PackingEffort::kQuick, &packed);
    shelf.Report(advice, text.size(), std::min(text.size(), packed.size()));
    return advice;
  }
  // Returns the dictionary of the last.
  DictionaryRef OfferRows(uint64_t kind, int count, const std::string& prefix = "row:") {
    DictionaryRef last;
    for (int i = 0; i < count; ++i, ++number_)
      last = Offer(prefix + std::to_string(number_), SampleRow(kind, number_)).dictionary;
    return last;
  }

  DictionaryShelf shelf;
  DictionaryShelf::Scope scope{};
  size_t keyspace_bytes = size_t{4} << 20;
  size_t limit_bytes = 0;
  bool is_urgent = false;
  std::string packed;

 private:
  UnixMs now_;
  uint64_t number_ = 0;
  TextPacker packer_;
};

TEST_CASE("a family waits for its dictionary, with which its rows shrink to a fifth") {
  ShelfUser user;
  CHECK(user.Offer("row:0", SampleRow(1, 0)).kind == Kind::kWait);
  const DictionaryRef dictionary = user.OfferRows(1, 400);
  REQUIRE(dictionary);
  CHECK(!dictionary->is_retired());
  const std::string row = SampleRow(1, 399);
  CHECK(user.packed.size() < row.size() / 5);
  std::string back(row.size(), ' ');
  TextPacker::Unpack(user.packed, dictionary.id(), back.data(), back.size());
  CHECK(back == row);
}

TEST_CASE("a full cache does not outgrow its dictionary by the values that pass through it") {
  ShelfUser user;
  user.limit_bytes = size_t{2} << 20;
  user.PassMs(1);
  const DictionaryRef dictionary = user.OfferRows(1, 400);
  REQUIRE(dictionary);
  user.OfferRows(1, 20'000);
  CHECK(!dictionary->is_retired());
}

TEST_CASE("while room is scarce the tables for packing in a hurry are built ahead, once") {
  ShelfUser user;
  REQUIRE(user.OfferRows(1, 400));
  int build_count = 0;
  user.shelf.set_runner([&](const DictionaryShelf::Training& build) {
    build();
    ++build_count;
  });
  const auto builds_of_tick = [&](bool is_room_scarce) {
    user.shelf.Tick({.now = UnixMs(2), .is_room_scarce = is_room_scarce});
    return std::exchange(build_count, 0);
  };
  CHECK(builds_of_tick(true) == 0);  // its training has left them
  CHECK(builds_of_tick(false) == 0);
  CHECK(builds_of_tick(true) == 1);
  CHECK(builds_of_tick(true) == 0);
}

TEST_CASE("what is urgent is packed with a draft, which is retired from the start") {
  ShelfUser user;
  user.is_urgent = true;
  const DictionaryRef draft = user.OfferRows(1, 50);
  REQUIRE(draft);
  CHECK(draft->is_retired());
  CHECK(user.packed.size() < SampleRow(1, 0).size() / 4);
}

TEST_CASE("a value that begins like a trained dictionary is harmless in a draft") {
  ShelfUser user;
  user.is_urgent = true;
  user.Offer("row:first", "\x37\xa4\x30\xec" + SampleNoise(1, 500));
  CHECK(user.OfferRows(1, 50));
}

TEST_CASE("no dictionary crosses a database, a pool or a type") {
  ShelfUser user;
  std::set<DictionaryId> ids;
  for (const DictionaryShelf::Scope scope : {DictionaryShelf::Scope{.db = DbIndex(0)},
                                             {.db = DbIndex(1)},
                                             {.db = DbIndex(0), .pool = 1},
                                             {.db = DbIndex(0), .type = ValueType::kHash}}) {
    user.scope = scope;
    CHECK(user.Offer("row:0", SampleRow(1, 0)).kind == Kind::kWait);
    ids.insert(user.OfferRows(1, 400).id());
  }
  CHECK(ids.size() == 4);
}

TEST_CASE("a dictionary is retired by a flush of its database, by other pools, and after a day") {
  ShelfUser user;
  const DictionaryRef first = user.OfferRows(1, 400);
  user.shelf.Forget(DbIndex(1));
  CHECK(!first->is_retired());
  user.shelf.Forget(DbIndex(0));
  CHECK(first->is_retired());

  const DictionaryRef second = user.OfferRows(1, 400);
  user.PassMs(DictionaryShelf::kRenewalMs - 1);
  CHECK(!second->is_retired());
  user.PassMs(1);
  CHECK(second->is_retired());

  const DictionaryRef third = user.OfferRows(1, 400);
  CHECK(!third->is_retired());
  user.shelf.Tick({.now = UnixMs(1), .pools_mark = 1});
  CHECK(third->is_retired());
}

TEST_CASE("a dictionary that was being trained during a flush is not used") {
  ShelfUser user;
  DictionaryShelf::Training training;
  for (uint64_t i = 0; !training; ++i) {
    const std::string row = SampleRow(1, i);
    training = user.shelf.Advise({.scope = {}, .key = "row:1", .text = row}).training;
  }
  const size_t count = Dictionary::ReadTotals().count;
  user.shelf.Forget({});
  training();
  CHECK(Dictionary::ReadTotals().count == count);
  CHECK(user.Offer("row:0", SampleRow(1, 0)).kind == Kind::kWait);
}

TEST_CASE("a family whose values drift gets a new dictionary, and its old values keep theirs") {
  ShelfUser user;
  const DictionaryRef old = user.OfferRows(1, 3200);
  const DictionaryRef fresh = user.OfferRows(2, 4500);
  CHECK(fresh.id() != old.id());
  CHECK(user.packed.size() < SampleRow(2, 0).size() / 5);
  CHECK(!old->is_retired());
}

TEST_CASE("values of before a drift are not packed anew with the dictionary of after it") {
  ShelfUser user;
  const DictionaryRef old = user.OfferRows(1, 3200);
  user.PassMs(1000);
  const DictionaryRef fresh = user.OfferRows(2, 4500);
  user.PassMs(DictionaryShelf::kRenewalMs - 1000);
  CHECK(old->is_retired());
  CHECK(fresh->is_retired());
  CHECK(user.Offer("row:0", SampleRow(1, 0)).kind == Kind::kWait);
}

TEST_CASE("after a fourth drift all values wait for a dictionary that knows them") {
  ShelfUser user;
  std::vector<DictionaryRef> all;
  for (uint64_t kind = 1; kind <= 5; ++kind) {
    user.PassMs(1);
    all.push_back(user.OfferRows(kind, 4500));
    REQUIRE(!all.front()->is_retired());
  }
  user.PassMs(1);
  for (const DictionaryRef& each : all) CHECK(each->is_retired());
  CHECK(user.Offer("row:0", SampleRow(1, 0)).kind == Kind::kWait);
}

TEST_CASE(
    "a family that outgrows its dictionary at the end of a lap is not taken for a small one") {
  ShelfUser user;
  user.OfferRows(1, 400);
  const uint64_t at_begin = user.shelf.retirement_count();
  user.keyspace_bytes = size_t{20} << 20;
  int count = 0;
  while (user.OfferRows(1, 1)) REQUIRE(++count < 10'000);
  CHECK(user.shelf.EndSampling(&user, at_begin).empty());
  CHECK(user.Offer("row:0", SampleRow(1, 0)).kind == Kind::kWait);
  CHECK(user.OfferRows(1, 2000));
}

TEST_CASE("a large family that has become small gets a dictionary as soon as it grows again") {
  ShelfUser user;
  user.OfferRows(1, 4000);
  user.PassMs(DictionaryShelf::kRenewalMs);
  user.OfferRows(1, 5);
  CHECK(user.shelf.EndSampling(&user, user.shelf.retirement_count()).empty());
  CHECK(user.Offer("row:0", SampleRow(1, 0)).kind == Kind::kPack);
  CHECK(user.OfferRows(1, 1500));
}

TEST_CASE("a family that drifts keeps its dictionary if there is no room for another") {
  ShelfUser user;
  const DictionaryRef old = user.OfferRows(1, 3200);
  user.limit_bytes = 32 * Dictionary::ReadTotals().bytes;
  user.PassMs(1);
  CHECK(user.OfferRows(2, 4500).id() == old.id());
}

TEST_CASE("a retired dictionary gets a successor although dictionaries have used up their share") {
  ShelfUser user;
  const DictionaryRef old = user.OfferRows(1, 400);
  user.limit_bytes = 32 * Dictionary::ReadTotals().bytes;
  user.PassMs(DictionaryShelf::kRenewalMs);
  const DictionaryRef fresh = user.OfferRows(1, 400);
  CHECK(fresh);
  CHECK(fresh.id() != old.id());
  user.scope.db = DbIndex(1);
  CHECK(!user.OfferRows(1, 400));
}

TEST_CASE("large parts of a family get dictionaries of their own") {
  ShelfUser user;
  user.keyspace_bytes = size_t{60} << 20;
  DictionaryRef users;
  DictionaryRef posts;
  for (int i = 0; i < 4500; ++i) {
    users = user.OfferRows(1, 1, "shop:user:");
    posts = user.OfferRows(2, 1, "shop:post:");
  }
  REQUIRE(users);
  REQUIRE(posts);
  CHECK(users.id() != posts.id());
}

TEST_CASE("a part of a family that is set apart at the end of a lap is not taken for a small one") {
  ShelfUser user;
  user.keyspace_bytes = size_t{60} << 20;
  const uint64_t at_begin = user.shelf.retirement_count();
  const uint64_t trained_count = user.shelf.trained_count();
  for (int i = 0; user.shelf.trained_count() == trained_count; ++i) {
    REQUIRE(i < 10'000);
    user.OfferRows(1, 1, "shop:user:");
    user.OfferRows(2, 1, "shop:post:");
  }
  REQUIRE(user.Offer("shop:user:0", SampleRow(1, 0)).kind == Kind::kWait);
  CHECK(user.shelf.EndSampling(&user, at_begin).empty());
  CHECK(user.Offer("shop:user:0", SampleRow(1, 0)).kind == Kind::kWait);
}

TEST_CASE("a million families of one key each are one family") {
  ShelfUser user;
  user.keyspace_bytes = size_t{1} << 30;
  const size_t count = Dictionary::ReadTotals().count;
  Rng rng(1);
  for (int i = 0; i < 6000; ++i) user.OfferRows(1, 1, RandomLetters(rng, 10) + ":");
  CHECK(Dictionary::ReadTotals().count == count + 1);
}

TEST_CASE("after a training in vain few values are sampled, until they shrink again") {
  ShelfUser user;
  user.keyspace_bytes = size_t{30} << 20;
  uint64_t number = 0;
  const auto offer_noise = [&] { return user.Offer("noise:1", SampleNoise(++number, 1000)).kind; };
  while (offer_noise() == Kind::kWait) REQUIRE(number < 10'000);
  REQUIRE(number > 1500);
  user.PassMs(DictionaryShelf::kRenewalMs);
  int waited_count = 0;
  while (offer_noise() == Kind::kWait) REQUIRE(++waited_count < 300);
  user.PassMs(DictionaryShelf::kRenewalMs);
  const DictionaryRef small = user.OfferRows(1, 400);
  REQUIRE(small);
  const DictionaryRef large = user.OfferRows(1, 3000);
  CHECK(small->is_retired());
  CHECK(large);
}

TEST_CASE("values that do not shrink get no dictionary, and few of them are tried") {
  ShelfUser user;
  int tried_count = 0;
  for (uint64_t i = 0; i < 2000; ++i) {
    const DictionaryShelf::Advice advice = user.Offer("noise:1", SampleNoise(i, 1000));
    CHECK(!advice.dictionary);
    tried_count += advice.kind == Kind::kPack ? 1 : 0;
  }
  CHECK(tried_count > 32);
  CHECK(tried_count < 100);
}

TEST_CASE("a family that did not shrink gets a dictionary when other values come") {
  ShelfUser user;
  for (uint64_t i = 0; i < 2000; ++i) user.Offer("row:1", SampleNoise(i, 1000));
  CHECK(user.OfferRows(1, 6000));
}

}  // namespace
}  // namespace torc
