#include "types/search/catalog_diff.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "base/rng.h"
#include "support/engine_harness.h"
#include "types/search/indexes.h"

namespace torc {
namespace {

using SavedCatalog = std::map<std::string, std::string>;  // by shared name
enum class Former : bool { kKnown, kUnknown };

// Of database 0.
SavedCatalog SavedCatalogOf(EngineHarness& engine) {
  SavedCatalog catalog;
  for (const std::string& saved : engine.shard().services().process->indexes->Save()) {
    const auto index = ReadSavedIndex(saved, 1);
    catalog[index.ok() ? "0/" + index->name
                       : "dictionary/0/" + Dictionaries::ReadSaved(saved, 1)->first.second] = saved;
  }
  return catalog;
}

SavedCatalog CatalogAfter(std::initializer_list<std::string_view> lines) {
  EngineHarness engine;
  for (const std::string_view line : lines) REQUIRE(!engine.Run(line).starts_with("(error)"));
  return SavedCatalogOf(engine);
}

std::vector<std::string> LinesBetween(SavedCatalog before, SavedCatalog after,
                                      Former former = Former::kKnown) {
  for (const auto& [name, saved] : before) after.try_emplace(name);
  std::vector<CatalogEntry> entries;
  for (const auto& [name, saved] : after) {
    const std::string& old = before[name];
    entries.push_back({name, old, saved});
    if (former == Former::kUnknown && !old.empty() && old != saved) entries.back().before.reset();
  }
  std::vector<std::string> lines;
  VisitCatalogDiff(entries, [&](DbIndex db, std::span<const std::string_view> words) {
    CHECK(db == DbIndex());
    std::string& line = lines.emplace_back();
    for (const std::string_view word : words) line.append(line.empty() ? "" : " ").append(word);
  });
  return lines;
}

// Aliases are a set.
SavedCatalog WithSortedAliases(SavedCatalog catalog) {
  for (auto& [name, saved] : catalog) {
    auto index = ReadSavedIndex(saved, 1);
    if (!index.ok()) continue;
    std::ranges::sort(index->aliases);
    saved = SavedRecord(
        {*IndexSpec::Make(index->db, index->name, index->words), index->aliases, index->synonyms});
  }
  return catalog;
}

// Indexes and aliases take their names from the same few.
std::string RandomCatalogCommand(Rng& rng) {
  constexpr std::string_view kForms[] = {"FT.CREATE ? SCHEMA ? TEXT",
                                         "FT.CREATE ? SCHEMA ? TEXT SORTABLE",
                                         "FT.ALTER ? SCHEMA ADD ? TAG",
                                         "FT.DROPINDEX ?",
                                         "FT.ALIASUPDATE ? ?",
                                         "FT.ALIASDEL ?",
                                         "FT.SYNUPDATE ? ? ? ?",
                                         "FT.SYNUPDATE ? ? z skipinitialscan",
                                         "FT.DICTADD ? ? ?",
                                         "FT.DICTDEL ? ?",
                                         "FT.DICTDROP ?"};
  std::string line(kForms[rng.Below(std::size(kForms))]);
  for (char& letter : line) letter = letter == '?' ? static_cast<char>('a' + rng.Below(4)) : letter;
  return line;
}

using CatalogLines = std::vector<std::string>;

}  // namespace

TEST_CASE("an index that has grown is not created again") {
  const SavedCatalog before =
      CatalogAfter({"FT.CREATE i SCHEMA t TEXT", "FT.ALIASADD old i", "FT.SYNUPDATE i g a b"});
  const SavedCatalog after = CatalogAfter(
      {"FT.CREATE i SCHEMA t TEXT n NUMERIC", "FT.ALIASADD new i", "FT.SYNUPDATE i g a b c"});
  CHECK(LinesBetween(before, before).empty());
  CHECK(LinesBetween(before, after) == CatalogLines{"FT.ALIASDEL old",
                                                    "FT.ALTER i SCHEMA ADD n NUMERIC",
                                                    "FT.SYNUPDATE i g c", "FT.ALIASUPDATE new i"});
}

TEST_CASE("a dictionary is dropped only if its former words are unknown") {
  const SavedCatalog before = CatalogAfter({"FT.DICTADD d/e a b"});
  const SavedCatalog after = CatalogAfter({"FT.DICTADD d/e b c"});
  CHECK(LinesBetween(before, after) == CatalogLines{"FT.DICTDEL d/e a", "FT.DICTADD d/e c"});
  CHECK(LinesBetween(before, {}) == CatalogLines{"FT.DICTDEL d/e a b"});
  CHECK(LinesBetween(before, after, Former::kUnknown) ==
        CatalogLines{"FT.DICTDROP d/e", "FT.DICTADD d/e b c"});
}

TEST_CASE("an alias that two indexes have had for a moment stays with the one that keeps it") {
  SavedCatalog both = CatalogAfter({"FT.CREATE i SCHEMA t TEXT", "FT.ALIASADD x i"});
  SavedCatalog after =
      CatalogAfter({"FT.CREATE i SCHEMA t TEXT", "FT.CREATE j SCHEMA t TEXT", "FT.ALIASADD x j"});
  both["0/j"] = after["0/j"];
  CHECK(LinesBetween(both, after) == CatalogLines{"FT.ALIASUPDATE x j"});
  CHECK(LinesBetween(both, after, Former::kUnknown).back() == "FT.ALIASUPDATE x j");
}

TEST_CASE("a mirror that runs the differences has the catalog of its source") {
  EngineHarness source;
  EngineHarness mirror;
  Rng rng(1);
  SavedCatalog seen;
  for (int round = 0; round < 500; ++round) {
    CAPTURE(round);
    for (uint64_t left = 1 + rng.Below(12); left > 0; --left) source.Run(RandomCatalogCommand(rng));
    const SavedCatalog present = SavedCatalogOf(source);
    const Former former = rng.Below(3) == 0 ? Former::kUnknown : Former::kKnown;
    for (const std::string& line : LinesBetween(seen, present, former))
      REQUIRE_MESSAGE(!mirror.Run(line).starts_with("(error)"), line);
    REQUIRE((WithSortedAliases(SavedCatalogOf(mirror)) == WithSortedAliases(present)));
    seen = present;
  }
}

TEST_CASE("a dictionary that is dropped is logged by its words") {
  EngineHarness engine;
  engine.Run("FT.DICTADD d a b");
  engine.TakeEffects();
  CHECK(engine.Run("FT.DICTDROP d") == "2");
  CHECK(engine.Run("FT.DICTDROP d") == "0");
  CHECK(engine.Run("FT._DUMP") == "[]");
  const std::vector<std::string> effects = engine.TakeEffects();
  REQUIRE(effects.size() == 1);
  CHECK(effects[0].ends_with("FT.DICTDEL d a b"));
}

}  // namespace torc
