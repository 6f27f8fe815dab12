#include "types/search/catalog_diff.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/text.h"
#include "types/search/indexes.h"
#include "types/search/text/synonyms.h"

namespace torc {
namespace {

using CatalogName = std::pair<DbIndex, std::string>;

// Of "<database>/<name>".
CatalogName ParseCatalogName(std::string_view text) {
  const size_t slash = text.find('/');
  return {DbIndex(static_cast<uint32_t>(ParseUint64(text.substr(0, slash)).value_or(0))),
          std::string(text.substr(slash + 1))};
}

// These two return nothing for an entry that is absent, unknown, or of a later release.
std::optional<SavedIndex> IndexIn(std::optional<std::string_view> saved) {
  StatusOr<SavedIndex> index = ReadSavedIndex(saved.value_or(""), UINT32_MAX);
  return index.ok() ? std::optional(std::move(*index)) : std::nullopt;
}

std::optional<Dictionaries::Words> DictionaryIn(std::optional<std::string_view> saved) {
  auto dictionary = Dictionaries::ReadSaved(saved.value_or(""), UINT32_MAX);
  return dictionary.ok() ? std::optional(std::move(dictionary->second)) : std::nullopt;
}

std::vector<std::string> WordsLackingIn(const Synonyms::Names& others,
                                        const Synonyms::Names& words) {
  std::vector<std::string> lacking;
  std::ranges::set_difference(words, others, std::back_inserter(lacking));
  return lacking;
}

// The words of each group that `other` lacks. Null stands for no synonyms.
std::vector<std::pair<std::string, std::vector<std::string>>> SynonymsLackingIn(
    const Synonyms* other, const Synonyms* synonyms) {
  std::vector<std::pair<std::string, std::vector<std::string>>> lacking;
  if (synonyms == nullptr) return lacking;
  const Synonyms::Names none;
  for (const auto& [group, words] : synonyms->words_by_group()) {
    const bool is_known = other != nullptr && other->words_by_group().contains(group);
    auto rest = WordsLackingIn(is_known ? other->words_by_group().at(group) : none, words);
    if (!rest.empty()) lacking.emplace_back(group, std::move(rest));
  }
  return lacking;
}

// Whether FT.ALTER and FT.SYNUPDATE, which only add, can make `after` of `before`.
bool CanGrowInto(const SavedIndex& before, const SavedIndex& after) {
  const auto [own, added] = std::ranges::mismatch(before.words, after.words);
  if (own != before.words.end() ||
      !SynonymsLackingIn(after.synonyms.get(), before.synonyms.get()).empty())
    return false;
  if (added == after.words.end()) return true;
  const auto spec = IndexSpec::Make(before.db, before.name, before.words);
  return spec.ok() &&
         (*spec)->WithFields(std::vector<std::string_view>(added, after.words.end())).ok();
}

class CatalogDiff {
 public:
  void AddDictionary(const CatalogEntry& entry) {
    const auto [db, name] =
        ParseCatalogName(entry.shared_name.substr(Dictionaries::kSharedPrefix.size()));
    std::optional<Dictionaries::Words> before = DictionaryIn(entry.before);
    const auto after = DictionaryIn(entry.after).value_or(Dictionaries::Words());
    if (!before && entry.before != "") removals_.push_back({db, {"FT.DICTDROP", name}});
    if (!before) before.emplace();
    AddIfAny(db, {"FT.DICTDEL", name}, WordsLackingIn(after, *before), &removals_);
    AddIfAny(db, {"FT.DICTADD", name}, WordsLackingIn(*before, after), &additions_);
  }

