#include "store/workload/prefix_tree.h"

#include <doctest/doctest.h>

#include <cmath>
#include <map>
#include <string>
#include <vector>

#include "base/rng.h"

namespace torc {
namespace {

using KeyCounts = std::map<std::string, double>;

class Families {
 public:
  void Add(const std::string& key) {
    PrefixFigures& figures = tree_.Of(DbIndex(0), key);
    ++figures.keys;
    figures.bytes += 100;
  }
  std::string Random(size_t size, std::string_view alphabet = "abcdefghijklmnopqrstuvwxyz") {
    std::string text;
    while (text.size() < size) text += alphabet[rng_.Below(alphabet.size())];
    return text;
  }
  std::string Uuid() {
    const auto hex = [this](size_t size) { return Random(size, "0123456789abcdef"); };
    return hex(8) + "-" + hex(4) + "-" + hex(4) + "-" + hex(4) + "-" + hex(12);
  }
  std::string Bytes(size_t size) {
    std::string text;
    while (text.size() < size) text += static_cast<char>(rng_.Next());
    return text;
  }
  std::vector<PrefixRow> Rows() const {
    std::vector<PrefixRow> rows;
    tree_.AddRowsTo(&rows);
    return rows;
  }
  KeyCounts Folded() const {
    std::vector<PrefixRow> rows = Rows();
    FoldRows(&rows);
    KeyCounts counts;
    for (const PrefixRow& row : rows) counts[row.pattern] = row.figures.keys;
    return counts;
  }

 private:
  Rng rng_{1};
  PrefixTree tree_;
};

TEST_CASE_FIXTURE(Families, "numbers, names and UUIDs in keys become stars") {
  for (int i = 0; i < 1000; ++i) {
    const std::string number = std::to_string(i);
    for (const std::string& key :
         {"user:" + number + ":cart", "user:" + Random(7) + ":profile", "session:" + Uuid(),
          "views/" + Random(5) + "/" + number, "key" + number, ":1:page_" + number,
          "bull:{" + Uuid() + "}:wait", "app" + std::to_string(i % 2) + ":" + number})
      Add(key);
  }
  // A word that comes late loses the keys that it takes to be noticed.
  KeyCounts counts = Folded();
  for (auto& [pattern, keys] : counts) keys = std::round(keys / 50) * 50;
  std::erase_if(counts, [](const auto& family) { return family.second == 0; });
  CHECK(counts == KeyCounts{{"user:*:cart", 1000},
                            {"user:*:profile", 1000},
                            {"session:*", 1000},
                            {"views/*", 1000},
                            {"key*", 1000},
                            {":1:page_*", 1000},
                            {"bull:{*}:wait", 1000},
                            {"app0:*", 500},
                            {"app1:*", 500}});
}

TEST_CASE_FIXTURE(Families, "a few keys keep their names, but for their ids") {
  for (const char* key : {"user:1", "user:2", "config", "", "a*b", "line\nend"}) Add(key);
  CHECK(Folded() == KeyCounts{{"", 1}, {"*", 5}});
  Families plain;
  for (const char* key : {"user:1", "user:2", "config"}) plain.Add(key);
  CHECK(plain.Folded() == KeyCounts{{"config", 1}, {"user:*", 2}});
}

TEST_CASE_FIXTURE(Families,
                  "keys without any order take bounded room, and hide no family that comes later") {
  for (int i = 0; i < 100'000; ++i) {
    Add(Bytes(16));
    Add(Uuid());
    Add(Random(6) + ":" + Random(6) + ":" + Random(6));
  }
  for (int i = 0; i < 20'000; ++i) Add("late:" + std::to_string(i));
  CHECK(Rows().size() <= 1025);
  const KeyCounts counts = Folded();
  CHECK(counts.at("late:*") > 19'990);
  CHECK(counts.at("*") > 290'000);
}

TEST_CASE_FIXTURE(Families, "no key is lost, and no pattern is too long") {
  constexpr int kKeyCount = 20'000;
  for (size_t i = 0; i < kKeyCount; ++i) Add(Random(i % 500, i % 3 == 0 ? "a:" : "ab1:/*-}\n"));
  double key_count = 0;
  for (const auto& [pattern, keys] : Folded()) {
    CHECK(pattern.size() <= kPatternBytesMax);
    key_count += keys;
  }
  CHECK(key_count == kKeyCount);
}

TEST_CASE("a small family with many misses is among the largest") {
  std::vector<PrefixRow> rows = {{.pattern = "big:*", .figures = {.bytes = 900}},
                                 {.pattern = "middle:*", .figures = {.bytes = 60}},
                                 {.pattern = "other:*", .figures = {.bytes = 40}},
                                 {.pattern = "missed:*", .figures = {.misses = 1000}}};
  KeepLargestRows(2, &rows);
  REQUIRE(rows.size() == 3);
  CHECK(rows[1].pattern == "*");
  CHECK(rows[1].figures.bytes == 100);
  CHECK(rows[2].pattern == "missed:*");
}

}  // namespace
}  // namespace torc
