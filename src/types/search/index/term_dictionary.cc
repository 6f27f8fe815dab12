#include "types/search/index/term_dictionary.h"

#include <algorithm>
#include <utility>

namespace torc {

std::optional<TermId> TermDictionary::Find(std::string_view key) const {
  const auto found = ids_.find(key);
  return found == ids_.end() ? std::nullopt : std::optional(found->second);
}

TermId TermDictionary::Add(std::string key, DocumentId document) {
  ++version_;
  auto at = ids_.lower_bound(key);
  if (at == ids_.end() || at->first != key) {
    if (unused_.empty()) {
      unused_.push_back(static_cast<TermId>(terms_.size()));
      terms_.emplace_back();
    }
    const TermId id = unused_.back();
    unused_.pop_back();
    terms_[id].key = std::move(key);
    at = ids_.insert(at, {terms_[id].key, id});
  }
  if (terms_[at->second].documents.insert(document).second) ++posting_count_;
  return at->second;
}

void TermDictionary::Remove(TermId id, DocumentId document) {
  ++version_;
  Term& term = terms_[id];
  if (term.documents.erase(document) == 0) return;
  --posting_count_;
  if (!term.documents.empty()) return;
  ids_.erase(term.key);
  std::string().swap(term.key);
  unused_.push_back(id);
}

bool TermDictionary::FreeSome(size_t terms_max) {
  terms_.resize(terms_.size() - std::min(terms_.size(), terms_max));
  return !terms_.empty();
}

size_t TermDictionary::size_bytes() const {
  constexpr size_t kBytesPerKey = 48;
  constexpr size_t kBytesPerPosting = 6;
  return terms_.size() * sizeof(Term) + size() * kBytesPerKey + posting_count_ * kBytesPerPosting;
}

}  // namespace torc