  void AddIndex(const CatalogEntry& entry) {
    const auto [db, name] = ParseCatalogName(entry.shared_name);
    const std::optional<SavedIndex> before = IndexIn(entry.before);
    const std::optional<SavedIndex> after = IndexIn(entry.after);
    const bool stays = before && after && CanGrowInto(*before, *after);
    if (!stays && entry.before != "") removals_.push_back({db, {"FT.DROPINDEX", name}});
    has_unknown_aliases_ |= !before && entry.before != "";
    if (before) NoteAliases(*before, stays ? &*after : nullptr, &lost_aliases_);
    if (!after) return;
    NoteAliases(*after, stays ? &*before : nullptr, &new_aliases_);
    if (stays) {
      AddIfAny(db, {"FT.ALTER", name, "SCHEMA", "ADD"},
               std::span(after->words).subspan(before->words.size()), &additions_);
    } else {
      AddIfAny(db, {"FT.CREATE", name}, after->words, &additions_);
    }
    for (const auto& [group, words] :
         SynonymsLackingIn(stays ? before->synonyms.get() : nullptr, after->synonyms.get())) {
      std::vector<std::string> head = {"FT.SYNUPDATE", name, group};
      // Such a first word would be taken for the option.
      if (EqualsIgnoreCase(words[0], "SKIPINITIALSCAN")) head.emplace_back("SKIPINITIALSCAN");
      AddIfAny(db, std::move(head), words, &additions_);
    }
  }

  // After the changed entries. An alias moves by two changes, between which two indexes may have it.
  // So it is deleted only if no index has it, and otherwise pointed at one that does.
  void AddAliases(std::span<const CatalogEntry> entries) {
    if (lost_aliases_.empty() && new_aliases_.empty() && !has_unknown_aliases_) return;
    for (const CatalogEntry& entry : entries) {
      const std::optional<SavedIndex> index = IndexIn(entry.after);
      if (!index) continue;
      for (const std::string& alias : index->aliases) {
        const CatalogName name(index->db, alias);
        if (lost_aliases_.erase(name) > 0 || new_aliases_.contains(name) || has_unknown_aliases_)
          additions_.push_back({index->db, {"FT.ALIASUPDATE", alias, index->name}});
      }
    }
  }

  // Removals come first: they free names, and room within the catalog's limits.
  void Visit(const CatalogCommandVisitor& visit) const {
    for (const auto& [db, alias] : lost_aliases_)
      visit(db, std::vector<std::string_view>{"FT.ALIASDEL", alias});
    for (const std::vector<Line>* lines : {&removals_, &additions_}) {
      for (const Line& line : *lines)
        visit(line.db, std::vector<std::string_view>(line.words.begin(), line.words.end()));
    }
  }

 private:
  struct Line {
    DbIndex db;
    std::vector<std::string> words;
  };

  static void AddIfAny(DbIndex db, std::vector<std::string> head, std::span<const std::string> rest,
                       std::vector<Line>* lines) {
    if (rest.empty()) return;
    head.insert(head.end(), rest.begin(), rest.end());
    lines->push_back({db, std::move(head)});
  }

  // Notes the aliases of `index` that `other`, which may be null, lacks.
  static void NoteAliases(const SavedIndex& index, const SavedIndex* other,
                          std::set<CatalogName>* aliases) {
    for (const std::string& alias : index.aliases) {
      if (other == nullptr || std::ranges::count(other->aliases, alias) == 0)
        aliases->emplace(index.db, alias);
    }
  }

  std::vector<Line> removals_;
  std::vector<Line> additions_;
  std::set<CatalogName> lost_aliases_;
  std::set<CatalogName> new_aliases_;
  bool has_unknown_aliases_ = false;  // an index of unknown content is dropped, with any alias
};

}  // namespace

void VisitCatalogDiff(std::span<const CatalogEntry> entries, const CatalogCommandVisitor& visit) {
  CatalogDiff diff;
  for (const CatalogEntry& entry : entries) {
    if (entry.before == entry.after) continue;
    entry.shared_name.starts_with(Dictionaries::kSharedPrefix) ? diff.AddDictionary(entry)
                                                               : diff.AddIndex(entry);
  }
  diff.AddAliases(entries);
  diff.Visit(visit);
}

}  // namespace torc
