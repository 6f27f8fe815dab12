#pragma once

// TermDictionary: the words, stems, sounds and tags of one index in one shard, each with the documents that
// have it. A term goes with its last document, so nothing waits for a collector.
//
// A term's key is one byte for its class, for tags and missing values two for the field, and its text.
// Everything is in B-trees, which never pause to grow.

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "types/search/definition.h"
#include "types/search/index/tree_walk.h"
#include "types/search/text_less.h"

namespace torc {

using DocumentId = uint32_t;
using TermId = uint32_t;

inline std::string WordKey(std::string_view word) {
  return std::string("w").append(word);
}
inline std::string StemKey(std::string_view stem) {
  return std::string("s").append(stem);
}
inline std::string SoundKey(std::string_view sound) {
  return std::string("p").append(sound);
}
inline std::string TagKey(FieldIndex field, std::string_view tag) {
  return std::string{'t', static_cast<char>(field >> 8), static_cast<char>(field)}.append(tag);
}
inline std::string MissingKey(FieldIndex field) {
  return {'m', static_cast<char>(field >> 8), static_cast<char>(field)};
}

class TermDictionary {
 public:
  struct Term {
    std::string key;
    absl::btree_set<DocumentId> documents;
  };

  std::optional<TermId> Find(std::string_view key) const;
  // visit(TermId) for the terms whose keys begin so, in order, and visit(DocumentId) for those of a
  // term, until it returns false. It may pause.
  template <typename Visit>
  void ForEachWithPrefix(std::string_view prefix, const Visit& visit) const {
    std::string key;
    for (auto at = ids_.lower_bound(prefix); at != ids_.end() && at->first.starts_with(prefix);) {
      const uint64_t seen = version_;
      key = at->first;
      if (!visit(at->second)) return;
      at = version_ == seen ? std::next(at) : ids_.upper_bound(key);
    }
  }
  template <typename Visit>
  void ForEachDocument(TermId id, const Visit& visit) const {
    WalkTree(terms_[id].documents, terms_[id].documents.begin(), version_, visit);
  }
  const Term& operator[](TermId id) const { return terms_[id]; }

  TermId Add(std::string key, DocumentId document);
  // Does nothing unless the term has the document.
  void Remove(TermId id, DocumentId document);
  // Frees the room of about so many terms, all without documents; true if more is left.
  bool FreeSome(size_t terms_max);

  size_t size() const { return ids_.size(); }
  uint64_t posting_count() const { return posting_count_; }
  // An estimate, from counts.
  size_t size_bytes() const;

 private:
  std::deque<Term> terms_;  // by id; they never move
  std::vector<TermId> unused_;
  absl::btree_map<std::string_view, TermId, TextLess> ids_;  // the views are of Term::key
  uint64_t posting_count_ = 0;
  uint64_t version_ = 0;
};

}  // namespace torc
