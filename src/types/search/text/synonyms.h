#pragma once

// Synonyms: the groups of FT.SYNUPDATE. A query's word is replaced by the union of its groups when the
// query is parsed, so an index holds nothing for them and is not built again when they change.

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace torc {

class Synonyms {
 public:
  static constexpr size_t kWordBytesMax = 256;  // and of a group's name
  static constexpr size_t kPairsMax = 65536;    // of a group and a word
  using Names = std::set<std::string, std::less<>>;
  using Table = std::map<std::string, Names, std::less<>>;

  // `word` is normalized.
  void Add(std::string_view group, std::string_view word) {
    pair_count_ += words_by_group_[std::string(group)].emplace(word).second ? 1U : 0U;
    groups_by_word_[std::string(word)].emplace(group);
  }
  // All of them, or none if they would be too many.
  bool AddAll(std::string_view group, const Names& words) {
    const auto known = words_by_group_.find(group);
    size_t count = pair_count_;
    for (const std::string& word : words)
      count += known != words_by_group_.end() && known->second.contains(word) ? 0U : 1U;
    if (count > kPairsMax) return false;
    for (const std::string& word : words) Add(group, word);
    return true;
  }
  // The other words of all groups that have this one.
  Names Of(std::string_view word) const {
    Names others;
    const auto groups = groups_by_word_.find(word);
    if (groups == groups_by_word_.end()) return others;
    for (const std::string& group : groups->second) {
      const Names& words = words_by_group_.at(group);
      others.insert(words.begin(), words.end());
    }
    others.erase(groups->first);
    return others;
  }

  const Table& words_by_group() const { return words_by_group_; }
  const Table& groups_by_word() const { return groups_by_word_; }
  size_t pair_count() const { return pair_count_; }

 private:
  Table words_by_group_;
  Table groups_by_word_;
  size_t pair_count_ = 0;
};

}  // namespace torc
